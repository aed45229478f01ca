// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.error.LogException;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// The invariant checker's copy of one replica's log, indexed by offset, together with the
/// replica's last reported state. It survives restarts of the node.
final class ShadowReplicaLog {

    private static final int MAX_READ_BYTES = 1 << 20;

    final int nodeId;
    final int partition;

    /// The replica in the running process, or `null` while it is not open.
    @Nullable LocalPartition local;

    int[] epochs = new int[256];
    int[] crcs = new int[256];
    int[] records = new int[256];
    int[] sequences = new int[256];
    long[] producers = new long[256];
    int length;

    /// The log start offset. Records below it have been deleted and are not checked.
    int start;

    /// The offset (exclusive) up to which the log is known to be on stable storage.
    long durableEnd;

    /// The offset (exclusive) up to which the log must survive a crash of the process: the records
    /// that were written to the segment, or that the replica has acknowledged or committed.
    long promisedEnd;

    /// Whether the node has lost power since the log was last opened.
    boolean hasLostPower;

    /// Whether the disk failed and was returned to service since the log was last opened.
    boolean isRepaired;

    /// Whether the disk was restored from an older copy since the log was last opened.
    boolean isRestored;

    /// Whether the replica may lack committed records without the cluster being able to detect it,
    /// because its disk was restored from a copy taken while the last process ran.
    boolean hasUnreportedStaleDisk;

    /// Whether `hasUnreportedStaleDisk` was ever true.
    boolean hadStaleDisk;

    long highWatermark;
    int leaderEpoch = -1;
    int partitionEpoch = -1;
    boolean isLeading;
    int ledEpoch = -1;

    ShadowReplicaLog(int nodeId, int partition) {
        this.nodeId = nodeId;
        this.partition = partition;
    }

    /// Returns a new shadow with the records that can be read from the replica's log now.
    static ShadowReplicaLog ofDisk(ShadowReplicaLog replica) {
        var local = replica.local;
        if (local == null) {
            throw new InvariantViolation("H", "node " + replica.nodeId + " has no open log");
        }
        var now = new ShadowReplicaLog(replica.nodeId, replica.partition);
        long start = local.status().logStartOffset();
        if (local.log().read(start, 1, Long.MAX_VALUE, true)
                instanceof ReadResult.Batches(var slice)) {
            slice.release();
            start = slice.baseOffset();
        }
        now.setLogStart(Math.toIntExact(start));
        now.readNewRecords(local.log(), false);
        return now;
    }

    /// Returns the leader epoch of the last record, or -1 if the log is empty.
    int lastEpoch() {
        return length == start ? -1 : epochs[length - 1];
    }

    /// Clears the state of the process and keeps the state of the disk.
    void onProcessDied() {
        local = null;
        highWatermark = 0;
        leaderEpoch = -1;
        partitionEpoch = -1;
        isLeading = false;
    }

    void onWiped() {
        length = 0;
        start = 0;
        durableEnd = 0;
        isRepaired = false;
    }

    void onRestored(boolean isUnreported) {
        onWiped();
        isRestored = true;
        hasUnreportedStaleDisk = isUnreported;
        hadStaleDisk |= isUnreported;
    }

    /// Discards the known contents, which are uncertain until the log is opened again.
    void onRepaired() {
        onWiped();
        isRepaired = true;
    }

    /// Returns a copy of the known contents, to compare with the log after a restart.
    ShadowReplicaLog copy() {
        var copy = new ShadowReplicaLog(nodeId, partition);
        copy.epochs = epochs.clone();
        copy.crcs = crcs.clone();
        copy.records = records.clone();
        copy.sequences = sequences.clone();
        copy.producers = producers.clone();
        copy.length = length;
        copy.start = start;
        copy.durableEnd = durableEnd;
        copy.promisedEnd = promisedEnd;
        return copy;
    }

    boolean hasSame(ShadowReplicaLog other, int offset) {
        return epochs[offset] == other.epochs[offset]
                && crcs[offset] == other.crcs[offset]
                && records[offset] == other.records[offset];
    }

    void setLogStart(int logStart) {
        start = logStart;
        while (epochs.length < logStart) {
            grow();
        }
        length = Math.max(length, logStart);
    }

    /// Reads the records that the log has beyond the known end.
    ///
    /// @param isCorrupt whether injected corruption may make some of them unreadable
    void readNewRecords(PartitionLog log, boolean isCorrupt) {
        long end = log.logEndOffset();
        while (length < end) {
            ReadResult read;
            try {
                read = log.read(length, MAX_READ_BYTES, end, true);
            } catch (LogException.CorruptLogException e) {
                if (!isCorrupt || e.nextOffset().isEmpty()) {
                    throw new InvariantViolation(
                            "M", "node " + nodeId + " has corruption at offset " + length, e);
                }
                // Skip the corrupt range. Its contents are known already, and a repair restores
                // them.
                length = Math.toIntExact(Math.min(end, e.nextOffset().getAsLong()));
                while (epochs.length < length) {
                    grow();
                }
                continue;
            }
            if (!(read instanceof ReadResult.Batches(var slice))) {
                throw new InvariantViolation(
                        "I", "node " + nodeId + " cannot read offset " + length);
            }
            var buffer = slice.buffer();
            var bytes = ByteBuffer.allocate(buffer.remaining()).put(buffer).flip();
            slice.release();
            requireValid(bytes, "the log of node", nodeId);
            var before = length;
            for (var batch : RecordBatches.in(bytes)) {
                add(batch);
            }
            if (length == before) {
                throw new InvariantViolation(
                        "I", "node " + nodeId + " has no record at offset " + length);
            }
        }
    }

    /// Checks that all batches in `bytes` are intact. A violation's message starts with `context`
    /// and the node ID.
    static void requireValid(ByteBuffer bytes, String context, int nodeId) {
        for (int position = 0; position < bytes.limit(); ) {
            if (!(BatchValidator.checkStored(bytes, position, bytes.limit() - position)
                    instanceof BatchValidationResult.Valid(var batch))) {
                throw new InvariantViolation(
                        "M", context + " " + nodeId + " returned a corrupt batch");
            }
            position += batch.sizeBytes();
        }
    }

    private void add(RecordBatch batch) {
        if (batch.nextOffset() <= length) {
            return;
        }
        if (batch.baseOffset() != length) {
            throw new InvariantViolation(
                    "B2",
                    "node "
                            + nodeId
                            + " has a batch at "
                            + batch.baseOffset()
                            + " where "
                            + length
                            + " was expected");
        }
        if (length > start && batch.leaderEpoch() < epochs[length - 1]) {
            throw new InvariantViolation(
                    "B2", "node " + nodeId + ": the leader epoch decreases at offset " + length);
        }
        var producer = batch.producerId() << 16 | batch.producerEpoch();
        var reader = RecordReader.open(batch);
        for (int i = 0; i < batch.recordCount(); i++) {
            if (length == epochs.length) {
                grow();
            }
            var value = reader.next().value();
            epochs[length] = batch.leaderEpoch();
            crcs[length] = batch.crc() + i;
            records[length] = value == null ? -1 : (int) value.getLong(value.position());
            sequences[length] = batch.baseSequence() + i;
            producers[length] = producer;
            length++;
        }
    }

    private void grow() {
        int size = 2 * epochs.length;
        epochs = Arrays.copyOf(epochs, size);
        crcs = Arrays.copyOf(crcs, size);
        records = Arrays.copyOf(records, size);
        sequences = Arrays.copyOf(sequences, size);
        producers = Arrays.copyOf(producers, size);
    }
}
