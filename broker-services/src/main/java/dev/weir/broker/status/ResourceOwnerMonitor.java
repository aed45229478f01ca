// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.error.MessageSanitizer;
import dev.weir.broker.explain.core.FindingText;
import dev.weir.broker.group.core.GroupMemoryBudget;
import dev.weir.broker.limits.ResourceUsageRegistry;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.common.FairShare;
import dev.weir.common.FairShare.Holding;
import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;
import dev.weir.mailbox.StreamTimer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/// Reports the users and clients that stay at their share of one of this node's memory limits, so
/// that the cluster's health names them.
///
/// A budget for requests is often full for a moment under an ordinary load. An owner therefore
/// gains a point for each sample in which it is at its share, and loses two for every other. It is
/// reported from [#REPORTED_POINTS] until it has none left. Thread-safe; never blocks.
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

    private volatile Optional<NodeProblem> problem = Optional.empty();

    public ResourceOwnerMonitor(ResourceUsageRegistry resources) {
        this.resources = resources;
    }

    /// Samples until the timers are closed.
    public void start(StreamTimer timers) {
        var _ =
                timers.schedule(
                        PERIOD_MS,
                        () -> {
                            start(timers);
                            sample();
                        });
    }

    /// Returns the problem as of the latest sample.
    public Optional<NodeProblem> problem() {
        return problem;
    }

    void sample() {
        var percents = new LinkedHashMap<Key, Long>();
        for (var usage : resources.snapshot()) {
            for (var holding : atShare(usage)) {
                percents.put(
                        new Key(usage.resource(), holding.owner()),
                        Math.round(100.0 * holding.amount() / usage.limitBytes()));
            }
        }
        percents.keySet().forEach(key -> series.putIfAbsent(key, new Series(0, false, 0)));
        series.replaceAll((key, before) -> next(before, percents.get(key)));
        series.values().removeIf(each -> each.points() <= 0);
        problem = describe();
    }

    private static Series next(Series before, @Nullable Long percent) {
        if (percent == null) {
            return new Series(before.points() - LOST_POINTS, before.isReported(), before.percent());
        }
        int points = Math.min(before.points() + 1, REPORTED_POINTS);
        return new Series(points, before.isReported() || points == REPORTED_POINTS, percent);
    }

    /// Returns the largest owner and the largest client id, if they are at their share. A client id
    /// stands for its address.
    private static List<Holding> atShare(ResourceUsage usage) {
        var clients =
                usage.clientIds().stream().limit(1).filter(each -> isAtShare(usage, each)).toList();
        var addresses = clients.stream().map(each -> each.owner().withoutClientId()).toList();
        var owners =
                usage.owners().stream()
                        .limit(1)
                        .filter(each -> isAtShare(usage, each))
                        .filter(each -> !addresses.contains(each.owner()));
        return Stream.concat(owners, clients.stream()).toList();
    }

    private static boolean isAtShare(ResourceUsage usage, Holding holding) {
        if (usage.limitBytes() <= 0) {
            return false;
        }
        var share = new FairShare(usage.limitBytes());
        share.add(holding.owner(), holding.amount());
        share.add(ResourceOwner.SYSTEM, Math.max(0, usage.usedBytes() - holding.amount()));
        long probeBytes = Math.max(1, usage.limitBytes() / PROBE_DIVISOR);
        // New groups are refused before their owner has used up its share.
        return usage.resource().equals(GroupMemoryBudget.RESOURCE)
                ? !share.admitsNewItem(holding.owner(), probeBytes)
                : !share.admits(holding.owner(), probeBytes);
    }

    private Optional<NodeProblem> describe() {
        var byOwner = new LinkedHashMap<ResourceOwner, List<String>>();
        series.forEach(
                (key, each) -> {
                    if (each.isReported()) {
                        byOwner.computeIfAbsent(key.owner(), _ -> new ArrayList<>())
                                .add(each.percent() + "% of " + key.resource());
                    }
                });
        if (byOwner.isEmpty()) {
            return Optional.empty();
        }
        var holdings = new StringJoiner("; ", "memory is at its limit for ", "");
        byOwner.forEach(
                (owner, parts) ->
                        holdings.add(
                                MessageSanitizer.message(owner.toString())
                                        + ", with "
                                        + FindingText.abbreviatedList(parts)));
        return Optional.of(
                new NodeProblem(
                        HealthCode.CLIENT_AT_MEMORY_LIMIT,
                        Severity.DEGRADED,
                        holdings.toString(),
                        "The largest owners are delayed or refused first. 'weir cluster usage'"
                                + " shows them. Reduce their use, set a quota, stop a user with"
                                + " 'weir user block', or increase WEIR_HEAP."));
    }
}
