// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.Membership;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// A cluster's id, active controller and registered brokers, as returned by
/// [Admin#describeCluster()].
public sealed interface ClusterDescription permits Results.ClusterDescriptionImpl {

    /// Returns the id of the cluster.
    String clusterId();

    /// Returns the node id of the active controller, or empty if there is none.
    OptionalInt controllerId();

    /// Returns the registered brokers, including fenced ones.
    List<Broker> brokers();

    /// Returns the metadata offset that this description reflects.
    long metadataOffset();

    /// Returns the cluster's level of the feature `weir.version`.
    int featureLevel();

    /// A registered broker.
    sealed interface Broker permits Results.BrokerImpl {

        /// Returns the node id.
        int nodeId();

        /// Returns the `HOST:PORT` that clients connect to.
        String address();

        /// Returns the broker's rack, or an empty string if it has none.
        String rack();

        /// Returns whether the broker has no heartbeat session with the controller, and so cannot
        /// lead partitions.
        boolean isFenced();

        /// Returns a random id that changes each time the process starts, as 32 hexadecimal digits.
        String incarnation();

        /// Returns the ids of its log directories, as 32 hexadecimal digits each.
        List<String> directoryIds();

        /// Returns the number of its current registration.
        long registration();

        /// Returns the details that the broker reported, or empty if it was not queried or did not
        /// respond.
        Optional<NodeInfo> info();

        /// Returns whether it is joining, active or leaving; unspecified if the node that served
        /// the request is too old to report it.
        Membership membership();

        /// Returns the lowest feature level of the version that it last ran, or 0 if the node that
        /// served the request is too old to report it.
        int minFeatureLevel();

        /// Returns the highest feature level, inclusive, or 0 as for [#minFeatureLevel].
        int maxFeatureLevel();
    }

    /// The version and clock status that a node reports.
    sealed interface NodeInfo permits Results.NodeInfoImpl {

        /// Returns the Weir version that it runs.
        String version();

        /// Returns the Git commit that it was built from, or an empty string if it is unknown.
        String commit();

        /// Returns how far its clock is ahead of that of the node that served the request; negative
        /// if it is behind.
        long clockAheadMs();

        /// Returns why the node has suspended time-based deletion, or an empty string if it has
        /// not.
        String clockWarning();
    }
}
