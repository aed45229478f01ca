// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.GROUP;
import static dev.weir.broker.service.group.core.GroupFixture.partition;
import static dev.weir.broker.service.group.core.TransactionFixture.NO_MEMBER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/// Tests that the memory for consumer groups is divided among the users and clients that use them.
class GroupOwnersTest {

    private static final long LIMIT_BYTES = 200_000;
    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");
    private static final ResourceOwner ANNA = ResourceOwner.user("anna");
    private static final String LARGE_METADATA = "m".repeat(4_000);

    /// The requests that create a group.
    enum Request {
        OFFSET_COMMIT,
        ALTER_OFFSETS,
        STREAM_JOIN,
        HEARTBEAT,
        CLASSIC_JOIN,
        PENDING_MEMBER_ID
    }

    private final GroupFixture groups = new GroupFixture();
    private GroupMemoryBudget memory = new GroupMemoryBudget(LIMIT_BYTES);

    @BeforeEach
    void createTopics() {
        groups.shard = GroupFixture.newShard(memory, 0);
        groups.createTopic("t", 2);
        groups.createTopic("wide", 100);
    }

    @ParameterizedTest
    @EnumSource
    void rejectsNewGroupsOnlyOfTheUserThatHoldsTheMemory(Request request) {
        fill(HEAVY, request);

        assertThat(memory.usage().owners())
                .extracting(FairShare.Holding::owner)
                .containsExactly(HEAVY);
        assertThat(memory.describe(HEAVY)).contains("user \"heavy\"", "of 200000 bytes");
        for (var other : Request.values()) {
            assertThat(send(ANNA, other, "anna-" + other)).as("%s", other).isTrue();
        }
        groups.shard.close();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void existingGroupsOfTheRejectedUserStillCommitAndGainMembers() {
        assertThat(send(HEAVY, Request.STREAM_JOIN, "members")).isTrue();
        fill(HEAVY, Request.OFFSET_COMMIT);

        assertThat(send(HEAVY, Request.STREAM_JOIN, "members")).isTrue();
        assertThat(commit(HEAVY, "group-0", 1, "")).isTrue();
        growUntilRejected(HEAVY, "group-0");
        assertThat(send(HEAVY, Request.OFFSET_COMMIT, "group-1")).isTrue();
        assertThat(send(ANNA, Request.OFFSET_COMMIT, "anna")).isTrue();
    }

    @Test
    void oneClientIdLeavesMemoryForTheOtherClientsOfItsAddress() {
        fill(ResourceOwner.address("10.0.0.1", "loop"), Request.OFFSET_COMMIT);

        assertThat(send(ResourceOwner.address("10.0.0.1", "app"), Request.HEARTBEAT, "app"))
                .isTrue();
    }

    @Test
    void ownersSurviveCompactionAndFailover() {
        assertThat(send(ANNA, Request.STREAM_JOIN, "anna")).isTrue();
        fill(HEAVY, Request.OFFSET_COMMIT);
        var before = memory.usage();
        var compacted = new LinkedHashMap<GroupStateRecord.Key, GroupStateRecord>();
        groups.log.forEach(record -> compacted.putLast(record.key(), record));
        groups.log.clear();
        groups.log.addAll(compacted.values());

        failOver();

        assertThat(memory.usage()).isEqualTo(before);
        assertThat(send(HEAVY, Request.OFFSET_COMMIT, "one-more-group")).isFalse();
        assertThat(send(ANNA, Request.OFFSET_COMMIT, "one-more-group")).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void takeoverFromALargerNodeBlocksOnlyTheUserThatIsAboveItsShare(Request request) {
        memory = new GroupMemoryBudget(3 * LIMIT_BYTES);
        groups.failOver(memory);
        fill(HEAVY, Request.OFFSET_COMMIT);
        assertThat(commit(ANNA, "anna", 0, "")).isTrue();

        failOver();

        assertThat(usedBy(HEAVY)).isGreaterThan(2 * LIMIT_BYTES);
        assertThat(send(ANNA, request, "anna-new")).isTrue();
        assertThat(commit(ANNA, "anna", 1, LARGE_METADATA)).isTrue();
        assertThat(send(HEAVY, request, "one-more-group")).isFalse();
        assertThat(commit(HEAVY, "group-0", 1, "")).isFalse();
        assertThat(send(HEAVY, Request.OFFSET_COMMIT, "group-0")).isTrue();
        groups.shard.close();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void superUserCanRestoreTheGroupsOfAllUsersAndLeavesRoomForThem() {
        var names = new ArrayList<String>();
        for (var user : List.of(HEAVY, ANNA, ResourceOwner.user("ben"))) {
            while (send(user, Request.ALTER_OFFSETS, "group-" + names.size())) {
                names.add("group-" + names.size());
            }
        }
        assertThat(memory.usedBytes()).isGreaterThan(LIMIT_BYTES * 9 / 10);
        groups.log.clear();
        failOver();
        assertThat(memory.usedBytes()).isZero();

        assertThat(names).allMatch(name -> send(ResourceOwner.SYSTEM, Request.ALTER_OFFSETS, name));

        for (var request : Request.values()) {
            assertThat(send(ANNA, request, "anna-" + request)).as("%s", request).isTrue();
        }
        failOver();
        assertThat(send(HEAVY, Request.STREAM_JOIN, "group-0")).isTrue();
        assertThat(send(HEAVY, Request.STREAM_JOIN, "new")).isTrue();
        groups.shard.close();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void userPaysForWhatItAddsToAnotherUsersGroup() {
        assertThat(commit(ANNA, "shared", 99, "")).isTrue();
        long annasBytes = usedBy(ANNA);

        growUntilRejected(HEAVY, "shared");

        assertThat(usedBy(ANNA)).isEqualTo(annasBytes);
        assertThat(commit(ANNA, "shared", 98, "")).isTrue();
        failOver();
        assertThat(usedBy(HEAVY)).isEqualTo(memory.usedBytes());
        assertThat(send(ANNA, Request.OFFSET_COMMIT, "anna")).isTrue();
    }

    @Test
    void groupWithManyOwnersKeepsABoundedNumberOfCharges() {
        for (int i = 0; i < 50; i++) {
            assertThat(commit(ResourceOwner.user("user-" + i), GROUP, i, "")).isTrue();
        }

        assertThat(memory.usage().owners()).hasSize(GroupCharges.MAX_OWNERS);
        var _ = groups.request(GroupEvent.DeleteGroup::new);
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void groupsWithoutAnOwnerLeaveRoomAndPassToTheUserThatEnlargesThem() {
        fill(ResourceOwner.UNKNOWN, Request.OFFSET_COMMIT);
        failOver();
        assertThat(usedBy(ResourceOwner.UNKNOWN)).isEqualTo(memory.usedBytes());

        assertThat(send(HEAVY, Request.OFFSET_COMMIT, "new")).isTrue();
        assertThat(commit(ANNA, "group-0", 1, "")).isTrue();

        failOver();
        assertThat(usedBy(ANNA)).isGreaterThan(GroupHeapSizes.ofGroup("group-0"));
    }

    @Test
    void transactionCannotEnlargeOffsetsBeyondTheShare() {
        assertThat(commit(HEAVY, GROUP, 99, "")).isTrue();
        growUntilRejected(HEAVY, "other");
        var producer = new TransactionFixture(groups, 1);
        long enlarging = groups.nextCallId();

        groups.handle(
                new GroupEvent.TransactionalCommit(
                        enlarging,
                        "id-1",
                        new ProducerIdentity(producer.producerId(), (short) 0),
                        NO_MEMBER,
                        offsets(99, LARGE_METADATA)));
        producer.grant();
        var before = memory.usage();
        long unchanged = producer.send(NO_MEMBER, partition("wide", 99), 5);

        assertThat(isRejected(groups.responseTo(enlarging))).isTrue();
        assertThat(groups.responseTo(unchanged))
                .isEqualTo(
                        new GroupEffect.OffsetCommitResponse(
                                unchanged, Optional.empty(), List.of()));
        assertThat(memory.usage()).as("an open transaction uses no share").isEqualTo(before);
    }

    @Test
    void newPartitionsAreAssignedOnlyWhenTheyFitTheShare() {
        groups.owner = HEAVY;
        long stream = groups.joinMatching("t.*");
        growUntilRejected(HEAVY, "other");
        long before = memory.usedBytes();

        groups.createTopic("t2", 100);
        groups.advanceTime(AssignmentReconciler.MEMORY_RETRY_MS);

        assertThat(groups.partitions(stream)).containsExactly(partition("t", 0), partition("t", 1));
        assertThat(memory.usedBytes()).isEqualTo(before);

        groups.handle("other", new GroupEvent.DeleteGroup(groups.nextCallId()));
        groups.advanceTime(groups.shard.deadlineMs() - groups.nowMs);

        assertThat(groups.assignment(stream).partitions())
                .hasSize(102)
                .filteredOn(each -> each.topic().equals("t2"))
                .allMatch(GroupEffect.AssignedPartition::isCreatedAfterSubscription);
    }

    @Test
    void simultaneousSubscriptionsToManyTopicsStayWithinTheShare() {
        createTopicsWithLongNames();
        groups.owner = HEAVY;
        groups.isLogSlow = true;
        var subscription =
                new GroupSubscription(new TreeSet<>(), "x.*", AssignmentStrategy.STICKY, "");
        for (int i = 0; i < 100; i++) {
            groups.handle(
                    "group-" + i,
                    new GroupEvent.Joined(
                            groups.nextCallId(),
                            "",
                            "member",
                            "",
                            MemberClientInfo.withStream("test", Optional.empty()),
                            subscription,
                            5_000,
                            _ -> true));
        }

        groups.commitLog();

        assertThat(memory.usedBytes()).isBetween(LIMIT_BYTES / 2, LIMIT_BYTES * 8 / 10);
    }

    @Test
    void alteringOffsetsOfManyTopicsStaysWithinTheShare() {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var topic : createTopicsWithLongNames()) {
            offsets.put(partition(topic, 0), new CommittedOffset(1, "", groups.time().wallMs()));
        }
        groups.owner = HEAVY;
        for (int i = 0; i < 100; i++) {
            groups.handle(
                    "group-" + i,
                    new GroupEvent.OffsetCommit(groups.nextCallId(), NO_MEMBER, offsets));
        }

        for (int i = 0; i < 100; i++) {
            groups.handle(
                    "group-" + i,
                    new GroupEvent.AlterOffsets(groups.nextCallId(), offsets, new TreeSet<>()));
        }

        assertThat(memory.usedBytes()).isBetween(LIMIT_BYTES / 2, LIMIT_BYTES * 8 / 10);
    }

    @ParameterizedTest
    @EnumSource
    void lowDiskReserveRefusesNewGroupsOnlyOfTheUserThatKeepsAddingThem(Request request) {
        lowerDiskReserve();

        repeatUntilRefused(
                2_000,
                i -> {
                    groups.nowMs += 5_000;
                    send(HEAVY, request, "group-" + i);
                });

        assertAdmitted(() -> send(ANNA, request, "anna"));
        groups.diskHeadroomBytes = 1L << 40;
        assertAdmitted(() -> send(HEAVY, request, "later"));
    }

    @Test
    void lowDiskReserveLimitsTheRateOfCommitsThatAddNoState() {
        lowerDiskReserve();

        repeatUntilRefused(32, _ -> commit(HEAVY, "shared", 0, LARGE_METADATA));

        assertAdmitted(() -> commit(ANNA, "shared", 0, LARGE_METADATA));
        for (int i = 0; i < 100; i++) {
            groups.nowMs += 10_000;
            assertAdmitted(() -> commit(HEAVY, "shared", 0, LARGE_METADATA));
        }
    }

    @Test
    void lowDiskReserveCountsTheTombstonesOfDeletedGroups() {
        lowerDiskReserve();

        repeatUntilRefused(
                1_000,
                i -> {
                    groups.nowMs += 5_000;
                    commit(HEAVY, "group-" + i, 0, "");
                    groups.handle("group-" + i, new GroupEvent.DeleteGroup(groups.nextCallId()));
                });
    }

    @Test
    void requestsThatAreRefusedForTheDiskWriteNothing() {
        lowerDiskReserve();
        repeatUntilRefused(
                1_000, _ -> groups.handle(new GroupEvent.OffsetFetch(groups.nextCallId())));
        groups.log.clear();

        commit(HEAVY, "group", 0, LARGE_METADATA);

        assertThat(groups.log).isEmpty();
    }

    @Test
    void transactionsKeepEndingWhileTheDiskReserveIsLow() {
        lowerDiskReserve();
        var partition = GroupFixture.partition("t", 0);
        var producer = new TransactionFixture(groups, 1);
        for (int i = 0; i < 500; i++) {
            groups.nowMs += 1_000;
            assertAdmitted(() -> producer.send(NO_MEMBER, partition, 1));
            producer.commit();
        }
        producer.send(NO_MEMBER, partition, 7);
        repeatUntilRefused(1_000, i -> commit(HEAVY, "other-" + i, 0, ""));

        producer.commit();

        assertThat(groups.snapshot().offsets().get(partition).offset()).isEqualTo(7);
    }

    @Test
    void endedTransactionsOfTwoOwnersInOneGroupUseNoShareOfTheDisk() {
        lowerDiskReserve();
        var first = new TransactionFixture(groups, 1);
        var second = new TransactionFixture(groups, 2);

        for (int i = 1; i <= 2_000; i++) {
            long offset = i;
            groups.nowMs += 1_000;
            groups.owner = ResourceOwner.address("10.0.0.1", "app");
            assertAdmitted(() -> first.send(NO_MEMBER, partition("t", 0), offset));
            groups.owner = ResourceOwner.address("10.0.0.2", "app");
            assertAdmitted(() -> second.send(NO_MEMBER, partition("t", 1), offset));
            first.commit();
            second.commit();
        }

        assertThat(groups.snapshot().offsets().values())
                .extracting(CommittedOffset::offset)
                .containsExactly(2_000L, 2_000L);
    }

    private void lowerDiskReserve() {
        groups.failOver(new GroupMemoryBudget(Long.MAX_VALUE));
        groups.diskHeadroomBytes = 5 << 20;
        groups.owner = HEAVY;
    }

    private void repeatUntilRefused(int maxCount, IntConsumer request) {
        int count = 0;
        do {
            assertThat(count).isLessThan(maxCount);
            groups.effects.clear();
            request.accept(count++);
        } while (groups.effects.stream().noneMatch(GroupOwnersTest::isRefusedForDisk));
        assertThat(count).isGreaterThan(10);
    }

    private void assertAdmitted(Runnable request) {
        groups.effects.clear();
        request.run();
        assertThat(groups.effects).noneMatch(GroupOwnersTest::isRefusedForDisk);
    }

    private static boolean isRefusedForDisk(GroupEffect effect) {
        return isRejectedWith(
                effect, GroupError.DISK_RESERVE_LOW, ClassicGroupError.NOT_COORDINATOR);
    }

    private List<String> createTopicsWithLongNames() {
        var names = IntStream.range(0, 20).mapToObj(i -> "x".repeat(240) + i).toList();
        names.forEach(name -> groups.createTopic(name, 1));
        return names;
    }

    private void failOver() {
        memory = new GroupMemoryBudget(LIMIT_BYTES);
        groups.failOver(memory);
    }

    private long usedBy(ResourceOwner owner) {
        return memory.usage().owners().stream()
                .filter(holding -> holding.owner().equals(owner))
                .mapToLong(FairShare.Holding::amount)
                .sum();
    }

    private void fill(ResourceOwner owner, Request request) {
        for (int i = 0; send(owner, request, "group-" + i); i++) {
            assertThat(i).isLessThan(3_000);
        }
        assertThat(memory.usedBytes())
                .isBetween(memory.limitBytes() * 6 / 10, memory.limitBytes() * 3 / 4);
    }

    private void growUntilRejected(ResourceOwner owner, String group) {
        for (int i = 2; commit(owner, group, i, LARGE_METADATA); i++) {
            assertThat(i).isLessThan(90);
        }
    }

    private boolean commit(ResourceOwner owner, String group, int partition, String metadata) {
        long callId = groups.nextCallId();
        var event = new GroupEvent.OffsetCommit(callId, NO_MEMBER, offsets(partition, metadata));
        return handle(owner, group, callId, event);
    }

    /// Returns whether there was memory for the request.
    private boolean send(ResourceOwner owner, Request request, String group) {
        long callId = groups.nextCallId();
        var topics = new TreeSet<>(List.of("t"));
        GroupEvent event =
                switch (request) {
                    case OFFSET_COMMIT ->
                            new GroupEvent.OffsetCommit(callId, NO_MEMBER, offsets(0, ""));
                    case ALTER_OFFSETS ->
                            new GroupEvent.AlterOffsets(callId, offsets(0, ""), new TreeSet<>());
                    case STREAM_JOIN ->
                            new GroupEvent.Joined(
                                    callId,
                                    "",
                                    "member-" + callId,
                                    "",
                                    MemberClientInfo.withStream("test", Optional.empty()),
                                    new GroupSubscription(
                                            topics, "", AssignmentStrategy.STICKY, ""),
                                    5_000,
                                    _ -> true);
                    case HEARTBEAT ->
                            new GroupEvent.Heartbeat(
                                    callId,
                                    "member-" + callId,
                                    0,
                                    "",
                                    new MemberClientInfo("test", "localhost", true),
                                    new SubscriptionUpdate(
                                            Optional.of(topics),
                                            Optional.empty(),
                                            Optional.empty(),
                                            Optional.empty()),
                                    5_000,
                                    Optional.empty(),
                                    _ -> true);
                    case CLASSIC_JOIN -> classicJoin(callId, false);
                    case PENDING_MEMBER_ID -> classicJoin(callId, true);
                };
        return handle(owner, group, callId, event);
    }

    private static GroupEvent classicJoin(long callId, boolean requiresMemberId) {
        var protocols = List.of(new ClassicProtocol("range", OpaqueBytes.EMPTY));
        var member =
                new ClassicMember(
                        "", "", "client", "host", 10_000, 10_000, protocols, 0, OpaqueBytes.EMPTY);
        return new GroupEvent.Classic(
                new ClassicRequest.Join(
                        callId,
                        "member-" + callId,
                        member,
                        "consumer",
                        requiresMemberId,
                        false,
                        _ -> true));
    }

    private boolean handle(ResourceOwner owner, String group, long callId, GroupEvent event) {
        groups.owner = owner;
        groups.handle(group, event);
        return groups.effectsFor(callId).stream().noneMatch(GroupOwnersTest::isRejected);
    }

    private static boolean isRejected(GroupEffect effect) {
        return isRejectedWith(
                effect, GroupError.COORDINATOR_FULL, ClassicGroupError.COORDINATOR_FULL);
    }

    private static boolean isRejectedWith(
            GroupEffect effect, GroupError reason, ClassicGroupError classicReason) {
        return switch (effect) {
            case GroupEffect.StreamEnded(_, var error) -> error == reason;
            case GroupEffect.StatusResponse(_, var error) -> error.equals(Optional.of(reason));
            case GroupEffect.OffsetCommitResponse(_, var error, _, _) ->
                    error.equals(Optional.of(classicReason));
            case GroupEffect.ClassicReply(_, var response) ->
                    response.equals(new ClassicResponse.Rejected(classicReason));
            default -> false;
        };
    }

    private SortedMap<TopicIdPartition, CommittedOffset> offsets(int number, String metadata) {
        var offset = new CommittedOffset(1, metadata, groups.time().wallMs());
        return new TreeMap<>(Map.of(partition("wide", number), offset));
    }
}
