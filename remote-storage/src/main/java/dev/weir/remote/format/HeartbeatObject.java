// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.timeline.TimelinePosition;

import java.nio.ByteBuffer;
import java.util.UUID;

/// Shows that a cluster is running. No other kind of object is ever replaced.
///
/// @param position the end of the writer's metadata
/// @param writtenMs the writer's wall-clock time
public record HeartbeatObject(TimelinePosition position, long writtenMs) {

    /// The largest encoded size.
    public static final int MAX_BYTES = 1 << 10;

    /// The prefix of the heartbeats of all clusters.
    public static final String PREFIX = "heartbeat/";

    private static final String KIND = "RHBT";

    public static String key(UUID formationId) {
        return PREFIX + formationId;
    }

    /// Returns the key of the conflict marker, which is the heartbeat of a cluster that has found
    /// another cluster's at [#key].
    public static String conflictKey(UUID formationId) {
        return key(formationId) + ".conflict";
    }

    public byte[] encode() {
        var timeline = position.timelineId();
        return RemoteFrames.encode(
                KIND,
                ByteBuffer.allocate(4 * Long.BYTES)
                        .putLong(timeline.getMostSignificantBits())
                        .putLong(timeline.getLeastSignificantBits())
                        .putLong(position.offset())
                        .putLong(writtenMs));
    }

    /// @throws RemoteFormatException if the bytes are not a heartbeat
    public static HeartbeatObject decode(UUID formationId, byte[] bytes) {
        return RemoteFrames.decode(
                KIND,
                key(formationId),
                bytes,
                in ->
                        new HeartbeatObject(
                                new TimelinePosition(
                                        formationId,
                                        new UUID(in.getLong(), in.getLong()),
                                        in.getLong()),
                                in.getLong()));
    }
}
