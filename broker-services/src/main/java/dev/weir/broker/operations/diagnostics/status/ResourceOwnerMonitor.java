// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.broker.service.group.core.NodeGroupMemory;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.FairShare.Holding;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.common.text.DisplayText;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Reports a cluster health problem when a user or client (an *owner*) has used up its *share*: the
/// part of one of this node's memory limits that a single owner may use.
///
/// If the memory holds stored state, such as consumer groups, the owner is reported at once.
///
/// If the memory holds requests in progress, running out is ordinary backpressure, and is reported
/// only if it persists. For each such limit, the monitor periodically checks the owner that uses
/// the most memory, and updates that owner's score:
///
/// - It adds one point if the owner was refused memory. It also does so if the owner holds its full
///   share, and either makes no progress or keeps another owner waiting.
/// - Otherwise it subtracts two points.
///
/// The problem appears when the score reaches [#REPORTED_POINTS], and clears when it is back at
/// zero.
///
/// Thread-safe; never blocks.
public final class ResourceOwnerMonitor {

    /// Together with the period, 15 seconds.
    static final int REPORTED_POINTS = 5;

    private static final int LOST_POINTS = 2;
    private static final long PERIOD_MS = 3_000;

    /// A refused owner stays below its share by up to the size of its request. It counts as being
    /// at its share if a request of the limit divided by this would be refused.
    private static final int PROBE_DIVISOR = 20;

    private record Key(String resource, ResourceOwner owner) {}

    /// @param percent the owner's part of the limit when it was last at its share
    private record Series(int points, boolean isReported, long percent) {}

    private final ResourceUsageRegistry resources;

    /// Used only by the timer thread.
    private final Map<Key, Series> series = new LinkedHashMap<>();

    /// The percentages of the budgets whose owners are reported, as of the latest sample.
    private volatile Map<Key, Long> reported = Map.of();

    public ResourceOwnerMonitor(ResourceUsageRegistry resources) {
        this.resources = resources;
    }

    /// Samples until the timers are closed.
    public void start(Scheduler timers) {
        var _ =
                timers.schedule(
                        PERIOD_MS,
                        () -> {
                            start(timers);
                            sample();
                        });
    }

    /// Returns the current problem. Reads the usage of all durable state.
    public Optional<NodeProblem> problem() {
        var percents = new LinkedHashMap<Key, Long>();
        for (var usage : resources.durableState()) {
            percents.putAll(largest(usage, holding -> isAtShare(usage, holding)));
        }
        percents.putAll(reported);
        return describe(percents);
    }

    void sample() {
        var percents = new LinkedHashMap<Key, Long>();
        for (var each : resources.budgets()) {
            var activity = each.budget().pollActivity();
            if (each.budget().usedBytes() > 0) {
                var usage = each.budget().usage(each.name());
                percents.putAll(largest(usage, holding -> isLimited(usage, holding, activity)));
            }
        }
        percents.keySet().forEach(key -> series.putIfAbsent(key, new Series(0, false, 0)));
        series.replaceAll((key, before) -> next(before, percents.get(key)));
        series.values().removeIf(each -> each.points() <= 0);
        var current = new LinkedHashMap<Key, Long>();
        series.forEach(
                (key, each) -> {
                    if (each.isReported()) {
                        current.put(key, each.percent());
                    }
                });
        reported = current;
    }

    private static Series next(Series before, @Nullable Long percent) {
        if (percent == null) {
            return new Series(before.points() - LOST_POINTS, before.isReported(), before.percent());
        }
        int points = Math.min(before.points() + 1, REPORTED_POINTS);
        return new Series(points, before.isReported() || points == REPORTED_POINTS, percent);
    }

    /// Returns the percentages of the largest owner and the largest client id, if they match. A
    /// client id stands for its address if it holds most of it.
    private static Map<Key, Long> largest(ResourceUsage usage, Predicate<Holding> matches) {
        var clients =
                usage.clientIds().stream()
                        .limit(1)
                        .filter(each -> 2 * each.amount() > amountOfAddress(usage, each))
                        .filter(matches)
                        .toList();
        var addresses = clients.stream().map(each -> each.owner().withoutClientId()).toList();
        var owners =
                usage.owners().stream()
                        .limit(1)
                        .filter(matches)
                        .filter(each -> !addresses.contains(each.owner()));
        var percents = new LinkedHashMap<Key, Long>();
        for (var holding : Stream.concat(owners, clients.stream()).toList()) {
            percents.put(
                    new Key(usage.resource(), holding.owner()),
                    Math.round(100.0 * holding.amount() / usage.limitBytes()));
        }
        return percents;
    }

    private static long amountOfAddress(ResourceUsage usage, Holding client) {
        return usage.owners().stream()
                .filter(each -> each.owner().equals(client.owner().withoutClientId()))
                .mapToLong(Holding::amount)
                .sum();
    }

    private static boolean isLimited(
            ResourceUsage usage, Holding holding, MemoryBudget.Activity activity) {
        var owner = holding.owner().withoutClientId();
        return activity.refused().contains(owner)
                || (isAtShare(usage, holding)
                        && (!activity.progressing().contains(owner)
                                || activity.waiting().stream()
                                        .anyMatch(other -> !other.equals(owner))));
    }

    private static boolean isAtShare(ResourceUsage usage, Holding holding) {
        if (usage.limitBytes() <= 0) {
            return false;
        }
        var share = new FairShare(usage.limitBytes());
        share.add(holding.owner(), holding.amount());
        share.add(ResourceOwner.SYSTEM, Math.max(0, usage.usedBytes() - holding.amount()));
        long probeBytes = Math.max(1, usage.limitBytes() / PROBE_DIVISOR);
        // New groups are refused before their owner has used up its share, except for super users.
        boolean hasGrowthReserve =
                (usage.resource().equals(GroupMemoryBudget.RESOURCE)
                                || usage.resource().equals(NodeGroupMemory.PARTITION_RESOURCE))
                        && holding.owner().kind() != ResourceOwner.Kind.SYSTEM;
        return hasGrowthReserve
                ? !share.admitsNewItem(holding.owner(), probeBytes)
                : !share.admits(holding.owner(), probeBytes);
    }

    private static Optional<NodeProblem> describe(Map<Key, Long> percents) {
        var byOwner = new LinkedHashMap<ResourceOwner, List<String>>();
        percents.forEach(
                (key, percent) ->
                        byOwner.computeIfAbsent(key.owner(), _ -> new ArrayList<>())
                                .add(percent + "% of " + key.resource()));
        if (byOwner.isEmpty()) {
            return Optional.empty();
        }
        var holdings = new StringJoiner("; ", "memory is at its limit for ", "");
        byOwner.forEach(
                (owner, parts) ->
                        holdings.add(
                                MessageSanitizer.message(owner.toString())
                                        + ", with "
                                        + DisplayText.abbreviatedList(parts)));
        return Optional.of(
                new NodeProblem(
                        HealthCode.CLIENT_AT_MEMORY_LIMIT,
                        holdings.toString(),
                        "The largest owners are delayed or refused first. 'weir cluster usage'"
                                + " shows them. Reduce their use, set a quota, stop a user with"
                                + " 'weir user block', or increase WEIR_HEAP."));
    }
}
