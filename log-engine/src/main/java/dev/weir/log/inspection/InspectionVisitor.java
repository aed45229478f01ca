// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.inspection;

import dev.weir.record.RecordBatch;

import java.nio.file.Path;

/// Receives the segments, batches and problems that [LogInspector] finds, ordered by directory,
/// segment and position.
public interface InspectionVisitor {

    /// Called at the start of each segment.
    ///
    /// @param file the segment's `.log` file
    /// @param baseOffset the base offset in the file name
    /// @param state the state according to the sidecar (the segment's index file): `open`, `ended
    ///   at N`, or a description of the sidecar's problem
    default void segment(Path file, long baseOffset, String state) {}

    /// Called for each valid batch of the log.
    ///
    /// @param batch the whole batch; valid only during the call
    default void batch(InspectedBatch header, RecordBatch batch) {}

    /// Called for a harmless observation, such as preallocated space or bytes left by a truncation.
    default void note(Path file, long position, String text) {}

    /// Called once for each data directory that has a journal, because its node is running or has
    /// crashed. The journal's batches are reported as part of their segments.
    default void journal(Path dataDirectory) {}

    /// Called for a partition directory outside a data directory whose last segment was still being
    /// written. The journal of its data directory may have later records.
    default void separatedFromJournal(Path partitionDirectory) {}

    /// Called for corruption or another inconsistency.
    ///
    /// @param position the byte position in the file
    default void problem(Path file, long position, String text) {}
}
