// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;

/// The search loop with which the planner balances replicas. It repeatedly shifts load from the
/// most loaded node to the least loaded node that can take it. If no load can be shifted between
/// two nodes, that pair is not tried again. An instance serves one search.
final class NodePairSearch {
    private final List<LayoutNode> nodes;
    private final Comparator<LayoutNode> byLoad;
    private final BiPredicate<LayoutNode, LayoutNode> isUneven;
    private final Set<List<LayoutNode>> failed = new HashSet<>();

    /// @param isUneven tests whether the first node has too much load compared with the second
    NodePairSearch(
            List<LayoutNode> nodes,
            Comparator<LayoutNode> byLoad,
            BiPredicate<LayoutNode, LayoutNode> isUneven) {
        this.nodes = new ArrayList<>(nodes);
        this.byLoad = byLoad;
        this.isUneven = isUneven;
    }

    /// Calls `shift` for uneven pairs until none is left for which it succeeds.
    ///
    /// @return whether it has succeeded at least once
    boolean repeat(BiPredicate<LayoutNode, LayoutNode> shift) {
        boolean isChanged = false;
        while (shiftOnce(shift)) {
            isChanged = true;
        }
        return isChanged;
    }

    private boolean shiftOnce(BiPredicate<LayoutNode, LayoutNode> shift) {
        nodes.sort(byLoad);
        for (var from : nodes.reversed()) {
            for (var to : nodes) {
                if (!isUneven.test(from, to)) {
                    break;
                }
                var pair = List.of(from, to);
                if (!failed.contains(pair) && shift.test(from, to)) {
                    return true;
                }
                failed.add(pair);
            }
        }
        return false;
    }
}
