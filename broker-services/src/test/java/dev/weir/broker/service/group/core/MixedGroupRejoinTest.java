// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;
import static dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol.CONSUMER;
import static dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol.EAGER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.broker.service.group.core.KafkaMemberFixture.Protocol;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests members that rejoin with their member id or instance id, in a group that has both classic
/// members and members with server-side assignment.
class MixedGroupRejoinTest {

    private static final int PARTITIONS = 6;
    private static final String INSTANCE = "instance";

    private final GroupFixture groups = new GroupFixture();
    private final List<KafkaMemberFixture> members = new ArrayList<>();

    @BeforeEach
    void createTopic() {
        groups.createTopic("t", PARTITIONS);
    }

    private KafkaMemberFixture add(Protocol protocol, String instanceId) {
        var member = new KafkaMemberFixture(groups, protocol, "t");
        member.instanceId = instanceId;
        members.add(member);
        return member;
    }

    /// Runs the members for 4 s, which is shorter than every timeout.
    private void settle() {
        for (int round = 0; round < 40; round++) {
            for (var member : members) {
                member.step();
                assertThat(members.stream().flatMap(each -> each.owned.stream()))
                        .doesNotHaveDuplicates();
            }
            groups.advanceTime(100);
        }
    }

    @ParameterizedTest
    @CsvSource({"EAGER, CONSUMER", "CONSUMER, EAGER"})
    void successorSurvivesCoordinatorChangeBeforeTheNextGeneration(
            Protocol before, Protocol after) {
        var old = add(before, INSTANCE);
        add(EAGER, "");
        settle();
        members.remove(old);
        var next = add(after, INSTANCE);
        next.step();

        groups.failOver();
        members.forEach(KafkaMemberFixture::onCoordinatorChanged);

        assertThat(groups.snapshot().members())
                .noneMatch(each -> each.state().memberId().equals(old.identity().memberId()));
        settle();
        assertThat(next.fatalError).isNull();
        assertThat(next.owned).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({
        "EAGER, CONSUMER, EAGER",
        "EAGER, CONSUMER, CONSUMER",
        "EAGER, EAGER, CONSUMER",
        "CONSUMER, EAGER, CONSUMER"
    })
    void fencesCommitsOfAReplacedMember(Protocol before, Protocol after, Protocol other) {
        var old = add(before, INSTANCE);
        add(other, "");
        settle();
        members.remove(old);
        add(after, INSTANCE);
        settle();

        var response = groups.commitOffset(old.identity(), partition("t", 0), 1);
        long callId = new TransactionFixture(groups, 1).send(old.identity(), partition("t", 0), 1);

        assertThat(((GroupEffect.OffsetCommitResponse) response).error())
                .contains(ClassicGroupError.FENCED_INSTANCE_ID);
        assertThat(groups.responseTo(callId))
                .isEqualTo(
                        new GroupEffect.StatusResponse(
                                callId, Optional.of(GroupError.MEMBER_MOVED)));
    }

    @Test
    void classicMemberDoesNotReplaceAConnectedMember() {
        long stream = groups.joinStatic(INSTANCE, "t");

        var classic = add(EAGER, INSTANCE);
        settle();

        assertThat(classic.fatalError).isEqualTo(ClassicGroupError.FENCED_INSTANCE_ID);
        assertThat(groups.effectsFor(stream)).noneMatch(GroupEffect.StreamEnded.class::isInstance);
        assertThat(groups.partitions(stream)).hasSize(PARTITIONS);
    }

    @Test
    void memberThatWasReplacedWhileDisconnectedIsNotToldToRejoin() {
        long first = groups.joinStatic(INSTANCE, "t");
        var old = groups.snapshot().members().getFirst().state();
        groups.handle(new GroupEvent.Disconnected(first));
        var classic = add(EAGER, INSTANCE);
        settle();

        long second = groups.nextCallId();
        groups.handle(
                new GroupEvent.Joined(
                        second,
                        old.memberId(),
                        "unused",
                        INSTANCE,
                        old.client(),
                        old.subscription(),
                        5_000,
                        groups.mayDescribe));
        settle();

        assertThat(groups.effectsFor(second))
                .containsExactly(
                        new GroupEffect.StreamEnded(second, GroupError.INSTANCE_ID_IN_USE));
        assertThat(classic.owned).hasSize(PARTITIONS);
    }

    @Test
    void repeatedJoinChecksNoPermissions() {
        var checked = new ArrayList<String>();
        var classic = add(EAGER, "");
        classic.mayDescribe = checked::add;
        add(EAGER, "");
        add(CONSUMER, "");
        settle();
        var member = stateOf(classic);
        checked.clear();

        join(classic, member);
        assertThat(checked).isEmpty();

        join(classic, withFurtherProtocol(member));
        assertThat(checked).isNotEmpty();
        checked.clear();

        // The rebalance now waits for the other classic member.
        join(classic, withFurtherProtocol(member));
        assertThat(checked).isEmpty();
    }

    @Test
    void changedJoinChecksNoPermissionsOfOtherMembers() {
        var checked = new ArrayList<String>();
        add(EAGER, "").mayDescribe = checked::add;
        var classic = add(EAGER, "");
        add(CONSUMER, "");
        settle();
        var member = stateOf(classic);
        checked.clear();

        join(classic, withFurtherProtocol(member));

        assertThat(checked).isEmpty();
        assertThat(groups.snapshot().classic().state())
                .isEqualTo(ClassicGroupState.PREPARING_REBALANCE);
    }

    private ClassicMember stateOf(KafkaMemberFixture classic) {
        return groups.snapshot().classic().members().stream()
                .map(each -> each.state())
                .filter(each -> each.memberId().equals(classic.identity().memberId()))
                .findFirst()
                .orElseThrow();
    }

    private static ClassicMember withFurtherProtocol(ClassicMember member) {
        return new ClassicMember(
                member.memberId(),
                member.instanceId(),
                member.clientId(),
                member.host(),
                member.sessionTimeoutMs(),
                member.rebalanceTimeoutMs(),
                List.of(
                        member.protocols().getFirst(),
                        new ClassicProtocol("further", OpaqueBytes.EMPTY)),
                0,
                OpaqueBytes.EMPTY);
    }

    private void join(KafkaMemberFixture sender, ClassicMember member) {
        groups.handle(
                new GroupEvent.Classic(
                        new ClassicRequest.Join(
                                groups.nextCallId(),
                                "unused",
                                member,
                                "consumer",
                                true,
                                true,
                                sender.mayDescribe)));
    }
}
