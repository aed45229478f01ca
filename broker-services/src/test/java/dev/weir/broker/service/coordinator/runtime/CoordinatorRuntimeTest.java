// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests [CoordinatorRuntime] with [CounterShard], a minimal state machine that only keeps a
/// counter.
class CoordinatorRuntimeTest {

    private static final int NODE = 1;
    private static final int OTHER_NODE = 2;
    private static final UUID TOPIC_ID = new UUID(1, 1);
    private static final CoordinatorTopic TOPIC = new CoordinatorTopic("__counters", 1, Map.of());
    private static final NotLeaderHint HINT = new NotLeaderHint(OTHER_NODE, 0);
    private static final String NOT_COORDINATOR = "not coordinator";

    private final ManualEnvironment environment = new ManualEnvironment();
    private final List<CounterShard> shards = new ArrayList<>();
    private final List<CounterShard.Total> sent = new ArrayList<>();
    private final NodeProblemRegistry problems = new NodeProblemRegistry();
    private final ParentMemoryBudget heap = new ParentMemoryBudget(800_000);
    private final ShardLoadLimiter loadLimiter =
            new ShardLoadLimiter(500_000, 1_000_000, heap, problems);
    private int wakeUps;
    private long resetAfterMs;
    private int epoch;

    private final CoordinatorRuntime<CounterShard, CounterShard.Add, CounterShard.Total, Long>
            runtime =
                    new CoordinatorRuntime<>(
                            NODE,
                            new CoordinatorRuntime.Definition<>(
                                    TOPIC, CounterShard.CODEC, this::newShard, sent::add, 600_000),
                            environment,
                            _ -> true,
                            new CoordinatorRuntime.Shared(
                                    new DiskReserveShares(), loadLimiter, _ -> wakeUps++));

    /// Records what a stream or call receives.
    private static final class Client implements CoordinatorListener<CounterShard.Total> {

        final List<Object> received = new ArrayList<>();
        boolean throwsExceptions;
        boolean isAccepted = true;

        @Override
        public void onEffect(CounterShard.Total effect) {
            receive(effect.total());
        }

        @Override
        public void onNotCoordinator() {
            receive(NOT_COORDINATOR);
        }

        @Override
        public void onNotAccepted() {
            isAccepted = false;
            onNotCoordinator();
        }

        private void receive(Object message) {
            received.add(message);
            if (throwsExceptions) {
                throw new IllegalStateException("injected");
            }
        }
    }

    @Test
    void respondsAfterCommitAndCombinesEventsThatArriveMeanwhile() {
        createTopic();
        var first = add(1);
        var read = add(0);
        var second = add(2);
        var third = add(3);
        assertThat(environment.appendsInFlight()).isOne();
        assertThat(first.received).isEmpty();
        assertThat(read.received).isEmpty();

        environment.commit();
        assertThat(first.received).containsExactly(1L);
        assertThat(second.received).isEmpty();

        environment.commit();
        assertThat(read.received).containsExactly(1L);
        assertThat(second.received).containsExactly(3L);
        assertThat(third.received).containsExactly(6L);
        assertThat(environment.batches).hasSize(2);
    }

    @Test
    void newLeaderEpochEndsOpenCallsAndReplaysCommittedState() {
        createTopic();
        add(5);
        environment.commit();
        var uncommitted = add(1);

        elect(NODE);

        assertThat(uncommitted.received).containsExactly(NOT_COORDINATOR);
        assertThat(add(0).received).containsExactly(5L);
        assertThat(shards).extracting(CounterShard::closeCount).containsExactly(1, 0);
        assertThat(environment.unreleasedSlices).isZero();
    }

    @Test
    void callLearnsWhetherItMayHaveTakenEffect() {
        createTopic();
        var uncommitted = add(1);

        elect(NODE + 1);

        assertThat(uncommitted.received).containsExactly(NOT_COORDINATOR);
        assertThat(uncommitted.isAccepted).isTrue();
        assertThat(add(1).isAccepted).isFalse();
    }

    @Test
    void servesNothingUntilReplayHasFinished() {
        store(7, 0);
        environment.isHighWatermarkReady = false;
        createTopic();
        assertThat(add(0).received).containsExactly(NOT_COORDINATOR);
        assertThat(readAll()).isEmpty();

        environment.isHighWatermarkReady = true;
        environment.runFor(50);

        assertThat(readAll()).contains(List.of(7L));
    }

    @Test
    void callsWaitForALoadingShard() {
        store(7, 0);
        environment.isHighWatermarkReady = false;
        createTopic();
        var first = addWhenLoaded(1);
        var second = addWhenLoaded(2);
        environment.runFor(WaitingCalls.MAX_WAIT_MS / 2);
        assertThat(first.received).isEmpty();

        environment.isHighWatermarkReady = true;
        environment.runFor(100);
        environment.commit();
        environment.commit();

        assertThat(first.received).containsExactly(8L);
        assertThat(second.received).containsExactly(10L);
    }

    @Test
    void waitForAShardIsLimitedInTimeAndNumber() {
        environment.isHighWatermarkReady = false;
        createTopic();
        var first = addWhenLoaded(1);
        for (int i = 1; i < WaitingCalls.MAX_CALLS; i++) {
            addWhenLoaded(1);
        }

        assertThat(addWhenLoaded(1).isAccepted).isFalse();
        assertThat(first.received).isEmpty();
        environment.runFor(WaitingCalls.MAX_WAIT_MS + 100);
        assertThat(first.isAccepted).isFalse();
    }

    @Test
    void oneUserCannotTakeAllPlacesOfWaitingCalls() {
        environment.isHighWatermarkReady = false;
        createTopic();
        var heavy = ResourceOwner.user("heavy");
        for (int i = 0; i < WaitingCalls.MAX_CALLS; i++) {
            addWhenLoaded(1, heavy);
        }

        assertThat(addWhenLoaded(1, heavy).isAccepted).isFalse();
        assertThat(addWhenLoaded(1, ResourceOwner.user("anna")).isAccepted).isTrue();
        environment.runFor(WaitingCalls.MAX_WAIT_MS + 100);
        assertThat(addWhenLoaded(1, heavy).isAccepted).isTrue();
    }

    @Test
    void waitForAShardEndsWhenAnotherNodeIsElected() {
        environment.isHighWatermarkReady = false;
        createTopic();
        var waiting = addWhenLoaded(1);

        elect(OTHER_NODE);

        assertThat(waiting.isAccepted).isFalse();
        assertThat(addWhenLoaded(1).isAccepted).isFalse();
    }

    @Test
    void servesNothingUntilMetadataIsAsNewAsRecords() {
        store(7, environment.image.offset() + 2);
        createTopic();
        assertThat(add(0).received).containsExactly(NOT_COORDINATOR);

        apply(new TopicCreated(new UUID(2, 2), "other"));

        assertThat(add(0).received).containsExactly(7L);
    }

    @Test
    void rejectedAppendIsRetriedWithoutReload() {
        createTopic();
        var client = add(1);

        environment.endAppend(new ProduceOutcome.NotEnoughReplicas(1, 2));
        environment.runFor(50);
        environment.commit();

        assertThat(client.received).containsExactly(1L);
        assertThat(shards).hasSize(1);
    }

    @Test
    void optionalRecordIsAwaitedUnlessThePartitionRefusesWrites() {
        createTopic();

        var served = add(CounterShard.CONFIRMED_READ);
        assertThat(served.received).isEmpty();
        environment.endAppend(new ProduceOutcome.NotEnoughReplicas(1, 2));
        assertThat(served.received).containsExactly(0L);

        var rejected = add(CounterShard.CONFIRMED_READ);
        environment.endAppend(new ProduceOutcome.Rejected(HINT, false));
        assertThat(rejected.received).containsExactly(NOT_COORDINATOR);
    }

    @Test
    void appendThatWroteNothingDiscardsStateAndReloads() {
        createTopic();
        var client = add(1);

        environment.endAppend(new ProduceOutcome.Rejected(HINT, false));
        environment.runFor(100);

        assertThat(client.received).containsExactly(NOT_COORDINATOR);
        assertThat(add(0).received).containsExactly(0L);
    }

    @ParameterizedTest
    @MethodSource("unknownOutcomes")
    void appendWithUnknownOutcomeBlocksReloadUntilNextEpoch(ProduceOutcome outcome) {
        createTopic();
        var client = add(1);

        environment.endAppend(outcome);
        environment.runFor(5_000);

        assertThat(client.received).containsExactly(NOT_COORDINATOR);
        assertThat(shards).hasSize(1);
        elect(NODE);
        assertThat(add(0).received).containsExactly(0L);
    }

    static List<ProduceOutcome> unknownOutcomes() {
        return List.of(
                new ProduceOutcome.Rejected(HINT, true),
                new ProduceOutcome.LogDirOffline("I/O error", true),
                new ProduceOutcome.Closed(true),
                new ProduceOutcome.TimedOut());
    }

    @Test
    void failedShardIsReloadedOnlyAfterItsAppendHasEnded() {
        createTopic();
        add(1);
        var second = add(2);
        // Starts the second append from the callback of the first.
        environment.commit();

        add(-1);
        environment.runFor(5_000);
        assertThat(shards).hasSize(1);
        environment.commit();
        environment.runFor(100);

        assertThat(second.received).containsExactly(NOT_COORDINATOR);
        assertThat(add(0).received).containsExactly(3L);
    }

    @Test
    void deadlineOfLoadedShardFiresWithoutRequestsAndThenTimersStop() {
        resetAfterMs = 250;
        store(7, 0);
        createTopic();

        environment.runFor(250);
        assertThat(sent).isEmpty();
        environment.commit();
        environment.runFor(100);

        assertThat(sent).extracting(CounterShard.Total::total).containsExactly(0L);
        assertThat(environment.scheduledTasks()).as("only the sweep").isOne();
    }

    @Test
    void closeEndsStreamsAndLoadsNothingMore() {
        createTopic();
        var stream = openStream();

        runtime.close();
        elect(NODE);

        assertThat(stream.received).containsExactly(0L, NOT_COORDINATOR);
        assertThat(shards).extracting(CounterShard::closeCount).containsExactly(1);
    }

    /// KAFKA-18484.
    @Test
    void exceptionInOneResponseDoesNotAffectOtherCalls() {
        createTopic();
        add(1);
        var faulty = add(1);
        faulty.throwsExceptions = true;
        var next = add(1);

        environment.commit();
        environment.commit();

        assertThat(faulty.received).containsExactly(2L, NOT_COORDINATOR);
        assertThat(next.received).containsExactly(3L);
        assertThat(add(0).received).containsExactly(3L);
    }

    /// KAFKA-18484. <https://github.com/apache/kafka/pull/18661>
    @Test
    void exceptionDuringUnloadDoesNotLeaveOtherCallsWaiting() {
        createTopic();
        add(1).throwsExceptions = true;
        var next = add(1);

        elect(OTHER_NODE);

        assertThat(next.received).containsExactly(NOT_COORDINATOR);
        assertThat(readAll()).contains(List.of());
    }

    @Test
    void streamThatMissesEffectIsEndedWithItsShard() {
        createTopic();
        var stream = new Client();
        stream.throwsExceptions = true;

        submit(0, true, stream);

        assertThat(stream.received).containsExactly(0L, NOT_COORDINATOR);
        assertThat(shards.getFirst().closeCount()).isOne();
    }

    /// KAFKA-9065. <https://github.com/apache/kafka/pull/7554>
    @Test
    void replayEndsWhenLastOffsetsHaveNoBatch() {
        store(7, 0);
        environment.highWatermark += 10;

        createTopic();

        assertThat(add(0).received).containsExactly(7L);
    }

    /// AutoMQ 978. <https://github.com/AutoMQ/automq/issues/978>
    @Test
    void exceptionDuringReplayIsRetriedOncePerSecond() {
        store(7, 0);
        environment.store(new byte[] {1, 2, 3});
        createTopic();
        environment.runFor(1_900);
        assertThat(add(0).received).containsExactly(NOT_COORDINATOR);
        assertThat(shards).extracting(CounterShard::closeCount).containsExactly(1, 1);
        assertThat(environment.unreleasedSlices).isZero();

        environment.batches.remove(1L);
        environment.runFor(100);

        assertThat(add(0).received).containsExactly(7L);
    }

    /// KAFKA-17058. <https://github.com/apache/kafka/pull/16498>
    @Test
    void recordsAreSplitToFitLoweredBatchLimit() {
        environment.maxBatchBytes = 120;
        createTopic();
        var clients = Stream.generate(() -> add(1)).limit(7).toList();

        while (environment.appendsInFlight() > 0) {
            assertThat(clients.getLast().received).isEmpty();
            environment.commit();
        }

        assertThat(clients.getLast().received).containsExactly(7L);
        assertThat(environment.batches.keySet()).containsExactly(0L, 1L, 3L, 5L);
    }

    @Test
    void recordAboveBatchLimitFailsItsCallAndShardRecovers() {
        environment.maxBatchBytes = 10;
        createTopic();

        assertThat(add(1).received).containsExactly(NOT_COORDINATOR);

        environment.runFor(100);
        assertThat(add(0).received).containsExactly(0L);
    }

    /// KAFKA-19274.
    @Test
    void shardIsUnloadedWhenItsTopicIsDeleted() {
        createTopic();
        var stream = openStream();

        apply(new TopicDeleted(TOPIC_ID));

        assertThat(stream.received).containsExactly(0L, NOT_COORDINATOR);
        assertThat(shards.getFirst().closeCount()).isOne();
    }

    @Test
    void sleepsUntilTheNextDeadline() {
        resetAfterMs = 45_000;
        createTopic();
        environment.runFor(100);
        wakeUps = 0;

        environment.runFor(44_899);
        assertThat(wakeUps).isZero();
        environment.runFor(1);
        assertThat(environment.appendsInFlight()).isOne();
    }

    @Test
    void nodeThatLeadsNoPartitionSchedulesNothing() {
        apply(
                new TopicCreated(TOPIC_ID, TOPIC.name()),
                new PartitionCreated(TOPIC_ID, 0, ledBy(OTHER_NODE)));

        assertThat(wakeUps).isZero();
        assertThat(environment.scheduledTasks()).isZero();
    }

    @Test
    void shardThatDoesNotFitTheHeapIsReportedAndLoadedWhenThereIsMemory() {
        assertThat(loadLimiter.tryAdd(500_000)).isTrue();
        store(600_000, 0);
        createTopic();

        assertThat(add(0).received).containsExactly(NOT_COORDINATOR);
        assertThat(problems.current())
                .extracting(NodeProblem::code)
                .containsExactly(HealthCode.COORDINATOR_STATE_TOO_LARGE);

        assertThat(loadLimiter.tryAdd(-500_000)).isTrue();
        environment.runFor(ShardRuntime.OVERSIZED_RELOAD_INTERVAL_MS + 100);
        assertThat(add(0).received).containsExactly(600_000L);
        assertThat(problems.current()).isEmpty();
        elect(NODE);
        assertThat(add(0).received)
                .as("after the memory of the old shard is released")
                .containsExactly(600_000L);
    }

    @Test
    void stateBeyondTheCoordinatorsShareIsTakenFromTheMemoryForRequests() {
        store(600_000, 0);
        createTopic();

        assertThat(add(0).received).containsExactly(600_000L);
        assertThat(heap.unreservedBytes()).isEqualTo(700_000);
        elect(OTHER_NODE);
        assertThat(heap.unreservedBytes()).isEqualTo(800_000);
    }

    @Test
    void onlyStateWithinTheShareIsLoadedIfNoHeapCanBeReserved() {
        new HeapReservation(heap).resize(800_000);
        store(400_000, 0);
        createTopic();
        assertThat(add(0).received).containsExactly(400_000L);

        assertThat(add(200_000).received).containsExactly(NOT_COORDINATOR);

        assertThat(problems.current())
                .extracting(NodeProblem::code)
                .containsExactly(HealthCode.COORDINATOR_STATE_TOO_LARGE);
        assertThat(loadLimiter.tryAdd(500_000)).as("after the shard is released").isTrue();
    }

    @Test
    void loadedShardGrowsWhileRequestsHoldTheWholeBudget() {
        store(600_000, 0);
        createTopic();
        assertThat(new MemoryBudget(700_000, heap).tryAcquire(700_000)).isTrue();

        assertThat(loadLimiter.tryLoad(100_000)).isFalse();
        assertThat(loadLimiter.tryAdd(100_000)).isTrue();
        var growth = add(100_000);

        assertThat(growth.received).doesNotContain(NOT_COORDINATOR);
        assertThat(problems.current()).isEmpty();
        assertThat(heap.unreservedBytes()).isEqualTo(500_000);
    }

    @Test
    void oversizedShardIsNotReportedByItsFormerLeader() {
        store(2_000_000, 0);
        createTopic();
        elect(OTHER_NODE);

        assertThat(problems.current()).isEmpty();
    }

    private CounterShard newShard(TopicIdPartition partition, int leaderEpoch) {
        shards.add(new CounterShard(resetAfterMs));
        return shards.getLast();
    }

    private void store(long total, long metadataOffset) {
        environment.store(Objects.requireNonNull(CounterShard.CODEC.value(total, metadataOffset)));
    }

    private Client add(long amount) {
        return submit(amount, false, new Client());
    }

    private Client addWhenLoaded(long amount) {
        return addWhenLoaded(amount, ResourceOwner.SYSTEM);
    }

    private Client addWhenLoaded(long amount, ResourceOwner owner) {
        var client = new Client();
        long callId = runtime.nextCallId();
        runtime.submitWhenLoaded(
                owner,
                topic -> CoordinatorTopic.partitionOf("key", topic),
                callId,
                new CounterShard.Add(callId, amount, false),
                client);
        environment.runFor(0);
        return client;
    }

    private Client openStream() {
        return submit(0, true, new Client());
    }

    private Client submit(long amount, boolean isStream, Client client) {
        long callId = runtime.nextCallId();
        runtime.submit(
                topic -> CoordinatorTopic.partitionOf("key", topic),
                callId,
                new CounterShard.Add(callId, amount, isStream),
                client);
        environment.runFor(0);
        return client;
    }

    private Optional<List<Long>> readAll() {
        var totals = runtime.readAll(shard -> List.of(shard.total()));
        environment.runFor(0);
        return totals.resultNow();
    }

    private void createTopic() {
        apply(
                new TopicCreated(TOPIC_ID, TOPIC.name()),
                new PartitionCreated(TOPIC_ID, 0, ledBy(NODE)));
    }

    private void elect(int leader) {
        epoch++;
        apply(PartitionChanged.to(TOPIC_ID, 0, ledBy(leader)));
    }

    private PartitionState ledBy(int leader) {
        return PartitionState.builder(
                        List.of(NODE, OTHER_NODE), List.of(new UUID(0, 1), new UUID(0, 2)))
                .leader(OptionalInt.of(leader))
                .leaderEpoch(epoch)
                .partitionEpoch(epoch)
                .build();
    }

    private void apply(MetadataRecord... records) {
        var next = environment.image.with(List.of(records));
        environment.image =
                new ClusterImage(
                        environment.image.offset() + 1,
                        next.activation(),
                        next.features(),
                        next.topics(),
                        next.brokers(),
                        next.configs(),
                        next.security(),
                        next.nextProducerId());
        runtime.onSnapshot(environment.image);
        environment.runFor(0);
    }
}
