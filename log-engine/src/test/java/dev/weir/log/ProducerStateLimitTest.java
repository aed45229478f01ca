// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.producer.ProducerStateBudget.OPEN_TRANSACTION_BYTES;
import static dev.weir.log.producer.ProducerStates.RETRY_WINDOW_MS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// Tests which producers are refused or evicted when a node reaches its memory limit for producer
/// state. The tests use real logs, and cover leader appends, follower appends and log recovery.
class ProducerStateLimitTest {

    /// Enough for about 1,000 producers.
    private static final int LIMIT = 25_000;

    private static final int TOO_MANY = 2_000;
    private static final int PARTITIONS = 4;
    private static final long IDLE_MS = RETRY_WINDOW_MS + ProducerStates.EVICTION_DELAY_MS;
    private static final long INVENTED = 1_000_000_000;
    private static final ProducerOwner ALICE = new ProducerOwner(ResourceOwner.user("alice"));
    private static final ProducerOwner TENANT = new ProducerOwner(ResourceOwner.user("tenant"));
    private static final long ALICE_ID = ALICE.idempotentId(1);
    private static final SequenceCheck IN_ORDER = new SequenceCheck.InOrder();
    private static final SequenceCheck UNVERIFIABLE = new SequenceCheck.Unverifiable();

    private final LogDirectory directory =
            LogFixture.formatted(new SimulatedDisk(), Path.of("/data")).open();
    private final List<PartitionLog> logs = new ArrayList<>();
    private ProducerStateBudget budget = new ProducerStateBudget(LIMIT);
    private long nowMs = 1_800_000_000_000L;

    ProducerStateLimitTest() {
        openLogs();
    }

    @Test
    void leaderRefusesTheTenantsNewProducersAndKeepsThoseThatMayRetry() {
        assertThat(lead(0, ALICE, ALICE_ID, 0)).isTrue();

        int admitted = flood(TENANT);

        assertThat(admitted).isBetween(650, 800);
        nowMs += RETRY_WINDOW_MS - 1;
        assertThat(lead(0, TENANT, idOfTenant(0), 0)).isFalse();
        for (int i = 0; i < admitted; i++) {
            assertThat(isDeduplicated(i % PARTITIONS, INVENTED + i)).isTrue();
        }
        assertThat(lead(0, TENANT, INVENTED, 1)).as("a known producer").isTrue();
        assertThat(lead(1, ALICE, ALICE.idempotentId(2), 0)).isTrue();
        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();
        assertThat(largestOwner()).isEqualTo(ResourceOwner.user("tenant"));
    }

    @Test
    void idleProducersOfTheLargestOwnerAreEvictedInOtherPartitions() {
        lead(0, ALICE, ALICE_ID, 0);
        flood(TENANT);
        nowMs += RETRY_WINDOW_MS - 1;
        lead(0, TENANT, INVENTED, 1);
        nowMs += ProducerStates.EVICTION_DELAY_MS + 1;

        for (int i = 0; i < 600; i++) {
            assertThat(lead(2, TENANT, idOfTenant(i), 0)).isTrue();
        }

        assertThat(logs.get(1).checkSequence(INVENTED + 1, (short) 0, 1, 1, nowMs))
                .isEqualTo(new SequenceCheck.UnknownProducer());
        assertThat(isDeduplicated(0, INVENTED)).as("the oldest, but still active").isTrue();
        assertThat(isDeduplicated(0, ALICE_ID)).as("idle, but of a small owner").isTrue();
    }

    @Test
    void ownerWithOnlyIdleProducersDoesNotStayAtItsShare() {
        flood(TENANT);
        nowMs += IDLE_MS;

        logs.getFirst().evictProducers(nowMs);

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void clientsOfOneAddressAreSeparateOwners() {
        var app = new ProducerOwner(ResourceOwner.address("10.0.0.1", "app"));
        var other = ResourceOwner.address("10.0.0.1", "flood");

        flood(new ProducerOwner(other));

        assertThat(lead(0, app, app.idempotentId(1), 0)).isTrue();
        assertThat(budget.usage(Stream::empty).clientIds().getFirst().owner()).isEqualTo(other);
        assertThat(largestOwner()).isEqualTo(other.withoutClientId());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void followerAndRecoveryDropOnlyTheTenantAndNeverMistakeARetry(boolean isTagged) {
        follow(0, ALICE_ID, nowMs, 0);
        for (int i = 0; i < TOO_MANY; i++) {
            nowMs++;
            follow(i % PARTITIONS, isTagged ? idOfTenant(i) : INVENTED + i, nowMs, 0);
            assertThat(budget.usedBytes()).isLessThan(LIMIT);
        }
        long firstId = isTagged ? idOfTenant(0) : INVENTED;
        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();
        assertNoRetryIsAppended(firstId);

        restart();

        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();
        assertNoRetryIsAppended(firstId);
        assertThat(budget.usedBytes())
                .as("only the excess is dropped")
                .isGreaterThan(LIMIT * 3 / 4);
        assertThat(check(0, firstId + TOO_MANY, 0)).as("a new id").isEqualTo(IN_ORDER);
        assertThat(check(0, ALICE.idempotentId(100), 0)).isEqualTo(IN_ORDER);
        assertThat(budget.usage(() -> Stream.of("alice", "tenant")).owners())
                .extracting(FairShare.Holding::owner)
                .containsExactly(
                        isTagged ? ResourceOwner.user("tenant") : ResourceOwner.UNKNOWN,
                        ResourceOwner.user("alice"));
        assertThat(lead(1, ALICE, ALICE.idempotentId(2), 0)).isTrue();
    }

    @Test
    void droppedProducerIsRefusedAfterASnapshotUntilItsWindowEnds() {
        for (int i = 0; i < TOO_MANY; i++) {
            follow(0, idOfTenant(i), 0, 0);
        }
        var snapshot = logs.getFirst().producers().encodeSnapshot();
        var states = ProducerStates.decodeSnapshot(snapshot, 100).orElseThrow();
        long id = idOfTenant(0);
        long endMs = nowMs + RETRY_WINDOW_MS;

        assertThat(states.check(id, (short) 0, 0, 1, endMs - 1)).isEqualTo(UNVERIFIABLE);
        assertThat(states.check(id, (short) 1, 0, 1, nowMs)).as("a new epoch").isEqualTo(IN_ORDER);
        assertThat(states.check(id, (short) 0, 0, 1, endMs)).isEqualTo(IN_ORDER);

        long offset = states.mapEndOffset();
        states.append(id, (short) 0, new ProducerBatchMetadata(1, 1, offset, offset, 0), nowMs);
        assertThat(states.check(id, (short) 0, 0, 1, nowMs)).isEqualTo(UNVERIFIABLE);
        assertThat(states.check(id, (short) 0, 2, 1, nowMs)).isEqualTo(IN_ORDER);
    }

    @Test
    void restartKeepsProducersWithOldTimestampsWhileTheyFit() {
        for (int i = 0; i < 600; i++) {
            follow(0, idOfTenant(i), 0, 0);
        }

        restart();
        nowMs += 60_000;
        logs.getFirst().evictProducers(nowMs);

        assertThat(isDeduplicated(0, idOfTenant(0))).isTrue();
    }

    @Test
    void clientThatInventsIdsIsNamedAfterARestartAndOthersAreAdmitted() {
        flood(TENANT);
        restart();
        assertThat(largestOwner()).isEqualTo(ResourceOwner.UNKNOWN);
        assertThat(lead(0, ALICE, 7, 0)).as("an id of an earlier version").isTrue();

        for (int i = 0; i < TOO_MANY; i++) {
            lead(i % PARTITIONS, TENANT, 2 * INVENTED + i, 0);
        }

        assertThat(budget.usage(Stream::empty).owners())
                .extracting(FairShare.Holding::owner)
                .containsExactly(ResourceOwner.user("tenant"), ResourceOwner.user("alice"));
        assertThat(check(1, 7, 0)).isEqualTo(IN_ORDER);
        assertThat(lead(1, ALICE, 7, 0)).isTrue();
        assertThat(isDeduplicated(0, 7)).isTrue();
    }

    /// The figures of the guide, for a hundredth of the default limit.
    @ParameterizedTest
    @CsvSource({"1, 9500", "5, 5200"})
    void oneUserHasSpaceForManyProducers(int batches, int expected) {
        var hundredth = new ProducerStateBudget((512 << 20) / 16 / 100);
        var states = new ProducerStates(100, 1_000_000_000);
        states.attach(hundredth, () -> {});

        int count = 0;
        while (states.admit(hundredth, TENANT, idOfTenant(count), false, nowMs)) {
            for (int i = 0; i < batches; i++) {
                long offset = states.mapEndOffset() + 1_000;
                long timestampMs = nowMs - 5 - (batches - 1 - i) * 1_000L;
                var batch = new ProducerBatchMetadata(i, i, offset, offset, timestampMs);
                states.append(idOfTenant(count), (short) 0, batch, nowMs);
            }
            count++;
        }

        assertThat(count).isGreaterThan(expected);
    }

    @Test
    void replicaThatCatchesUpDoesNotDisplaceRecentProducers() {
        lead(0, ALICE, ALICE_ID, 0);
        nowMs++;

        for (int i = 0; i < TOO_MANY; i++) {
            follow(1, ALICE.idempotentId(100 + i), i, Long.MAX_VALUE);
        }

        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();
        assertThat(check(1, ALICE.idempotentId(100), 0)).isEqualTo(UNVERIFIABLE);
        for (int second = 0; second < 3; second++) {
            nowMs += 1_000;
            lead(2, ALICE, ALICE.idempotentId(2), 0);
        }
        assertThat(isDeduplicated(2, ALICE.idempotentId(2))).as("after retries").isTrue();
    }

    @Test
    void openTransactionsAreLimitedAndNeverEvicted() {
        int open = 0;
        while (open < 100 && lead(open % PARTITIONS, TENANT, transactionalId(TENANT, open), 0)) {
            open++;
        }
        assertThat(open).isEqualTo(LIMIT * 3 / 4 * 4 / 5 / OPEN_TRANSACTION_BYTES);
        assertThat(lead(0, TENANT, transactionalId(TENANT, 0), 1)).as("an open one").isTrue();
        assertThat(lead(0, ALICE, transactionalId(ALICE, 99), 0)).isTrue();

        nowMs += IDLE_MS;
        for (int i = 0; i < TOO_MANY; i++) {
            follow(i % PARTITIONS, idOfTenant(i), nowMs, 0);
        }
        for (int i = 0; i < open; i++) {
            assertThat(isDeduplicated(i % PARTITIONS, transactionalId(TENANT, i))).isTrue();
        }

        long before = budget.usedBytes();
        var commit = EndMarker.encode(transactionalId(ALICE, 99), (short) 1, true, nowMs);
        logs.getFirst().append(commit, 0, nowMs);
        assertThat(before - budget.usedBytes())
                .isBetween(OPEN_TRANSACTION_BYTES - 32L, OPEN_TRANSACTION_BYTES - 16L);
    }

    @Test
    void truncationAndResetReleaseTheirProducers() {
        follow(0, INVENTED, nowMs, 0);
        long oneProducer = budget.usedBytes();
        for (int i = 1; i < 10; i++) {
            follow(0, INVENTED + i, nowMs, 0);
        }
        assertThat(budget.usedBytes()).isGreaterThan(oneProducer);

        logs.getFirst().truncateTo(1);
        assertThat(budget.usedBytes()).isEqualTo(oneProducer);

        var states = new ProducerStates(10, 0);
        states.append(7, (short) 0, new ProducerBatchMetadata(0, 0, 49, 49, nowMs), nowMs);
        logs.getFirst().resetTo(50, LeaderEpochHistory.empty(), states);
        assertThat(budget.usedBytes()).isEqualTo(oneProducer);
    }

    @Test
    void resetOfAnIdleLogDoesNotEndTheWindowsOfOtherPartitions() {
        nowMs += 2 * IDLE_MS;
        var states = new ProducerStates(100, 0);
        for (int i = 0; i < 800; i++) {
            follow(1, idOfTenant(i), nowMs, 0);
            append(states, idOfTenant(1_000 + i), nowMs);
        }

        logs.getFirst().resetTo(800, LeaderEpochHistory.empty(), states);
        logs.getFirst().evictProducers(nowMs);

        assertThat(budget.usedBytes()).isLessThan(LIMIT);
        for (int i = 0; i < 800; i++) {
            assertThat(check(1, idOfTenant(i), 0)).isNotEqualTo(IN_ORDER);
        }
    }

    @Test
    void compactionAndResetsAllowForDroppedProducersOnlyDuringTheirWindow() {
        var log = logs.getFirst();
        for (int i = 0; i < TOO_MANY; i++) {
            follow(0, idOfTenant(i), nowMs, 0);
        }
        log.advanceLogStart(log.logEndOffset());
        assertThat(log.producers().lastOffsets().test(0)).isTrue();
        assertThat(isReadableBeforeVersion3(log.producersAtStart())).isFalse();

        log.evictProducers(nowMs + RETRY_WINDOW_MS);

        assertThat(log.producers().lastOffsets().test(0)).isFalse();
        assertThat(isReadableBeforeVersion3(log.producersAtStart())).isTrue();
    }

    @Test
    void manyProducersArePackedForTheDiskAndForFollowers() {
        var states = new ProducerStates(100, 0);
        for (int i = 0; i < 20_001; i++) {
            append(states, idOfTenant(i), nowMs);
        }

        assertThat(isReadableBeforeVersion3(states.encodeSnapshot())).isFalse();
        assertThat(isReadableBeforeVersion3(states.encodeForFollower(states))).isFalse();
    }

    private static boolean isReadableBeforeVersion3(byte[] snapshot) {
        return ChecksummedFrame.decode("PROD", 2, snapshot)
                instanceof ChecksummedFrame.DecodeResult.Valid;
    }

    @Test
    void stateAtTheLogStartShrinksWithEvictions() {
        var log = logs.getFirst();
        follow(0, ALICE_ID, nowMs, 0);
        for (int i = 0; i < 800; i++) {
            follow(0, INVENTED + i, nowMs, 0);
        }
        log.advanceLogStart(log.logEndOffset());
        assertThat(atStart(log).size()).isEqualTo(801);

        for (int i = 0; i < TOO_MANY; i++) {
            follow(1 + i % 3, INVENTED + i, nowMs, 0);
        }

        assertThat(atStart(log).size()).isLessThan(400);
        assertThat(atStart(log).contains(ALICE_ID)).isTrue();
        assertThat(atStart(log).check(INVENTED, (short) 0, 0, 1, nowMs)).isEqualTo(UNVERIFIABLE);
    }

    @Test
    void fullPartitionEvictsOnlyIdleProducersOfItsLargestOwner() {
        var states = new ProducerStates(100, 0);
        for (int i = 0; i < 300; i++) {
            append(states, i == 0 ? ALICE_ID : INVENTED + i, nowMs + i * 10L);
        }
        assertThat(states.size()).isEqualTo(300);

        append(states, INVENTED, nowMs + 2 * IDLE_MS);

        assertThat(states.contains(ALICE_ID)).isTrue();
        assertThat(states.size()).isEqualTo(2);
    }

    @Test
    void fullPartitionOfSmallOwnersEvictsTheIdleOnes() {
        var states = new ProducerStates(100, 0);
        for (int i = 0; i < 110; i++) {
            append(states, i < 100 ? idOfJob(i) : idOfTenant(i), i < 100 ? nowMs : nowMs + IDLE_MS);
        }

        for (int i = 0; i < 10; i++) {
            assertThat(states.contains(idOfTenant(100 + i))).isTrue();
            assertThat(states.contains(idOfJob(i))).isFalse();
        }
    }

    @Test
    void fullPartitionEvictsExpiredProducersBeforeThoseOfALargeOwner() {
        var states = new ProducerStates(100, 0);
        long laterMs = nowMs + ProducerStates.EXPIRATION_MS + IDLE_MS;
        for (int i = 0; i < 150; i++) {
            append(states, i < 50 ? idOfJob(i) : idOfTenant(i), i < 50 ? nowMs : laterMs);
        }

        assertThat(states.contains(idOfTenant(50))).isTrue();
        assertThat(states.size()).isEqualTo(100);
    }

    @Test
    void manySmallOwnersDoNotDisplaceRecentProducersOfASlightlyLargerOne() {
        for (int i = 0; i < 40; i++) {
            follow(i % PARTITIONS, idOfJob(i), nowMs, 0);
        }

        for (int i = 0; i < PARTITIONS; i++) {
            follow(i, ALICE_ID, nowMs, 0);
        }

        for (int i = 0; i < PARTITIONS; i++) {
            assertThat(isDeduplicated(i, ALICE_ID)).isTrue();
        }
        assertThat(check(0, idOfJob(0), 0)).isEqualTo(UNVERIFIABLE);
    }

    @Test
    void expiredProducersOfSmallOwnersDoNotReduceAShare() {
        for (int i = 0; i < 40; i++) {
            follow(i % PARTITIONS, idOfJob(i), nowMs, 0);
        }
        nowMs += ProducerStates.EXPIRATION_MS + IDLE_MS;

        assertThat(flood(TENANT)).isGreaterThan(650);
    }

    @Test
    void writersOfDifferentPartitionsEvictEachOtherConcurrently() throws Exception {
        var all = new ArrayList<ProducerStates>();
        var writers = new ArrayList<Callable<Integer>>();
        for (int i = 0; i < 4; i++) {
            var states = new ProducerStates(1_000, 0);
            states.attach(budget, () -> {});
            all.add(states);
            writers.add(() -> writeManyProducers(states));
        }

        try (var threads = Executors.newFixedThreadPool(writers.size())) {
            for (var result : threads.invokeAll(writers)) {
                assertThat(result.get()).isPositive();
            }
        }

        long count = all.stream().mapToLong(ProducerStates::size).sum();
        assertThat(budget.usedBytes()).isBetween(count * 20, (long) LIMIT);
        all.forEach(ProducerStates::detach);
        assertThat(budget.usedBytes()).isZero();
    }

    private int writeManyProducers(ProducerStates states) {
        for (int i = 0; i < 3_000; i++) {
            long id = i % 3 == 0 ? 1 : i;
            states.append(id, (short) (i % 2), new ProducerBatchMetadata(0, 0, i, i, 0), nowMs + i);
            states.setOrigin(id, TENANT, true);
            budget.evictExcess(nowMs + i);
        }
        return states.encodeSnapshot().length;
    }

    private static void append(ProducerStates states, long producerId, long atMs) {
        long offset = states.mapEndOffset();
        var batch = new ProducerBatchMetadata(0, 0, offset, offset, atMs);
        states.append(producerId, (short) 0, batch, atMs);
    }

    private static ProducerStates atStart(PartitionLog log) {
        return ProducerStates.decodeSnapshot(log.producersAtStart(), 100).orElseThrow();
    }

    /// Checks the first batches of consecutive ids, which were written to the partitions in turn.
    private void assertNoRetryIsAppended(long firstId) {
        for (int i = 0; i < TOO_MANY; i++) {
            assertThat(check(i % PARTITIONS, firstId + i, 0))
                    .isInstanceOfAny(
                            SequenceCheck.Duplicate.class, SequenceCheck.Unverifiable.class);
        }
        assertThat(check(0, firstId, 0)).isEqualTo(UNVERIFIABLE);
    }

    private void restart() {
        logs.forEach(PartitionLog::close);
        assertThat(budget.usedBytes()).isZero();
        budget = new ProducerStateBudget(LIMIT);
        openLogs();
    }

    private void openLogs() {
        logs.clear();
        for (int i = 0; i < PARTITIONS; i++) {
            var partition = new TopicIdPartition(new UUID(1, 2), i);
            var log =
                    PartitionLog.open(
                            directory, partition, new LogConfig(1 << 20, 1L << 40, 200), nowMs);
            log.limitProducers(budget, nowMs);
            assertThat(budget.usedBytes()).isLessThan(LIMIT);
            logs.add(log);
        }
    }

    /// Writes with invented ids to all partitions, and returns how many were admitted.
    private int flood(ProducerOwner writer) {
        int admitted = 0;
        for (int i = 0; i < TOO_MANY; i++) {
            admitted += lead(i % PARTITIONS, writer, INVENTED + i, 0) ? 1 : 0;
        }
        return admitted;
    }

    /// Appends a batch as the leader, if it is admitted.
    private boolean lead(int partition, ProducerOwner writer, long producerId, int sequence) {
        var log = logs.get(partition);
        if (!log.admitProducer(writer, producerId, isTransactional(producerId), nowMs)) {
            return false;
        }
        log.append(List.of(batch(producerId, sequence, nowMs)), List.of(writer), 0, nowMs);
        return true;
    }

    private void follow(int partition, long producerId, long timestampMs, long highWatermark) {
        var log = logs.get(partition);
        var batch = batch(producerId, 0, timestampMs);
        RecordBatch.stamp(batch, 0, log.logEndOffset(), 0);
        log.appendReplicated(batch, highWatermark, nowMs);
    }

    private boolean isDeduplicated(int partition, long producerId) {
        return check(partition, producerId, 0) instanceof SequenceCheck.Duplicate;
    }

    private SequenceCheck check(int partition, long producerId, int sequence) {
        return logs.get(partition).checkSequence(producerId, (short) 0, sequence, 1, nowMs);
    }

    private static long idOfTenant(int number) {
        return TENANT.idempotentId(10_000L + number);
    }

    private ResourceOwner largestOwner() {
        return budget.usage(Stream::empty).owners().getFirst().owner();
    }

    /// Returns the id of a producer whose address has no other.
    private static long idOfJob(int number) {
        return new ProducerOwner(ResourceOwner.address("10.0.0." + number, "job"))
                .idempotentId(5_000L + number);
    }

    private static long transactionalId(ProducerOwner owner, int number) {
        return owner.transactionalId(RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID + number);
    }

    private static boolean isTransactional(long producerId) {
        return producerId >= RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    }

    private static ByteBuffer batch(long producerId, int sequence, long timestampMs) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000);
        builder.producer(producerId, (short) 0, sequence);
        if (isTransactional(producerId)) {
            builder.transactional();
        }
        assertThat(builder.tryAppend(timestampMs, (byte[]) null, new byte[1], List.of())).isTrue();
        return builder.build();
    }
}
