// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import dev.weir.common.ResourceUsage;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/// Lists the limited resources of a node, so that its status can name their largest owners.
/// Thread-safe.
public final class ResourceUsageRegistry {

    private final List<Supplier<ResourceUsage>> resources = new CopyOnWriteArrayList<>();

    /// Adds a resource for the life of the node.
    ///
    /// @param usage called on any thread, and must not block
    public void register(Supplier<ResourceUsage> usage) {
        resources.add(usage);
    }

    /// Returns the current usage of every resource, in the order of registration.
    public List<ResourceUsage> snapshot() {
        return resources.stream().map(Supplier::get).toList();
    }
}
