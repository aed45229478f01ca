// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tests behavior that spans the group protocols: switching between the classic and consumer
/// protocols, commits by non-members, and group expiry.
class GroupTest {

    private static final ClassicRequest.MemberIdentity NON_MEMBER =
            new ClassicRequest.MemberIdentity("", "", -1);

    private final GroupFixture groups = new GroupFixture();

    private static ClassicMember classicMember() {
        return new ClassicMember(
                "",
                "",
                "classic",
                "localhost",
                10_000,
                5_000,
                List.of(new ClassicProtocol("range", subscription("t"))),
                0,
                OpaqueBytes.EMPTY);
    }

    private static OpaqueBytes subscription(String topic) {
        return OpaqueBytes.of(header(topic).array());
    }

    private static OpaqueBytes assignment(String topic, int partition) {
        var bytes = header(topic);
        return OpaqueBytes.of(
                ByteBuffer.allocate(bytes.capacity() + 8)
                        .put(bytes.array())
                        .putInt(1)
                        .putInt(partition)
                        .array());
    }

    private static ByteBuffer header(String topic) {
        var name = topic.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(8 + name.length)
                .putShort((short) 3)
                .putInt(1)
                .putShort((short) name.length)
                .put(name);
    }

    /// Creates a stable classic group with one member, which is assigned `t-1`.
    ///
    /// @return the member's identity
    private ClassicRequest.MemberIdentity joinClassic() {
        long call = 1_000;
        groups.handle(
                new GroupEvent.Classic(
                        new ClassicRequest.Join(
                                call, "c1", classicMember(), "consumer", false, true, _ -> true)));
        groups.advanceTime(500);
        var reply = (GroupEffect.ClassicReply) groups.effectsFor(call).getFirst();
        var joined = (ClassicResponse.Joined) reply.response();
        var identity =
                new ClassicRequest.MemberIdentity(
                        joined.memberId(), "", joined.generation().number());
        groups.handle(
                new GroupEvent.Classic(
                        new ClassicRequest.Sync(
                                call + 1,
                                identity,
                                "",
                                "",
                                Map.of(identity.memberId(), assignment("t", 1)))));
        assertThat(groups.effectsFor(call + 1)).hasSize(1);
        return identity;
    }

    private static Object commitResult(GroupEffect effect) {
        var response = (GroupEffect.OffsetCommitResponse) effect;
        return response.error().isPresent() ? response.error().get() : response.rejected();
    }

    @Test
    void nonMemberCanCommitToEmptyGroup() {
        groups.createTopic("t", 1);

        assertThat(commitResult(groups.commitOffset(NON_MEMBER, partition("t", 0), 7)))
                .isEqualTo(List.of());

        var response =
                (GroupEffect.OffsetFetchResponse) groups.request(GroupEvent.OffsetFetch::new);
        var committed = response.offsets().get(partition("t", 0));
        assertThat(committed.offset()).isEqualTo(7);
        assertThat(committed.leaderEpoch()).hasValue(3);
        assertThat(committed.metadata()).isEqualTo("words");
    }

    @Test
    void rejectsNonMemberCommitWhileGroupHasMembers() {
        groups.createTopic("t", 2);
        var identity = joinClassic();

        assertThat(commitResult(groups.commitOffset(NON_MEMBER, partition("t", 0), 7)))
                .isEqualTo(ClassicGroupError.UNKNOWN_MEMBER);
        assertThat(commitResult(groups.commitOffset(identity, partition("t", 0), 8)))
                .isEqualTo(List.of());
        assertThat(groups.snapshot().offsets().get(partition("t", 0)).offset()).isEqualTo(8);
    }

    @Test
    void snapshotShowsClassicSubscriptionsAndAssignments() {
        groups.createTopic("t", 2);
        var identity = joinClassic();

        var group = groups.snapshot();

        assertThat(group.classic().state()).isEqualTo(ClassicGroupState.STABLE);
        assertThat(group.owners()).isEqualTo(Map.of(partition("t", 1), identity.memberId()));
        assertThat(group.subscribed()).hasSize(2);
        assertThat(group.members().getFirst().state().client().host()).isEqualTo("localhost");
    }

    @Test
    void rejectsAlteringOffsetsOfSubscribedTopic() {
        groups.createTopic("t", 2);
        groups.createTopic("u", 1);
        joinClassic();

        assertThat(alterOffset("t")).contains(GroupError.GROUP_NOT_EMPTY);
        assertThat(alterOffset("u")).isEmpty();
    }

    private Optional<GroupError> alterOffset(String topic) {
        var offsets = new TreeMap<>(Map.of(partition(topic, 0), new CommittedOffset(1, "", 0)));
        var reply =
                groups.request(call -> new GroupEvent.AlterOffsets(call, offsets, new TreeSet<>()));
        return reply instanceof GroupEffect.OffsetCommitResponse
                ? Optional.empty()
                : ((GroupEffect.StatusResponse) reply).error();
    }

    @Test
    void classicGroupSurvivesCoordinatorFailover() {
        groups.createTopic("t", 2);
        var identity = joinClassic();
        var before = groups.snapshot();

        groups.failOver();

        assertThat(groups.snapshot()).isEqualTo(before);
        assertThat(commitResult(groups.commitOffset(identity, partition("t", 1), 8)))
                .isEqualTo(List.of());
    }

    @Test
    void emptyClassicGroupWithoutOffsetsIsDeletedAfterFiveMinutes() {
        groups.createTopic("t", 2);
        joinClassic();

        groups.advanceTime(10_000);
        groups.failOver();
        assertThat(groups.snapshot().members()).isEmpty();
        assertThat(groups.snapshot().classic().protocolType()).isEqualTo("consumer");
        assertThat(groups.snapshot().isConsumerProtocol()).isFalse();

        groups.advanceTime(300_000);
        assertThat(groups.shard.groups()).isEmpty();
        groups.failOver();
        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void deletionDoesNotWaitForATickToExpireASession() {
        groups.createTopic("t", 2);
        joinClassic();
        groups.nowMs += 10_000;

        var reply = (GroupEffect.StatusResponse) groups.request(GroupEvent.DeleteGroup::new);

        assertThat(reply.error()).isEmpty();
    }

    @Test
    void commitToADeletedTopicIsRejected() {
        assertThat(commitResult(groups.commitOffset(NON_MEMBER, partition("t", 0), 7)))
                .isEqualTo(List.of(partition("t", 0)));
    }

    @Test
    void negativeOffsetCountsAsNoCommitForMembersAndLag() {
        groups.createTopic("t", 1);
        groups.commitOffset(NON_MEMBER, partition("t", 0), -2);

        assertThat(groups.snapshot().offsets()).isEmpty();
        assertThat(groups.assignment(groups.join("t")).partitions().getFirst().committedOffset())
                .isEmpty();
    }

    @Test
    void expiresOffsetsOfEmptyClassicGroup() {
        groups.createTopic("t", 2);
        groups.commitOffset(joinClassic(), partition("t", 0), 8);
        groups.advanceTime(10_000);
        assertThat(groups.snapshot().offsets()).hasSize(1);

        groups.advanceTime(1_000_000);

        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void retentionStartsAtFailoverThatInterruptsReplacementOfAllMembers() {
        groups.createTopic("t", 2);
        var identity = joinClassic();
        groups.commitOffset(identity, partition("t", 0), 8);
        groups.nowMs += 5_000_000;
        groups.log.add(
                new GroupStateRecord.ClassicMemberRemoved(GroupFixture.GROUP, identity.memberId()));

        groups.failOver();
        groups.advanceTime(999_999);
        assertThat(groups.snapshot().offsets()).hasSize(1);
        groups.failOver();
        groups.advanceTime(1);

        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void retentionStartsWhenLastMemberLeavesWhileMemberIdIsPending() {
        groups.createTopic("t", 2);
        var identity = joinClassic();
        groups.commitOffset(identity, partition("t", 0), 8);
        groups.nowMs += 5_000_000;
        groups.request(
                call ->
                        new GroupEvent.Classic(
                                new ClassicRequest.Join(
                                        call,
                                        "c2",
                                        classicMember(),
                                        "consumer",
                                        true,
                                        true,
                                        _ -> true)));
        groups.request(
                call -> new GroupEvent.Classic(new ClassicRequest.Leave(call, List.of(identity))));

        assertThat(groups.log)
                .contains(
                        new GroupStateRecord.GroupEmptied(
                                GroupFixture.GROUP, groups.time().wallMs()));
    }

    @Test
    void malformedConsumerProtocolParsesAsEmpty() {
        assertThat(ConsumerProtocolParser.topics(subscription("t"))).contains(List.of("t"));
        assertThat(ConsumerProtocolParser.topics(OpaqueBytes.EMPTY)).isEmpty();
        assertThat(ConsumerProtocolParser.topics(OpaqueBytes.of(new byte[] {0, 1, 127, 0, 0, 0})))
                .isEmpty();
        assertThat(ConsumerProtocolParser.partitions(OpaqueBytes.of(new byte[5]))).isEmpty();
    }
}
