// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// A member as it is written down. Immutable.
///
/// @param memberId given by the coordinator, never used again; or chosen by the member
/// @param instanceId name of a static member; empty for others
/// @param client the program
/// @param subscription what it wants
/// @param rebalanceTimeoutMs how long it may take to let go of partitions
/// @param epoch rises with each assignment
/// @param grants all that it may read or has not yet let go of
public record MemberState(
        String memberId,
        String instanceId,
        MemberClient client,
        GroupSubscription subscription,
        int rebalanceTimeoutMs,
        long epoch,
        SortedMap<TopicIdPartition, Grant> grants) {

    /// Copies the grants.
    public MemberState {
        grants = Collections.unmodifiableSortedMap(new TreeMap<>(grants));
    }

    /// Whether its partitions wait for it through a restart.
    public boolean isStatic() {
        return !instanceId.isEmpty();
    }

    /// The program's own name, for people.
    public String clientId() {
        return client.id();
    }

    /// Whether it has partitions that it was told to let go of.
    public boolean isLettingGo() {
        return grants.values().stream().anyMatch(grant -> !grant.isAssigned());
    }

    /// What it may read.
    SortedSet<TopicIdPartition> assigned() {
        var assigned = new TreeSet<TopicIdPartition>();
        grants.forEach(
                (partition, grant) -> {
                    if (grant.isAssigned()) {
                        assigned.add(partition);
                    }
                });
        return assigned;
    }

    MemberState wanting(GroupSubscription newSubscription) {
        return new MemberState(
                memberId, instanceId, client, newSubscription, rebalanceTimeoutMs, epoch, grants);
    }

    MemberState with(long newEpoch, SortedMap<TopicIdPartition, Grant> newGrants) {
        return new MemberState(
                memberId,
                instanceId,
                client,
                subscription,
                rebalanceTimeoutMs,
                newEpoch,
                newGrants);
    }

    MemberState suspended(boolean isSuspended) {
        var next =
                new MemberClient(
                        client.id(),
                        client.host(),
                        client.isBeating(),
                        client.process(),
                        isSuspended);
        return new MemberState(
                memberId, instanceId, next, subscription, rebalanceTimeoutMs, epoch, grants);
    }
}
