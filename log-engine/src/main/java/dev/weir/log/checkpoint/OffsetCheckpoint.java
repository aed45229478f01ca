// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.Disk;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// A checkpoint file with one offset for each partition of a data directory. Used for high
/// watermarks and recovery points.
///
/// The payload of its `ChecksummedFrame` is big-endian: the number of partitions (int32), then for
/// each partition, in sorted order, the topic ID (128 bits), the partition (int32) and the offset
/// (int64).
///
/// Not thread-safe: the caller must serialize writes.
public final class OffsetCheckpoint {

    public static final String HIGH_WATERMARK_FILE = "replication-offset-checkpoint";

    public static final String RECOVERY_POINT_FILE = "recovery-point-offset-checkpoint";

    private static final int VERSION = 1;
    private static final int ENTRY_BYTES = 3 * Long.BYTES + Integer.BYTES;

    private final CheckpointFile file;

    private OffsetCheckpoint(CheckpointFile file) {
        this.file = file;
    }

    /// The result of reading the checkpoint.
    public sealed interface ReadOutcome {

        /// The file is valid.
        ///
        /// @param byPartition the offsets, unmodifiable
        record Present(SortedMap<TopicIdPartition, Long> byPartition) implements ReadOutcome {

            /// Copies the map.
            public Present {
                byPartition = Collections.unmodifiableSortedMap(new TreeMap<>(byPartition));
            }
        }

        /// The file does not exist.
        record Missing() implements ReadOutcome {}

        /// The file is corrupt.
        ///
        /// @param reason a description for log and error messages
        record Corrupt(String reason) implements ReadOutcome {}

        /// Returns the offsets, or an empty map if the file is missing or corrupt. High watermarks
        /// and recovery points are both lower bounds, so a missing value causes extra work at
        /// startup but does not lose records.
        default SortedMap<TopicIdPartition, Long> orEmpty() {
            return switch (this) {
                case Present(var byPartition) -> byPartition;
                case Missing _, Corrupt _ -> Collections.emptySortedMap();
            };
        }
    }

    /// Returns the high watermark checkpoint of a directory. A restarted replica begins with the
    /// checkpointed value, which may be lower than the one it had reached.
    public static OffsetCheckpoint highWatermarks(Disk disk, Path directory) {
        return new OffsetCheckpoint(
                new CheckpointFile(disk, directory, HIGH_WATERMARK_FILE, "HWMK", VERSION));
    }

    /// Returns the recovery point checkpoint of a directory. All records below a recovery point
    /// have been flushed.
    ///
    /// The file is written about once per second while the offsets change, so recovery rescans
    /// about one second of flushed appends. A truncation or reset below the recovery point lowers
    /// it.
    public static OffsetCheckpoint recoveryPoints(Disk disk, Path directory) {
        return new OffsetCheckpoint(
                new CheckpointFile(disk, directory, RECOVERY_POINT_FILE, "RCVP", VERSION));
    }

    /// Replaces the offsets of all partitions. Durable on return.
    public void write(Map<TopicIdPartition, Long> byPartition) {
        writePayload(encode(new TreeMap<>(byPartition)));
    }

    void writePayload(byte[] payload) {
        file.write(payload);
    }

    /// Returns the position of an entry's offset in the payload.
    static int offsetPosition(int index) {
        return Integer.BYTES + (index + 1) * ENTRY_BYTES - Long.BYTES;
    }

    static byte[] encode(SequencedMap<TopicIdPartition, Long> sorted) {
        var payload = ByteBuffer.allocate(Integer.BYTES + sorted.size() * ENTRY_BYTES);
        payload.putInt(sorted.size());
        sorted.forEach(
                (id, offset) -> {
                    payload.putLong(id.topicId().getMostSignificantBits());
                    payload.putLong(id.topicId().getLeastSignificantBits());
                    payload.putInt(id.partition()).putLong(offset);
                });
        return payload.array();
    }

    public ReadOutcome read() {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Missing _ -> new ReadOutcome.Missing();
            case CheckpointFile.ReadOutcome.Corrupt(var reason) -> new ReadOutcome.Corrupt(reason);
            case CheckpointFile.ReadOutcome.Present(_, var payload) -> decode(payload);
        };
    }

    private static ReadOutcome decode(ByteBuffer payload) {
        try {
            var byPartition = new TreeMap<TopicIdPartition, Long>();
            for (var remaining = payload.getInt(); remaining > 0; remaining--) {
                var topicId = new UUID(payload.getLong(), payload.getLong());
                var id = TopicIdPartition.validated(topicId, payload.getInt());
                var offset = payload.getLong();
                if (offset < 0) {
                    return new ReadOutcome.Corrupt(
                            "partition " + id + " has the negative offset " + offset);
                }
                byPartition.put(id, offset);
            }
            return payload.hasRemaining()
                    ? new ReadOutcome.Corrupt(
                            payload.remaining() + " unexpected bytes after the last entry")
                    : new ReadOutcome.Present(byPartition);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return new ReadOutcome.Corrupt("cannot decode the entries: " + e);
        }
    }
}
