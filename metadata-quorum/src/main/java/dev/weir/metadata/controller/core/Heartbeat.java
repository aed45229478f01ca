// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

/// What a live broker says of itself, again and again.
///
/// @param metadataOffset offset of the image that it acts on
/// @param oldestWorkMs age of its oldest unfinished flush or turn, measured through its worker
///   pool; 0 if there is none
/// @param isClockUnreliable whether its clock cannot be right: as a leader it would refuse records
///   for their time, or stamp them with a wrong one
/// @param networkStallMs for how long it has taken in nothing that comes on some of its
///   connections: a disk that hangs holds up their thread
/// @param gcPressure how much of its time it spends in garbage collection pauses
public record Heartbeat(
        long metadataOffset,
        long oldestWorkMs,
        boolean isClockUnreliable,
        long networkStallMs,
        GcPressure gcPressure) {

    /// Of a broker that hears, and whose clock is right.
    public static Heartbeat of(long metadataOffset, long oldestWorkMs) {
        return new Heartbeat(metadataOffset, oldestWorkMs, false, 0, GcPressure.NORMAL);
    }
}
