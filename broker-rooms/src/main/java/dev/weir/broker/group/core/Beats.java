// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/// Handles the members that send heartbeats instead of holding a stream (KIP-848).
///
/// Such a member acknowledges an assignment only if it changes what the member owns. To never wait
/// for an acknowledgement that will not come, the coordinator follows these rules:
///
/// - An assignment changes only in the response to a heartbeat with the current member epoch. A
///   member with an older epoch lost a response and receives the current assignment again. It thus
///   receives every assignment, in order, and each one differs from the one before.
/// - Partitions that the member cannot be reading are released without an acknowledgement: those of
///   deleted topics, and all partitions of a member that is joining or temporarily gone.
/// - An assignment that equals the member's last report is postponed, or followed by a request for
///   a new report: see [OwnershipReports].
final class Beats {

    private final String group;
    private final Supplier<GroupConfig> config;
    private final GroupContents contents;
    private final Presences presences;
    private final Reconciliation reconciliation;

    /// Not answered yet: they are once it is known what members may read.
    private final List<GroupEvent.Beat> waiting = new ArrayList<>();

    Beats(
            String group,
            Supplier<GroupConfig> config,
            GroupContents contents,
            Presences presences,
            Reconciliation reconciliation) {
        this.group = group;
        this.config = config;
        this.contents = contents;
        this.presences = presences;
        this.reconciliation = reconciliation;
    }

    static MemberState newcomer(GroupEvent.Beat beat) {
        return new MemberState(
                beat.memberId(),
                beat.instanceId(),
                beat.client(),
                beat.changes().fromNothing(),
                beat.rebalanceTimeoutMs(),
                0,
                new TreeMap<>());
    }

    /// A member of an earlier coordinator has the time of a session to be heard of.
    void expect(MemberState member, long nowMs) {
        var presence = presences.of(member.memberId());
        if (member.client().isSuspended()) {
            presence.away(nowMs + config.get().sessionTimeoutMs());
        } else {
            presences.beat(member.memberId());
            presence.silentUntil(nowMs + config.get().sessionTimeoutMs());
        }
    }

    /// Keeps a static member's partitions for one session after it has left. This is persisted, so
    /// that the next coordinator also admits a new process with the member's instance id.
    void suspend(MemberState member, long nowMs, GroupTurn turn) {
        turn.write(new GroupRecord.MemberSaved(group, member.suspended(true)), contents);
        presences.of(member.memberId()).away(nowMs + config.get().sessionTimeoutMs());
        reconciliation.due();
    }

    /// The member has nothing in its hands. What is to be its own is given to it anew, so that
    /// commits from before do not count.
    void beginAnew(MemberState member, GroupTurn turn) {
        long epoch = member.epoch() + 1;
        var grants = new TreeMap<>(member.grants());
        grants.values().removeIf(grant -> !grant.isAssigned());
        grants.replaceAll((_, _) -> Grant.at(epoch));
        presences.of(member.memberId()).owesNothing();
        turn.write(
                new GroupRecord.MemberSaved(group, member.with(epoch, grants).suspended(false)),
                contents);
        reconciliation.due();
    }

    /// Releases the revoked partitions that a heartbeat no longer reports as owned. The heartbeat's
    /// epoch must show that the member has received the revocation.
    void acknowledge(GroupEvent.Beat beat, MemberState member, GroupTurn turn) {
        beat.owned()
                .ifPresent(
                        owned ->
                                release(
                                        member,
                                        (partition, grant) ->
                                                !grant.isAssigned()
                                                        && grant.untilEpoch() <= beat.epoch()
                                                        && !owned.contains(partition),
                                        turn));
    }

    /// Releases the partitions that need no acknowledgement. Call it with an up-to-date target and
    /// before any partition is assigned in this turn.
    void releaseUnread(ClusterImage image, GroupTurn turn) {
        for (var beat : waiting) {
            contents.member(beat.memberId())
                    .ifPresent(member -> releaseUnread(member, beat.epoch() == 0, image, turn));
        }
        if (reconciliation.isDue()) {
            for (var member : List.copyOf(contents.members())) {
                if (member.client().isSuspended()) {
                    releaseUnread(member, true, image, turn);
                }
            }
        }
    }

    private void releaseUnread(
            MemberState member, boolean readsNothing, ClusterImage image, GroupTurn turn) {
        var target = reconciliation.should(member);
        release(
                member,
                (partition, grant) ->
                        readsNothing
                                ? !grant.isAssigned() || !target.contains(partition)
                                : !grant.isAssigned()
                                        && image.topics().topic(partition.topicId()).isEmpty(),
                turn);
    }

    private void release(
            MemberState member, BiPredicate<TopicIdPartition, Grant> isReleased, GroupTurn turn) {
        var kept = new TreeMap<>(member.grants());
        if (kept.entrySet().removeIf(each -> isReleased.test(each.getKey(), each.getValue()))) {
            presences.of(member.memberId()).owesNothing();
            turn.write(
                    new GroupRecord.MemberSaved(group, member.with(member.epoch(), kept)),
                    contents);
            reconciliation.due();
        }
    }

    /// A member is here, and gets its answer with the next [#answer].
    void heard(GroupEvent.Beat beat, GroupTurn turn) {
        presences.beat(beat.memberId());
        isAlive(beat.memberId(), turn);
        var reports = presences.of(beat.memberId()).reports();
        if (beat.epoch() == 0) {
            reports.reported(0, Set.of());
        } else {
            beat.owned().ifPresent(owned -> reports.reported(beat.epoch(), owned));
        }
        waiting.add(beat);
    }

    /// The member's silence counts from when it has its answer.
    void isAlive(String memberId, GroupTurn turn) {
        var presence = presences.of(memberId);
        turn.whenSaid(nowMs -> presence.silentUntil(nowMs + config.get().sessionTimeoutMs()));
    }

    /// Answers who waits.
    void answer(ClusterImage image, long nowMs, GroupTurn turn) {
        for (var beat : waiting) {
            turn.say(
                    contents.member(beat.memberId())
                            .map(member -> answer(beat, member, image, nowMs, turn))
                            .orElseGet(
                                    () ->
                                            new GroupEffect.CallAnswered(
                                                    beat.call(),
                                                    Optional.of(GroupRefusal.UNKNOWN_MEMBER))));
        }
        waiting.clear();
    }

    private GroupEffect answer(
            GroupEvent.Beat beat,
            MemberState current,
            ClusterImage image,
            long nowMs,
            GroupTurn turn) {
        var presence = presences.of(current.memberId());
        var reports = presence.reports();
        boolean isUpToDate = beat.epoch() == current.epoch();
        if (isUpToDate && beat.owned().isEmpty() && reports.requestsReport(current)) {
            return new GroupEffect.OwnershipRequested(beat.call());
        }
        long limitMs = nowMs + config.get().sessionTimeoutMs();
        var member =
                isUpToDate || beat.epoch() == 0
                        ? reconciliation
                                .moved(current)
                                .filter(next -> !reports.postpones(current, next, nowMs, limitMs))
                                .orElse(current)
                        : current;
        Reconciliation.startRevocationTimeout(member, presence, turn);
        boolean isNews = beat.epoch() != member.epoch();
        if (isNews) {
            // Written down although it may be nothing new: a coordinator that was replaced and does
            // not know it never tells a member what it has let go of since.
            turn.give(new GroupRecord.MemberSaved(group, member), contents);
        }
        return new GroupEffect.BeatAnswered(
                beat.call(),
                member.memberId(),
                member.epoch(),
                reconciliation.isAwaited(member),
                config.get().heartbeatIntervalMs(),
                isNews ? Optional.of(reconciliation.given(member, image)) : Optional.empty());
    }
}
