// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogConfig;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.error.LogException;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Tests produce, fetch, offset lookup, disk faults and shutdown on a single-replica
/// [LocalPartition], using a [PartitionFixture].
class LocalPartitionTest {

    private final PartitionFixture fixture = PartitionFixture.leading();

    @Test
    void acknowledgedRecordsAreReadable() {
        fixture.produce("a", TestBatches.of("one", "two"), Acks.ALL);
        assertThat(fixture.outcomes).isEmpty();
        assertThat(fixture.released).containsExactly("a");
        fixture.settle();

        assertThat(fixture.receipt("a").baseOffset()).isZero();
        assertThat(fixture.receipt("a").durability()).isEqualTo(Durability.FSYNC);
        assertThat(fixture.read(0)).containsExactly("one", "two");
        assertThat(fixture.read(1)).containsExactly("one", "two");
        assertThat(fixture.partition.status().highWatermark()).isEqualTo(2);
    }

    @Test
    void onlyTheAppendThatCreatesFilesLeavesTheCallingThread() {
        var turns = new ArrayDeque<Runnable>();
        fixture.firstAppends = turns::add;

        fixture.produce("a", TestBatches.of("one"), Acks.LEADER);
        fixture.produce("b", TestBatches.of("two"), Acks.LEADER);
        assertThat(fixture.partition.log().segments()).isEmpty();
        turns.remove().run();
        fixture.produce("c", TestBatches.of("three"), Acks.LEADER);

        assertThat(turns).isEmpty();
        assertThat(fixture.receipt("c").baseOffset()).isEqualTo(2);
        fixture.settle();
        assertThat(fixture.read(0)).containsExactly("one", "two", "three");
    }

    @Test
    void rejectsRecordsMoreThanAnHourAhead() {
        long limitMs = fixture.wallMs + PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS;

        fixture.produce("far", batchAt(limitMs, limitMs + 1), Acks.ALL);
        fixture.produce("near", batchAt(limitMs), Acks.LEADER);

        assertThat(fixture.outcomes.get("far"))
                .isEqualTo(new ProduceOutcome.InvalidTimestamp(limitMs + 1, limitMs, List.of(1)));
        assertThat(fixture.receipt("near").baseOffset()).isZero();
    }

    @Test
    void rejectsABatchWithAnyRecordOlderThanTheTopicAllows() {
        long weekMs = 7 * 24 * 60 * 60 * 1_000L;
        long limitMs = fixture.wallMs - weekMs;
        fixture.lead(
                1,
                new PartitionConfig(Durability.FSYNC, 1, 0, weekMs),
                new LogConfig(64 << 10, 1_000_000_000L, 4 << 10));

        fixture.produce("old", batchAt(limitMs - 1, fixture.wallMs, limitMs - 2), Acks.ALL);
        fixture.produce("young", batchAt(limitMs), Acks.LEADER);
        fixture.produce("without a timestamp", batchAt(-1), Acks.LEADER);

        assertThat(fixture.outcomes.get("old"))
                .isEqualTo(
                        new ProduceOutcome.InvalidTimestamp(limitMs - 1, limitMs, List.of(0, 2)));
        assertThat(fixture.receipt("young").baseOffset()).isZero();
        assertThat(fixture.receipt("without a timestamp").baseOffset()).isOne();
    }

    private static ByteBuffer batchAt(long... timestampsMs) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 10);
        for (long timestampMs : timestampsMs) {
            assertThat(builder.tryAppend(timestampMs, null, new byte[1], List.of())).isTrue();
        }
        return builder.build();
    }

    @Test
    void nextFlushCoversAllBatchesAppendedDuringFlush() {
        fixture.produce("a", TestBatches.of("1"), Acks.ALL);
        for (var i = 0; i < 20; i++) {
            fixture.produce("b" + i, TestBatches.of("x"), Acks.ALL);
        }
        assertThat(fixture.flushes).hasSize(1);

        fixture.runFlush();
        assertThat(fixture.outcomes).containsOnlyKeys("a");
        assertThat(fixture.flushes).hasSize(1);
        fixture.runFlush();

        assertThat(fixture.outcomes).hasSize(21);
        assertThat(fixture.flushes).isEmpty();
    }

    @Test
    void batchesOfOneTurnAreWrittenTogether() {
        var writes = new ArrayList<DiskOperation>();
        fixture.produce("first", TestBatches.of("makes the segment"), Acks.LEADER);
        fixture.disk.observe(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.WRITE) {
                        writes.add(operation);
                    }
                });

        // The listener runs during a mailbox turn, so its three produce requests are handled
        // together in the next turn.
        fixture.partition.produce(
                TestBatches.command(TestBatches.of("x"), Acks.LEADER),
                _ -> {
                    fixture.produce("a", TestBatches.of("1"), Acks.LEADER);
                    fixture.produce("b", TestBatches.of("2"), Acks.LEADER);
                    fixture.produce("c", TestBatches.of("3"), Acks.LEADER);
                });
        fixture.runWorkers();

        assertThat(fixture.receipt("c").baseOffset()).isEqualTo(4);
        assertThat(writes).hasSize(2);
        fixture.settle();
        assertThat(fixture.read(1)).containsExactly("x", "1", "2", "3");
    }

    @Test
    void rejectsCorruptBatchBeforeEnqueuing() {
        var batch = TestBatches.of("one");
        batch.put(batch.limit() - 1, (byte) (batch.get(batch.limit() - 1) ^ 1));

        fixture.produce("bad", batch, Acks.ALL);
        fixture.produce("large", TestBatches.ofBytes((1 << 20) - 200), Acks.LEADER);

        assertThat(fixture.outcomes.get("bad")).isInstanceOf(ProduceOutcome.CorruptBatch.class);
        assertThat(fixture.released).containsExactly("bad", "large");
        assertThat(fixture.outcomes.get("large")).isInstanceOf(ProduceOutcome.Accepted.class);
    }

    @Test
    void parkedFetchCompletesWhenRecordIsCommitted() {
        var parked = fixture.fetch(0, true);
        assertThat(parked).isEmpty();

        fixture.produce("a", TestBatches.of("one"), Acks.ALL);
        assertThat(parked).isEmpty();
        fixture.settle();

        assertThat(parked).hasSize(1);
        var data = (FetchOutcome.Data) parked.getFirst();
        assertThat(TestBatches.values(data.slice().buffer())).containsExactly("one");
        assertThat(data.highWatermark()).isEqualTo(1);
    }

    @Test
    void leaderReportsCorruptBatchToReaderThatAllowsFollowers() {
        // The second batch seals the first segment, whose checksums are then verified on reads.
        fixture.produce("a", TestBatches.ofBytes(40_000), Acks.ALL);
        fixture.produce("b", TestBatches.ofBytes(40_000), Acks.ALL);
        fixture.settle();
        var segment = fixture.partition.log().segments().getFirst();
        assertThat(fixture.disk.corrupt(segment.file(), (int) segment.sizeBytes() - 2, 1)).isTrue();
        var outcomes = new ArrayList<FetchOutcome>();

        fixture.partition.fetch(
                new FetchParams(
                        0, 100, OptionalInt.empty(), false, true, IsolationLevel.READ_COMMITTED),
                outcomes::add);

        assertThat(outcomes).singleElement().isInstanceOf(FetchOutcome.Corrupt.class);
    }

    @Test
    void logAppendTimeIgnoresReorderedClockReadingsButFollowsACorrectedClock() {
        useLogAppendTime(RetentionPolicy.FOREVER);

        for (long behindMs : List.of(0L, 5L, 60_000L)) {
            fixture.wallMs = TestBatches.WALL_MS - behindMs;
            fixture.produce("at-" + behindMs, TestBatches.at(1, "x"), Acks.LEADER);
        }

        assertThat(fixture.receipt("at-5").logAppendTimeMs()).isEqualTo(TestBatches.WALL_MS);
        assertThat(fixture.receipt("at-60000").logAppendTimeMs()).isEqualTo(fixture.wallMs);
    }

    /// A producer sends timestamps far in the future to a `LogAppendTime` topic (Redpanda #11922).
    @Test
    void retentionUsesLogAppendTimeInsteadOfProducerTimestamps() {
        useLogAppendTime(new RetentionPolicy(1_000, -1));
        fixture.produce("past", TestBatches.at(1, "x"), Acks.ALL);
        fixture.settle();
        fixture.partition.clean();
        fixture.settle();
        assertThat(fixture.partition.status().logStartOffset()).isZero();
        fixture.produce("future", TestBatches.at(Long.MAX_VALUE, "x"), Acks.ALL);
        fixture.settle();

        fixture.wallMs += 1_001;
        fixture.partition.clean();
        fixture.settle();

        assertThat(fixture.partition.status().logStartOffset()).isEqualTo(2);
    }

    private void useLogAppendTime(RetentionPolicy retention) {
        fixture.lead(
                1,
                new PartitionConfig(Durability.FSYNC, 1, 0, 0, Integer.MAX_VALUE, true, false),
                new LogConfig(64 << 10, 1L << 40, 4 << 10, true, retention, CompactionConfig.OFF));
    }

    @Test
    void cancelledFetchIsNeverCompleted() {
        var outcomes = new ArrayList<FetchOutcome>();
        var pending =
                fixture.partition.fetch(
                        new FetchParams(
                                0, 100, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED),
                        outcomes::add);

        assertThat(pending.cancel()).isTrue();
        assertThat(pending.cancel()).isFalse();
        fixture.produce("a", TestBatches.of("one"), Acks.ALL);
        fixture.settle();

        assertThat(outcomes).isEmpty();
    }

    @Test
    void rejectsOutOfRangeOffsets() {
        fixture.produce("a", TestBatches.of("one"), Acks.ALL);
        fixture.settle();

        assertThat(fixture.fetch(2, true).getFirst())
                .isEqualTo(new FetchOutcome.OffsetOutOfRange(2, 0, 1, 1));
        assertThat(fixture.fetch(-1, true).getFirst())
                .isEqualTo(new FetchOutcome.OffsetOutOfRange(-1, 0, 1, 1));
        assertThat(fixture.fetch(Long.MAX_VALUE, true).getFirst())
                .isInstanceOf(FetchOutcome.OffsetOutOfRange.class);
    }

    @Test
    void listsEarliestLatestAndTimestampOffsets() {
        fixture.produce("a", TestBatches.at(TestBatches.WALL_MS + 100, "1", "2", "3"), Acks.ALL);
        fixture.produce("b", TestBatches.at(TestBatches.WALL_MS + 200, "4"), Acks.ALL);
        fixture.settle();

        assertThat(list(new OffsetQuery.Earliest())).isEqualTo(found(0, OptionalLong.empty()));
        assertThat(list(new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED)))
                .isEqualTo(found(4, OptionalLong.empty()));
        var time = TestBatches.WALL_MS + 102;
        assertThat(list(new OffsetQuery.ForTimestamp(time, IsolationLevel.READ_COMMITTED)))
                .isEqualTo(found(2, OptionalLong.of(time)));
        assertThat(list(new OffsetQuery.ForTimestamp(time + 1, IsolationLevel.READ_COMMITTED)))
                .isEqualTo(found(3, OptionalLong.of(TestBatches.WALL_MS + 200)));
        assertThat(
                        list(
                                new OffsetQuery.ForTimestamp(
                                        TestBatches.WALL_MS + 201, IsolationLevel.READ_COMMITTED)))
                .isEqualTo(found(4, OptionalLong.empty()));
    }

    @Test
    void listsOffsetOfMaxTimestamp() {
        assertThat(list(new OffsetQuery.MaxTimestamp(IsolationLevel.READ_COMMITTED)))
                .isEqualTo(new ListOffsetsOutcome.Found(0, OptionalLong.empty(), 1, 0, 0, 0));
        fixture.produce("a", TestBatches.at(TestBatches.WALL_MS + 100, "1", "2"), Acks.ALL);
        fixture.produce("b", TestBatches.at(TestBatches.WALL_MS + 101, "3"), Acks.ALL);
        fixture.produce("c", TestBatches.at(TestBatches.WALL_MS, "4"), Acks.ALL);
        fixture.settle();

        // Two records have the maximum timestamp, and the first is returned.
        assertThat(list(new OffsetQuery.MaxTimestamp(IsolationLevel.READ_COMMITTED)))
                .isEqualTo(found(1, OptionalLong.of(TestBatches.WALL_MS + 101)));
    }

    @Test
    void currentEpochEndsAtLogEnd() {
        fixture.produce("a", TestBatches.of("one"), Acks.ALL);
        fixture.settle();

        assertThat(list(new OffsetQuery.EndOfEpoch(1)))
                .isEqualTo(new ListOffsetsOutcome.Found(1, OptionalLong.empty(), 1, 0, 1, 1));
        assertThat(list(new OffsetQuery.EndOfEpoch(2))).isEqualTo(new ListOffsetsOutcome.Unknown());
    }

    @Test
    void findsTimestampInHighlyCompressedBatch() {
        var values = new String[100];
        Arrays.fill(values, "x".repeat(5_000));
        fixture.produce("a", TestBatches.of("first"), Acks.ALL);
        fixture.produce("b", TestBatches.compressedAt(TestBatches.WALL_MS + 100, values), Acks.ALL);
        fixture.settle();

        assertThat(
                        list(
                                new OffsetQuery.ForTimestamp(
                                        TestBatches.WALL_MS + 150, IsolationLevel.READ_COMMITTED)))
                .isEqualTo(
                        new ListOffsetsOutcome.Found(
                                51, OptionalLong.of(TestBatches.WALL_MS + 150), 1, 0, 101, 101));
    }

    private static ListOffsetsOutcome found(long offset, OptionalLong timestampMs) {
        return new ListOffsetsOutcome.Found(offset, timestampMs, 1, 0, 4, 4);
    }

    private ListOffsetsOutcome list(OffsetQuery query) {
        var outcomes = new ArrayList<ListOffsetsOutcome>();
        fixture.partition.listOffsets(query, OptionalInt.empty(), outcomes::add);
        return outcomes.getFirst();
    }

    @Test
    void rejectsReaderWithNewerEpoch() {
        var outcomes = new ArrayList<Object>();

        fixture.partition.fetch(
                new FetchParams(99, 100, OptionalInt.of(2), true, IsolationLevel.READ_COMMITTED),
                outcomes::add);
        fixture.partition.listOffsets(
                new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED),
                OptionalInt.of(2),
                outcomes::add);

        var hint = new NotLeaderHint(1, 1);
        assertThat(outcomes)
                .containsExactly(
                        new FetchOutcome.Rejected(hint), new ListOffsetsOutcome.Rejected(hint));
    }

    @Test
    void suspendsTimeRetentionWhileClockIsUnreliable() {
        var dayMs = 86_400_000L;
        var retention = new RetentionPolicy(dayMs, -1);
        fixture.lead(
                2,
                Durability.FSYNC,
                new LogConfig(
                        64 << 10, 1_000_000_000L, 4 << 10, true, retention, CompactionConfig.OFF));
        for (var i = 0; i < 8; i++) {
            fixture.produce("old" + i, TestBatches.ofBytes(20_000), Acks.ALL);
            fixture.settle();
        }

        fixture.wallMs += 30 * dayMs;
        fixture.isClockReliable = false;
        fixture.partition.clean();
        fixture.settle();
        assertThat(fixture.partition.log().logStartOffset()).isZero();

        fixture.isClockReliable = true;
        fixture.partition.clean();
        fixture.settle();
        assertThat(fixture.partition.log().logStartOffset()).isPositive();
    }

    @Test
    void fullDiskRejectsWritesServesReadsAndRecovers() {
        fixture.produce("a", TestBatches.of("kept"), Acks.ALL);
        fixture.settle();
        fixture.disk.limitTo(0);

        for (var i = 0; i < 8; i++) {
            fixture.produce("full" + i, TestBatches.ofBytes(10_000), Acks.ALL);
            fixture.settle();
        }

        assertThat(fixture.outcomes.values())
                .anySatisfy(
                        outcome ->
                                assertThat(outcome)
                                        .isInstanceOfSatisfying(
                                                ProduceOutcome.LogDirFull.class,
                                                full ->
                                                        assertThat(full.reason())
                                                                .contains("cannot allocate")));
        assertThat(fixture.read(0)).startsWith("kept");
        assertThat(fixture.failures).isEmpty();
        assertThat(fixture.partition.status().fault()).hasValue(PartitionStatus.Fault.FULL);
        fixture.disk.limitTo(Long.MAX_VALUE);
        fixture.tick();
        fixture.settle();
        fixture.produce("after", TestBatches.of("again"), Acks.ALL);
        fixture.settle();
        assertThat(fixture.receipt("after").durability()).isEqualTo(Durability.FSYNC);
        assertThat(fixture.read(0)).endsWith("again");
        assertThat(fixture.partition.status().fault()).isEmpty();
    }

    @Test
    void descriptorExhaustionReturnsOverloadedAndRecovers() {
        fixture.disk.failOpensOf(_ -> true);
        fixture.disk.inject(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.CREATE) {
                        throw new LogException.ResourcesExhaustedException(
                                operation.path(), "create", new IOException("Too many open files"));
                    }
                    return new DiskFault.None();
                });
        fixture.produce("refused", TestBatches.of("a"), Acks.ALL);
        fixture.settle();

        assertThat(fixture.outcomes.get("refused"))
                .isEqualTo(new ProduceOutcome.Overloaded("file descriptors or memory"));
        fixture.disk.failOpensOf(_ -> false);
        fixture.disk.inject(_ -> new DiskFault.None());
        fixture.produce("taken", TestBatches.of("b"), Acks.ALL);
        fixture.settle();
        assertThat(fixture.receipt("taken").baseOffset()).isZero();
        assertThat(fixture.failures).isEmpty();
    }

    @Test
    void restartIgnoresBytesOfBatchRejectedByFullDisk() {
        var fixture = PartitionFixture.leading();
        fixture.produce("a", TestBatches.of("1"), Acks.ALL);
        fixture.settle();
        var rejected = TestBatches.of("2");
        RecordBatch.stamp(rejected, 0, 1, 1);
        fixture.disk.inject(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.WRITE
                            && operation.path().toString().endsWith(".log")) {
                        throw new LogException.DiskFullException(operation.path(), 0, null);
                    }
                    return new DiskFault.None();
                });
        fixture.produce("b", rejected.duplicate(), Acks.ALL);
        fixture.settle();

        assertThat(fixture.outcomes.get("b")).isInstanceOf(ProduceOutcome.LogDirFull.class);
        fixture.disk.inject(_ -> new DiskFault.None());
        var segment = fixture.partition.log().segments().getLast();
        try (var file = fixture.disk.open(segment.file())) {
            file.write(segment.sizeBytes(), rejected);
        }
        var next = new PartitionFixture(fixture.disk.restarted());
        assertThat(next.partition.log().logEndOffset()).isEqualTo(1);
    }

    @Test
    void failedFlushStopsAcknowledgementsButNotReads() {
        fixture.produce("a", TestBatches.of("kept"), Acks.ALL);
        fixture.settle();
        fixture.disk.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.FLUSH
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        fixture.produce("lost", TestBatches.of("lost"), Acks.ALL);
        fixture.settle();
        fixture.disk.inject(_ -> new DiskFault.None());

        fixture.produce("later", TestBatches.of("later"), Acks.LEADER);
        fixture.settle();

        assertThat(fixture.outcomes.get("lost")).isInstanceOf(ProduceOutcome.LogDirOffline.class);
        assertThat(fixture.outcomes.get("later")).isInstanceOf(ProduceOutcome.LogDirOffline.class);
        assertThat(fixture.failures).isNotEmpty();
        assertThat(fixture.partition.status().offlineReason()).isPresent();
        var data = (FetchOutcome.Data) fixture.fetch(0, false).getFirst();
        assertThat(TestBatches.values(data.slice().buffer())).containsExactly("kept");
        assertThat(fixture.fetch(1, true).getFirst())
                .isInstanceOf(FetchOutcome.LogDirOffline.class);
    }

    @Test
    void replicatedTopicFlushesOnlyOnTick() {
        var lazy = PartitionFixture.leading(new SimulatedDisk(), 1, Durability.REPLICATED);

        lazy.produce("a", TestBatches.of("one"), Acks.ALL);

        assertThat(lazy.receipt("a").durability()).isEqualTo(Durability.REPLICATED);
        assertThat(lazy.flushes).isEmpty();
        lazy.tick();
        assertThat(lazy.flushes).hasSize(1);
        lazy.settle();
        assertThat(lazy.partition.status().durableEndOffset()).isEqualTo(1);
    }

    @Test
    void rejectsRequestsAfterDrainAndClose() {
        fixture.produce("a", TestBatches.of("one"), Acks.ALL);

        var drained = fixture.partition.drain();
        fixture.runWorkers();
        assertThat(drained).isNotDone();
        fixture.settle();
        assertThat(drained).isDone();
        var idle = fixture.partition.close();
        fixture.settle();
        assertThat(idle).isDone();

        fixture.partition.log().close();
        fixture.produce("late", TestBatches.of("late"), Acks.ALL);
        fixture.settle();
        assertThat(fixture.outcomes).containsEntry("late", new ProduceOutcome.Closed(false));
        assertThat(fixture.fetch(0, true)).containsExactly(new FetchOutcome.Closed());
        assertThat(fixture.receipt("a").baseOffset()).isZero();
    }

    @Test
    void closeWaitsForRunningFlush() {
        fixture.produce("a", TestBatches.of("one"), Acks.ALL);

        var idle = fixture.partition.close();
        fixture.runWorkers();

        assertThat(fixture.outcomes).containsEntry("a", new ProduceOutcome.Closed(true));
        assertThat(idle).isNotDone();
        fixture.runFlush();
        assertThat(idle).isDone();
    }

    @Test
    void fullMailboxReturnsOverloaded() {
        var completedEarly = new ArrayList<String>();
        // The listener runs during a mailbox turn, so the mailbox is not drained while it fills up.
        fixture.partition.produce(
                TestBatches.command(TestBatches.of("x"), Acks.LEADER),
                _ -> {
                    for (var i = 0; i <= PartitionContext.MAILBOX_CAPACITY; i++) {
                        fixture.produce("p" + i, TestBatches.of("y"), Acks.LEADER);
                    }
                    completedEarly.addAll(fixture.outcomes.keySet());
                });

        assertThat(completedEarly).isNotEmpty();
        assertThat(fixture.outcomes.get(completedEarly.getFirst()))
                .isEqualTo(new ProduceOutcome.Overloaded("partition queue"));
        fixture.settle();
        assertThat(fixture.outcomes).hasSize(PartitionContext.MAILBOX_CAPACITY + 1);
    }

    @Test
    void throwingListenerDoesNotAffectPartition() {
        fixture.partition.produce(
                TestBatches.command(TestBatches.of("x"), Acks.LEADER),
                _ -> {
                    throw new IllegalStateException("listener");
                });
        fixture.partition.fetch(
                new FetchParams(0, 100, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED),
                _ -> {
                    throw new IllegalStateException("listener");
                });

        fixture.produce("next", TestBatches.of("y"), Acks.ALL);
        fixture.settle();

        assertThat(fixture.receipt("next").baseOffset()).isEqualTo(1);
        assertThat(fixture.partition.status().offlineReason()).isEmpty();
    }

    @Test
    void idempotenceHoldsAcrossARestart() {
        fixture.produce("a", TestBatches.sequenced(7, 0, 0, "1", "2"), Acks.ALL);
        fixture.settle();
        var restarted =
                PartitionFixture.leading(
                        fixture.disk.crashed(dev.weir.log.sim.CrashPolicy.none()),
                        2,
                        Durability.FSYNC);

        restarted.produce("again", TestBatches.sequenced(7, 0, 0, "1", "2"), Acks.ALL);
        restarted.produce("next", TestBatches.sequenced(7, 0, 2, "3"), Acks.ALL);
        restarted.produce("gap", TestBatches.sequenced(7, 0, 9, "x"), Acks.ALL);
        restarted.settle();

        assertThat(restarted.receipt("again").baseOffset()).isZero();
        assertThat(restarted.receipt("again").duplicate()).isTrue();
        assertThat(restarted.receipt("next").baseOffset()).isEqualTo(2);
        assertThat(restarted.outcomes)
                .containsEntry("gap", new ProduceOutcome.OutOfOrderSequence(7, 3, 9));
        assertThat(restarted.read(0)).isEqualTo(List.of("1", "2", "3"));
    }

    @Test
    void queuesAtMostOneTick() {
        fixture.produce("a", TestBatches.of("waits for its flush"), Acks.ALL);

        for (var i = 0; i < 100; i++) {
            fixture.partition.tick();
        }

        assertThat(fixture.workers).hasSize(1);
        fixture.workers.remove().run();
        assertThat(fixture.workers).isEmpty();
        fixture.partition.tick();
        assertThat(fixture.workers).hasSize(1);
    }
}
