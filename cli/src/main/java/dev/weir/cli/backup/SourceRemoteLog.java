// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.MissingRange;
import dev.weir.remote.format.DataEntry;

import java.util.List;
import java.util.Optional;

/// The uploaded records of one partition, as a restore finds them in the source cluster's bucket.
///
/// @param startOffset inclusive; 0 if there is no manifest
/// @param entries consecutive. An object that is missing or has the wrong size is a lost range
/// @param damaged the ranges of those objects, in order
/// @param failure why a manifest that may have later records cannot be read
record SourceRemoteLog(
        long startOffset,
        List<DataEntry> entries,
        List<MissingRange> damaged,
        Optional<String> failure) {

    /// Returns the end, exclusive.
    long endOffset() {
        return entries.isEmpty() ? startOffset : entries.getLast().endOffset();
    }

    boolean isIntact() {
        return damaged.isEmpty() && failure.isEmpty();
    }
}
