// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.Membership;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// A cluster's id, active controller and registered brokers, as returned by
/// [Admin#describeCluster()].
///
/// @param controllerId the node id of the active controller, or empty if there is none
/// @param brokers the registered brokers, including fenced ones
/// @param metadataOffset the metadata offset that this description reflects
/// @param featureLevel the cluster's level of the feature `weir.version`
public record ClusterDescription(
        String clusterId,
        OptionalInt controllerId,
        List<Broker> brokers,
        long metadataOffset,
        int featureLevel) {

    /// A registered broker.
    ///
    /// @param address the `HOST:PORT` that clients connect to
    /// @param rack the broker's rack, or an empty string if it has none
    /// @param isFenced whether the broker has no heartbeat session with the controller, and so
    ///   cannot lead partitions
    /// @param incarnation a random id that changes each time the process starts, as 32 hexadecimal
    ///   digits
    /// @param directoryIds the ids of its log directories, as 32 hexadecimal digits each
    /// @param registration the number of its current registration
    /// @param info the details that the broker reported, or empty if it was not queried or did not
    ///   respond
    /// @param membership whether it is joining, active or leaving; unspecified if the node that
    ///   served the request is too old to report it
    /// @param minFeatureLevel the lowest feature level of the version that it last ran, or 0 if the
    ///   node that served the request is too old to report it
    /// @param maxFeatureLevel the highest such level, inclusive, or 0 in the same case
    public record Broker(
            int nodeId,
            String address,
            String rack,
            boolean isFenced,
            String incarnation,
            List<String> directoryIds,
            long registration,
            Optional<NodeInfo> info,
            Membership membership,
            int minFeatureLevel,
            int maxFeatureLevel) {}

    /// The version and clock status that a node reports.
    ///
    /// @param version the Weir version that it runs
    /// @param commit the Git commit that it was built from, or an empty string if it is unknown
    /// @param clockAheadMs how far its clock is ahead of that of the node that served the request;
    ///   negative if it is behind
    /// @param clockWarning why the node has suspended time-based deletion, or an empty string if it
    ///   has not
    public record NodeInfo(String version, String commit, long clockAheadMs, String clockWarning) {}
}
