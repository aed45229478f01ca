// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;

import java.util.Collection;

/// Formats partitions and unavailable nodes for the messages about reassignments. Stateless.
final class ReassignmentText {
    private ReassignmentText() {}

    /// Names the first few partitions and counts the hidden ones, such as `orders-0 and orders-1`
    /// or `orders-0 (and 2 hidden partitions)`.
    static String partitions(ClusterUsage usage, Collection<TopicIdPartition> ids) {
        var names =
                ids.stream()
                        .filter(id -> !usage.topicName(id).isEmpty())
                        .sorted(usage.byName())
                        .map(id -> usage.topicName(id) + "-" + id.partition())
                        .toList();
        int hidden = ids.size() - names.size();
        var listed = DisplayText.abbreviatedList(names);
        var counted =
                hidden == 1
                        ? Visibility.HIDDEN_PARTITION
                        : DisplayText.count(hidden) + " hidden partitions";
        return hidden == 0 ? listed : names.isEmpty() ? counted : listed + " (and " + counted + ")";
    }

    /// Says why a node cannot receive or serve a replica, such as `node 4, which has been down for
    /// 2 min`.
    static String unavailableNode(ClusterUsage usage, int nodeId) {
        return "node " + nodeId + ", which " + condition(usage, nodeId);
    }

    private static String condition(ClusterUsage usage, int nodeId) {
        var brokers = usage.image().brokers();
        var broker = brokers.broker(nodeId).orElse(null);
        if (broker == null) {
            return "is no longer registered";
        }
        if (broker.isFenced()) {
            var downForMs = usage.downForMs().get(nodeId);
            return downForMs == null
                    ? "is down"
                    : "has been down for " + DisplayText.roundedDuration(downForMs);
        }
        if (broker.isShuttingDown()) {
            return "is shutting down";
        }
        if (brokers.membership(nodeId).isLeaving()) {
            return "is being decommissioned";
        }
        return broker.failedDirectories().isEmpty()
                ? "cannot serve its replica"
                : "has a failed data directory";
    }
}
