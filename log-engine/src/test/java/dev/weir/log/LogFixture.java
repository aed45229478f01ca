// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;

/// A formatted data directory with small resource limits, and helpers that build, flush and read
/// batches.
public final class LogFixture {

    static final UUID DIRECTORY_ID = new UUID(7, 7);
    public static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 2), 3);
    public static final LogConfig SMALL = new LogConfig(2_000, 1_000_000, 200);
    public static final LogDirectoryConfig BUDGETS =
            new LogDirectoryConfig(1 << 20, 100, 1 << 20, 100, 512, 4096);

    private final Disk disk;
    private final Path path;
    private long nonce;

    private LogFixture(Disk disk, Path path, long firstNonce) {
        this.disk = disk;
        this.path = path;
        this.nonce = firstNonce;
    }

    public static LogFixture formatted(Disk disk, Path path) {
        disk.createDirectories(path);
        new LogDirectoryIdentity(new UUID(5, 5), 1, DIRECTORY_ID).writeTo(disk, path);
        disk.syncDirectory(path);
        for (var parent = path.getParent(); parent != null; parent = parent.getParent()) {
            disk.syncDirectory(parent);
        }
        return new LogFixture(disk, path, 1);
    }

    /// Returns a fixture for the same directory on another disk, usually the result of a simulated
    /// crash.
    public LogFixture on(Disk otherDisk) {
        return new LogFixture(otherDisk, path, nonce + 1_000);
    }

    Disk disk() {
        return disk;
    }

    public Path partitionPath() {
        return path.resolve(PARTITION.directoryName());
    }

    public LogDirectory open() {
        return open(BUDGETS, Runnable::run);
    }

    public LogDirectory open(LogDirectoryConfig config, Executor background) {
        return LogDirectory.open(disk, path, config, background, () -> nonce++);
    }

    public static PartitionLog log(LogDirectory directory) {
        return PartitionLog.open(directory, PARTITION, SMALL, 0);
    }

    /// Returns the files of [#PARTITION], without opening its log.
    public static PartitionFiles files(LogDirectory directory) {
        return directory.files(PARTITION);
    }

    /// Builds a batch of records with the values `text-0`, `text-1` and so on.
    public static ByteBuffer batch(String text, int records) {
        return batch(text, records, 1_000);
    }

    public static ByteBuffer batch(String text, int records, long timestampMs) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (var i = 0; i < records; i++) {
            var value = (text + "-" + i).getBytes(StandardCharsets.UTF_8);
            if (!builder.tryAppend(timestampMs, (byte[]) null, value, List.of())) {
                throw new IllegalStateException("the records do not fit in a batch");
            }
        }
        return builder.build();
    }

    static ByteBuffer batchOf(long producerId, int baseSequence, String text) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        builder.producer(producerId, (short) 0, baseSequence);
        var value = text.getBytes(StandardCharsets.UTF_8);
        if (!builder.tryAppend(1_000, (byte[]) null, value, List.of())) {
            throw new IllegalStateException("the record does not fit in a batch");
        }
        return builder.build();
    }

    /// Flushes the log synchronously. Fails if there is nothing to flush or a flush is in progress.
    public static FlushResult flush(PartitionLog log) {
        var ticket = log.beginFlush().orElseThrow();
        ticket.run();
        return log.complete(ticket);
    }

    /// Returns copies of all batches from offset `from` to the log end, reading up to `maxBytes` at
    /// a time.
    public static List<ByteBuffer> batches(PartitionLog log, long from, int maxBytes) {
        var all = new ArrayList<ByteBuffer>();
        var offset = from;
        while (offset < log.logEndOffset()) {
            var result = log.read(offset, maxBytes, log.logEndOffset(), true);
            if (!(result instanceof ReadResult.Batches(var slice))) {
                throw new IllegalStateException("at " + offset + ": " + result);
            }
            if (slice.sizeBytes() == 0) {
                throw new IllegalStateException("no records at offset " + offset);
            }
            for (var batch : RecordBatches.in(slice.buffer())) {
                all.add(copy(batch));
            }
            offset = slice.nextOffset();
            slice.release();
        }
        return all;
    }

    public static ByteBuffer copy(RecordBatch batch) {
        return copy(batch.bytes());
    }

    public static ByteBuffer copy(ByteBuffer bytes) {
        var copy = ByteBuffer.allocate(bytes.remaining());
        return copy.put(bytes.duplicate()).flip();
    }
}
