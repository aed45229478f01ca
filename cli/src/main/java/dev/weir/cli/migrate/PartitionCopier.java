// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.cli.copy.CopiedBatches;
import dev.weir.cli.copy.CopyErrors;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.OffsetPreservingWriter;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A migration task that copies a set of partitions from Kafka to Weir, round-robin, until it is
/// stopped.
///
/// It reads each partition's position from the target's end offset, so a restarted copier resumes
/// without writing duplicates. It retries while either cluster is unavailable and reports what it
/// is waiting for. It exits on a permanent error.
final class PartitionCopier implements Runnable {

    private static final long IDLE_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// The fetch wait time for records that the source has but did not return immediately, for
    /// example because they are in remote storage.
    private static final int REMOTE_FETCH_WAIT_MS = 10_000;

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final List<PartitionCopyProgress> partitions;
    private final Reader offsets;
    private @Nullable OffsetPreservingWriter writer;
    private volatile boolean isStopped;
    private volatile @Nullable RuntimeException failure;

    PartitionCopier(
            WeirClient weir, SourceClusterClient source, List<PartitionCopyProgress> partitions) {
        this.weir = weir;
        this.source = source;
        this.partitions = partitions;
        this.offsets = weir.reader(ReaderConfig.DEFAULT);
    }

    /// Asks the copier to stop. Thread-safe.
    void stop() {
        isStopped = true;
    }

    /// Returns the error that ended the copier, or `null` if there was none.
    @Nullable RuntimeException failure() {
        return failure;
    }

    @Override
    public void run() {
        try (source;
                offsets) {
            while (!isStopped) {
                boolean isIdle = true;
                for (var partition : partitions) {
                    if (!isStopped && !partition.isBackingOff()) {
                        isIdle &= !copyNext(partition);
                    }
                }
                if (isIdle) {
                    LockSupport.parkNanos(IDLE_BACKOFF_NS);
                }
            }
        } catch (RuntimeException e) {
            failure = e;
        } finally {
            closeWriter();
        }
    }

    /// Copies the records of one fetch.
    ///
    /// @return `false` if nothing was copied
    private boolean copyNext(PartitionCopyProgress progress) {
        try {
            if (progress.nextOffset == PartitionCopyProgress.UNKNOWN) {
                initPosition(progress);
            }
            return step(progress);
        } catch (MigrationException e) {
            if (e.isTopicMissing()) {
                progress.onTopicMissing(String.valueOf(e.getMessage()));
            } else if (e.isRetriable()) {
                progress.backOff(String.valueOf(e.getMessage()));
            } else {
                throw e;
            }
        } catch (ClientException e) {
            closeWriter();
            if (CopyErrors.isPermanent(e)) {
                throw MigrationException.fatal(
                        "%s: Weir rejected the records starting at offset %d: %s (%s)"
                                .formatted(
                                        progress.partition,
                                        Math.max(0, progress.nextOffset),
                                        e.getMessage(),
                                        e.reason()),
                        e);
            }
            progress.backOff("Weir: " + e.getMessage());
            // Some batches may have been stored, so read the position from Weir again.
            progress.nextOffset = PartitionCopyProgress.UNKNOWN;
        }
        return false;
    }

    private void initPosition(PartitionCopyProgress progress) {
        var partition = progress.partition;
        long end = offsets.endOffset(partition);
        var sourceBounds = source.bounds(partition);
        if (end > 0) {
            // Offsets are requested by name. Unlike that request, a fetch checks the topic's id.
            var _ = source.fetch(partition, sourceBounds.end(), 0);
        }
        if (end > sourceBounds.end()) {
            throw MigrationException.notACopy(
                    "%s ends at offset %d in Weir but at %d in the source"
                            .formatted(partition, end, sourceBounds.end()));
        }
        if (offsets.offsetFor(partition, StartPosition.EARLIEST) < sourceBounds.start()
                && sourceBounds.start() <= end) {
            trim(partition, sourceBounds.start());
        }
        progress.nextOffset = end;
    }

    private boolean step(PartitionCopyProgress progress) {
        var partition = progress.partition;
        var fetched = source.fetch(partition, progress.nextOffset, 0);
        long start = 0;
        if (fetched.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
            start = source.bounds(partition).start();
            fetched = skipRemoved(progress, start);
        }
        var batches = SourceBatchConverter.convert(partition, fetched, progress.nextOffset);
        if (batches.isEmpty() && fetched.lastStableOffset() > progress.nextOffset) {
            fetched = source.fetch(partition, progress.nextOffset, REMOTE_FETCH_WAIT_MS);
            batches = SourceBatchConverter.convert(partition, fetched, progress.nextOffset);
        }
        write(progress, batches);
        if (start > 0) {
            trim(partition, start);
        }
        long lag = Math.max(0, fetched.highWatermark() - progress.nextOffset);
        progress.onFetched(batches.stream().mapToLong(ByteBuffer::capacity).sum(), lag);
        if (lag > 0 && fetched.lastStableOffset() <= progress.nextOffset) {
            progress.backOff(
                    "a transaction is open at the source at offset %d; later records are copied when it completes"
                            .formatted(progress.nextOffset));
        }
        return !batches.isEmpty();
    }

    /// Skips the offsets that the source deleted before they were copied, leaving them empty in the
    /// target.
    ///
    /// @return the source's first batches, which may begin before its log start offset
    private PartitionData skipRemoved(PartitionCopyProgress progress, long start) {
        var partition = progress.partition;
        if (progress.nextOffset > start) {
            // Reports a new topic id, if that is the cause.
            var _ = source.refresh();
            throw MigrationException.notACopy(partition + " is shorter in the source than in Weir");
        }
        var first = source.fetch(partition, start, 0);
        var gap = new ArrayList<ByteBuffer>();
        long gapEnd = Math.min(SourceBatchConverter.firstOffset(first).orElse(start), start);
        CopiedBatches.fillGap(gap, progress.nextOffset, gapEnd);
        gap.forEach(CopiedBatches::finalizeBatch);
        long from = progress.nextOffset;
        write(progress, gap);
        if (from > 0) {
            progress.onMissed(start - from);
        }
        return first;
    }

    /// Advances the target's log start offset to the source's, to hide deleted records that were
    /// copied as part of a batch.
    private void trim(TopicPartition partition, long start) {
        try {
            for (var deleted :
                    weir.admin()
                            .deleteRecords(Map.of(partition, StartPosition.at(start)))
                            .getPartitionsList()) {
                var failure = AdminResults.failure(deleted);
                if (failure != null) {
                    throw failure;
                }
            }
        } catch (ClientException.Rejected e) {
            // Records cannot be deleted from a compact-only topic. Each record before the source's
            // start offset has a newer record with its key, or none.
            if (!e.reason().equals(ErrorReasons.POLICY_VIOLATION)) {
                throw e;
            }
        }
    }

    private void write(PartitionCopyProgress progress, List<ByteBuffer> batches) {
        if (!batches.isEmpty()) {
            batches.forEach(batch -> writer().send(progress.partition, batch));
            writer().flush();
            progress.nextOffset = CopiedBatches.nextOffset(batches.getLast());
        }
    }

    private OffsetPreservingWriter writer() {
        var open = writer;
        if (open == null) {
            open = weir.offsetPreservingWriter();
            writer = open;
        }
        return open;
    }

    private void closeWriter() {
        if (writer != null) {
            writer.close();
            writer = null;
        }
    }
}
