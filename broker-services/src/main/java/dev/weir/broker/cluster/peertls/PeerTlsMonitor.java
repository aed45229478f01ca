// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.Endpoint;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Probes the other nodes. If a node is unreachable because of a TLS problem, that problem is
/// reported in the log, in the errors of a starting node and in the cluster's health.
///
/// Reachable nodes are probed too, but rarely. An open connection keeps working after its
/// certificate has become invalid, so a certificate problem would otherwise show only at the next
/// restart.
///
/// Thread-safe.
public final class PeerTlsMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTlsMonitor.class);
    private static final long TICK_MS = 3_000;
    private static final long WORKING_PEER_INTERVAL_MS = 60_000;
    private static final int MAX_CONCURRENT_PROBES = 16;

    private static final String REMEDY =
            "See docs/guides/security.md#nodes-cannot-connect-over-tls.";

    /// An internal or quorum address of another node.
    ///
    /// @param name the peer in messages, for example `node 3`
    /// @param isSuspect whether there is a sign that the peer cannot be reached
    public record Target(String name, Endpoint address, boolean isSuspect) {}

    private record Result(long timeMs, Optional<String> failure) {}

    private final Function<Endpoint, Optional<String>> probe;
    private final Supplier<List<Target>> targets;

    /// The latest result for each target.
    @GuardedBy("this")
    private final Map<Endpoint, Result> results = new HashMap<>();

    private volatile List<String> failures = List.of();
    private volatile @Nullable ScheduledExecutorService thread;

    /// @param probe see [PeerTlsProbe#check]
    public PeerTlsMonitor(
            Function<Endpoint, Optional<String>> probe, Supplier<List<Target>> targets) {
        this.probe = probe;
        this.targets = targets;
    }

    /// Calls [#refresh] periodically until [#close].
    public void start() {
        var started = Executors.newSingleThreadScheduledExecutor(threads());
        thread = started;
        var _ = started.scheduleWithFixedDelay(this::tick, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    /// Uses platform threads, because a name lookup would pin the carrier of a virtual one.
    private static ThreadFactory threads() {
        return Thread.ofPlatform().daemon().name("weir-peer-tls-probe").factory();
    }

    private void tick() {
        try {
            refresh(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        } catch (RuntimeException e) {
            LOG.debug("Failed to probe the other nodes; the next check retries", e);
        }
    }

    /// Probes the targets that are due. Blocks for a few seconds at most.
    ///
    /// @param nowMs monotonic time
    public synchronized void refresh(long nowMs) {
        var current = targets.get();
        results.keySet()
                .retainAll(current.stream().map(Target::address).collect(Collectors.toSet()));
        var probes = new LinkedHashMap<Target, CompletableFuture<Optional<String>>>();
        current.stream()
                .filter(target -> isDue(target, nowMs))
                .sorted(Comparator.comparingLong(target -> last(target).timeMs()))
                .limit(MAX_CONCURRENT_PROBES)
                .forEach(target -> probes.put(target, probeAsync(target.address())));
        probes.forEach((target, cause) -> onResult(target, cause.join(), nowMs));
        failures =
                current.stream()
                        .flatMap(target -> last(target).failure().stream())
                        .distinct()
                        .toList();
    }

    private CompletableFuture<Optional<String>> probeAsync(Endpoint address) {
        return CompletableFuture.supplyAsync(
                () -> probe.apply(address), task -> threads().newThread(task).start());
    }

    private synchronized Result last(Target target) {
        return results.getOrDefault(target.address(), new Result(Long.MIN_VALUE, Optional.empty()));
    }

    private boolean isDue(Target target, long nowMs) {
        var last = last(target);
        return target.isSuspect()
                || last.failure().isPresent()
                || last.timeMs() <= nowMs - WORKING_PEER_INTERVAL_MS;
    }

    @GuardedBy("this")
    private void onResult(Target target, Optional<String> cause, long nowMs) {
        var failure =
                cause.map(
                        text ->
                                "TLS prevents connections to %s at %s: %s"
                                        .formatted(target.name(), target.address(), text));
        var before = last(target).failure();
        results.put(target.address(), new Result(nowMs, failure));
        if (failure.isPresent() && !failure.equals(before)) {
            LOG.warn("{}. {}", failure.get(), REMEDY);
        } else if (failure.isEmpty() && before.isPresent()) {
            LOG.info("TLS no longer fails with {} at {}", target.name(), target.address());
        }
    }

    /// Returns the first failure of the latest probes, in one line. Does not block.
    public Optional<String> failure() {
        var all = failures;
        var more = all.size() > 1 ? " (the log lists " + (all.size() - 1) + " more)" : "";
        return all.stream().findFirst().map(first -> first + more);
    }

    /// Returns [#failure] for the cluster's health.
    public Optional<NodeProblem> problem() {
        return failure().map(text -> new NodeProblem(HealthCode.PEER_TLS_FAILED, text, REMEDY));
    }

    @Override
    public void close() {
        Optional.ofNullable(thread).ifPresent(ScheduledExecutorService::shutdownNow);
    }
}
