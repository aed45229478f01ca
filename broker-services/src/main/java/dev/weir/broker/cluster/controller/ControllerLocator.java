// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.image.ClusterImage;

import io.grpc.Channel;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// Provides what a node needs to find and reach the active controller: the current quorum leader,
/// the voters, and gRPC channels to them. All functions are thread-safe and do not block.
///
/// @param nodeId the ID of this node
/// @param local returns this node's own controller, or `null` while the node does not vote
/// @param leader the quorum leader according to this node; may be this node
/// @param voters the IDs of the known voters; empty on a node that does not vote
/// @param commandChannels returns the channel for commands to a node's internal listener, or `null`
///   if its address is unknown
/// @param heartbeatChannels like `commandChannels`, but a separate channel for heartbeats, which
///   keeps working while slow disks delay other traffic
/// @param imageAtLeast returns this node's metadata image once it has reached the given offset
public record ControllerLocator(
        int nodeId,
        Supplier<@Nullable ControllerGateway> local,
        Supplier<OptionalInt> leader,
        Supplier<List<Integer>> voters,
        IntFunction<@Nullable Channel> commandChannels,
        IntFunction<@Nullable Channel> heartbeatChannels,
        LongFunction<CompletionStage<ClusterImage>> imageAtLeast) {

    /// Returns whether the controller of `voterId` runs in this process. Equal node IDs are not
    /// enough: a broker outside the quorum may have been given the ID of a voter by mistake.
    boolean isLocal(int voterId) {
        return local.get() != null && voterId == nodeId;
    }

    /// Returns the node to send heartbeats to: the known leader, or else each other voter in turn,
    /// which may return a leader hint. A voter with a hung disk cannot learn of a new leader
    /// itself, because it cannot persist the new term.
    ///
    /// @param attempt the number of earlier attempts, which selects the voter
    /// @return empty if there is no known leader and no other voter
    OptionalInt leaderOrVoter(long attempt) {
        var knownLeader = leader.get();
        if (knownLeader.isPresent()) {
            return knownLeader;
        }
        var others = voters.get().stream().filter(voter -> voter != nodeId).sorted().toList();
        return others.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(others.get((int) (attempt % others.size())));
    }
}
