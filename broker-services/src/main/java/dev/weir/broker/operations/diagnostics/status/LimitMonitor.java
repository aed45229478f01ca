// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.TopicMemory;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.common.text.DisplayText;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/// Lists this node's resource limits, such as those on memory and connections, with their current
/// usage. Also reports a health problem if a limit is nearly reached. The API, the metrics and the
/// cluster's health report all use this list. Thread-safe; never blocks.
public final class LimitMonitor {

    private static final String TRANSACTIONS_REMEDY =
            "increase WEIR_HEAP on all nodes, or add nodes";

    private final ResourceUsageRegistry resources;

    public LimitMonitor(ResourceUsageRegistry resources) {
        this.resources = resources;
    }

    /// Returns every limit once: those without listed owners, then durable state, then the other
    /// memory.
    public List<LimitUsage> limits() {
        return limits(resources.snapshot());
    }

    /// Like [#limits()], for a caller that already has a [ResourceUsageRegistry#snapshot].
    List<LimitUsage> limits(List<ResourceUsage> memory) {
        var byName = new LinkedHashMap<String, LimitUsage>();
        limitsAndState().forEach(limit -> byName.put(limit.name(), limit));
        for (var usage : memory) {
            byName.putIfAbsent(
                    usage.resource(), inBytes(usage, usage.limitBytes(), /* isMonitored= */ false));
        }
        // This is the limit on replicas in another unit.
        byName.remove(TopicMemory.RESOURCE);
        return List.copyOf(byName.values());
    }

    /// Returns the current problem, which names all limits that are nearly reached.
    public Optional<NodeProblem> problem() {
        var limits = limitsAndState().filter(LimitUsage::isNearlyReached).toList();
        if (limits.isEmpty()) {
            return Optional.empty();
        }
        var message = new StringJoiner("; ");
        var remedy = new StringBuilder();
        for (var limit : limits) {
            message.add(
                    "%d%% of the limit on %s is in use (%s of %s)"
                            .formatted(
                                    limit.percent(),
                                    limit.name(),
                                    format(limit.used(), limit.unit()),
                                    format(limit.limit(), limit.unit())));
            remedy.append("For %s, %s. ".formatted(limit.name(), limit.remedy()));
        }
        remedy.append("'weir cluster limits' shows all limits.");
        return Optional.of(
                new NodeProblem(
                        HealthCode.LIMIT_NEARLY_REACHED, message.toString(), remedy.toString()));
    }

    private static String format(long amount, LimitUsage.Unit unit) {
        return unit == LimitUsage.Unit.BYTES ? DisplayText.bytes(amount) : Long.toString(amount);
    }

    private Stream<LimitUsage> limitsAndState() {
        return Stream.concat(
                resources.limits().stream(),
                resources.stateWithWarning().stream().map(LimitMonitor::ofState));
    }

    private static LimitUsage ofState(ResourceUsage usage) {
        long limitBytes = usage.limitBytes();
        for (var holdings : List.of(usage.owners(), usage.clientIds())) {
            if (!holdings.isEmpty()) {
                limitBytes = Math.min(limitBytes, effectiveLimitBytes(usage, holdings.getFirst()));
            }
        }
        return inBytes(usage, limitBytes, /* isMonitored= */ true);
    }

    private static long effectiveLimitBytes(ResourceUsage usage, FairShare.Holding holding) {
        // Super users may fill the memory for groups, because a restore makes them the owner of
        // all.
        if (holding.owner().equals(ResourceOwner.SYSTEM)
                && usage.resource().startsWith(GroupMemoryBudget.RESOURCE)) {
            return usage.limitBytes();
        }
        return LimitUsage.effectiveLimit(
                usage.limitBytes(),
                usage.usedBytes(),
                holding,
                (share, owner) -> share.admitsNewItem(owner, 1));
    }

    private static LimitUsage inBytes(ResourceUsage usage, long limitBytes, boolean isMonitored) {
        return new LimitUsage(
                usage.resource(),
                LimitUsage.Unit.BYTES,
                usage.usedBytes(),
                limitBytes,
                isMonitored,
                isMonitored ? coordinatorRemedy(usage) : LimitUsage.INCREASE_HEAP);
    }

    private static String coordinatorRemedy(ResourceUsage usage) {
        return usage.resource().startsWith(GroupMemoryBudget.RESOURCE)
                ? GroupMemoryBudget.REMEDY
                : TRANSACTIONS_REMEDY;
    }
}
