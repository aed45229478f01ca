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
/// @param ownership all that it may read or has not yet let go of
public record MemberState(
        String memberId,
        String instanceId,
        MemberClientInfo client,
        GroupSubscription subscription,
        int rebalanceTimeoutMs,
        long epoch,
        SortedMap<TopicIdPartition, PartitionOwnership> ownership) {

    /// Copies the grants.
    public MemberState {
        ownership = Collections.unmodifiableSortedMap(new TreeMap<>(ownership));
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
    public boolean hasPendingRevocation() {
        return ownership.values().stream().anyMatch(entry -> !entry.isAssigned());
    }

    /// What it may read.
    SortedSet<TopicIdPartition> assigned() {
        var assigned = new TreeSet<TopicIdPartition>();
        ownership.forEach(
                (partition, entry) -> {
                    if (entry.isAssigned()) {
                        assigned.add(partition);
                    }
                });
        return assigned;
    }

    MemberState withSubscription(GroupSubscription newSubscription) {
        return new MemberState(
                memberId,
                instanceId,
                client,
                newSubscription,
                rebalanceTimeoutMs,
                epoch,
                ownership);
    }

    MemberState withAssignment(
            long newEpoch, SortedMap<TopicIdPartition, PartitionOwnership> newOwnership) {
        return new MemberState(
                memberId,
                instanceId,
                client,
                subscription,
                rebalanceTimeoutMs,
                newEpoch,
                newOwnership);
    }

    MemberState withSuspended(boolean isSuspended) {
        var next =
                new MemberClientInfo(
                        client.id(),
                        client.host(),
                        client.usesHeartbeats(),
                        client.proxyIncarnation(),
                        isSuspended);
        return new MemberState(
                memberId, instanceId, next, subscription, rebalanceTimeoutMs, epoch, ownership);
    }
}
