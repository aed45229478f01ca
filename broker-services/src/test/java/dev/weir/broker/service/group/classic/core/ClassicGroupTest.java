// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import static dev.weir.broker.service.group.classic.core.ClassicGroupFixture.bytes;
import static dev.weir.broker.service.group.classic.core.ClassicGroupFixture.member;
import static dev.weir.broker.service.group.classic.core.ClassicGroupFixture.rejected;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the state machine of Kafka's classic rebalance protocol, [ClassicGroup], through a
/// [ClassicGroupFixture].
class ClassicGroupTest {

    private final ClassicGroupFixture fixture = new ClassicGroupFixture();

    /// The call IDs of the join requests of the first two members.
    private long first;

    private long second;

    private void stabilizeTwoMembers() {
        first = fixture.join("");
        second = fixture.join("");
        fixture.advanceTime(500);
        fixture.assign(first, second);
        assertThat(fixture.state()).isEqualTo(ClassicGroupState.STABLE);
    }

    private ClassicResponse.Joined rejoin(long join) {
        long call = fixture.join(fixture.joinResponse(join).memberId());
        return fixture.joinResponse(call);
    }

    @Test
    void newMemberExtendsInitialRebalanceDelay() {
        long one = fixture.join("");
        fixture.advanceTime(499);
        long two = fixture.join("");
        fixture.advanceTime(499);
        assertThat(fixture.isPending(one)).isTrue();

        fixture.advanceTime(1);

        assertThat(fixture.joinResponse(one).generation())
                .isEqualTo(fixture.joinResponse(two).generation());
        assertThat(fixture.joinResponse(one).generation().number()).isEqualTo(1);
    }

    @Test
    void onlyLeaderReceivesMemberList() {
        stabilizeTwoMembers();

        assertThat(fixture.joinResponse(first).leaderId())
                .isEqualTo(fixture.joinResponse(first).memberId());
        assertThat(fixture.joinResponse(first).members())
                .extracting(ClassicMember::memberId)
                .containsExactly("m1", "m2");
        assertThat(fixture.joinResponse(second).leaderId()).isEqualTo("m1");
        assertThat(fixture.joinResponse(second).members()).isEmpty();
    }

    @Test
    void syncCompletesAfterLeaderAssigns() {
        first = fixture.join("");
        second = fixture.join("");
        fixture.advanceTime(500);
        long waiting = fixture.sync(fixture.joinResponse(second), Map.of());
        assertThat(fixture.isPending(waiting)).isTrue();

        fixture.sync(fixture.joinResponse(first), Map.of("m2", bytes("all")));

        assertThat(fixture.responses.get(waiting))
                .isEqualTo(
                        new ClassicResponse.Synced(
                                fixture.joinResponse(first).generation(), bytes("all")));
    }

    @Test
    void pendingMemberIdDelaysRebalanceForThreeSeconds() {
        stabilizeTwoMembers();
        long given = fixture.join(member("", "", "range"), "consumer", true);
        assertThat(fixture.responses.get(given))
                .isEqualTo(new ClassicResponse.MemberIdRequired("m3"));
        long one = fixture.join("m1");
        long two = fixture.join("m2");

        fixture.advanceTime(2_999);
        assertThat(fixture.isPending(one)).isTrue();
        fixture.advanceTime(1);

        assertThat(fixture.joinResponse(one).generation().members()).isEqualTo(2);
        assertThat(fixture.joinResponse(two).generation().number()).isEqualTo(2);
    }

    @Test
    void pendingMemberIdIsDroppedWhenConnectionCloses() {
        stabilizeTwoMembers();
        long given = fixture.join(member("", "", "range"), "consumer", true);
        fixture.join("m1");
        long two = fixture.join("m2");

        fixture.closeConnection(given);

        assertThat(fixture.joinResponse(two).generation().number()).isEqualTo(2);
    }

    @Test
    void joiningMemberIsRemovedWhenConnectionCloses() {
        stabilizeTwoMembers();
        long third = fixture.join("");
        long one = fixture.join("m1");
        fixture.closeConnection(third);

        long two = fixture.join("m2");

        assertThat(fixture.joinResponse(one).generation().members()).isEqualTo(2);
        assertThat(fixture.joinResponse(two).generation().members()).isEqualTo(2);
    }

    @Test
    void memberThatMissedJoinResponseIsRemovedOnDisconnect() {
        stabilizeTwoMembers();
        long third = fixture.join("");
        fixture.join("m1");
        fixture.join("m2");
        assertThat(fixture.joinResponse(third).generation().number()).isEqualTo(2);

        fixture.closeConnection(third);

        assertThat(fixture.state()).isEqualTo(ClassicGroupState.PREPARING_REBALANCE);
        fixture.join("m1");
        assertThat(fixture.joinResponse(fixture.join("m2")).generation().members()).isEqualTo(2);
    }

    @Test
    void memberWithAnAssignmentCanCommitAfterTheConnectionOfItsJoinCloses() {
        stabilizeTwoMembers();
        fixture.closeConnection(fixture.join("m1"));

        assertThat(fixture.commit("m1", 1)).isEmpty();
        assertThat(rejoin(second).generation().members()).isEqualTo(2);
        assertThat(rejoin(first).generation().number()).isEqualTo(2);
    }

    @Test
    void memberThatCrashesDuringItsJoinIsRemovedWhenItsSessionExpires() {
        stabilizeTwoMembers();
        fixture.closeConnection(fixture.join("m1"));
        fixture.sync(rejoin(second), Map.of());

        fixture.advanceTime(ClassicGroupFixture.SESSION_MS);

        assertThat(fixture.group.hasMember("m1")).isFalse();
        assertThat(rejoin(second).generation().members()).isEqualTo(1);
    }

    @Test
    void sessionDoesNotExpireWhileACommitIsWritten() {
        stabilizeTwoMembers();
        var identity = new ClassicRequest.MemberIdentity("m1", "", 1);
        assertThat(fixture.group.validateCommit(identity, fixture)).isEmpty();

        fixture.advanceTime(ClassicGroupFixture.SESSION_MS);
        assertThat(fixture.group.hasMember("m1")).isTrue();

        fixture.advanceTime(ClassicGroupFixture.SESSION_MS);
        assertThat(fixture.group.hasMember("m1")).isFalse();
    }

    @Test
    void heartbeatSignalsRebalanceWhenMemberJoins() {
        stabilizeTwoMembers();
        long third = fixture.join("");

        assertThat(fixture.heartbeat(fixture.joinResponse(first)))
                .isEqualTo(rejected(ClassicGroupError.REBALANCE_IN_PROGRESS));
        fixture.join("m1");
        fixture.join("m2");

        assertThat(fixture.joinResponse(third).generation().members()).isEqualTo(3);
        assertThat(fixture.heartbeat("m1", "", 1))
                .isEqualTo(rejected(ClassicGroupError.ILLEGAL_GENERATION));
        assertThat(fixture.heartbeat("m1", "", 2)).isEqualTo(new ClassicResponse.HeartbeatOk());
    }

    @Test
    void removesMemberThatMissesRebalanceTimeout() {
        stabilizeTwoMembers();
        long third = fixture.join("");
        fixture.join("m1");
        for (int i = 0; i < 12; i++) {
            assertThat(fixture.heartbeat("m2", "", 1))
                    .isEqualTo(rejected(ClassicGroupError.REBALANCE_IN_PROGRESS));
            fixture.advanceTime(5_000);
        }

        assertThat(fixture.joinResponse(third).generation().members()).isEqualTo(2);
        assertThat(fixture.heartbeat("m2", "", 2))
                .isEqualTo(rejected(ClassicGroupError.UNKNOWN_MEMBER));
    }

    @Test
    void sessionTimeoutRemovesMemberAndRebalances() {
        stabilizeTwoMembers();
        fixture.advanceTime(6_000);
        fixture.heartbeat("m1", "", 1);

        fixture.advanceTime(4_000);

        assertThat(fixture.heartbeat("m1", "", 1))
                .isEqualTo(rejected(ClassicGroupError.REBALANCE_IN_PROGRESS));
        assertThat(rejoin(first).generation().members()).isEqualTo(1);
    }

    @Test
    void removesMemberThatHeartbeatsButNeverSyncs() {
        first = fixture.join("");
        second = fixture.join("");
        fixture.advanceTime(500);
        fixture.assign(first);
        for (int i = 0; i < 12; i++) {
            fixture.heartbeat("m1", "", 1);
            fixture.heartbeat("m2", "", 1);
            fixture.advanceTime(5_000);
        }

        assertThat(fixture.heartbeat("m2", "", 1))
                .isEqualTo(rejected(ClassicGroupError.UNKNOWN_MEMBER));
        assertThat(fixture.heartbeat("m1", "", 1))
                .isEqualTo(rejected(ClassicGroupError.REBALANCE_IN_PROGRESS));
    }

    @Test
    void leaveRemovesMemberImmediately() {
        stabilizeTwoMembers();

        assertThat(fixture.leave("m2"))
                .isEqualTo(new ClassicResponse.Left(List.of(Optional.empty())));

        assertThat(rejoin(first).generation().members()).isEqualTo(1);
        assertThat(fixture.leave("m2"))
                .isEqualTo(
                        new ClassicResponse.Left(
                                List.of(Optional.of(ClassicGroupError.UNKNOWN_MEMBER))));
    }

    @Test
    void retriedJoinReturnsSameResponse() {
        stabilizeTwoMembers();

        assertThat(rejoin(second)).isEqualTo(fixture.joinResponse(second));
        assertThat(fixture.state()).isEqualTo(ClassicGroupState.STABLE);
    }

    @Test
    void leaderRejoinTriggersRebalance() {
        stabilizeTwoMembers();

        long call = fixture.join("m1");

        assertThat(fixture.isPending(call)).isTrue();
        assertThat(fixture.heartbeat("m2", "", 1))
                .isEqualTo(rejected(ClassicGroupError.REBALANCE_IN_PROGRESS));
    }

    @Test
    void acceptsCommitsOnlyInCurrentGenerationUnlessAwaitingSync() {
        stabilizeTwoMembers();
        assertThat(fixture.commit("m2", 1)).isEmpty();
        fixture.join("m1");
        assertThat(fixture.commit("m2", 1)).isEmpty();

        long two = fixture.join("m2");

        assertThat(fixture.commit("m2", 1)).contains(ClassicGroupError.ILLEGAL_GENERATION);
        assertThat(fixture.commit("m2", 2)).contains(ClassicGroupError.REBALANCE_IN_PROGRESS);
        fixture.assign(two);
        assertThat(fixture.commit("m3", 2)).contains(ClassicGroupError.UNKNOWN_MEMBER);
    }

    @Test
    void selectsMostPreferredCommonProtocol() {
        fixture.join(member("", "", "sticky", "range", "own"));
        fixture.join(member("", "", "range", "sticky"));
        long last = fixture.join(member("", "", "range", "sticky"));
        fixture.advanceTime(500);

        assertThat(fixture.joinResponse(last).generation().protocol()).isEqualTo("range");
        assertThat(fixture.responses.get(fixture.join(member("", "", "own"))))
                .isEqualTo(rejected(ClassicGroupError.INCONSISTENT_GROUP_PROTOCOL));
        assertThat(fixture.responses.get(fixture.join(member("", "", "range"), "connect", false)))
                .isEqualTo(rejected(ClassicGroupError.INCONSISTENT_GROUP_PROTOCOL));
    }

    @Test
    void staticMemberRejoinsWithoutRebalance() {
        first = fixture.join(member("", "a", "range"));
        second = fixture.join(member("", "b", "range"));
        fixture.advanceTime(500);
        fixture.assign(first, second);

        long back = fixture.join(member("", "b", "range"));

        assertThat(fixture.joinResponse(back).generation().number()).isEqualTo(1);
        assertThat(fixture.heartbeat("m1", "a", 1)).isEqualTo(new ClassicResponse.HeartbeatOk());
        assertThat(fixture.heartbeat("m2", "b", 1))
                .isEqualTo(rejected(ClassicGroupError.FENCED_INSTANCE_ID));
        assertThat(fixture.responses.get(fixture.sync(fixture.joinResponse(back), Map.of())))
                .isEqualTo(
                        new ClassicResponse.Synced(
                                fixture.joinResponse(back).generation(), bytes("m2")));
    }

    @Test
    void staticLeaderRejoinsWithSkipAssignment() {
        first = fixture.join(member("", "a", "range"));
        second = fixture.join(member("", "b", "range"));
        fixture.advanceTime(500);
        fixture.assign(first, second);

        var back = fixture.joinResponse(fixture.join(member("", "a", "range")));

        assertThat(back.leaderId()).isEqualTo(back.memberId());
        assertThat(back.skipAssignment()).isTrue();
        assertThat(back.members()).hasSize(2);
    }

    /// The member's previous protocols must be discarded (see `KAFKA-9801` and similar bugs).
    @Test
    void staticMemberWithNewProtocolTriggersRebalance() {
        first = fixture.join(member("", "a", "range", "sticky"));
        fixture.advanceTime(500);
        fixture.assign(first);

        long back = fixture.join(member("", "a", "sticky"));

        assertThat(fixture.joinResponse(back).generation().protocol()).isEqualTo("sticky");
        assertThat(fixture.joinResponse(back).generation().number()).isEqualTo(2);
    }

    @Test
    void staticMemberKeepsAssignmentUntilSessionTimeout() {
        first = fixture.join(member("", "a", "range"));
        second = fixture.join(member("", "b", "range"));
        fixture.advanceTime(500);
        fixture.assign(first, second);
        fixture.advanceTime(6_000);
        fixture.heartbeat("m1", "a", 1);
        assertThat(fixture.state()).isEqualTo(ClassicGroupState.STABLE);

        fixture.advanceTime(4_000);

        assertThat(fixture.state()).isEqualTo(ClassicGroupState.PREPARING_REBALANCE);
    }

    @Test
    void stateSurvivesCoordinatorFailover() {
        stabilizeTwoMembers();

        fixture.failOver(fixture.log.size());

        assertThat(fixture.heartbeat("m1", "", 1)).isEqualTo(new ClassicResponse.HeartbeatOk());
        assertThat(fixture.responses.get(fixture.sync(fixture.joinResponse(second), Map.of())))
                .isEqualTo(
                        new ClassicResponse.Synced(
                                fixture.joinResponse(second).generation(), bytes("m2")));
    }

    @Test
    void partiallyPersistedGenerationTriggersRebalance() {
        stabilizeTwoMembers();
        int whole = fixture.log.size();
        long third = fixture.join("");
        long one = fixture.join("m1");
        long two = fixture.join("m2");
        fixture.assign(third, one, two);
        int all = fixture.log.size();

        for (int kept = all - 1; kept > whole; kept--) {
            fixture.failOver(kept);
            assertThat(fixture.state()).isEqualTo(ClassicGroupState.PREPARING_REBALANCE);
            assertThat(fixture.heartbeat("m1", "", 1))
                    .isEqualTo(rejected(ClassicGroupError.REBALANCE_IN_PROGRESS));
        }
        fixture.failOver(whole);
        assertThat(fixture.state()).isEqualTo(ClassicGroupState.STABLE);
    }

    @Test
    void rejectsOversizedMetadataAndAssignments() {
        var large = OpaqueBytes.of(new byte[ClassicMember.MAX_BYTES]);
        var normal = member("", "", "range");
        var oversized =
                new ClassicMember(
                        "",
                        "",
                        "test",
                        "localhost",
                        10_000,
                        60_000,
                        List.of(new ClassicProtocol("range", large)),
                        0,
                        OpaqueBytes.EMPTY);
        assertThat(fixture.responses.get(fixture.join(oversized)))
                .isEqualTo(rejected(ClassicGroupError.TOO_LARGE));

        long call = fixture.join(normal);
        fixture.advanceTime(500);
        long sync = fixture.sync(fixture.joinResponse(call), Map.of("m2", large));

        assertThat(fixture.responses.get(sync)).isEqualTo(rejected(ClassicGroupError.TOO_LARGE));
        assertThat(fixture.log).isEmpty();
    }

    @Test
    void fullGroupRejectsJoin() {
        for (int i = 0; i < 10; i++) {
            fixture.join("");
        }

        assertThat(fixture.responses.get(fixture.join("")))
                .isEqualTo(rejected(ClassicGroupError.GROUP_FULL));
    }

    /// Otherwise a client could exceed the limit by collecting ids first (KAFKA-9885).
    @Test
    void pendingMemberIdsCountTowardsTheSizeLimit() {
        var withoutId = member("", "", "range");
        for (int i = 0; i < ClassicGroupFixture.SETTINGS.maxMembers(); i++) {
            assertThat(fixture.responses.get(fixture.join(withoutId, "consumer", true)))
                    .isInstanceOf(ClassicResponse.MemberIdRequired.class);
        }

        assertThat(fixture.responses.get(fixture.join(withoutId, "consumer", true)))
                .isEqualTo(rejected(ClassicGroupError.GROUP_FULL));
        assertThat(fixture.isPending(fixture.join("m1"))).as("an issued id may join").isTrue();
    }

    @Test
    void emptyGroupAcceptsAnyProtocolType() {
        stabilizeTwoMembers();
        fixture.leave("m1");
        fixture.leave("m2");
        assertThat(fixture.state()).isEqualTo(ClassicGroupState.EMPTY);

        long next = fixture.join(member("", "", "other"), "connect", false);
        fixture.advanceTime(500);

        assertThat(fixture.joinResponse(next).generation().number()).isGreaterThan(1);
    }
}
