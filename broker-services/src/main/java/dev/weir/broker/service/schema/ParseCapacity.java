// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.schema.WorkBudget;

/// The most work on one schema for which a node has enough heap, in steps of a [WorkBudget]. The
/// registry uses it to reject a new schema that some node could not parse.
///
/// The limit that makes a schema invalid, [WorkBudget#SCHEMA_STEPS], is the same on every node, and
/// fits into a heap of 256 MB. A node with less can lack the memory for a valid schema. Every node
/// validates and decodes records, so the registry accepts a new schema only within the capacity of
/// the cluster's smallest node.
///
/// @param node names the node in errors
/// @param steps at most [WorkBudget#SCHEMA_STEPS]
record ParseCapacity(String node, long steps) {

    static final ParseCapacity FULL = new ParseCapacity("any node", WorkBudget.SCHEMA_STEPS);

    /// The heap that an idle node needs.
    private static final long BASE_BYTES = 32L << 20;

    /// A step is charged 8 bytes, and one operation can get about a third of the remaining heap.
    private static final int HEAP_BYTES_PER_STEP = 24;

    /// A low estimate: with the default settings, a heap of 256 MB allows 5,000 replicas.
    private static final long HEAP_BYTES_PER_REPLICA = 46_000;

    private static final long MIN_STEPS = 500_000;

    static ParseCapacity ofHeap(String node, long heapBytes) {
        return new ParseCapacity(
                node,
                Math.clamp(
                        (heapBytes - BASE_BYTES) / HEAP_BYTES_PER_STEP,
                        MIN_STEPS,
                        WorkBudget.SCHEMA_STEPS));
    }

    /// Returns the capacity of the smallest registered node.
    static ParseCapacity ofCluster(ClusterImage image) {
        var smallest = FULL;
        for (var broker : image.brokers().all()) {
            var capacity =
                    ofNode(
                            broker.nodeId(),
                            broker.registration().maxReplicas().orElse(Integer.MAX_VALUE));
            smallest = capacity.steps < smallest.steps ? capacity : smallest;
        }
        return smallest;
    }

    /// Infers a node's heap from the number of replicas that it reports it can host.
    static ParseCapacity ofNode(int nodeId, int maxReplicas) {
        return ofHeap("node " + nodeId, maxReplicas * HEAP_BYTES_PER_REPLICA);
    }

    /// Returns the error for work that has exceeded this capacity.
    ///
    /// @param action such as `parse`
    ApiException exceeded(String action) {
        return steps < WorkBudget.SCHEMA_STEPS
                ? SchemaError.REGISTRY_FULL.toException(
                        "the schema is too large for "
                                + node
                                + " to "
                                + action
                                + "; increase its WEIR_HEAP, for which 256m is enough with the"
                                + " default settings")
                : SchemaError.INVALID_SCHEMA.toException(
                        "Invalid schema: it is too complex to "
                                + action
                                + ", because the work exceeds the limit of "
                                + steps
                                + " steps; simplify it");
    }
}
