// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters.core;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Proposes voters with which the metadata quorum survives the loss of a node or a rack. Stateless.
public final class VoterSelection {
    /// The size of the smallest quorum that survives a failure.
    public static final int MIN_TOLERANT_VOTERS = 3;

    private VoterSelection() {}

    /// Proposes voters that survive the loss of any one node and, if the live nodes allow it, of
    /// any one rack. The proposal keeps as many of `voters` as possible, and is smaller only if a
    /// quorum of their size would depend on one rack.
    ///
    /// @return the node ids, ascending; empty if `voters` cannot be improved with the live nodes
    public static Optional<List<Integer>> propose(BrokersImage brokers, List<Integer> voters) {
        var racks = RackMap.of(brokers);
        var candidates =
                brokers.assignable().stream()
                        .filter(broker -> !broker.isFenced())
                        .map(BrokerState::nodeId)
                        .sorted(Comparator.comparing(node -> !voters.contains(node)))
                        .toList();
        if (survivesRackLoss(racks, voters) || candidates.size() < MIN_TOLERANT_VOTERS) {
            return Optional.empty();
        }
        int largest = Math.clamp(voters.size(), MIN_TOLERANT_VOTERS, candidates.size());
        for (int size = largest - 1 + largest % 2; size >= MIN_TOLERANT_VOTERS; size -= 2) {
            var chosen = racks.spread(candidates, size);
            if (survivesRackLoss(racks, chosen) || voters.size() < MIN_TOLERANT_VOTERS) {
                return Optional.of(chosen.stream().sorted().toList());
            }
        }
        return Optional.empty();
    }

    private static boolean survivesRackLoss(RackMap racks, List<Integer> voters) {
        return racks.survivors(voters) > voters.size() / 2;
    }

    /// Returns a warning if three or more voters depend on one rack, although others would not.
    public static Optional<String> rackWarning(BrokersImage brokers, List<Integer> voters) {
        return propose(brokers, voters)
                .filter(_ -> voters.size() >= MIN_TOLERANT_VOTERS)
                .map(
                        better ->
                                "%s, whose loss would stop the metadata quorum; '%s' avoids that"
                                        .formatted(
                                                describeFullestRack(brokers, voters),
                                                command(better)));
    }

    /// Returns a phrase such as `2 of 3 voters are in rack a`.
    ///
    /// @param voters node ids of which several share a rack
    public static String describeFullestRack(BrokersImage brokers, List<Integer> voters) {
        var racks = RackMap.of(brokers);
        int node =
                Collections.max(
                        voters,
                        Comparator.comparingInt(
                                (Integer voter) -> racks.inSameRack(voter, voters)));
        return "%d of %d voters are in rack %s"
                .formatted(racks.inSameRack(node, voters), voters.size(), racks.byNode().get(node));
    }

    /// Returns the command line that makes these nodes the voters.
    public static String command(List<Integer> voters) {
        return "weir cluster voters "
                + voters.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
