// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;

/// The status that a broker sends periodically to the active controller.
///
/// @param metadataOffset the offset of the metadata image that the broker has applied
/// @param stallMs the longest time for which a flush has been running, or a thread with queued work
///   has been blocked; 0 if there is none
/// @param isClockUnreliable whether the broker's clock appears to be wrong, so that as a leader it
///   would reject valid timestamps or assign wrong ones
/// @param networkStallMs how long the broker has not read from some of its connections, because a
///   hung disk blocks their thread
/// @param gcPressure the share of time spent in garbage collection pauses
/// @param writtenPartitions the partitions to whose replica the broker has recently appended, as
///   leader or follower; at most [#MAX_WRITTEN_PARTITIONS]. They recover first after a failure.
public record Heartbeat(
        long metadataOffset,
        long stallMs,
        boolean isClockUnreliable,
        long networkStallMs,
        GcPressure gcPressure,
        List<TopicIdPartition> writtenPartitions) {

    /// Bounds the size of a heartbeat, whatever the number of replicas.
    public static final int MAX_WRITTEN_PARTITIONS = 512;

    /// Creates a heartbeat that reports no writes.
    public Heartbeat(
            long metadataOffset,
            long stallMs,
            boolean isClockUnreliable,
            long networkStallMs,
            GcPressure gcPressure) {
        this(metadataOffset, stallMs, isClockUnreliable, networkStallMs, gcPressure, List.of());
    }

    /// Returns a heartbeat that reports no clock, network or garbage collection problem.
    public static Heartbeat of(long metadataOffset, long stallMs) {
        return new Heartbeat(metadataOffset, stallMs, false, 0, GcPressure.NORMAL);
    }
}
