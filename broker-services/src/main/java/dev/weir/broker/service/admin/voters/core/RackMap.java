// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters.core;

import dev.weir.metadata.image.BrokersImage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Groups the nodes by rack, to determine which of them may fail together. A node without a rack
/// counts as a rack of its own. Immutable.
///
/// @param byNode the rack of each node that has one, by node id
public record RackMap(Map<Integer, String> byNode) {

    public RackMap {
        byNode = Map.copyOf(byNode);
    }

    /// Returns the racks of the registered nodes.
    public static RackMap of(BrokersImage brokers) {
        var racks = new TreeMap<Integer, String>();
        for (var broker : brokers.all()) {
            broker.registration().rack().ifPresent(rack -> racks.put(broker.nodeId(), rack));
        }
        return new RackMap(racks);
    }

    /// Returns `count` of the candidates, with as few as possible in any one rack. Returns all of
    /// them if there are fewer.
    ///
    /// @param candidates node ids, the preferred ones first
    public List<Integer> spread(List<Integer> candidates, int count) {
        var remaining = new ArrayList<>(candidates);
        var chosen = new ArrayList<Integer>();
        while (chosen.size() < count && !remaining.isEmpty()) {
            var next =
                    Collections.min(
                            remaining,
                            Comparator.comparingInt((Integer node) -> inSameRack(node, chosen)));
            chosen.add(next);
            remaining.removeIf(next::equals);
        }
        return List.copyOf(chosen);
    }

    /// Returns how many of `nodes` fail together with the rack of `node`.
    public int inSameRack(int node, Collection<Integer> nodes) {
        var rack = byNode.get(node);
        int count = 0;
        for (int other : nodes) {
            if (other == node || (rack != null && rack.equals(byNode.get(other)))) {
                count++;
            }
        }
        return count;
    }

    /// Returns how many of `nodes` remain after the loss of the rack that has most of them.
    public int survivors(Collection<Integer> nodes) {
        int most = 0;
        for (int node : nodes) {
            most = Math.max(most, inSameRack(node, nodes));
        }
        return nodes.size() - most;
    }
}
