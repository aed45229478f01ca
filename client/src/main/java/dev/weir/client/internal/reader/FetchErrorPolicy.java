// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.StartPosition;

import org.jspecify.annotations.Nullable;

/// Determines how a reader handles a non-retriable fetch error for a partition.
///
/// @param keepsAssignment whether the partition stays assigned and is retried, because a consumer
///   group controls the assignment
/// @param resetPosition where to resume if the offset is out of range, or `null` to report the
///   error to the application
public record FetchErrorPolicy(boolean keepsAssignment, @Nullable StartPosition resetPosition) {

    /// The policy for manually assigned partitions: unassign the partition and report the error.
    public static final FetchErrorPolicy UNASSIGN = new FetchErrorPolicy(false, null);
}
