// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;

/// The step of reassignment planning that evens out the nodes' disk usage. It moves a large replica
/// from a fuller node to an emptier one, possibly in exchange for a small replica. It never makes
/// the distribution over racks or the number of replicas per node less even.
///
/// Small differences between nodes are tolerated. Replica sizes change all the time, so every new
/// plan would otherwise move data again. Each plan uses a new instance.
final class ByteBalancer {
    /// A node within this fraction of the mean is balanced.
    private static final double TOLERANCE = 0.10;

    /// Two nodes that differ by less are balanced, regardless of the mean.
    private static final long MIN_DIFFERENCE_BYTES = 100_000_000;

    /// Limits the time of one plan, because each attempt examines all partitions.
    private static final long MAX_EXAMINED_PARTITIONS = 20_000_000;

    private final List<LayoutNode> nodes;
    private final List<LayoutPartition> movable;
    private long examined;

    /// A transfer of one replica to the lighter node, optionally in return for another.
    private record Exchange(LayoutPartition given, @Nullable LayoutPartition returned) {
        long returnedBytes() {
            return returned == null ? 0 : returned.sizeBytes();
        }

        /// Returns by how much the exchange reduces the difference between the two nodes.
        long gain(long differenceBytes) {
            return differenceBytes
                    - Math.abs(differenceBytes - 2 * (given.sizeBytes() - returnedBytes()));
        }

        boolean isWorthCopying(long differenceBytes) {
            return 2 * gain(differenceBytes) > given.sizeBytes() + returnedBytes();
        }
    }

    ByteBalancer(List<LayoutNode> nodes, List<LayoutPartition> movable) {
        this.nodes = nodes;
        this.movable = movable;
    }

    /// Returns whether the layout was changed.
    boolean balance() {
        double mean = nodes.stream().mapToLong(LayoutNode::bytes).average().orElse(0);
        var search =
                new NodePairSearch(
                        nodes,
                        Comparator.comparingLong(LayoutNode::bytes)
                                .thenComparingInt(LayoutNode::id),
                        (from, to) ->
                                from.bytes() - to.bytes()
                                                >= Math.max(MIN_DIFFERENCE_BYTES, TOLERANCE * mean)
                                        && (from.bytes() > (1 + TOLERANCE) * mean
                                                || to.bytes() < (1 - TOLERANCE) * mean));
        return search.repeat(this::exchange);
    }

    private boolean exchange(LayoutNode heavy, LayoutNode light) {
        examined += movable.size();
        if (examined > MAX_EXAMINED_PARTITIONS) {
            return false;
        }
        long differenceBytes = heavy.bytes() - light.bytes();
        var best =
                candidates(heavy, light).stream()
                        .filter(exchange -> exchange.isWorthCopying(differenceBytes))
                        .max(Comparator.comparingLong(exchange -> exchange.gain(differenceBytes)))
                        .orElse(null);
        if (best == null) {
            return false;
        }
        best.given().replace(heavy, light);
        if (best.returned() != null) {
            best.returned().replace(light, heavy);
        }
        return true;
    }

    /// Pairs each replica of the heavy node with the smallest one that the light node can return.
    /// The counts per topic stay as even if both are of the same topic, or if each node gives a
    /// replica of a topic of which it has more.
    private List<Exchange> candidates(LayoutNode heavy, LayoutNode light) {
        var smallestByTopic = new HashMap<Integer, LayoutPartition>();
        LayoutPartition smallestSurplus = null;
        for (var partition : movable) {
            if (partition.canReplace(light, heavy)) {
                smallestByTopic.merge(partition.topic(), partition, ByteBalancer::smaller);
                if (light.replicas(partition.topic()) > heavy.replicas(partition.topic())) {
                    smallestSurplus =
                            smallestSurplus == null
                                    ? partition
                                    : smaller(smallestSurplus, partition);
                }
            }
        }
        var candidates = new ArrayList<Exchange>();
        for (var given : movable) {
            if (!given.canReplace(heavy, light)) {
                continue;
            }
            boolean isSurplus = heavy.replicas(given.topic()) > light.replicas(given.topic());
            if (isSurplus && heavy.replicas() > light.replicas()) {
                candidates.add(new Exchange(given, null));
            }
            if (isSurplus && smallestSurplus != null) {
                candidates.add(new Exchange(given, smallestSurplus));
            }
            var sameTopic = smallestByTopic.get(given.topic());
            if (sameTopic != null) {
                candidates.add(new Exchange(given, sameTopic));
            }
        }
        return candidates;
    }

    private static LayoutPartition smaller(LayoutPartition first, LayoutPartition second) {
        return second.sizeBytes() < first.sizeBytes() ? second : first;
    }
}
