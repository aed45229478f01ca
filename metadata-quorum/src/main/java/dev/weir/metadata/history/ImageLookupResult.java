// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.metadata.image.ClusterImage;

/// The result of looking up the metadata image at a past offset.
public sealed interface ImageLookupResult {

    /// The newest image whose offset is at most the requested one.
    record Found(ClusterImage image) implements ImageLookupResult {}

    /// The offset is outside the history that this node retains. This includes offsets above
    /// `latest`, because their image could still change. To wait for such an offset, a caller sets
    /// `min_metadata_offset`.
    ///
    /// @param earliest the lowest available offset, inclusive
    /// @param latest the highest available offset, inclusive
    record Unavailable(long earliest, long latest) implements ImageLookupResult {}
}
