// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.StartPosition;

import org.jspecify.annotations.Nullable;

/// Determines how a reader handles a non-retriable fetch error for a partition.
///
/// @param keepsAssignment whether the partition stays assigned and is retried, because a consumer
///   group controls the assignment
/// @param afterRemoval where to resume if the position is below the log start offset, or `null` to
///   report the lost range to the application
/// @param afterTruncation where to resume if the position is beyond the log end offset, or `null`
///   to report the error to the application
public record FetchErrorPolicy(
        boolean keepsAssignment,
        @Nullable StartPosition afterRemoval,
        @Nullable StartPosition afterTruncation) {

    /// The policy for manually assigned partitions: unassign the partition and report the error.
    public static final FetchErrorPolicy UNASSIGN = new FetchErrorPolicy(false, null, null);

    /// Returns the policy of a consumer. Only an explicit `autoOffsetReset` may skip records.
    /// Without one, a log that has become shorter is read again, which skips none.
    public static FetchErrorPolicy of(ConsumerConfig config) {
        var reset = config.autoOffsetReset();
        boolean readsAgain = reset == null && config.startPosition() != null;
        return new FetchErrorPolicy(true, reset, readsAgain ? StartPosition.EARLIEST : reset);
    }
}
