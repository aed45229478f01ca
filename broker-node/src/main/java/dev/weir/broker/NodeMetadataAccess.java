// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.image.ClusterImage;

import io.grpc.ServerServiceDefinition;

import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/// A node's access to the cluster metadata, either as a voter in the metadata quorum or as an
/// observer that receives updates from it.
sealed interface NodeMetadataAccess extends AutoCloseable
        permits VoterMetadataAccess, ObserverMetadata {

    /// Returns the metadata source that the node's services use.
    MetadataSource source();

    /// Returns the connections to the registered nodes.
    NodeChannels channels();

    /// Returns the gRPC services to register on the internal listener.
    List<ServerServiceDefinition> services();

    /// Describes the condition that a starting node waits for, in one line. May block for seconds.
    String describe();

    /// Gives this node's controller, if it has one, the measurements it needs to resign when the
    /// node stalls.
    ///
    /// While this node cannot receive heartbeats, its controller does not fence brokers for missing
    /// them.
    ///
    /// @param stallMs how long the node's oldest pending work has been waiting; called from one
    ///   thread
    /// @param networkStallMs how long the threads that receive heartbeats have been stalled; called
    ///   from another thread
    void monitorStalls(LongSupplier stallMs, LongSupplier networkStallMs);

    /// Sets how this node's controller, if it has one, identifies the process at an endpoint.
    default void setIdentityProbe(IdentityProbe probe) {}

    /// Returns a conflict between this node's metadata log and another voter's. Does not block.
    default Optional<NodeProblem> divergence() {
        return Optional.empty();
    }

    /// Returns a voter on another host that this node connects to on loopback. Does not block.
    default Optional<NodeProblem> loopbackVoter() {
        return Optional.empty();
    }

    /// Returns a running process that has this voter's node id. Does not block.
    default Optional<NodeProblem> duplicate() {
        return Optional.empty();
    }

    /// Returns why the checks between voters keep this node from starting, in one line for an
    /// operator. Does not block.
    default Optional<String> startBlocker() {
        return Optional.empty();
    }

    /// Returns whether this process has already logged that its disk is an older copy.
    default boolean hasLoggedOlderCopy() {
        return false;
    }

    /// Returns the registration that this node's controller last rejected as a duplicate.
    default Optional<RejectedRegistration> lastRejection() {
        return Optional.empty();
    }

    /// Transfers quorum leadership if this node has it. Called during shutdown, while other nodes
    /// can still reach this one.
    void transferLeadership();

    @Override
    void close();

    /// Returns the internal address with which a node is registered in `image`.
    static Optional<Endpoint> address(ClusterImage image, int nodeId) {
        return image.brokers().broker(nodeId).map(b -> b.registration().internalEndpoint());
    }
}
