// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.schema.state.RegistryState;
import dev.weir.broker.service.schema.state.RegistryUsage;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceUsage;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/// Publishes the schema registry's metrics and size on this node. With this data, the cluster's
/// health reports a registry that is nearly full, and schemas that stay unavailable. Thread-safe.
final class SchemaRegistryMonitor {
    private static final String RESOURCE = "schemas";

    private final SchemaRegistry.Dependencies node;
    private final ResourceUsageRegistry resources;
    private final SchemaFailureTracker failures;
    private final AtomicLong changes = new AtomicLong();
    private final AtomicLong failedLoads = new AtomicLong();

    /// Empty unless this node is the coordinator.
    private volatile RegistryUsage usage = RegistryState.EMPTY.usage();

    SchemaRegistryMonitor(
            SchemaRegistry.Dependencies node,
            NodeMetrics metrics,
            ResourceUsageRegistry resources) {
        this.node = node;
        this.resources = resources;
        failures = new SchemaFailureTracker(node.leaders().clock());
        metrics.count(NodeMetric.SCHEMA_CHANGES, changes::get);
        metrics.count(NodeMetric.SCHEMA_LOAD_FAILURES, failedLoads::get);
    }

    /// Called once, when the registry's topic exists.
    void registerLimit() {
        resources.registerUnmonitored(this::owners);
        resources.registerLimit(this::limit);
    }

    void onSample(RegistryState state) {
        usage = state.usage();
    }

    void onChanged() {
        changes.incrementAndGet();
    }

    void onLoadFailed(Throwable failure) {
        failedLoads.incrementAndGet();
        // Health already covers the built-in registry's partition and the metadata quorum.
        if (node.externalLoader().isPresent()
                && SchemaFutures.hasReason(failure, ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE)) {
            failures.onFailure(
                    "requests to the external schema registry fail, so producers and consumers"
                            + " that need an uncached schema wait",
                    "Check that registry and schema.registry.url.");
        }
    }

    /// @param what such as `schema 7`
    void onHeapTooSmall(String what) {
        failures.onFailure(
                "requests fail because the node has too little heap for "
                        + what
                        + "; increase WEIR_HEAP",
                "Increase WEIR_HEAP: 256m can parse every schema, and 512m can compare the largest"
                        + " ones. A node with many partitions or connections needs more; see 'weir"
                        + " cluster usage'.");
    }

    Optional<NodeProblem> problem() {
        return failures.problem();
    }

    private ResourceUsage owners() {
        var share = new FairShare(node.maxBytes(node.metadata().image()));
        usage.bytesByOwner().forEach(share::add);
        return ResourceUsage.of(RESOURCE, share);
    }

    /// The reported limit is the size at which the first owner is refused.
    private LimitUsage limit() {
        var current = usage;
        long maxBytes = node.maxBytes(node.metadata().image());
        long limitBytes =
                current.bytesByOwner().keySet().stream()
                        .mapToLong(owner -> current.limitBytesFor(owner, maxBytes))
                        .min()
                        .orElse(maxBytes);
        return limitWithin(node.heap(), current.totalBytes(), limitBytes);
    }

    /// Returns the usage of the configured limit, or of a lower one if partition replicas leave
    /// less heap than that.
    static LimitUsage limitWithin(ParentMemoryBudget heap, long usedBytes, long limitBytes) {
        long fittingBytes = Math.max(1, usedBytes + heap.reservableBytes());
        return new LimitUsage(
                RESOURCE,
                LimitUsage.Unit.BYTES,
                usedBytes,
                usedBytes == 0 ? limitBytes : Math.min(limitBytes, fittingBytes),
                true,
                "delete versions permanently, or increase schema.registry.max.bytes and WEIR_HEAP");
    }
}
