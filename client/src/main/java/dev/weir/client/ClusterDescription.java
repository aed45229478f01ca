// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// The nodes of a cluster.
///
/// @param controllerId empty while no controller is active
/// @param metadataOffset what the description is true at
public record ClusterDescription(
        String clusterId,
        OptionalInt controllerId,
        List<Broker> brokers,
        long metadataOffset,
        int featureLevel) {

    /// One registered node.
    ///
    /// @param address `HOST:PORT` for clients
    /// @param isFenced whether it is kept from leading, because it is not heard
    /// @param incarnation 32 hexadecimal digits, new at each start
    /// @param directoryIds 32 hexadecimal digits each
    /// @param registration number of its registration
    /// @param info what it says of itself; empty if it was not asked, or did not answer
    public record Broker(
            int nodeId,
            String address,
            String rack,
            boolean isFenced,
            String incarnation,
            List<String> directoryIds,
            long registration,
            Optional<NodeInfo> info) {}

    /// What a node says of itself.
    ///
    /// @param version of its program
    /// @param commit that the program was built from; empty where the build does not say
    /// @param clockAheadMs how far its clock is ahead of that of the node that was called
    /// @param clockWarning why it removes nothing for its age now; empty if all is in order
    public record NodeInfo(String version, String commit, long clockAheadMs, String clockWarning) {}
}
