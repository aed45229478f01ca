// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;

/// One replica's compacted log on a simulated disk, with helpers that write and read transactions.
/// Every batch has one record, whose value is its offset.
public final class TransactionalReplica {

    /// Holds about six batches per segment.
    public static final LogConfig CONFIG =
            new LogConfig(
                    500,
                    1L << 40,
                    200,
                    true,
                    RetentionPolicy.FOREVER,
                    new CompactionConfig(true, 0, 0, 1));

    private final LogConfig config;
    private final LogDirectoryConfig limits;
    private long nowMs;
    public SimulatedDisk disk = new SimulatedDisk();
    public LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    public LogDirectory directory;
    public PartitionLog log;

    public TransactionalReplica() {
        this(CONFIG, 1 << 12);
    }

    TransactionalReplica(LogConfig config) {
        this(config, 12 << 20);
    }

    TransactionalReplica(LogConfig config, int offsetMapBytes) {
        this.config = config;
        this.limits = LogFixture.BUDGETS.withMaxOffsetMapBytes(offsetMapBytes);
        directory = fixture.open(limits, Runnable::run);
        log = PartitionLog.open(directory, LogFixture.PARTITION, config, 0);
    }

    public static ByteBuffer batch(
            long producerId, int epoch, int sequence, String key, byte[] value) {
        var builder = new RecordBatchBuilder(Compression.NONE, Integer.MAX_VALUE);
        if (producerId >= 0) {
            builder.producer(producerId, (short) epoch, sequence).transactional();
        }
        builder.tryAppend(1_000, key.getBytes(UTF_8), value, List.of());
        return builder.build();
    }

    /// Appends a transactional batch, and returns its offset.
    public long write(long producerId, int epoch, int sequence, String key) {
        var value = Long.toString(log.logEndOffset()).getBytes(UTF_8);
        return log.append(batch(producerId, epoch, sequence, key, value), 0, 0).baseOffset();
    }

    /// Appends a batch outside a transaction, and returns its offset.
    public long put(String key) {
        return write(-1, -1, -1, key);
    }

    public long commit(long producerId, int epoch) {
        return end(producerId, epoch, true);
    }

    public long abort(long producerId, int epoch) {
        return end(producerId, epoch, false);
    }

    long end(long producerId, int epoch, boolean isCommit) {
        return log.append(EndMarker.encode(producerId, (short) epoch, isCommit, 1_000), 0, 0)
                .baseOffset();
    }

    /// Ends the active segment and makes it durable.
    public void roll() {
        log.sealForCompaction(1_000);
        flush();
    }

    void flush() {
        log.beginFlush()
                .ifPresent(
                        ticket -> {
                            ticket.run();
                            log.complete(ticket);
                        });
    }

    /// Compacts all segments below the last stable offset.
    void compact() {
        roll();
        compact(log.logEndOffset(), Integer.MAX_VALUE);
    }

    /// Runs a pass, if one is due, and cancels it after `maxSteps` segments.
    void compact(long limitOffset, int maxSteps) {
        // Each pass is later than the delay that follows a cancelled one.
        nowMs += 3_600_000;
        var task = log.beginCompaction(limitOffset, nowMs, true, () -> true, _ -> {}).orElse(null);
        for (int step = 0; task != null; step++) {
            if (step == maxSteps) {
                task.cancel();
            }
            task.run();
            task.failure()
                    .ifPresent(
                            failure -> {
                                throw failure;
                            });
            task = log.complete(task) ? task : null;
        }
    }

    void checkpointLogStart() {
        log.beginLogStartCheckpoint()
                .ifPresent(
                        checkpoint -> {
                            checkpoint.run();
                            log.complete(checkpoint);
                        });
        while (log.deleteExpiredSegments()) {
            // Each call deletes only a few segments.
        }
    }

    /// Closes the log, deletes its files with the given suffixes, and opens it again.
    void reopenWithout(String... suffixes) {
        log.close();
        for (var suffix : suffixes) {
            files(suffix).forEach(disk::delete);
        }
        log = PartitionLog.open(directory, LogFixture.PARTITION, config, 0);
    }

    List<Path> files(String suffix) {
        var path = fixture.partitionPath();
        return disk.exists(path)
                ? disk.list(path).stream().filter(it -> it.toString().endsWith(suffix)).toList()
                : List.of();
    }

    public void crash(CrashPolicy policy) {
        disk = disk.crashed(policy);
        fixture = fixture.on(disk);
        open();
    }

    public void open() {
        directory = fixture.open(limits, Runnable::run);
        log = PartitionLog.open(directory, LogFixture.PARTITION, config, 0);
    }

    /// Replicates at most `maxBatches` below `endOffset` as a follower does, after a reset if the
    /// leader no longer has this log's end.
    void follow(TransactionalReplica leader, long endOffset, int maxBatches) {
        long start = leader.log.logStartOffset();
        if (log.logEndOffset() < start) {
            log.resetTo(
                    start,
                    leader.log.epochs().truncateFromEnd(start + 1),
                    ProducerStates.decodeSnapshot(leader.log.producersAtStart(), 100)
                            .orElseThrow());
        }
        leader.batches(log.logEndOffset()).stream()
                .filter(batch -> batch.nextOffset() <= endOffset)
                .limit(maxBatches)
                .forEach(batch -> log.appendReplicated(batch.bytes(), 0));
    }

    void follow(TransactionalReplica leader) {
        follow(leader, Long.MAX_VALUE, Integer.MAX_VALUE);
    }

    List<RecordBatch> batches(long fromOffset) {
        return LogFixture.batches(log, fromOffset, 1_000).stream()
                .map(bytes -> RecordBatch.at(bytes, 0))
                .toList();
    }

    long lastStableOffset() {
        return log.lastStableOffset(log.logEndOffset());
    }

    List<AbortedTransaction> aborted() {
        return log.abortedIndex().overlapping(0, Long.MAX_VALUE);
    }

    /// Returns the offsets of the committed records below the last stable offset.
    public List<Long> committed() {
        return committed(lastStableOffset(), 200);
    }

    /// Reads committed records with the algorithm of Kafka's consumer, which ends an aborted
    /// transaction only at an abort marker.
    List<Long> committed(long endOffset, int maxBytes) {
        var offsets = new ArrayList<Long>();
        for (long offset = log.logStartOffset(); offset < endOffset; ) {
            var slice = ((ReadResult.Batches) log.read(offset, maxBytes, endOffset, true)).slice();
            var listed =
                    new ArrayDeque<>(
                            log.abortedIndex().overlapping(offset, slice.nextOffset()).stream()
                                    .sorted(
                                            Comparator.comparingLong(
                                                    AbortedTransaction::firstOffset))
                                    .toList());
            var aborting = new HashSet<Long>();
            for (var batch : RecordBatches.in(slice.buffer())) {
                while (!listed.isEmpty() && listed.getFirst().firstOffset() <= batch.lastOffset()) {
                    aborting.add(listed.removeFirst().producerId());
                }
                if (batch.isControl()) {
                    if (!EndMarker.decode(batch).orElseThrow().isCommit()) {
                        aborting.remove(batch.producerId());
                    }
                } else if (batch.recordCount() > 0
                        && !(batch.isTransactional() && aborting.contains(batch.producerId()))) {
                    offsets.add(batch.baseOffset());
                }
            }
            offset = slice.sizeBytes() == 0 ? endOffset : slice.nextOffset();
            slice.release();
        }
        return offsets;
    }
}
