// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The persisted state of a member of a group with server-side assignment: its identity,
/// subscription, epoch and partitions. Immutable.
///
/// @param memberId either assigned by the coordinator and never reused, or chosen by the member
/// @param instanceId the instance id of a static member; empty for a dynamic member
/// @param rebalanceTimeoutMs how long the member may take to release revoked partitions
/// @param epoch the member epoch, which increases with each assignment
/// @param ownership the assigned partitions, and the revoked ones that the member has not released
///   yet
public record MemberState(
        String memberId,
        String instanceId,
        MemberClientInfo client,
        GroupSubscription subscription,
        int rebalanceTimeoutMs,
        long epoch,
        SortedMap<TopicIdPartition, OwnershipEpochs> ownership) {

    public MemberState {
        ownership = Collections.unmodifiableSortedMap(new TreeMap<>(ownership));
    }

    /// Returns whether this is a static member, which keeps its partitions across a restart.
    public boolean isStatic() {
        return !instanceId.isEmpty();
    }

    /// Returns the client id, for display only.
    public String clientId() {
        return client.id();
    }

    /// Returns whether the member has revoked partitions that it has not released yet.
    public boolean hasPendingRevocation() {
        return ownership.values().stream().anyMatch(entry -> !entry.isAssigned());
    }

    /// Returns the partitions that the member may read.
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
            long newEpoch, SortedMap<TopicIdPartition, OwnershipEpochs> newOwnership) {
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
