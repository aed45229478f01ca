// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

import java.util.Collection;
import java.util.Optional;

/// The part of a [ClusterImage] that holds the registered brokers. Immutable.
///
/// @param byId the brokers, sorted by node id
/// @param lastRegistrationNumber the highest registration number ever assigned, including to
///   brokers that were removed
public record BrokersImage(PSortedMap<Integer, BrokerState> byId, long lastRegistrationNumber) {

    /// The image without brokers.
    public static final BrokersImage EMPTY = new BrokersImage(TreePMap.empty(), 0);

    /// Returns the broker with this node id, or empty if it is not registered.
    public Optional<BrokerState> broker(int nodeId) {
        return Optional.ofNullable(byId.get(nodeId));
    }

    /// Returns all brokers, sorted by node id.
    public Collection<BrokerState> all() {
        return byId.values();
    }
}
