// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.error.LogException;
import dev.weir.record.RecordBatch;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.replication.LogFingerprint;

import java.nio.ByteBuffer;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// Reads a log's *fingerprint*: the checksums of the first batch of a leader epoch and of the batch
/// just before a follower's fetch offset. A leader and a follower compare fingerprints to check
/// that they have the same records in that epoch.
///
/// Each read is requested by a [ReplicaEffect.ReadFingerprint] and runs on a background thread.
/// Thread-safe.
///
/// @param mailbox adds the result to the partition's event queue
record LogFingerprintReader(
        PartitionLog log, PartitionContext context, Consumer<PartitionMailboxMessage> mailbox) {

    private static final int HEADER_FIELD_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES + Short.BYTES;

    /// Starts the read. If it is rejected or fails, no event follows.
    void start(ReplicaEffect.ReadFingerprint request) {
        try {
            context.threads().readers().execute(() -> read(request));
        } catch (RejectedExecutionException _) {
            // The follower repeats its request.
        }
    }

    private void read(ReplicaEffect.ReadFingerprint request) {
        var open = request.open();
        try {
            var fingerprint =
                    new LogFingerprint(
                            firstBatchOf(open.lastEpoch()), batchAt(open.fetchOffset() - 1));
            mailbox.accept(
                    new PartitionMailboxMessage.Step(
                            new ReplicaEvent.FingerprintRead(request.peer(), open, fingerprint)));
        } catch (LogException.LogClosedException _) {
            // The replica takes part in no further session.
        } catch (LogException e) {
            context.onLogFailure().accept(e);
        }
    }

    /// An epoch may have begun before its listed offset, unless that is 0 or follows another epoch
    /// within the log.
    private long firstBatchOf(int leaderEpoch) {
        var entries = log.epochs().entries();
        for (int i = entries.size() - 1; i >= 0; i--) {
            long offset = entries.get(i).startOffset();
            if (entries.get(i).leaderEpoch() == leaderEpoch
                    && (offset == 0 || (i > 0 && offset > log.logStartOffset()))) {
                return batchAt(offset);
            }
        }
        return LogFingerprint.NO_BATCH;
    }

    /// A corrupt batch counts as missing, because its repair may need the session.
    private long batchAt(long offset) {
        try {
            if (!(log.read(offset, 1, log.logEndOffset(), true)
                    instanceof ReadResult.Batches(var slice))) {
                return LogFingerprint.NO_BATCH;
            }
            try {
                return slice.sizeBytes() == 0 || slice.baseOffset() > offset
                        ? LogFingerprint.NO_BATCH
                        : checksums(RecordBatch.at(slice.buffer(), 0));
            } finally {
                slice.release();
            }
        } catch (LogException.CorruptLogException e) {
            context.onLogFailure().accept(e);
            return LogFingerprint.NO_BATCH;
        }
    }

    /// The batch's own CRC cannot be used, because each replica compacts on its own schedule.
    private static long checksums(RecordBatch batch) {
        var header =
                ByteBuffer.allocate(HEADER_FIELD_BYTES)
                        .putLong(batch.baseOffset())
                        .putLong(batch.lastOffset())
                        .putLong(batch.baseTimestampMs())
                        .putLong(batch.producerId())
                        .putInt(batch.leaderEpoch())
                        .putInt(batch.baseSequence())
                        .putShort(batch.producerEpoch())
                        .flip();
        boolean hasAllRecords = batch.recordCount() - 1 == batch.lastOffsetDelta();
        return LogFingerprint.ofBatch(crc(header), hasAllRecords ? crc(batch.records()) : 0);
    }

    private static int crc(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
