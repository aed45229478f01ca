// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;
import static dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol.CONSUMER;
import static dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol.COOPERATIVE;
import static dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol.EAGER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests groups that have both classic members and members with server-side assignment. Each time a
/// member acts, the test checks that no two members read the same partition.
@Tag("long")
class MixedGroupTest {

    private static final int PARTITIONS = 6;

    private GroupFixture groups;
    private final List<KafkaMemberFixture> members = new ArrayList<>();

    @BeforeEach
    void createTopics() {
        groups = new GroupFixture();
        groups.createTopic("t", PARTITIONS);
        groups.createTopic("u", PARTITIONS);
    }

    private KafkaMemberFixture add(Protocol protocol, String topic) {
        members.add(new KafkaMemberFixture(groups, protocol, topic));
        return members.getLast();
    }

    private KafkaMemberFixture start(Protocol protocol, String topic) {
        var member = add(protocol, topic);
        settle();
        return member;
    }

    private void stop(KafkaMemberFixture member) {
        member.leave();
        members.remove(member);
    }

    private void step(KafkaMemberFixture member) {
        member.step();
        assertThat(members.stream().flatMap(each -> each.owned.stream())).doesNotHaveDuplicates();
    }

    /// Runs the members for 4 s, which is shorter than every timeout.
    private void settle() {
        run(40, 100);
    }

    private void run(int rounds, long roundMs) {
        for (int round = 0; round < rounds; round++) {
            members.forEach(this::step);
            groups.advanceTime(roundMs);
        }
    }

    private void failOver() {
        groups.failOver();
        members.forEach(KafkaMemberFixture::onCoordinatorChanged);
    }

    @ParameterizedTest
    @CsvSource({
        "EAGER, CONSUMER",
        "COOPERATIVE, CONSUMER",
        "CONSUMER, EAGER",
        "CONSUMER, COOPERATIVE"
    })
    void rollingRestartKeepsAllMembersBusy(Protocol before, Protocol after) {
        var old = List.of(add(before, "t"), add(before, "t"), start(before, "t"));

        for (var member : old) {
            stop(member);
            settle();
            start(after, "t");

            assertThat(members).allSatisfy(each -> assertThat(each.owned).hasSize(2));
            assertThat(groups.snapshot().members()).hasSize(3);
            assertThat(groups.snapshot().isReconciling()).isFalse();
        }
        assertThat(groups.snapshot().isClassic()).isEqualTo(after != CONSUMER);
    }

    @Test
    void memberWithAnotherTopicCausesNoRebalance() {
        var classic = start(EAGER, "t");
        var before = classic.identity();

        var canary = start(CONSUMER, "u");

        assertThat(canary.owned).hasSize(PARTITIONS).contains(partition("u", 0));
        assertThat(classic.owned).hasSize(PARTITIONS).contains(partition("t", 0));
        assertThat(classic.identity()).isEqualTo(before);
    }

    @Test
    void leaderAssignsAgainAfterTheCanaryHasLeft() {
        var classic = start(COOPERATIVE, "t");
        var canary = start(CONSUMER, "t");
        assertThat(classic.isLeader).isFalse();
        assertThat(groups.snapshot().isConsumerProtocol()).isTrue();

        stop(canary);
        settle();

        assertThat(classic.isLeader).isTrue();
        assertThat(classic.owned).hasSize(PARTITIONS);
        assertThat(groups.snapshot().isConsumerProtocol()).isFalse();
    }

    @Test
    void streamMemberSharesPartitionsWithClassicMember() {
        var classic = start(EAGER, "t");

        long stream = groups.join("t");
        assertThat(groups.partitions(stream)).isEmpty();
        settle();

        assertThat(classic.owned).hasSize(3);
        assertThat(groups.partitions(stream)).hasSize(3).doesNotContainAnyElementsOf(classic.owned);
    }

    @Test
    void assignsNewPartitionsToClassicMembers() {
        start(CONSUMER, "u");
        var classic = start(EAGER, "t");

        groups.addPartition("t", PARTITIONS);
        settle();

        assertThat(classic.owned).hasSize(PARTITIONS + 1);
    }

    @Test
    void waitsForPostponedTargetAssignment() {
        groups.configure("consumer.assignment.interval.ms", 6_000);
        start(CONSUMER, "t");

        var classic = start(EAGER, "t");

        assertThat(classic.owned).hasSize(3);
    }

    @ParameterizedTest
    @EnumSource(names = {"EAGER", "COOPERATIVE"})
    void fencesCommitsOfTheFormerOwner(Protocol protocol) {
        var classic = start(protocol, "t");
        var stale = classic.identity();
        var canary = start(CONSUMER, "t");
        var moved = canary.owned.first();
        var kept = classic.owned.first();

        assertThat(commit(stale, moved)).contains(ClassicGroupError.ILLEGAL_GENERATION);
        assertThat(commit(new MemberIdentity("", "", -1), moved))
                .contains(ClassicGroupError.UNKNOWN_MEMBER);
        assertThat(commit(classic.identity(), kept)).isEmpty();
        assertThat(commit(canary.identity(), moved)).isEmpty();
        assertThat(groups.snapshot().offsets()).containsOnlyKeys(kept, moved);

        assertThat(commitInTransaction(stale, moved)).contains(GroupError.NOT_OWNER);
        assertThat(commitInTransaction(classic.identity(), moved)).contains(GroupError.NOT_OWNER);
        assertThat(commitInTransaction(canary.identity(), kept)).contains(GroupError.NOT_OWNER);
        assertThat(commitInTransaction(stale, kept).isEmpty()).isEqualTo(protocol == COOPERATIVE);
        assertThat(commitInTransaction(classic.identity(), kept)).isEmpty();
        assertThat(commitInTransaction(canary.identity(), moved)).isEmpty();
    }

    private Optional<ClassicGroupError> commit(MemberIdentity member, TopicIdPartition partition) {
        return ((GroupEffect.OffsetCommitResponse) groups.commitOffset(member, partition, 1))
                .error();
    }

    private Optional<GroupError> commitInTransaction(
            MemberIdentity member, TopicIdPartition partition) {
        var producer = new TransactionFixture(groups, (int) groups.nextCallId());
        var response = groups.responseTo(producer.send(member, partition, 1));
        producer.commit();
        if (response instanceof GroupEffect.StatusResponse(_, var error)) {
            return error;
        }
        assertThat(response).isInstanceOf(GroupEffect.OffsetCommitResponse.class);
        return Optional.empty();
    }

    @Test
    void withholdsPartitionsWithPendingOffsetOfClassicMember() {
        var classic = start(EAGER, "t");
        var producer = new TransactionFixture(groups, 1);
        var last = partition("t", PARTITIONS - 1);
        producer.send(classic.identity(), last, 5);

        var canary = start(CONSUMER, "t");
        assertThat(canary.owned).hasSize(2).doesNotContain(last);

        producer.commit();
        settle();
        assertThat(canary.owned).contains(last);
    }

    @ParameterizedTest
    @CsvSource({"EAGER, CONSUMER, FENCED_INSTANCE_ID", "CONSUMER, EAGER, MEMBER_MOVED"})
    void staticMemberReplacesItsPredecessor(Protocol before, Protocol after, String error) {
        var old = add(before, "t");
        old.instanceId = "instance";
        start(before, "t");
        members.remove(old);

        var next = add(after, "t");
        next.instanceId = "instance";
        settle();
        old.step();
        old.step();
        old.step();

        assertThat(next.owned).hasSize(3);
        assertThat(groups.snapshot().members()).hasSize(2);
        assertThat(old.fatalError).hasToString(error);
    }

    @Test
    void administratorRemovesMembersOfBothProtocols() {
        var identities =
                List.of(
                        start(EAGER, "t").identity(),
                        new MemberIdentity("unknown", "", 0),
                        start(CONSUMER, "t").identity());

        var reply =
                groups.request(
                        id -> new GroupEvent.Classic(new ClassicRequest.Leave(id, identities)));

        assertThat(((GroupEffect.ClassicReply) reply).response())
                .isEqualTo(
                        new ClassicResponse.Left(
                                List.of(
                                        Optional.empty(),
                                        Optional.of(ClassicGroupError.UNKNOWN_MEMBER),
                                        Optional.empty())));
        assertThat(groups.snapshot().members()).isEmpty();
    }

    @Test
    void rejectsHeartbeatWithTheIdOfAClassicMember() {
        var classic = start(EAGER, "t");

        var response = groups.heartbeat(classic.identity().memberId(), 0, List.of(), "t");

        assertThat(((GroupEffect.StatusResponse) response).error())
                .contains(GroupError.UNKNOWN_MEMBER);
    }

    @ParameterizedTest
    @CsvSource({"consumer, 1", "connect, 0"})
    void rejectsConsumerIfTheLeaderCannotBeReplaced(String type, int userDataBytes) {
        var classic = add(EAGER, "t");
        classic.protocolType = type;
        classic.userDataBytes = userDataBytes;
        settle();

        assertThat(start(CONSUMER, "t").fatalError).isEqualTo(GroupError.WRONG_GROUP_TYPE);
        assertThat(classic.owned).hasSize(PARTITIONS);
    }

    @Test
    void rejectsClassicMemberThatCannotShareTheGroup() {
        start(CONSUMER, "t");
        var classic = add(EAGER, "t");
        classic.protocolType = "connect";

        settle();

        assertThat(classic.fatalError).isEqualTo(ClassicGroupError.WRONG_GROUP_TYPE);
    }

    @Test
    void assignsNoTopicThatAClassicMemberMayNotDescribe() {
        var consumer = start(CONSUMER, "t");
        var classic = add(EAGER, "t");
        classic.mayDescribe = _ -> false;
        settle();
        failOver();
        settle();

        assertThat(classic.owned).isEmpty();
        assertThat(consumer.owned).hasSize(PARTITIONS);
    }

    @Test
    void coordinatorChangeMovesNoPartition() {
        var classic = start(COOPERATIVE, "t");
        var consumer = start(CONSUMER, "t");
        var before = List.copyOf(classic.owned);
        var epoch = consumer.identity();

        groups.compact();
        failOver();
        settle();

        assertThat(classic.owned).containsExactlyElementsOf(before);
        assertThat(consumer.identity()).isEqualTo(epoch);
    }

    @Test
    void assignsClassicMembersNoMoreThanFitsInMemory() {
        var memory = new GroupMemoryBudget(100_000);
        groups.owner = ResourceOwner.SYSTEM;
        groups.failOver(memory);
        groups.createTopic("large", 400);
        start(CONSUMER, "t");

        var classic = start(EAGER, "large");
        var before = classic.identity();
        run(30, 1_000);

        assertThat(classic.fatalError).isNull();
        assertThat(classic.owned).isEmpty();
        assertThat(classic.identity()).isEqualTo(before);
        assertThat(memory.usedBytes()).isLessThan(100_000);
    }

    @ParameterizedTest
    @CsvSource({"EAGER, CONSUMER", "CONSUMER, EAGER"})
    void memberLimitCoversBothProtocolsButAllowsAReplacement(Protocol before, Protocol after) {
        int limit = GroupFixture.SETTINGS.maxMembers();
        var replaced = add(before, "t");
        replaced.instanceId = "instance";
        while (members.size() < limit) {
            add(members.size() % 2 == 0 ? before : after, "t");
        }
        run(10, 200);

        var further = add(after, "t");
        run(3, 100);
        assertThat(further.fatalError).isIn(GroupError.GROUP_FULL, ClassicGroupError.GROUP_FULL);

        stop(replaced);
        var successor = add(after, "t");
        successor.instanceId = "instance";
        run(3, 100);
        assertThat(successor.fatalError).isNull();
        assertThat(groups.snapshot().members()).hasSize(limit);
    }

    @Test
    void generationChecksAnUnchangedSubscriptionAtMostThreeTimes() {
        var checks = new AtomicInteger();
        add(EAGER, "t").mayDescribe = _ -> checks.incrementAndGet() > 0;
        start(CONSUMER, "t");
        checks.set(0);

        start(EAGER, "u");

        // For its join, the target assignment and its own assignment.
        assertThat(checks.get()).isBetween(1, 3);
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("mixed.seeds", 50));
    }

    /// Members start and stop in any order, and coordinators fail in the middle of an append.
    @ParameterizedTest
    @MethodSource("seeds")
    void convergesAfterRandomChanges(int seed) {
        var random = new Random(seed);
        for (int i = 0; i < 600; i++) {
            int choice = random.nextInt(100);
            if (members.isEmpty() || (choice < 4 && members.size() < 6)) {
                var member = add(Protocol.values()[random.nextInt(3)], choice == 0 ? "u" : "t");
                member.instanceId = random.nextInt(8) == 0 ? "instance-" + i : "";
                continue;
            }
            var member = members.get(random.nextInt(members.size()));
            if (choice < 6) {
                stop(member);
            } else if (choice < 8) {
                int committed = groups.log.size();
                groups.isLogSlow = true;
                step(member);
                int end = groups.log.size();
                groups.log.subList(random.nextInt(committed, end + 1), end).clear();
                groups.isLogSlow = false;
                failOver();
            } else if (choice < 12) {
                // No running member times out.
                run(2, 500);
            } else {
                step(member);
            }
        }
        run(300, 250);

        assertThat(members).allSatisfy(each -> assertThat(each.fatalError).isNull());
        for (var topic : List.of("t", "u")) {
            var counts =
                    members.stream()
                            .filter(each -> each.topic.equals(topic))
                            .mapToInt(each -> each.owned.size())
                            .summaryStatistics();
            if (counts.getCount() > 0) {
                assertThat(counts.getSum()).isEqualTo(PARTITIONS);
                assertThat(counts.getMax() - counts.getMin()).isLessThanOrEqualTo(1);
            }
        }
    }
}
