// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.DelayedRequests.MAX_DELAY_MS;
import static dev.weir.broker.service.group.core.GroupFixture.GROUP;
import static dev.weir.broker.service.group.core.GroupFixture.partition;
import static dev.weir.broker.service.group.core.GroupTransactions.ABORT_DELAY_MS;
import static dev.weir.broker.service.group.core.TransactionFixture.NO_MEMBER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/// Tests how the group coordinator handles transactional offset commits, with a scripted
/// transaction coordinator.
class GroupTransactionsTest {

    private static final TopicIdPartition T0 = partition("t", 0);
    private static final TopicIdPartition T1 = partition("t", 1);
    private static final String ACCEPTED = "accepted";

    private final GroupFixture groups = new GroupFixture();
    private final TransactionFixture producer = new TransactionFixture(groups, 1);
    private final TransactionFixture other = new TransactionFixture(groups, 2);

    @BeforeEach
    void createTopic() {
        groups.createTopic("t", 2);
    }

    // ---- outcomes

    @Test
    void offsetIsCommittedOnlyWithItsTransaction() {
        groups.setOffset(T0, 1);

        assertThat(result(producer.send(NO_MEMBER, T0, 5))).isEqualTo(ACCEPTED);
        assertThat(committed()).isEqualTo(Map.of(T0, 1L));
        producer.abort();
        assertThat(committed()).isEqualTo(Map.of(T0, 1L));
        producer.send(NO_MEMBER, T0, 6);
        producer.send(NO_MEMBER, T0, 7);
        producer.commit();

        assertThat(committed()).isEqualTo(Map.of(T0, 7L));
        groups.failOver();
        assertThat(committed()).isEqualTo(Map.of(T0, 7L));
        assertThat(groups.snapshot().pendingOffsets()).isEmpty();
        assertThat(groups.shard.deadlineMs()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void outcomeIsAcknowledgedOnlyAfterItsOffsetsAreCommittedToTheLog() {
        producer.send(NO_MEMBER, T0, 5);
        groups.isLogSlow = true;

        var outcome = producer.decide(true);
        producer.deliver(outcome);
        producer.deliver(outcome);

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class)).isEmpty();
        groups.commitLog();
        assertThat(producer.sent(TransactionMessage.Acknowledgement.class)).isNotEmpty();
    }

    @Test
    void acknowledgementDoesNotWaitForTheRecordsOfOtherProducers() {
        producer.send(NO_MEMBER, T0, 5);
        producer.commit();
        other.send(NO_MEMBER, T1, 5);
        groups.isLogSlow = true;
        other.abort();

        producer.commit();

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .extracting(TransactionMessage.Acknowledgement::sequence)
                .containsExactly(1L, 2L);
        assertThat(other.sent(TransactionMessage.Acknowledgement.class)).isEmpty();
    }

    @Test
    void onlyANewCoordinatorThatIsAloneWithAnElrAcknowledgesProvisionally() {
        producer.send(NO_MEMBER, T0, 5);
        producer.commit();
        publish(shardPartition().isr(List.of(1)).elr(List.of(2)).build());

        producer.commit();
        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .hasSize(2)
                .noneMatch(TransactionMessage.Acknowledgement::isProvisional);
        groups.failOver();
        producer.commit();

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .last()
                .matches(TransactionMessage.Acknowledgement::isProvisional);
        long fetch = call(GroupEvent.OffsetFetch::new);
        groups.advanceTime(MAX_DELAY_MS);
        assertThat(result(fetch)).isEqualTo(GroupError.TRANSACTIONS_RECOVERING);
    }

    @Test
    void coordinatorThatHasJustBeenReplacedAcknowledgesProvisionally() {
        publish(shardPartition().leaderEpoch(1).build());

        producer.commit();

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .singleElement()
                .matches(TransactionMessage.Acknowledgement::isProvisional);
    }

    @Test
    void loadingCoordinatorAcknowledgesProvisionallyOnlyBelowTheMinimumIsr() {
        var outcome = GroupCoordinatorShard.Input.of(producer.decide(true));
        var before = groups.image;
        var loading = GroupFixture.newShard(new GroupMemoryBudget(Long.MAX_VALUE), 1);

        publish(shardPartition().build());
        loading.onEventWhileLoading(outcome, groups.image, groups.time());
        assertThat(loading.takeImmediateEffects()).isEmpty();

        groups.image = before;
        publish(threeReplicasWithOneInSync());
        loading.onEventWhileLoading(outcome, groups.image, groups.time());
        groups.effects.addAll(loading.takeImmediateEffects());

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .singleElement()
                .matches(TransactionMessage.Acknowledgement::isProvisional);
    }

    @Test
    void offsetsWaitForAnEndThatWasAcknowledgedProvisionally() {
        producer.send(NO_MEMBER, T0, 5);
        publish(threeReplicasWithOneInSync());
        groups.isLogSlow = true;

        producer.commit();
        long fetch = call(GroupEvent.OffsetFetch::new);

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .singleElement()
                .matches(TransactionMessage.Acknowledgement::isProvisional);
        assertThat(result(fetch)).isNull();
        groups.isLogSlow = false;
        groups.commitLog();
        groups.advanceTime(MAX_DELAY_MS);
        assertThat(fetched(fetch).offsets()).containsOnlyKeys(T0);
    }

    private static PartitionState threeReplicasWithOneInSync() {
        return PartitionState.builder(
                        List.of(1, 2, 3), List.of(new UUID(0, 1), new UUID(0, 2), new UUID(0, 3)))
                .isr(List.of(1))
                .elr(List.of(2))
                .build();
    }

    private static PartitionState.Builder shardPartition() {
        return PartitionState.builder(List.of(1, 2), List.of(new UUID(0, 1), new UUID(0, 2)));
    }

    private void publish(PartitionState state) {
        var id = GroupFixture.SHARD.topicId();
        groups.image =
                groups.image.with(
                        List.of(
                                new TopicCreated(id, "__consumer_offsets"),
                                new PartitionCreated(id, 0, state)));
        groups.shard.onMetadataChanged(groups.image, groups.time());
    }

    /// A coordinator that has been replaced cannot commit, and must not return its old offsets.
    @Test
    void offsetsAreReturnedOnlyAfterARecordIsCommittedToTheLog() {
        groups.setOffset(T0, 1);
        groups.isLogSlow = true;

        long stable = fetchStable(T0);
        assertThat(fetched(stable)).isNull();
        groups.commitLog();
        assertThat(fetched(stable).offsets()).containsOnlyKeys(T0);

        long plain = call(GroupEvent.OffsetFetch::new);
        assertThat(fetched(plain)).isNull();
        groups.commitLog();
        assertThat(fetched(plain).offsets()).containsOnlyKeys(T0);

        groups.failOver();
        assertThat(groups.shard.groups()).hasSize(1);
        assertThat(committed()).isEqualTo(Map.of(T0, 1L));
    }

    @Test
    void onlyAReadOfUnstableOffsetsIsServedWhileTheLogRefusesWrites() {
        assertThat(resultOf(new GroupEvent.OffsetFetch(1)).areRecordsOptional()).isTrue();
        assertThat(resultOf(new GroupEvent.StableOffsetFetch(1, _ -> true)).areRecordsOptional())
                .isFalse();
        var commit = new GroupEvent.OffsetCommit(2, NO_MEMBER, offsets(T0, 1));
        assertThat(resultOf(new GroupEvent.OffsetFetch(1), commit).areRecordsOptional()).isFalse();
    }

    @Test
    void newCoordinatorQueriesPendingOffsetsUnderItsOwnLeaderEpoch() {
        producer.send(NO_MEMBER, T0, 5);

        groups.failOver();

        var query = producer.sent(TransactionMessage.Query.class).getLast();
        assertThat(query.isOpen()).isTrue();
        assertThat(query.registration().leaderEpoch()).isOne();
        producer.deny(true);
        assertThat(committed()).isEqualTo(Map.of(T0, 5L));
    }

    @Test
    void newCoordinatorReturnsOffsetsOnlyOnceItKnowsTheStateOfAllTheirTransactions() {
        producer.send(NO_MEMBER, T0, 5);
        other.send(NO_MEMBER, T1, 5);
        groups.failOver();

        long expired = call(GroupEvent.OffsetFetch::new);
        groups.advanceTime(MAX_DELAY_MS);
        assertThat(result(expired)).isEqualTo(GroupError.TRANSACTIONS_RECOVERING);

        long waiting = call(GroupEvent.OffsetFetch::new);
        producer.commit();
        assertThat(result(waiting)).isNull();
        other.grant();
        assertThat(fetched(waiting).offsets()).containsOnlyKeys(T0);
    }

    @Test
    void repeatedMessagesDoNotAccumulateWhileTheLogCannotCommit() {
        producer.send(NO_MEMBER, T0, 5);
        groups.isLogSlow = true;
        var outcome = producer.decide(true);

        for (int i = 0; i < 3 * CoordinatorResult.MAX_MESSAGES; i++) {
            producer.deliver(outcome);
        }
        groups.commitLog();

        assertThat(producer.sent(TransactionMessage.Acknowledgement.class))
                .hasSizeBetween(1, CoordinatorResult.MAX_MESSAGES + 1);
    }

    @Test
    void oneOutcomeEndsTheTransactionInAllGroupsOfTheShard() {
        producer.send("a", 0, NO_MEMBER, Map.of(T0, 1L));
        producer.send("b", 0, NO_MEMBER, Map.of(T0, 2L));
        other.send("b", 0, NO_MEMBER, Map.of(T1, 3L));
        groups.failOver();

        producer.commit();

        assertThat(groups.shard.groups())
                .extracting(group -> group.offsets().get(T0).offset())
                .containsExactly(1L, 2L);
        assertThat(groups.shard.groups().getLast().pendingOffsets()).containsOnlyKeys(T1);
    }

    @Test
    void offsetsOfTheNextTransactionWaitForTheOutcomeWithoutAnError() {
        producer.send(NO_MEMBER, T0, 5);
        var outcome = producer.decide(true);

        long next = producer.send(NO_MEMBER, T0, 9);
        assertThat(result(next)).isNull();
        producer.deliver(outcome);

        assertThat(result(next)).isEqualTo(ACCEPTED);
        producer.abort();
        assertThat(committed()).isEqualTo(Map.of(T0, 5L));
    }

    @Test
    void noPrefixOfTheLogHasPendingOffsetsOfTwoTransactionsOfAProducer() {
        producer.send(NO_MEMBER, T1, 5);
        var outcome = producer.decide(true);
        producer.send(GROUP, 1, NO_MEMBER, Map.of(T0, 8L, T1, 9L));
        producer.deliver(outcome);
        var log = List.copyOf(groups.log);

        for (int length = 1; length <= log.size(); length++) {
            groups.log.clear();
            groups.log.addAll(log.subList(0, length));
            groups.failOver();
            assertThat(
                            groups.snapshot().pendingOffsets().values().stream()
                                    .map(PendingOffset::producer)
                                    .distinct())
                    .as("after %s", groups.log)
                    .hasSizeLessThan(2);
        }
    }

    @Test
    void rejectsOffsetsOfAnEndedTransactionOrAPlainProducer() {
        producer.send(NO_MEMBER, T0, 5);
        producer.commit();

        assertThat(result(producer.send(GROUP, 0, NO_MEMBER, Map.of(T0, 3L))))
                .isEqualTo(TransactionRejection.EPOCH_ENDED);
        long plain =
                call(
                        id ->
                                new GroupEvent.TransactionalCommit(
                                        id,
                                        "id-1",
                                        new ProducerIdentity(7, (short) 0),
                                        NO_MEMBER,
                                        offsets(T0, 3)));
        assertThat(result(plain)).isEqualTo(TransactionRejection.UNKNOWN_PRODUCER);
        assertThat(groups.snapshot().pendingOffsets()).isEmpty();
    }

    @Test
    void transactionWithOnlyOffsetsTimesOut() {
        producer.send(NO_MEMBER, T0, 5);
        assertThat(groups.shard.deadlineMs()).isLessThanOrEqualTo(groups.nowMs + 1_000);

        groups.advanceTime(TransactionFixture.TIMEOUT_MS - 1);
        assertThat(producer.isAbortRequested()).isFalse();
        groups.advanceTime(1);

        assertThat(producer.isAbortRequested()).isTrue();
    }

    // ---- members

    /// A member keeps a partition while its epoch rises, and its transaction is refused for the
    /// older epoch (kafka-flow 854, KAFKA-19779).
    @Test
    void olderEpochIsAcceptedForAKeptPartitionButNotForOneThatMoved() {
        groups.heartbeat("a", 0, List.of(), "t");
        var before = new MemberIdentity("a", "", 1);
        groups.heartbeat("b", 0, List.of(), "t");
        var response =
                (GroupEffect.HeartbeatResponse) groups.heartbeat("a", 1, List.of(T0, T1), "t");
        var kept = response.partitions().orElseThrow().getFirst().partition();
        var moved = kept.equals(T0) ? T1 : T0;
        groups.heartbeat("a", 2, List.of(kept), "t");
        groups.heartbeat("b", 1, List.of(), "t");

        assertThat(result(producer.send(GROUP, 0, before, Map.of(kept, 1L, moved, 2L))))
                .isEqualTo(GroupError.NOT_OWNER);
        assertThat(result(producer.send(new MemberIdentity("a", "", 2), moved, 2)))
                .isEqualTo(GroupError.NOT_OWNER);
        assertThat(result(producer.send(new MemberIdentity("a", "", 3), kept, 2)))
                .isEqualTo(GroupError.FENCED_EPOCH);
        assertThat(result(producer.send(new MemberIdentity("c", "", 1), kept, 2)))
                .isEqualTo(GroupError.UNKNOWN_MEMBER);
        assertThat(groups.snapshot().pendingOffsets()).isEmpty();
        assertThat(result(producer.send(before, kept, 1))).isEqualTo(ACCEPTED);
    }

    @Test
    void olderGenerationIsAcceptedForAPartitionThatACooperativeMemberKept() {
        var first = joinConsumer();
        assign(first, 0, 1);
        var second = rejoin(first, 0, 1);
        assertThat(result(producer.send(first, T1, 1))).as("before SyncGroup").isEqualTo(ACCEPTED);
        assign(second, 0);
        var third = rejoin(second, 0);
        assign(third, 0, 1);
        var fourth = rejoin(third, 0, 1);
        assign(fourth, 0, 1);

        assertThat(result(producer.send(first, T0, 2))).isEqualTo(ACCEPTED);
        assertThat(result(producer.send(third, T1, 2))).isEqualTo(ACCEPTED);
        assertThat(result(producer.send(second, T1, 3))).isEqualTo(GroupError.FENCED_EPOCH);
        assertThat(result(producer.send(GROUP, 0, first, Map.of(T0, 3L, T1, 3L))))
                .isEqualTo(GroupError.FENCED_EPOCH);
        var future = new MemberIdentity("c1", "", fourth.generation() + 1);
        assertThat(result(producer.send(future, T0, 3))).isEqualTo(GroupError.FENCED_EPOCH);
        producer.commit();
        assertThat(committed()).isEqualTo(Map.of(T0, 2L, T1, 2L));
    }

    @Test
    void olderGenerationIsRefusedForAPartitionThatWasRevokedOrMoved() {
        var first = joinConsumer();
        assign(first, 0, 1);

        // The member gives up partition 0, as an eager consumer does, and loses partition 1.
        var second = rejoin(first, 1);
        assertThat(result(producer.send(first, T0, 1))).isEqualTo(GroupError.FENCED_EPOCH);
        assign(second, 0);
        assertThat(result(producer.send(first, T1, 1))).isEqualTo(GroupError.FENCED_EPOCH);
        assign(rejoin(second, 0), 0);

        assertThat(result(producer.send(first, T0, 1))).isEqualTo(GroupError.FENCED_EPOCH);
        assertThat(result(producer.send(second, T0, 1))).isEqualTo(ACCEPTED);
    }

    @Test
    void memberCannotSendOffsetsFromAnEarlierOwnership() {
        long first = groups.join("t");
        var before = member(first);
        long second = groups.join("t");
        groups.acknowledgeUntilStable();
        var moved = groups.partitions(second).iterator().next();
        groups.handle(new GroupEvent.Left(second));

        assertThat(result(producer.send(before, moved, 5))).isEqualTo(GroupError.NOT_OWNER);
        assertThat(result(producer.send(member(first), moved, 5))).isEqualTo(ACCEPTED);
    }

    @Test
    void offsetsWithoutAMemberAreAcceptedWhileTheGroupHasMembers() {
        var member = joinClassic("c1");

        assertThat(result(producer.send(NO_MEMBER, T0, 5))).isEqualTo(ACCEPTED);
        assertThat(
                        result(
                                producer.send(
                                        new MemberIdentity("c1", "", member.generation() - 1),
                                        T0,
                                        6)))
                .isEqualTo(GroupError.FENCED_EPOCH);
        assertThat(result(producer.send(new MemberIdentity("c2", "", member.generation()), T0, 6)))
                .isEqualTo(GroupError.UNKNOWN_MEMBER);
        producer.commit();

        assertThat(committed()).isEqualTo(Map.of(T0, 5L));
    }

    /// A transaction commits while its group rebalances, and its offsets stay unstable for ever
    /// (redpanda 5543).
    @Test
    void classicTransactionSurvivesARebalanceAndCommitsDuringIt() {
        producer.send(joinClassic("c1"), T0, 5);

        call(id -> classicJoin(id, "c2"));
        long fetch = fetchStable(T0);
        groups.advanceTime(MAX_DELAY_MS);

        assertThat(fetched(fetch).pending()).containsExactly(T0);
        assertThat(producer.isAbortRequested()).isFalse();
        assertThat(groups.snapshot().isReconciling()).isTrue();
        producer.commit();
        assertThat(fetched(fetchStable(T0)).offsets().get(T0).offset()).isEqualTo(5);
    }

    @Test
    void transactionOfADepartedKafkaMemberIsAbortedOnlyWhenSomebodyWaitsForIt() {
        var member = joinClassic("c1");
        producer.send(member, T0, 5);
        call(id -> new GroupEvent.Classic(new ClassicRequest.Leave(id, List.of(member))));
        groups.advanceTime(60_000);
        assertThat(fetched(fetchStable(T1))).isNotNull();
        groups.advanceTime(60_000);

        long fetch = fetchStable(T0);
        groups.advanceTime(ABORT_DELAY_MS - 1);
        assertThat(producer.isAbortRequested()).isFalse();
        assertThat(groups.shard.deadlineMs()).isEqualTo(groups.nowMs + 1);
        groups.advanceTime(1);
        assertThat(producer.isAbortRequested()).isTrue();
        producer.abort();

        assertThat(fetched(fetch).pending()).isEmpty();
        assertThat(fetched(fetch).offsets()).isEmpty();
    }

    @Test
    void successorOfAHeartbeatMemberEndsItsTransactionAfterADelay() {
        groups.heartbeat("a", 0, List.of(), "t");
        producer.send(new MemberIdentity("a", "", 1), T0, 5);
        call(id -> new GroupEvent.LeaveGroup(id, "a", false));
        groups.advanceTime(60_000);

        var first = (GroupEffect.HeartbeatResponse) groups.heartbeat("b", 0, List.of(), "t");
        assertThat(first.partitions().orElseThrow())
                .extracting(GroupEffect.AssignedPartition::partition)
                .containsExactly(T1);
        assertThat(first.hasPendingPartitions()).isTrue();
        assertThat(producer.isAbortRequested()).isFalse();
        groups.advanceTime(ABORT_DELAY_MS);
        assertThat(producer.isAbortRequested()).isTrue();
        producer.abort();

        var second = (GroupEffect.HeartbeatResponse) groups.heartbeat("b", 1, List.of(T1), "t");
        assertThat(second.partitions().orElseThrow()).hasSize(2);
    }

    @Test
    void transactionOfADepartedStreamMemberIsAbortedAtOnceAlsoAfterAFailover() {
        long stream = groups.join("t");
        producer.send(member(stream), T0, 5);
        groups.handle(new GroupEvent.Disconnected(stream));
        assertThat(producer.isAbortRequested()).isFalse();

        groups.advanceTime(GroupFixture.SETTINGS.reconnectTimeoutMs());
        assertThat(producer.isAbortRequested()).isTrue();

        groups.effects.clear();
        groups.failOver();
        assertThat(producer.isAbortRequested()).isTrue();
    }

    @Test
    void nextOwnerIsAssignedAPartitionOnlyWithoutAPendingOffset() {
        long first = groups.join("t");
        producer.send(GROUP, 0, member(first), Map.of(T0, 5L, T1, 5L));
        long second = groups.join("t");
        groups.acknowledgeUntilStable();
        groups.advanceTime(2 * ABORT_DELAY_MS);
        assertThat(groups.partitions(second)).isEmpty();
        assertThat(producer.isAbortRequested()).isFalse();

        producer.commit();

        assertThat(groups.assignment(second).partitions())
                .singleElement()
                .extracting(GroupEffect.AssignedPartition::committedOffset)
                .isEqualTo(OptionalLong.of(5));
    }

    @Test
    void restartedStaticMemberResumesAfterTheCommitOfItsPredecessor() {
        long first = groups.joinStatic("i", "t");
        producer.send(member(first), T0, 5);
        var outcome = producer.decide(true);
        groups.handle(new GroupEvent.Disconnected(first));

        long second = groups.joinStatic("i", "t");
        assertThat(groups.effectsFor(second)).isEmpty();
        producer.deliver(outcome);

        assertThat(groups.assignment(second).partitions())
                .extracting(GroupEffect.AssignedPartition::committedOffset)
                .containsExactly(OptionalLong.of(5), OptionalLong.empty());
    }

    // ---- other requests for the same partition

    @Test
    void stableFetchIsAnsweredBetweenTwoConsecutiveTransactions() {
        producer.send(NO_MEMBER, T0, 5);
        var outcome = producer.decide(true);
        producer.send(NO_MEMBER, T0, 9);

        long fetch = fetchStable(T0);
        assertThat(fetched(fetch)).isNull();
        assertThat(fetched(call(GroupEvent.OffsetFetch::new)).offsets()).isEmpty();
        producer.deliver(outcome);

        assertThat(fetched(fetch).pending()).isEmpty();
        assertThat(fetched(fetch).offsets().get(T0).offset()).isEqualTo(5);
    }

    /// A plain commit, the expiry of offsets and a coordinator restart fall between a transaction's
    /// offsets and its commit (redpanda 31483).
    @Test
    void plainCommitAfterAPendingOffsetWinsAcrossExpiryAndFailovers() {
        producer.send(NO_MEMBER, T0, 5);
        groups.failOver();
        long plain = commitPlain(T0, 9);
        assertThat(result(plain)).isEqualTo(ACCEPTED);
        groups.failOver();
        groups.advanceTime(2 * GroupFixture.SETTINGS.offsetsRetentionMs());
        assertThat(committed()).isEqualTo(Map.of(T0, 9L));
        groups.failOver();

        producer.commit();

        groups.advanceTime(GroupFixture.SETTINGS.offsetsRetentionMs() - 1);
        assertThat(committed()).isEqualTo(Map.of(T0, 9L));
        groups.failOver();
        assertThat(committed()).isEqualTo(Map.of(T0, 9L));
    }

    @Test
    void abortKeepsAPlainCommitThatCameAfterThePendingOffset() {
        producer.send(NO_MEMBER, T0, 5);
        commitPlain(T0, 9);
        groups.advanceTime(MAX_DELAY_MS);

        producer.abort();

        assertThat(committed()).isEqualTo(Map.of(T0, 9L));
    }

    @Test
    void plainCommitsThatOvertakeTheOutcomeTakeEffectAfterItInOrder() {
        producer.send(NO_MEMBER, T0, 5);
        var outcome = producer.decide(true);

        var both = offsets(T0, 1);
        both.putAll(offsets(T1, 1));
        call(id -> new GroupEvent.OffsetCommit(id, NO_MEMBER, both));
        commitPlain(T1, 2);
        producer.deliver(outcome);

        assertThat(committed()).isEqualTo(Map.of(T0, 1L, T1, 2L));
    }

    @Test
    void commitOfAStreamTakesEffectBeforeItsMemberLeaves() {
        long stream = groups.join("t");
        producer.send(member(stream), T0, 5);
        groups.commit(stream, 1, T0, 9);

        groups.handle(new GroupEvent.Left(stream));
        producer.abort();

        assertThat(committed()).isEqualTo(Map.of(T0, 9L));
    }

    /// Compares random histories with Kafka's rule, which numbers the offsets as they are sent.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offsetThatWasSentLastWinsAmongOverlappingTransactions(boolean hasMember) {
        record Sent(int step, long offset) {}
        groups.setOffset(T0, 0);
        var member = hasMember ? joinClassic("c1") : NO_MEMBER;
        var pool = List.of(producer, other, new TransactionFixture(groups, 3));
        var open = new HashMap<TransactionFixture, Sent>();
        var expected = new Sent(0, 0);
        var random = new Random(1);

        for (int step = 1; step <= 1_000; step++) {
            var next = pool.get(random.nextInt(pool.size()));
            var sent = new Sent(step, random.nextInt(1_000));
            int action = random.nextInt(8);
            if (action == 0) {
                long plain =
                        call(
                                id ->
                                        new GroupEvent.OffsetCommit(
                                                id, member, offsets(T0, sent.offset())));
                assertThat(result(plain)).isEqualTo(ACCEPTED);
                expected = sent;
            } else if (action == 1) {
                if (random.nextBoolean()) {
                    groups.compact();
                }
                groups.failOver();
            } else if (action == 2 || !open.containsKey(next)) {
                assertThat(result(next.send(member, T0, sent.offset()))).isEqualTo(ACCEPTED);
                open.put(next, sent);
            } else if (action == 3) {
                next.abort();
                open.remove(next);
            } else {
                next.commit();
                var ended = open.remove(next);
                expected = ended.step() > expected.step() ? ended : expected;
            }
            assertThat(committed()).as("step %d", step).isEqualTo(Map.of(T0, expected.offset()));
            assertThat(groups.snapshot().pendingOffsets().isEmpty()).isEqualTo(open.isEmpty());
        }

        groups.advanceTime(MAX_DELAY_MS);
        assertThat(pool).noneMatch(TransactionFixture::isAbortRequested);
    }

    @Test
    void transactionBeyondTheLimitOfAPartitionWaitsAndAllMemoryIsReleased() {
        var memory = new GroupMemoryBudget(Long.MAX_VALUE);
        useBudget(memory);
        groups.setOffset(T0, 1);
        long idleBytes = memory.usedBytes();
        var pool =
                IntStream.range(0, TransactionalOffsets.MAX_PER_PARTITION)
                        .mapToObj(i -> new TransactionFixture(groups, 10 + i))
                        .toList();
        pool.forEach(each -> each.send(NO_MEMBER, T0, 5));

        long waiting = producer.send(NO_MEMBER, T0, 9);
        assertThat(result(waiting)).isNull();
        assertThat(result(pool.getLast().send(NO_MEMBER, T0, 6))).isEqualTo(ACCEPTED);
        pool.getFirst().commit();
        assertThat(result(waiting)).isEqualTo(ACCEPTED);
        producer.commit();
        pool.stream().skip(1).forEach(TransactionFixture::commit);

        assertThat(committed()).isEqualTo(Map.of(T0, 9L));
        assertThat(memory.usedBytes()).isEqualTo(idleBytes);
    }

    @Test
    void waitingTransactionDoesNotAbortALiveOne() {
        long stream = groups.join("t");
        var third = new TransactionFixture(groups, 3);
        producer.send(member(stream), T0, 5);
        other.send(NO_MEMBER, T1, 5);
        fill(T0);
        fill(T1);

        long call = third.send(GROUP, 0, NO_MEMBER, Map.of(T0, 9L, T1, 9L));
        groups.advanceTime(MAX_DELAY_MS);

        assertThat(result(call)).isEqualTo(GroupError.OFFSETS_PENDING);
        assertThat(producer.isAbortRequested()).isFalse();
        assertThat(other.isAbortRequested()).isFalse();
    }

    @Test
    void waitingOffsetsAreRejectedIfTheirOwnTransactionEndsFirst() {
        producer.send(NO_MEMBER, T0, 5);
        var pool = fill(T0);
        long second = other.send(NO_MEMBER, T0, 9);

        other.abort();
        producer.commit();
        other.deny(false);
        pool.forEach(TransactionFixture::commit);

        assertThat(result(second)).isEqualTo(TransactionRejection.EPOCH_ENDED);
        assertThat(groups.snapshot().pendingOffsets()).isEmpty();
    }

    /// Adds transactions to a partition that has one pending offset, until the next must wait.
    private List<TransactionFixture> fill(TopicIdPartition partition) {
        int firstId = 100 * (partition.partition() + 1);
        var pool =
                IntStream.range(1, TransactionalOffsets.MAX_PER_PARTITION)
                        .mapToObj(i -> new TransactionFixture(groups, firstId + i))
                        .toList();
        pool.forEach(each -> each.send(NO_MEMBER, partition, 5));
        return pool;
    }

    @Test
    void resetAndDeletionFailWhileATransactionStaysOpenAndFollowItsOutcome() {
        producer.send(NO_MEMBER, T0, 5);
        long reset = call(id -> new GroupEvent.AlterOffsets(id, offsets(T0, 1), new TreeSet<>()));
        long removal =
                call(
                        id ->
                                new GroupEvent.AlterOffsets(
                                        id, new TreeMap<>(), new TreeSet<>(List.of(T0))));
        long deletion = call(GroupEvent.DeleteGroup::new);
        groups.advanceTime(MAX_DELAY_MS);
        assertThat(List.of(result(reset), result(removal), result(deletion)))
                .containsOnly(GroupError.OFFSETS_PENDING);

        deletion = call(GroupEvent.DeleteGroup::new);
        producer.commit();

        assertThat(result(deletion)).isEqualTo(ACCEPTED);
        groups.failOver();
        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void oldestRequestStopsWaitingAtTheLimit() {
        producer.send(NO_MEMBER, T0, 5);
        long oldest = fetchStable(T0);
        long next = fetchStable(T0);

        for (int i = 1; i < DelayedRequests.MAX_REQUESTS; i++) {
            fetchStable(T0);
        }

        assertThat(fetched(oldest).pending()).containsExactly(T0);
        assertThat(fetched(next)).isNull();
    }

    // ---- expiry, deleted topics and memory

    /// A group that has only pending offsets is deleted as expired (KAFKA-19163).
    @Test
    void groupWithOnlyPendingOffsetsDoesNotExpire() {
        long stream = groups.join("t");
        producer.send(member(stream), T0, 5);
        groups.handle(new GroupEvent.Left(stream));

        groups.advanceTime(2 * GroupFixture.SETTINGS.offsetsRetentionMs());
        groups.failOver();
        producer.commit();

        assertThat(committed()).isEqualTo(Map.of(T0, 5L));
    }

    /// Pending offsets are deleted, and the group counts their transaction as open for ever
    /// (KAFKA-19164).
    @Test
    void topicDeletedDuringATransactionLeavesNothingBehind() {
        var memory = new GroupMemoryBudget(Long.MAX_VALUE);
        useBudget(memory);
        groups.setOffset(T0, 1);
        producer.send(GROUP, 0, NO_MEMBER, Map.of(T0, 5L, T1, 5L));

        groups.deleteTopic("t");
        assertThat(groups.snapshot().pendingOffsets()).hasSize(2);
        producer.commit();

        assertThat(groups.shard.groups()).isEmpty();
        assertThat(memory.usedBytes()).isZero();
        assertThat(groups.shard.deadlineMs()).isEqualTo(Long.MAX_VALUE);
        groups.failOver();
        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void fullBudgetRejectsNewPendingOffsetsButNotThoseOfKnownPartitions() {
        var memory = new GroupMemoryBudget(100_000);
        useBudget(memory);
        groups.setOffset(T0, 1);
        memory.add(ResourceOwner.UNKNOWN, 100_000);
        long before = memory.usedBytes();

        assertThat(result(producer.send(NO_MEMBER, T1, 5))).isEqualTo(GroupError.COORDINATOR_FULL);
        assertThat(result(producer.send(NO_MEMBER, T0, 5))).isEqualTo(ACCEPTED);
        assertThat(memory.usedBytes()).isGreaterThan(before);
        producer.commit();

        assertThat(memory.usedBytes()).isEqualTo(before);
        memory.addTemporarily(ResourceOwner.UNKNOWN, 50_000);
        assertThat(result(producer.send(NO_MEMBER, T0, 6))).isEqualTo(GroupError.COORDINATOR_FULL);
    }

    private void useBudget(GroupMemoryBudget memory) {
        groups.shard = GroupFixture.newShard(memory, 0);
        groups.shard.onLoaded(groups.image, groups.time());
    }

    private MemberIdentity member(long stream) {
        var assignment = groups.assignment(stream);
        return new MemberIdentity(assignment.memberId(), "", (int) assignment.epoch());
    }

    /// Creates a stable classic group with one member.
    private MemberIdentity joinClassic(String memberId) {
        call(id -> classicJoin(id, memberId));
        groups.advanceTime(GroupCoordinatorSettings.INITIAL_REBALANCE_DELAY_MS);
        var identity =
                new MemberIdentity(memberId, "", groups.snapshot().classic().generation().number());
        call(id -> new GroupEvent.Classic(new ClassicRequest.Sync(id, identity, "", "", Map.of())));
        return identity;
    }

    private static GroupEvent classicJoin(long callId, String newMemberId) {
        return classicJoin(callId, newMemberId, "", OpaqueBytes.EMPTY);
    }

    private static GroupEvent classicJoin(
            long callId, String newMemberId, String memberId, OpaqueBytes metadata) {
        var protocols = List.of(new ClassicProtocol("range", metadata));
        var member =
                new ClassicMember(
                        memberId,
                        "",
                        "classic",
                        "localhost",
                        10_000,
                        5_000,
                        protocols,
                        0,
                        OpaqueBytes.EMPTY);
        return new GroupEvent.Classic(
                new ClassicRequest.Join(
                        callId, newMemberId, member, "consumer", false, true, _ -> true));
    }

    /// Joins as the only member, `c1`, and returns its identity. SyncGroup must follow.
    private MemberIdentity joinConsumer() {
        call(id -> classicJoin(id, "c1", "", subscription()));
        groups.advanceTime(GroupCoordinatorSettings.INITIAL_REBALANCE_DELAY_MS);
        return new MemberIdentity("c1", "", groups.snapshot().classic().generation().number());
    }

    /// Starts the next generation, with a member that reports partitions of topic `t` as owned.
    private MemberIdentity rejoin(MemberIdentity member, int... owned) {
        call(id -> classicJoin(id, "", member.memberId(), subscription(owned)));
        return new MemberIdentity(member.memberId(), "", member.generation() + 1);
    }

    private void assign(MemberIdentity member, int... partitions) {
        var assignment = putPartitions(ByteBuffer.allocate(64).putShort((short) 0), partitions);
        var assignments = Map.of(member.memberId(), assignment);
        call(
                id ->
                        new GroupEvent.Classic(
                                new ClassicRequest.Sync(id, member, "", "", assignments)));
    }

    /// Encodes version 1 of a consumer's subscription, without topics and user data.
    private static OpaqueBytes subscription(int... owned) {
        return putPartitions(
                ByteBuffer.allocate(64).putShort((short) 1).putInt(0).putInt(-1), owned);
    }

    private static OpaqueBytes putPartitions(ByteBuffer bytes, int... partitions) {
        bytes.putInt(1).putShort((short) 1).put((byte) 't').putInt(partitions.length);
        Arrays.stream(partitions).forEach(bytes::putInt);
        return OpaqueBytes.of(Arrays.copyOf(bytes.array(), bytes.position()));
    }

    private long call(LongFunction<GroupEvent> event) {
        long callId = groups.nextCallId();
        groups.handle(event.apply(callId));
        return callId;
    }

    private CoordinatorShard.Result<?, ?> resultOf(GroupEvent... events) {
        for (var event : events) {
            groups.shard.handle(new GroupCoordinatorShard.Input("other", event), groups.time());
        }
        return groups.shard.drain(groups.time());
    }

    private long commitPlain(TopicIdPartition partition, long offset) {
        return call(id -> new GroupEvent.OffsetCommit(id, NO_MEMBER, offsets(partition, offset)));
    }

    private long fetchStable(TopicIdPartition partition) {
        return call(id -> new GroupEvent.StableOffsetFetch(id, partition::equals));
    }

    private GroupEffect.OffsetFetchResponse fetched(long callId) {
        return (GroupEffect.OffsetFetchResponse) groups.responseTo(callId);
    }

    private SortedMap<TopicIdPartition, CommittedOffset> offsets(
            TopicIdPartition partition, long offset) {
        return new TreeMap<>(
                Map.of(partition, new CommittedOffset(offset, "", groups.time().wallMs())));
    }

    /// Returns [#ACCEPTED] or the reason for the rejection, or `null` while the call waits.
    private Object result(long callId) {
        return switch (groups.responseTo(callId)) {
            case null -> null;
            case GroupEffect.TransactionRejected(_, var reason) -> reason;
            case GroupEffect.StatusResponse(_, var error) when error.isPresent() -> error.get();
            case GroupEffect.OffsetCommitResponse(_, var error, _, _) when error.isPresent() ->
                    error.get();
            default -> ACCEPTED;
        };
    }

    private Map<TopicIdPartition, Long> committed() {
        var offsets = new HashMap<TopicIdPartition, Long>();
        groups.snapshot().offsets().forEach((id, each) -> offsets.put(id, each.offset()));
        return offsets;
    }
}
