// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.producer.ProducerStateBudget.MIN_IDLE_MS;
import static dev.weir.log.producer.ProducerStateBudget.OPEN_TRANSACTION_BYTES;
import static dev.weir.log.producer.ProducerStateBudget.PRODUCER_BYTES;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.TopicIdPartition;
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
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// Tests the node's limit for producer state on real logs: as leader, as follower and in recovery.
class ProducerStateLimitTest {

    private static final int LIMIT = 100 * PRODUCER_BYTES;
    private static final int PARTITIONS = 20;
    private static final long INVENTED = 1_000_000_000;
    private static final ProducerOwner ALICE = new ProducerOwner(ResourceOwner.user("alice"));
    private static final ProducerOwner TENANT = new ProducerOwner(ResourceOwner.user("tenant"));
    private static final long ALICE_ID = ALICE.idempotentId(1);

    private final LogDirectory directory =
            LogFixture.formatted(new SimulatedDisk(), Path.of("/data")).open();
    private final List<PartitionLog> logs = new ArrayList<>();
    private ProducerStateBudget budget = new ProducerStateBudget(LIMIT);
    private long nowMs = 1_000_000;

    ProducerStateLimitTest() {
        openLogs();
    }

    @Test
    void leaderRefusesTheTenantsNewProducersAndKeepsThoseThatMayRetry() {
        assertThat(lead(0, ALICE, ALICE_ID, 0)).isTrue();

        int admitted = flood(TENANT);

        assertThat(admitted).isEqualTo(79);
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
        nowMs += MIN_IDLE_MS - 1;
        lead(0, TENANT, INVENTED, 1);
        nowMs++;

        for (int i = 0; i < 60; i++) {
            assertThat(lead(5, TENANT, TENANT.idempotentId(i), 0)).isTrue();
        }

        assertThat(logs.get(1).checkSequence(INVENTED + 1, (short) 0, 1, 1, nowMs))
                .isEqualTo(new SequenceCheck.UnknownProducer());
        assertThat(isDeduplicated(0, INVENTED)).as("the oldest, but still active").isTrue();
        assertThat(isDeduplicated(0, ALICE_ID)).as("idle, but of a small owner").isTrue();
    }

    @Test
    void ownerWithOnlyIdleProducersDoesNotStayAtItsShare() {
        flood(TENANT);
        nowMs += MIN_IDLE_MS;

        logs.getFirst().evictProducers(nowMs);

        assertThat(budget.usedBytes()).isEqualTo(71L * PRODUCER_BYTES);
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
    void followerAndRecoveryEvictOnlyTheTenant(boolean isTagged) {
        follow(0, ALICE_ID, nowMs, 0);
        for (int i = 0; i < 400; i++) {
            nowMs++;
            follow(i % PARTITIONS, isTagged ? TENANT.idempotentId(i) : INVENTED + i, nowMs, 0);
            assertThat(budget.usedBytes()).isLessThan(LIMIT);
        }
        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();

        logs.forEach(PartitionLog::close);
        assertThat(budget.usedBytes()).isZero();
        budget = new ProducerStateBudget(LIMIT);
        openLogs();

        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();
        assertThat(logs.stream().mapToInt(log -> log.producers().active(nowMs).size()).sum())
                .isEqualTo(93);
        assertThat(budget.usage(() -> Stream.of("alice", "tenant")).owners())
                .extracting(FairShare.Holding::owner)
                .containsExactly(
                        isTagged ? ResourceOwner.user("tenant") : ResourceOwner.UNKNOWN,
                        ResourceOwner.user("alice"));
        assertThat(lead(1, ALICE, ALICE.idempotentId(2), 0)).isTrue();
    }

    @Test
    void replicaThatCatchesUpDoesNotDisplaceRecentProducers() {
        lead(0, ALICE, ALICE_ID, 0);
        nowMs++;

        for (int i = 0; i < 200; i++) {
            follow(1, ALICE.idempotentId(100 + i), i, Long.MAX_VALUE);
        }

        assertThat(isDeduplicated(0, ALICE_ID)).isTrue();
        assertThat(lead(2, ALICE, ALICE.idempotentId(2), 0)).isTrue();
    }

    @Test
    void openTransactionsAreLimitedAndNeverEvicted() {
        int open = 0;
        while (open < 100 && lead(open % PARTITIONS, TENANT, transactionalId(TENANT, open), 0)) {
            open++;
        }
        assertThat(open).isEqualTo(40);
        assertThat(lead(0, TENANT, transactionalId(TENANT, 0), 1)).as("an open one").isTrue();
        assertThat(lead(0, ALICE, transactionalId(ALICE, 99), 0)).isTrue();

        nowMs += MIN_IDLE_MS;
        for (int i = 0; i < 200; i++) {
            follow(i % PARTITIONS, TENANT.idempotentId(i), nowMs, 0);
        }
        for (int i = 0; i < open; i++) {
            assertThat(isDeduplicated(i % PARTITIONS, transactionalId(TENANT, i))).isTrue();
        }

        long before = budget.usedBytes();
        var commit = EndMarker.encode(transactionalId(ALICE, 99), (short) 1, true, nowMs);
        logs.getFirst().append(commit, 0, nowMs);
        assertThat(before - budget.usedBytes()).isEqualTo(OPEN_TRANSACTION_BYTES - PRODUCER_BYTES);
    }

    @Test
    void truncationAndResetReleaseTheirProducers() {
        for (int i = 0; i < 10; i++) {
            follow(0, INVENTED + i, nowMs, 0);
        }

        logs.getFirst().truncateTo(4);
        assertThat(budget.usedBytes()).isEqualTo(4L * PRODUCER_BYTES);

        var states = new ProducerStates(10, 0);
        states.append(7, (short) 0, new ProducerBatchMetadata(0, 0, 49, 49, nowMs), nowMs);
        logs.getFirst().resetTo(50, LeaderEpochHistory.empty(), states);
        assertThat(budget.usedBytes()).isEqualTo(PRODUCER_BYTES);
    }

    @Test
    void stateAtTheLogStartShrinksWithEvictions() {
        var log = logs.getFirst();
        follow(0, ALICE_ID, nowMs, 0);
        for (int i = 0; i < 90; i++) {
            follow(0, INVENTED + i, nowMs, 0);
        }
        log.advanceLogStart(log.logEndOffset());
        assertThat(log.producersAtStart().length).isGreaterThan(4_000);

        for (int i = 0; i < 100; i++) {
            follow(1, INVENTED + i, nowMs, 0);
        }

        assertThat(log.producersAtStart().length).isLessThanOrEqualTo(1_024);
        var atStart = ProducerStates.decodeSnapshot(log.producersAtStart(), 100).orElseThrow();
        assertThat(atStart.contains(ALICE_ID)).isTrue();
    }

    @Test
    void fullPartitionEvictsItsLargestOwner() {
        var states = new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, 0);
        for (int i = 0; i <= ProducerStates.DEFAULT_MAX_PRODUCERS + 200; i++) {
            long id = i == 0 ? ALICE_ID : INVENTED + i;
            states.append(id, (short) 0, new ProducerBatchMetadata(0, 0, i, i, nowMs), nowMs);
        }

        assertThat(states.contains(ALICE_ID)).isTrue();
        assertThat(states.contains(INVENTED + 1)).isFalse();
        assertThat(states.active(nowMs).size()).isBetween(9_900, 10_000);
    }

    @Test
    void fullPartitionOfSmallOwnersEvictsTheLongestIdle() {
        var states = new ProducerStates(100, 0);
        for (int i = 0; i < 110; i++) {
            long id = i < 100 ? idOfJob(i) : ALICE.idempotentId(i);
            states.append(id, (short) 0, new ProducerBatchMetadata(0, 0, i, i, nowMs), nowMs);
        }

        for (int i = 0; i < 10; i++) {
            assertThat(states.contains(ALICE.idempotentId(100 + i))).isTrue();
            assertThat(states.contains(idOfJob(i))).isFalse();
        }
    }

    @Test
    void fullPartitionEvictsExpiredProducersBeforeThoseOfALargeOwner() {
        var states = new ProducerStates(100, 0);
        for (int i = 0; i < 150; i++) {
            long id = i < 50 ? idOfJob(i) : ALICE.idempotentId(i);
            long atMs = i < 50 ? nowMs : nowMs + ProducerStates.EXPIRATION_MS;
            states.append(id, (short) 0, new ProducerBatchMetadata(0, 0, i, i, atMs), atMs);
        }

        assertThat(states.contains(ALICE.idempotentId(50))).isTrue();
    }

    @Test
    void manySmallOwnersDoNotDisplaceRecentProducersOfASlightlyLargerOne() {
        for (int i = 0; i < 90; i++) {
            follow(i % PARTITIONS, idOfJob(i), nowMs, 0);
        }

        for (int i = 0; i < 10; i++) {
            follow(i, ALICE_ID, nowMs, 0);
        }

        for (int i = 0; i < 10; i++) {
            assertThat(isDeduplicated(i, ALICE_ID)).isTrue();
        }
    }

    @Test
    void expiredProducersOfSmallOwnersDoNotReduceAShare() {
        for (int i = 0; i < 90; i++) {
            follow(i % PARTITIONS, idOfJob(i), nowMs, 0);
        }
        nowMs += ProducerStates.EXPIRATION_MS;

        assertThat(flood(TENANT)).isEqualTo(80);
    }

    @Test
    void writersOfDifferentPartitionsEvictEachOtherConcurrently() throws Exception {
        var all = new ArrayList<ProducerStates>();
        var writers = new ArrayList<Callable<Integer>>();
        for (int i = 0; i < 4; i++) {
            var states = new ProducerStates(1_000, 0);
            states.attach(budget, _ -> {});
            all.add(states);
            writers.add(() -> writeManyProducers(states));
        }

        try (var threads = Executors.newFixedThreadPool(writers.size())) {
            for (var result : threads.invokeAll(writers)) {
                assertThat(result.get()).isPositive();
            }
        }

        long count = all.stream().mapToLong(states -> states.active(nowMs).size()).sum();
        assertThat(budget.usedBytes()).isEqualTo(count * PRODUCER_BYTES).isLessThan(LIMIT);
    }

    private int writeManyProducers(ProducerStates states) {
        for (int i = 0; i < 3_000; i++) {
            long id = i % 3 == 0 ? 1 : i;
            states.append(id, (short) (i % 2), new ProducerBatchMetadata(0, 0, i, i, 0), nowMs + i);
            states.charge(id, TENANT, nowMs + i);
            budget.evictExcess();
        }
        return states.encodeSnapshot().length;
    }

    private void openLogs() {
        logs.clear();
        for (int i = 0; i < PARTITIONS; i++) {
            var partition = new TopicIdPartition(new UUID(1, 2), i);
            var log =
                    PartitionLog.open(
                            directory, partition, new LogConfig(1 << 20, 1L << 40, 200), nowMs);
            log.limitProducers(budget);
            assertThat(budget.usedBytes()).isLessThan(LIMIT);
            logs.add(log);
        }
    }

    /// Writes with invented ids to all partitions, and returns how many were admitted.
    private int flood(ProducerOwner writer) {
        int admitted = 0;
        for (int i = 0; i < 200; i++) {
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
        return logs.get(partition).checkSequence(producerId, (short) 0, 0, 1, nowMs)
                instanceof SequenceCheck.Duplicate;
    }

    private ResourceOwner largestOwner() {
        return budget.usage(Stream::empty).owners().getFirst().owner();
    }

    /// Returns the id of a producer whose address has no other.
    private static long idOfJob(int number) {
        return new ProducerOwner(ResourceOwner.address("10.0.0." + number, "job"))
                .idempotentId(number);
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
