// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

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

/// What a node knows of the way to the active controller. All of it may be asked by any thread, and
/// none of it blocks.
///
/// @param nodeId this node
/// @param local this node's own controller; null on a node that does not vote
/// @param leader the quorum's leader as this node believes; may be this node
/// @param voters who votes in the quorum, as this node knows; empty on a node that does not vote
/// @param commandChannels the connection for commands to a node's internal listener; null while
///   nobody knows where that is
/// @param heartbeatChannels the connection for heartbeats, likewise: it works while disks hold up
///   others
/// @param imageAtLeast this node's image, once it is that new
public record ControllerLocator(
        int nodeId,
        @Nullable ControllerGateway local,
        Supplier<OptionalInt> leader,
        Supplier<List<Integer>> voters,
        IntFunction<@Nullable Channel> commandChannels,
        IntFunction<@Nullable Channel> heartbeatChannels,
        LongFunction<CompletionStage<ClusterImage>> imageAtLeast) {

    /// Whether the controller of `voterId` runs in this process. Equal node ids are not enough: a
    /// broker outside the quorum may have been given the id of a voter by mistake.
    boolean isLocal(int voterId) {
        return local != null && voterId == nodeId;
    }

    /// Where to send heartbeats: the leader that this node believes in, else each other voter in
    /// turn, who may know one. A voter whose disk hangs hears of no new leader by itself, as it
    /// cannot write down that there was an election.
    ///
    /// @param attempt how often it asked in vain
    /// @return empty if there is nobody to ask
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
