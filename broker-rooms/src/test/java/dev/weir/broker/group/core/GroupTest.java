// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import static dev.weir.broker.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ClassicProtocol;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.classic.core.ClassicState;
import dev.weir.broker.group.classic.core.ConsumerWork;
import dev.weir.broker.group.classic.core.Opaque;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Groups of both kinds, and of none.
class GroupTest {

    private static final ClassicEvent.Who NOBODY = new ClassicEvent.Who("", "", -1);

    private final GroupFixture groups = new GroupFixture();

    private static ClassicMember program() {
        return new ClassicMember(
                "",
                "",
                "classic",
                "localhost",
                10_000,
                5_000,
                List.of(new ClassicProtocol("range", wants("t"))),
                0,
                Opaque.EMPTY);
    }

    private static Opaque wants(String topic) {
        return Opaque.of(start(topic).array());
    }

    private static Opaque has(String topic, int partition) {
        var bytes = start(topic);
        return Opaque.of(
                ByteBuffer.allocate(bytes.capacity() + 8)
                        .put(bytes.array())
                        .putInt(1)
                        .putInt(partition)
                        .array());
    }

    private static ByteBuffer start(String topic) {
        var name = topic.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(8 + name.length)
                .putShort((short) 3)
                .putInt(1)
                .putShort((short) name.length)
                .put(name);
    }

    /// A classic group of one, which has its part.
    ///
    /// @return the member
    private ClassicEvent.Who joinClassic() {
        long call = 1_000;
        groups.on(
                new GroupEvent.Classic(
                        new ClassicEvent.Joined(call, "c1", program(), "consumer", false, true)));
        groups.pass(500);
        var answer = (GroupEffect.ClassicAnswered) groups.saidTo(call).getFirst();
        var joined = (ClassicAnswer.Joined) answer.answer();
        var who = new ClassicEvent.Who(joined.memberId(), "", joined.generation().number());
        groups.on(
                new GroupEvent.Classic(
                        new ClassicEvent.Synced(
                                call + 1, who, "", "", Map.of(who.memberId(), has("t", 1)))));
        assertThat(groups.saidTo(call + 1)).hasSize(1);
        return who;
    }

    private static Object taken(GroupEffect effect) {
        var taken = (GroupEffect.ProgressTaken) effect;
        return taken.why().isPresent() ? taken.why().get() : taken.refused();
    }

    @Test
    void whoReadsForAGroupWithoutMembersMaySayHowFarItGot() {
        groups.createTopic("t", 1);

        assertThat(taken(groups.progress(NOBODY, partition("t", 0), 7))).isEqualTo(List.of());

        var shown = (GroupEffect.OffsetsShown) groups.ask(GroupEvent.OffsetsAsked::new);
        var committed = shown.offsets().get(partition("t", 0));
        assertThat(committed.offset()).isEqualTo(7);
        assertThat(committed.leaderEpoch()).hasValue(3);
        assertThat(committed.metadata()).isEqualTo("words");
    }

    @Test
    void whoIsNoMemberCommitsNothingWhileThereAreSome() {
        groups.createTopic("t", 2);
        var who = joinClassic();

        assertThat(taken(groups.progress(NOBODY, partition("t", 0), 7)))
                .isEqualTo(ClassicRefusal.UNKNOWN_MEMBER);
        assertThat(taken(groups.progress(who, partition("t", 0), 8))).isEqualTo(List.of());
        assertThat(groups.snapshot().offsets().get(partition("t", 0)).offset()).isEqualTo(8);
    }

    @Test
    void aGroupIsOfOneKindWhileItHasMembers() {
        groups.createTopic("t", 2);
        var who = joinClassic();

        long stream = groups.join("t");
        assertThat(groups.saidTo(stream))
                .containsExactly(new GroupEffect.StreamEnded(stream, GroupRefusal.OTHER_KIND));
        var beat = groups.beat("a", 0, List.of(), "t");
        assertThat(beat)
                .isEqualTo(
                        new GroupEffect.CallAnswered(
                                beat.to(), Optional.of(GroupRefusal.OTHER_KIND)));
        groups.progress(who, partition("t", 0), 8);
        groups.on(new GroupEvent.Classic(new ClassicEvent.Left(2_000, List.of(who))));

        long next = groups.join("t");
        assertThat(groups.partitions(next)).hasSize(2);
        assertThat(groups.assignment(next).partitions().getFirst().committedOffset()).hasValue(8);
        assertThat(groups.snapshot().isClassic()).isFalse();
        groups.on(
                new GroupEvent.Classic(
                        new ClassicEvent.Joined(3_000, "c2", program(), "consumer", false, true)));
        assertThat(groups.saidTo(3_000))
                .containsExactly(
                        new GroupEffect.ClassicAnswered(
                                3_000, new ClassicAnswer.Refused(ClassicRefusal.OTHER_KIND)));
    }

    @Test
    void showsWhatClassicMembersReadAsFarAsTheySay() {
        groups.createTopic("t", 2);
        var who = joinClassic();

        var group = groups.snapshot();

        assertThat(group.classic().state()).isEqualTo(ClassicState.STABLE);
        assertThat(group.owners()).isEqualTo(Map.of(partition("t", 1), who.memberId()));
        assertThat(group.subscribed()).hasSize(2);
        assertThat(group.members().getFirst().state().client().host()).isEqualTo("localhost");
    }

    @Test
    void offsetsOfWhatMembersReadAreNotSetFromOutside() {
        groups.createTopic("t", 2);
        groups.createTopic("u", 1);
        joinClassic();

        assertThat(set("t")).contains(GroupRefusal.GROUP_NOT_EMPTY);
        assertThat(set("u")).isEmpty();
    }

    private Optional<GroupRefusal> set(String topic) {
        var offsets = new TreeMap<>(Map.of(partition(topic, 0), new CommittedOffset(1, "", 0)));
        var answer = groups.ask(call -> new GroupEvent.OffsetsSet(call, offsets, new TreeSet<>()));
        return ((GroupEffect.CallAnswered) answer).refusal();
    }

    @Test
    void anotherCoordinatorKnowsAClassicGroup() {
        groups.createTopic("t", 2);
        var who = joinClassic();
        var before = groups.snapshot();

        groups.failOver();

        assertThat(groups.snapshot()).isEqualTo(before);
        assertThat(taken(groups.progress(who, partition("t", 1), 8))).isEqualTo(List.of());
    }

    @Test
    void emptyClassicGroupWithoutOffsetsIsDeletedAfterFiveMinutes() {
        groups.createTopic("t", 2);
        joinClassic();

        groups.pass(10_000);
        groups.failOver();
        assertThat(groups.snapshot().members()).isEmpty();
        assertThat(groups.snapshot().classic().protocolType()).isEqualTo("consumer");
        assertThat(groups.snapshot().isConsumerProtocol()).isFalse();

        groups.pass(300_000);
        assertThat(groups.shard.groups()).isEmpty();
        groups.failOver();
        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void deletionDoesNotWaitForATickToExpireASession() {
        groups.createTopic("t", 2);
        joinClassic();
        groups.nowMs += 10_000;

        var answer = (GroupEffect.CallAnswered) groups.ask(GroupEvent.Deleted::new);

        assertThat(answer.refusal()).isEmpty();
    }

    @Test
    void commitToADeletedTopicIsRejected() {
        assertThat(taken(groups.progress(NOBODY, partition("t", 0), 7)))
                .isEqualTo(List.of(partition("t", 0)));
    }

    @Test
    void negativeOffsetCountsAsNoCommitForMembersAndLag() {
        groups.createTopic("t", 1);
        groups.progress(NOBODY, partition("t", 0), -2);

        assertThat(groups.snapshot().offsets()).isEmpty();
        assertThat(groups.assignment(groups.join("t")).partitions().getFirst().committedOffset())
                .isEmpty();
    }

    @Test
    void forgetsWhatAClassicGroupCommittedWhenNobodyCameBack() {
        groups.createTopic("t", 2);
        groups.progress(joinClassic(), partition("t", 0), 8);
        groups.pass(10_000);
        assertThat(groups.snapshot().offsets()).hasSize(1);

        groups.pass(1_000_000);

        assertThat(groups.shard.groups()).isEmpty();
    }

    @Test
    void bytesThatAreNoConsumersSayNothing() {
        assertThat(ConsumerWork.topics(wants("t"))).contains(List.of("t"));
        assertThat(ConsumerWork.topics(Opaque.EMPTY)).isEmpty();
        assertThat(ConsumerWork.topics(Opaque.of(new byte[] {0, 1, 127, 0, 0, 0}))).isEmpty();
        assertThat(ConsumerWork.partitions(Opaque.of(new byte[5]))).isEmpty();
    }
}
