// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Brings what members may read closer to what they should, one step for each acknowledgement.
final class Reconciliation {

    private final String group;
    private final Supplier<GroupConfig> config;
    private final GroupContents contents;
    private Map<String, SortedSet<TopicIdPartition>> target = Map.of();
    private boolean isTargetStale = true;
    private boolean isDue = true;

    /// The earliest time of the next target assignment, monotonic; empty if there is no limit.
    private OptionalLong nextTargetMs = OptionalLong.empty();

    Reconciliation(String group, Supplier<GroupConfig> config, GroupContents contents) {
        this.config = config;
        this.group = group;
        this.contents = contents;
    }

    /// Members, subscriptions or topics are not what they were.
    void retarget() {
        isTargetStale = true;
        isDue = true;
    }

    /// Partitions have become free, or a stream has heard nothing yet.
    void due() {
        isDue = true;
    }

    /// Whether [#step] has something to do.
    boolean isDue() {
        return isDue;
    }

    /// All partitions that members want.
    SortedSet<TopicIdPartition> subscribed() {
        var subscribed = new TreeSet<TopicIdPartition>();
        target.values().forEach(subscribed::addAll);
        return subscribed;
    }

    /// Computes the target assignment if members, subscriptions or topics have changed, at most
    /// once per `consumer.assignment.interval.ms`.
    void updateTarget(ClusterImage image, long nowMs) {
        if (isTargetStale && nowMs >= nextTargetMs.orElse(nowMs)) {
            target = Assignments.of(image, contents.members());
            isTargetStale = false;
            isDue = true;
            int intervalMs = config.get().assignmentIntervalMs();
            boolean isLimited = intervalMs > 0 && !contents.members().isEmpty();
            nextTargetMs = isLimited ? OptionalLong.of(nowMs + intervalMs) : OptionalLong.empty();
        }
    }

    /// Returns when a postponed target assignment is due, monotonic; [Presence#NEVER] if none is.
    long deadlineMs() {
        return isTargetStale ? nextTargetMs.orElse(Presence.NEVER) : Presence.NEVER;
    }

    /// Assigns free partitions to the members with a stream, and revokes those that the target
    /// gives to others. Only members whose assignment changes are notified. Heartbeat members are
    /// reconciled by [Beats] when they send a heartbeat.
    void step(ClusterImage image, Presences presences, GroupTurn turn) {
        isDue = false;
        for (var member : List.copyOf(contents.members())) {
            var presence = presences.of(member.memberId());
            var moved = member.client().isBeating() ? Optional.<MemberState>empty() : moved(member);
            moved.ifPresent(next -> turn.give(new GroupRecord.MemberSaved(group, next), contents));
            var now = moved.orElse(member);
            startRevocationTimeout(now, presence, turn);
            boolean isNews = presence.isNewlyConnected() || moved.isPresent();
            if (isNews && presence.isConnected()) {
                turn.say(assignment(now, presence.stream(), image));
            }
        }
    }

    /// Starts the rebalance timeout of a member with revoked partitions, unless it is running.
    static void startRevocationTimeout(MemberState member, Presence presence, GroupTurn turn) {
        if (member.isLettingGo()) {
            presence.owes(member.rebalanceTimeoutMs()).ifPresent(debt -> turn.whenSaid(debt::told));
        }
    }

    /// The member with what it should have, as far as that is free; empty if it has it.
    Optional<MemberState> moved(MemberState member) {
        var should = should(member);
        if (member.epoch() > 0 && member.assigned().equals(should)) {
            return Optional.empty();
        }
        long epoch = member.epoch() + 1;
        SortedMap<TopicIdPartition, Grant> grants = new TreeMap<>(member.grants());
        grants.replaceAll(
                (partition, grant) ->
                        grant.isAssigned() && !should.contains(partition)
                                ? grant.takenBackAt(epoch)
                                : grant);
        for (var partition : should) {
            if (contents.owner(partition).isEmpty()) {
                grants.put(partition, Grant.at(epoch));
            }
        }
        boolean isSame = member.epoch() > 0 && grants.equals(member.grants());
        return isSame ? Optional.empty() : Optional.of(member.with(epoch, grants));
    }

    /// The member's target assignment. A member that joined after it was computed keeps what it
    /// has.
    SortedSet<TopicIdPartition> should(MemberState member) {
        var should = target.get(member.memberId());
        if (should != null) {
            return should;
        }
        return isTargetStale ? member.assigned() : Collections.emptySortedSet();
    }

    /// Whether partitions are on their way to a member.
    boolean isAwaited(MemberState member) {
        return isTargetStale || !member.assigned().containsAll(should(member));
    }

    private GroupEffect assignment(MemberState member, long stream, ClusterImage image) {
        var given = given(member, image);
        boolean isStandby = given.isEmpty() && should(member).isEmpty();
        return new GroupEffect.Assigned(
                stream, member.memberId(), member.epoch(), given, isStandby);
    }

    /// What a member may read, as it is told.
    List<GroupEffect.Given> given(MemberState member, ClusterImage image) {
        var given = new ArrayList<GroupEffect.Given>();
        for (var partition : member.assigned()) {
            image.topics()
                    .topic(partition.topicId())
                    .ifPresent(topic -> given.add(given(topic.name(), partition)));
        }
        return given;
    }

    private GroupEffect.Given given(String topic, TopicIdPartition partition) {
        var committed = contents.offsets().get(partition);
        return new GroupEffect.Given(
                topic,
                partition,
                committed == null || !committed.isPosition()
                        ? OptionalLong.empty()
                        : OptionalLong.of(committed.offset()),
                contents.isYounger(topic, partition));
    }
}
