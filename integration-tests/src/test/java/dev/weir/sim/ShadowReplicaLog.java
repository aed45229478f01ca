// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// What the checker knows of one replica: every record of its log, by offset, and how far it said
/// it was. Survives the process.
final class ShadowReplicaLog {

    private static final int MAX_READ_BYTES = 1 << 20;

    final int nodeId;
    final int partition;

    /// Open in the present life; `null` while it is not.
    @Nullable LocalPartition local;

    int[] epochs = new int[256];
    int[] crcs = new int[256];
    int[] records = new int[256];
    int[] sequences = new int[256];
    long[] producers = new long[256];
    int length;

    /// Below it retention has removed what was committed; nothing is known of it here.
    int start;

    /// Offset up to which its stable storage is known to hold it.
    long durableEnd;

    /// Since it was last open.
    boolean hasLostPower;

    /// Its disk failed and was given back, and it was not open since.
    boolean isRepaired;

    /// Its disk was put back as it was earlier, and it was not open since.
    boolean isRestored;

    /// It may lack what is committed, and nobody can know, because its disk was copied while the
    /// last process ran.
    boolean hasUnreportedStaleDisk;

    /// That was so at some time.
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

    /// What a replica gives out now of what may be read.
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

    /// The epoch of the last record, -1 without one.
    int lastEpoch() {
        return length == start ? -1 : epochs[length - 1];
    }

    /// Forgets the process, not the disk.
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

    /// Nothing is certain until it is opened.
    void onRepaired() {
        onWiped();
        isRepaired = true;
    }

    /// A copy of what is known, to compare with what a restart finds.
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
        return copy;
    }

    boolean hasSame(ShadowReplicaLog other, int offset) {
        return epochs[offset] == other.epochs[offset]
                && crcs[offset] == other.crcs[offset]
                && records[offset] == other.records[offset];
    }

    /// The log begins here now.
    void setLogStart(int logStart) {
        start = logStart;
        while (epochs.length < logStart) {
            grow();
        }
        length = Math.max(length, logStart);
    }

    /// Reads what the log has beyond what is known.
    ///
    /// @param isCorrupt whether its disk may have changed some of it
    void readNewRecords(PartitionLog log, boolean isCorrupt) {
        long end = log.logEndOffset();
        while (length < end) {
            ReadResult read;
            try {
                read = log.read(length, MAX_READ_BYTES, end, true);
            } catch (LogException.CorruptLogException e) {
                if (!isCorrupt || e.nextOffset().isEmpty()) {
                    throw new InvariantViolation(
                            "M", "node " + nodeId + " cannot read " + length, e);
                }
                // What it had there is known, and comes back when it is mended.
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
            requireValid(bytes, "the log gives out on node", nodeId);
            var before = length;
            for (var batch : RecordBatches.in(bytes)) {
                add(batch);
            }
            if (length == before) {
                throw new InvariantViolation(
                        "I", "node " + nodeId + " has nothing at offset " + length);
            }
        }
    }

    /// Batches that anybody is given are as they were made.
    static void requireValid(ByteBuffer bytes, String context, int nodeId) {
        for (int position = 0; position < bytes.limit(); ) {
            if (!(BatchValidator.checkStored(bytes, position, bytes.limit() - position)
                    instanceof BatchValidationResult.Valid(var batch))) {
                throw new InvariantViolation("M", context + " " + nodeId + " a damaged batch");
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
            throw new InvariantViolation("B2", "node " + nodeId + ": the epoch falls at " + length);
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
