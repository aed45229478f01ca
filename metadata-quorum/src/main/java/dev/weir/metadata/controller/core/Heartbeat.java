// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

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
public record Heartbeat(
        long metadataOffset,
        long stallMs,
        boolean isClockUnreliable,
        long networkStallMs,
        GcPressure gcPressure) {

    /// Returns a heartbeat that reports no clock, network or garbage collection problem.
    public static Heartbeat of(long metadataOffset, long stallMs) {
        return new Heartbeat(metadataOffset, stallMs, false, 0, GcPressure.NORMAL);
    }
}
