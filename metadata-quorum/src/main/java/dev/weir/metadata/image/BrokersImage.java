// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// The part of a [ClusterImage] that holds the registered brokers. Immutable.
///
/// @param byId the brokers, sorted by node id
/// @param lastRegistrationNumber the highest registration number ever assigned, including to
///   brokers that were removed
/// @param memberships the memberships other than `ACTIVE`, by node id. Includes decommissioned
///   nodes that are no longer registered.
public record BrokersImage(
        PSortedMap<Integer, BrokerState> byId,
        long lastRegistrationNumber,
        PSortedMap<Integer, BrokerMembershipChanged> memberships) {

    /// The image without brokers.
    public static final BrokersImage EMPTY =
            new BrokersImage(TreePMap.empty(), 0, TreePMap.empty());

    /// Returns the broker with this node id, or empty if it is not registered.
    public Optional<BrokerState> broker(int nodeId) {
        return Optional.ofNullable(byId.get(nodeId));
    }

    /// Returns all brokers, sorted by node id.
    public Collection<BrokerState> all() {
        return byId.values();
    }

    /// Returns whether a broker registered before the last recovery of the quorum. Its process may
    /// have acted on metadata that is lost, so it stays fenced until it restarts (ADR 0032).
    public boolean predatesRecovery(BrokerState broker) {
        return RecoveryEpoch.of(broker.registration().registrationNumber())
                < RecoveryEpoch.of(lastRegistrationNumber);
    }

    /// Returns whether any registration has been replaced or removed. If not, no node has restarted
    /// since the cluster was formed.
    public boolean hasFormerRegistrations() {
        return lastRegistrationNumber > byId.size();
    }

    /// Returns the membership of a node id, which is `ACTIVE` unless a record has set another.
    public BrokerMembership membership(int nodeId) {
        var latest = memberships.get(nodeId);
        return latest == null ? BrokerMembership.ACTIVE : latest.membership();
    }

    /// Returns the brokers that can receive new replicas, sorted by node id: those that have a
    /// working log directory and are not leaving the cluster. Fenced brokers are included.
    public List<BrokerState> assignable() {
        return all().stream().filter(broker -> isAssignable(broker.nodeId())).toList();
    }

    /// Returns whether a node is among the [#assignable] brokers.
    public boolean isAssignable(int nodeId) {
        var broker = byId.get(nodeId);
        return broker != null && broker.hasUsableDirectory() && !membership(nodeId).isLeaving();
    }
}
