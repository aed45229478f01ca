// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.metadata.image.MetadataHistoryEntry;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The past of the image.
///
/// **Threading:** any thread. [#imageAt] reads files and replays batches: milliseconds to a few
/// hundred of them, so not on a thread that must not block.
public interface MetadataHistory {

    /// The image as it was at `offset`.
    ///
    /// @param offset metadata offset, at least 0; between two batches it means the earlier one
    /// @throws dev.weir.metadata.MetadataException the files cannot be read
    ImageLookupResult imageAt(long offset);

    /// What batches changed, the newest first.
    ///
    /// @param beforeOffset exclusive; `Long.MAX_VALUE` for the end
    /// @param max how many at most
    /// @param mapper what a batch is to its reader; empty: nothing worth telling
    /// @throws dev.weir.metadata.MetadataException the files cannot be read
    <T> List<T> changes(
            long beforeOffset, int max, Function<MetadataHistoryEntry, Optional<T>> mapper);

    /// Lowest offset that can be shown, inclusive.
    long earliestOffset();

    /// Highest offset that can be shown, inclusive: that of the newest image.
    long latestOffset();
}
