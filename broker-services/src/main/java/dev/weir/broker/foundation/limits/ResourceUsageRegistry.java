// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceUsage;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/// Lists the limited resources of a node, such as its memory budgets, so that status reports can
/// name the users and clients that hold the most of each. A resource is added for the life of the
/// node. The function that reports a resource's usage may be called on any thread and must not
/// block. Thread-safe.
public final class ResourceUsageRegistry {

    /// A budget and the name that operators see.
    public record NamedBudget(String name, MemoryBudget budget) {}

    private final List<Supplier<ResourceUsage>> resources = new CopyOnWriteArrayList<>();
    private final List<Supplier<ResourceUsage>> durable = new CopyOnWriteArrayList<>();
    private final List<Supplier<ResourceUsage>> warned = new CopyOnWriteArrayList<>();
    private final List<Supplier<LimitUsage>> limits = new CopyOnWriteArrayList<>();
    private final List<NamedBudget> budgets = new CopyOnWriteArrayList<>();

    /// Adds a kind of durable state, of which an owner is refused new items as in
    /// [FairShare#admitsNewItem]. The cluster's health warns before that happens.
    public void register(Supplier<ResourceUsage> usage) {
        registerWithoutWarning(usage);
        warned.add(usage);
    }

    /// Adds a kind of durable state that the cluster's health reports only when an owner is at its
    /// share.
    public void registerWithoutWarning(Supplier<ResourceUsage> usage) {
        resources.add(usage);
        durable.add(usage);
    }

    /// Adds a limit whose owners are not listed, such as that on connections.
    public void registerLimit(Supplier<LimitUsage> usage) {
        limits.add(usage);
    }

    /// Adds a budget for memory that is held only while a client is connected.
    public void registerBudget(String name, MemoryBudget budget) {
        resources.add(() -> budget.usage(name));
        budgets.add(new NamedBudget(name, budget));
    }

    /// Adds a resource that is listed, but does not affect the cluster's health.
    public void registerUnmonitored(Supplier<ResourceUsage> usage) {
        resources.add(usage);
    }

    /// Returns the current usage of every resource, in the order of registration.
    public List<ResourceUsage> snapshot() {
        return resources.stream().map(Supplier::get).toList();
    }

    /// Returns the current usage of the durable state.
    public List<ResourceUsage> durableState() {
        return durable.stream().map(Supplier::get).toList();
    }

    /// Returns the current usage of the state that [#register] has added.
    public List<ResourceUsage> stateWithWarning() {
        return warned.stream().map(Supplier::get).toList();
    }

    /// Returns the current usage of the limits that [#registerLimit] has added.
    public List<LimitUsage> limits() {
        return limits.stream().map(Supplier::get).toList();
    }

    /// Returns the budgets that [#registerBudget] has added.
    public List<NamedBudget> budgets() {
        return List.copyOf(budgets);
    }
}
