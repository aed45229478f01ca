// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.copy.CopiedBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;

/// Supplies the record batches that `weir backup restore` writes to one partition.
///
/// The backed-up batches keep their offsets, but their producer ids are removed. The restored log
/// must have no gaps between offset 0 and its end offset, so empty batches fill the gaps. Empty
/// batches also replace transaction markers.
///
/// The same backup always yields the same batches. A restore that resumes after an interruption can
/// therefore compare them with those that it has already written. Not thread-safe.
///
/// The producer ids must be removed because the target cluster assigns the same ids again, to other
/// producers.
final class RestoreBatchSource implements AutoCloseable {
    private final PartitionBackup partition;
    private final BackupBatchReader reader;
    private final Deque<ByteBuffer> pending = new ArrayDeque<>();
    private final long fromOffset;
    private long nextOffset;

    /// Creates a source that starts with the batch that contains `fromOffset`.
    RestoreBatchSource(BackupDirectory directory, PartitionBackup partition, long fromOffset) {
        this.partition = partition;
        this.fromOffset = fromOffset;
        var segments = partition.segments();
        int skipped =
                (int) segments.stream().takeWhile(each -> each.endOffset() <= fromOffset).count();
        this.nextOffset = skipped == 0 ? 0 : segments.get(skipped - 1).endOffset();
        this.reader = new BackupBatchReader(directory, segments.subList(skipped, segments.size()));
    }

    /// Returns the next batch, which the caller owns, or `null` after the last one.
    @Nullable ByteBuffer next() {
        while (!pending.isEmpty() || readMore()) {
            var batch = pending.poll();
            if (batch != null && CopiedBatches.nextOffset(batch) > fromOffset) {
                CopiedBatches.finalizeBatch(batch);
                return batch;
            }
        }
        return null;
    }

    private boolean readMore() {
        var batch = reader.next();
        if (batch == null) {
            addGapUpTo(partition.endOffset());
            return !pending.isEmpty();
        }
        if (batch.nextOffset() > partition.logStartOffset()) {
            addGapUpTo(batch.baseOffset());
            if (batch.recordCount() == 0 || batch.isControl()) {
                addGapUpTo(batch.nextOffset());
            } else {
                pending.add(CopiedBatches.copyOf(batch));
                nextOffset = batch.nextOffset();
            }
        }
        return true;
    }

    private void addGapUpTo(long offset) {
        var gap = new ArrayList<ByteBuffer>();
        CopiedBatches.fillGap(gap, nextOffset, offset);
        pending.addAll(gap);
        nextOffset = offset;
    }

    @Override
    public void close() {
        reader.close();
    }
}
