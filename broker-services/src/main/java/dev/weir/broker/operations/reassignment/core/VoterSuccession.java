// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.service.admin.voters.core.RackMap;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Chooses replacements for the metadata quorum's voters whose nodes are being decommissioned. The
/// quorum shrinks only if no other node can become a voter. Stateless.
public final class VoterSuccession {
    private VoterSuccession() {}

    /// Replaces each leaving voter with a node that does not vote yet, preferably a live one, and
    /// then one in a rack without a voter. The quorum shrinks only if there is no such node, so
    /// that the restart of a node does not lower the fault tolerance for good.
    ///
    /// All leaving voters are replaced together, so that concurrent decommissions agree on the
    /// result.
    ///
    /// @return the node ids, ascending; empty if no node could vote
    public static List<Integer> targetVoters(BrokersImage brokers, List<Integer> voters) {
        var target = new TreeSet<>(voters);
        target.removeIf(node -> brokers.membership(node).isLeaving());
        while (target.size() < voters.size()) {
            var successor = findSuccessor(brokers, target);
            if (successor.isEmpty()) {
                break;
            }
            target.add(successor.get().nodeId());
        }
        return List.copyOf(target);
    }

    private static Optional<BrokerState> findSuccessor(BrokersImage brokers, Set<Integer> voters) {
        var racks = RackMap.of(brokers);
        return brokers.assignable().stream()
                .filter(broker -> !voters.contains(broker.nodeId()))
                .min(
                        Comparator.comparing(VoterSuccession::isDown)
                                .thenComparingInt(
                                        broker -> racks.inSameRack(broker.nodeId(), voters)));
    }

    private static boolean isDown(BrokerState broker) {
        return broker.isFenced() || broker.isShuttingDown();
    }

    /// Returns a phrase that can follow "waiting for" if a new voter of `target` is down.
    public static Optional<String> findObstacle(
            BrokersImage brokers, List<Integer> voters, List<Integer> target) {
        return target.stream()
                .filter(node -> !voters.contains(node))
                .filter(node -> brokers.broker(node).filter(VoterSuccession::isDown).isPresent())
                .findFirst()
                .map(
                        node ->
                                "node %d, which is down, to become a voter; start it, or shrink the quorum with 'weir cluster voters'"
                                        .formatted(node));
    }

    /// Returns a warning if the quorum shrinks.
    public static List<String> warnings(List<Integer> voters, List<Integer> target) {
        return target.size() >= voters.size()
                ? List.of()
                : List.of(
                        "the metadata quorum shrinks from %d to %d voters, because no other node can vote; %d of them may then fail"
                                .formatted(
                                        voters.size(),
                                        target.size(),
                                        Math.max(0, target.size() - 1) / 2));
    }
}
