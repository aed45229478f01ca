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

/// A node's share of the cluster's metadata: a vote in the quorum, or a feed from it.
sealed interface NodeMetadata extends AutoCloseable permits VoterMetadata, ObserverMetadata {

    /// What the node's services stand on.
    MetadataSource source();

    /// Connections to the nodes that the image names.
    NodeChannels channels();

    /// What other nodes may call.
    List<ServerServiceDefinition> services();

    /// Describes the condition that a starting node waits for, in one line. May block for seconds.
    String describe();

    /// Lets a controller on a node that does not get done with its work make way for another one.
    ///
    /// While this node cannot receive heartbeats, its controller fences no broker for their
    /// absence.
    ///
    /// @param stallMs how long the oldest of that work has been waiting; asked by one thread
    /// @param networkStallMs how long the threads that bring heartbeats have been standing still;
    ///   asked by another one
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

    /// Hands over what only this node does for the others, while they still reach it.
    void transferLeadership();

    @Override
    void close();

    /// Where an image says that a node listens for other nodes.
    static Optional<Endpoint> address(ClusterImage image, int nodeId) {
        return image.brokers().broker(nodeId).map(b -> b.registration().internalEndpoint());
    }
}
