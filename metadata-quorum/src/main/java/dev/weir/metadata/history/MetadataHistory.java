// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.metadata.image.MetadataHistoryEntry;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Provides read access to past versions of the cluster metadata and to the changes between them.
///
/// Thread-safe. [#imageAt] and [#changes] read files and replay batches, which can take a few
/// hundred milliseconds. Do not call them on a thread that must not block.
public interface MetadataHistory {

    /// Returns the image as it was at `offset`.
    ///
    /// @param offset a metadata offset, at least 0; an offset between two batches selects the
    ///   earlier one
    /// @throws dev.weir.metadata.MetadataException if the files cannot be read
    ImageLookupResult imageAt(long offset);

    /// Returns the most recent changes before an offset, newest first.
    ///
    /// @param beforeOffset the upper bound, exclusive; `Long.MAX_VALUE` for the latest changes
    /// @param max the maximum number of results
    /// @param mapper converts a batch to a result, or returns empty to skip it
    /// @throws dev.weir.metadata.MetadataException if the files cannot be read
    <T> List<T> changes(
            long beforeOffset, int max, Function<MetadataHistoryEntry, Optional<T>> mapper);

    /// Returns the lowest available offset, inclusive.
    long earliestOffset();

    /// Returns the highest available offset, inclusive, which is that of the newest image.
    long latestOffset();
}
