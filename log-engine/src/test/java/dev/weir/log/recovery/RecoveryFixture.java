// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.LogFixture;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;

/// Writes the files of a partition directly, so that a test can recover exactly the state that it
/// needs. Segments have an index entry at every second batch.
public final class RecoveryFixture {

    public static final Path DIRECTORY = Path.of("/data");

    /// The size of a batch with one record.
    public static final int BATCH_BYTES = batch(0, 0).remaining();

    private static final int INDEX_INTERVAL_BYTES = 2 * BATCH_BYTES;

    public final SimulatedDisk disk = new SimulatedDisk();
    public final PartitionFiles files;

    public RecoveryFixture() {
        this(LogFixture.BUDGETS);
    }

    RecoveryFixture(LogDirectoryConfig config) {
        files = LogFixture.files(LogFixture.formatted(disk, DIRECTORY).open(config, Runnable::run));
        files.create();
    }

    public static ByteBuffer batch(long offset, int epoch) {
        return batch(offset, epoch, 1);
    }

    static ByteBuffer batch(long offset, int epoch, int records) {
        var batch = LogFixture.copy(LogFixture.batch("record", records));
        RecordBatch.stamp(batch, 0, offset, epoch);
        return batch;
    }

    /// Returns one batch of epoch 1 for each offset.
    public static List<ByteBuffer> batches(long... offsets) {
        return LongStream.of(offsets).mapToObj(offset -> batch(offset, 1)).toList();
    }

    /// The content of a segment's sidecar.
    record Index(List<SegmentIndex.Entry> entries, SegmentIndex.Entry end) {}

    /// Writes a segment that has no sidecar.
    Index writeBatches(long baseOffset, List<ByteBuffer> batches) {
        var index = new SegmentIndex(baseOffset, INDEX_INTERVAL_BYTES);
        int position = 0;
        long endOffset = baseOffset;
        try (var file = disk.create(files.log(baseOffset))) {
            for (var bytes : batches) {
                var batch = RecordBatch.at(bytes, 0);
                file.write(position, bytes.duplicate());
                index.add(batch, position);
                position += batch.sizeBytes();
                endOffset = batch.nextOffset();
            }
            file.flush();
        }
        return new Index(index.view().stored(), index.end(endOffset, position));
    }

    /// Writes a segment whose sidecar records its end.
    public SegmentIdentity writeSealed(long baseOffset, List<ByteBuffer> batches) {
        var index = writeBatches(baseOffset, batches);
        return writeSidecar(baseOffset, index.entries(), index.end());
    }

    /// Writes a segment whose sidecar records no end.
    public SegmentIdentity writeActive(long baseOffset, List<ByteBuffer> batches) {
        var identity = writeSealed(baseOffset, batches);
        var sidecar = files.sidecar(baseOffset);
        trim(sidecar, sizeBytes(sidecar) - SidecarContent.RECORD_BYTES);
        return identity;
    }

    SegmentIdentity writeSidecar(
            long baseOffset, List<SegmentIndex.Entry> entries, SegmentIndex.Entry end) {
        var identity = files.identity(baseOffset);
        SegmentSidecar.replace(disk, files.sidecar(baseOffset), identity, entries, end).close();
        return identity;
    }

    /// Writes a history in which epoch 1 starts at offset 0.
    void writeEpochs() {
        files.writeEpochs(LeaderEpochHistory.empty().assign(1, 0));
    }

    /// Flips bits in the first segment.
    void flip(int position, int mask) {
        assertThat(disk.corrupt(files.log(0), position, mask)).isTrue();
    }

    /// Corrupts the value in a batch of the first segment.
    void corruptValue(int batchIndex) {
        flip((batchIndex + 1) * BATCH_BYTES - 2, 1);
    }

    public void overwrite(Path path, long position, ByteBuffer bytes) {
        try (var file = disk.open(path)) {
            file.write(position, bytes);
            file.flush();
        }
    }

    void trim(Path path, long sizeBytes) {
        try (var file = disk.open(path)) {
            file.trimTo(sizeBytes);
            file.flush();
        }
    }

    public long sizeBytes(Path path) {
        try (var file = disk.open(path)) {
            return file.sizeBytes();
        }
    }

    public LogRecovery.Result recover(long recoveryPoint, RecoveryMode mode) {
        return recover(new LogRecovery.Request(recoveryPoint, mode, INDEX_INTERVAL_BYTES));
    }

    /// Recovers like a log whose producer state could not be rebuilt: without skipping any batch.
    LogRecovery.Result recoverWithFullScan(long recoveryPoint) {
        return recover(
                new LogRecovery.Request(
                        recoveryPoint, RecoveryMode.KEEP_ALL, INDEX_INTERVAL_BYTES, 0));
    }

    private LogRecovery.Result recover(LogRecovery.Request request) {
        return LogRecovery.recover(files, request);
    }

    static List<String> rules(LogRecovery.Result result) {
        return result.findings().stream().map(RecoveryReport.Finding::rule).toList();
    }

    /// Returns the offsets of each segment as `base-end`.
    static List<String> ranges(LogRecovery.Result result) {
        return result.segments().stream()
                .map(segment -> segment.baseOffset() + "-" + segment.endOffset())
                .toList();
    }
}
