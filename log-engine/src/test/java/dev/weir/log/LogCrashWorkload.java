// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.disk.Disk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;

/// Runs a seeded random sequence of appends, flushes, rolls, epoch changes, truncations and
/// restarts on one log, and tracks the expected contents in a [LogModel].
final class LogCrashWorkload {

    static final Path DIRECTORY = Path.of("/data");
    static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(7, 7), 3);
    static final UUID DIRECTORY_ID = new UUID(8, 8);
    static final long NOW_MS = LabeledRecords.TIMESTAMP_MS;

    /// Segments of about eight single-record batches, each preallocated in several steps.
    static final LogConfig SMALL_SEGMENTS = new LogConfig(1800, 1L << 40, 400);

    /// Segments of about seventy single-record batches, with an index entry for each batch.
    static final LogConfig MANY_ENTRIES = new LogConfig(15_000, 1L << 40, 1);

    /// Like [#SMALL_SEGMENTS], but preallocated space is not durable until batches are flushed.
    static final LogConfig UNSYNCED_SPACE =
            new LogConfig(
                    1800, 1L << 40, 400, false, RetentionPolicy.FOREVER, CompactionConfig.OFF);

    private static final LogDirectoryConfig DIRECTORY_CONFIG =
            new LogDirectoryConfig(1 << 20, 100, 1 << 20, 4, 512, 1024);

    /// Three chunks, so that the journal fills up and its space is reused.
    private static final LogDirectoryConfig WITH_JOURNAL =
            DIRECTORY_CONFIG.withJournal(new JournalConfig(512, 2_048, 3));

    private static long openCount;

    final LogModel model = new LogModel();
    int truncationsAtSegmentBase;
    int truncationsAcrossSegments;
    int truncationsInsideSegment;
    int supersededFlushes;
    int restarts;
    int resets;
    int removals;
    int rolls;
    int journaledFlushes;
    int bufferedSteps;

    private final Disk disk;
    private final LogConfig config;
    private final boolean hasJournal;
    private final SplittableRandom random;
    private LogDirectory directory;
    private PartitionLog log;

    LogCrashWorkload(Disk disk, LogConfig config, long seed) {
        this(disk, config, seed, false);
    }

    LogCrashWorkload(Disk disk, LogConfig config, long seed, boolean hasJournal) {
        this.hasJournal = hasJournal;
        this.disk = disk;
        this.config = config;
        this.random = new SplittableRandom(seed);
        this.directory = openDirectory(disk, hasJournal ? WITH_JOURNAL : DIRECTORY_CONFIG);
        this.log = openLog(directory, config);
    }

    static void format(Disk disk) {
        disk.createDirectories(DIRECTORY);
        disk.syncDirectory(Path.of("/"));
        new LogDirectoryIdentity(new UUID(9, 9), 1, DIRECTORY_ID).writeTo(disk, DIRECTORY);
    }

    /// Opens the data directory. Background tasks run inline, and each call uses different nonces.
    static LogDirectory openDirectory(Disk disk) {
        return openDirectory(disk, DIRECTORY_CONFIG);
    }

    private static LogDirectory openDirectory(Disk disk, LogDirectoryConfig limits) {
        var nonces = new SplittableRandom(openCount++);
        return LogDirectory.open(disk, DIRECTORY, limits, Runnable::run, nonces::nextLong);
    }

    static PartitionLog openLog(LogDirectory directory, LogConfig config) {
        return PartitionLog.open(directory, PARTITION, config, NOW_MS);
    }

    void close() {
        log.close();
        directory.close();
    }

    void step() {
        directory.journal().checkpoint();
        log.setWriteBehind(model.end() % 7 != 0);
        var draw = random.nextInt(100);
        if (draw < 38) {
            append(1);
        } else if (draw < 42) {
            advanceLogStart();
        } else if (draw < 50) {
            appendSeveral(2 + random.nextInt(3));
        } else if (draw < 54) {
            append(3);
        } else if (draw < 70) {
            flush();
        } else if (draw < 75) {
            flushWhileAppending();
        } else if (draw < 79) {
            directory.checkpoint();
        } else if (draw < 81) {
            model.nextEpoch();
        } else if (draw < 84) {
            advanceLogStart();
        } else if (draw < 91) {
            truncate(truncationOffset());
        } else if (draw < 95) {
            truncateDuringFlush();
        } else if (draw < 97) {
            reset();
        } else {
            restart();
        }
        bufferedSteps += log.mayHaveBufferedAppends() ? 1 : 0;
        assertThat(log.logEndOffset()).isEqualTo(model.end());
        assertThat(log.durableEndOffset()).isEqualTo(model.durableEnd());
    }

    private void append(int recordCount) {
        var batch = LabeledRecords.batch(model.beginAppend(recordCount));
        var result = log.append(batch, model.leaderEpoch(), NOW_MS);
        rolls += result.rolled() ? 1 : 0;
    }

    /// Appends several batches in one call, randomly as a leader or as a follower.
    private void appendSeveral(int batchCount) {
        var batches = new ArrayList<ByteBuffer>();
        for (var i = 0; i < batchCount; i++) {
            var base = model.end();
            var batch = LabeledRecords.batch(model.beginAppend(1));
            RecordBatch.stamp(batch, 0, base, model.leaderEpoch());
            batches.add(batch);
        }
        var result =
                random.nextBoolean()
                        ? log.append(batches, model.leaderEpoch(), NOW_MS)
                        : log.appendReplicated(joined(batches), NOW_MS);
        rolls += result.rolled() ? 1 : 0;
    }

    private static ByteBuffer joined(List<ByteBuffer> batches) {
        var joined = ByteBuffer.allocate(batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(joined::put);
        return joined.flip();
    }

    private void flush() {
        var ticket = log.beginFlush();
        ticket.ifPresent(
                flush -> {
                    run(flush);
                    complete(flush);
                });
    }

    private void flushWhileAppending() {
        var ticket = log.beginFlush();
        append(1);
        ticket.ifPresent(
                flush -> {
                    run(flush);
                    append(1);
                    complete(flush);
                });
    }

    private void run(FlushTicket ticket) {
        var refused = directory.journalFlush(List.of(ticket));
        journaledFlushes += refused.isEmpty() ? 1 : 0;
        refused.forEach(Runnable::run);
    }

    private void complete(FlushTicket ticket) {
        switch (log.complete(ticket)) {
            case FlushResult.Durable(var end) -> {
                assertThat(end).isEqualTo(ticket.endOffset());
                model.durable(end);
            }
            case FlushResult.Failed(var cause) -> throw cause;
            case FlushResult.Rejected(var cause) -> throw cause;
            case FlushResult.Superseded _ ->
                    throw new AssertionError("the flush was superseded without a truncation");
        }
    }

    private void truncateDuringFlush() {
        var ticket = log.beginFlush();
        var beforeRun = random.nextBoolean();
        if (!beforeRun) {
            ticket.ifPresent(this::run);
        }
        truncate(
                model.end() > model.start()
                        ? random.nextLong(model.start(), model.end())
                        : model.end());
        if (beforeRun) {
            ticket.ifPresent(this::run);
        }
        ticket.ifPresent(
                flush -> {
                    if (log.complete(flush) instanceof FlushResult.Failed(var cause)) {
                        throw cause;
                    }
                    assertThat(log.durableEndOffset()).isEqualTo(model.durableEnd());
                    supersededFlushes++;
                });
    }

    /// Resets the log to an offset at, below or above its current end, as a follower does on the
    /// leader's instruction.
    private void reset() {
        var offset = Math.max(1, model.end() - 20 + random.nextInt(40));
        var states = new ProducerStates(10, 0);
        states.append(
                model.version(),
                LabeledRecords.PRODUCER_EPOCH,
                new ProducerBatchMetadata(
                        (int) offset - 1, (int) offset - 1, offset - 1, offset - 1, NOW_MS),
                NOW_MS);
        var history = LeaderEpochHistory.empty().assign(model.leaderEpoch(), 0);
        model.beginReset(offset);
        log.resetTo(offset, history, states);
        model.endReset();
        resets++;
    }

    /// Advances the log start offset to the base offset of a later segment, as retention does.
    private void advanceLogStart() {
        var bases =
                log.segments().stream()
                        .map(SegmentInfo::baseOffset)
                        .filter(base -> base > model.start() && base < model.durableEnd())
                        .toList();
        if (bases.isEmpty()) {
            return;
        }
        var offset = bases.get(random.nextInt(bases.size()));
        model.beginRemoval(offset);
        log.advanceLogStart(offset);
        var start = log.beginLogStartCheckpoint().orElseThrow();
        start.run();
        assertThat(log.complete(start)).isEqualTo(offset);
        model.endRemoval();
        while (log.deleteExpiredSegments()) {
            removals++;
        }
        removals++;
    }

    private long truncationOffset() {
        var segments = log.segments();
        if (segments.isEmpty() || model.end() == model.start()) {
            return model.end();
        }
        var last = segments.getLast();
        return switch (random.nextInt(6)) {
            case 0 -> last.baseOffset();
            case 1 ->
                    Math.max(
                            model.start(),
                            segments.get(random.nextInt(segments.size())).baseOffset());
            case 2 -> Math.max(model.start(), last.baseOffset() - 1 - random.nextInt(20));
            case 3 -> model.end();
            default -> Math.max(model.start(), model.end() - 1 - random.nextInt(6));
        };
    }

    private void truncate(long offset) {
        countTruncation(offset);
        var end = model.beginTruncation(offset);
        assertThat(log.truncateTo(offset)).isEqualTo(end);
        model.endTruncation();
    }

    private void countTruncation(long offset) {
        if (offset >= model.end()) {
            return;
        }
        var above = log.segments().stream().filter(s -> s.baseOffset() >= offset).count();
        truncationsAcrossSegments += above >= 2 ? 1 : 0;
        if (log.segments().stream().anyMatch(s -> s.baseOffset() == offset)) {
            truncationsAtSegmentBase++;
        } else {
            truncationsInsideSegment++;
        }
    }

    private void restart() {
        close();
        directory
                .failure()
                .ifPresent(
                        failed -> {
                            throw failed;
                        });
        model.durable(model.end());
        restarts++;
        directory = openDirectory(disk, hasJournal ? WITH_JOURNAL : DIRECTORY_CONFIG);
        log = openLog(directory, config);
    }

    /// Appends one batch and flushes it.
    ///
    /// @return whether the log reported the batch as durable
    boolean tryAppendAndFlush() {
        var before = model.end();
        try {
            append(1);
            var ticket = log.beginFlush();
            ticket.ifPresent(FlushTicket::run);
            return ticket.isPresent() && log.complete(ticket.get()) instanceof FlushResult.Durable;
        } catch (LogException e) {
            model.abortAppend(before);
            return false;
        }
    }

    /// Reads the labels of all records in the log.
    List<LabeledRecords.Label> readAll() {
        return LabeledRecords.readAll(log);
    }

    /// Returns the durable end offset that the log reports.
    long durableEnd() {
        return log.durableEndOffset();
    }
}
