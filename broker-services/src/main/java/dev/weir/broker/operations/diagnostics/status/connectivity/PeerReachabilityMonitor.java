// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.connectivity;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Listener;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.UnreachablePeer;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/// Probes the addresses of the other unfenced nodes, so that a network fault between any two nodes
/// is visible whichever node evaluates the cluster's health.
///
/// The internal address is probed with a small RPC, which also verifies the node id and returns the
/// peer's metadata offset. The client address is probed with a TCP connection, and only where peers
/// can be expected to reach it: neither of the node's addresses is a loopback address.
///
/// Thread-safe; never blocks.
public final class PeerReachabilityMonitor {

    private static final long TICK_MS = 1_000;

    /// Time between successful probes. A failed probe is repeated at the next tick.
    private static final long PERIOD_MS = 3_500;

    private static final int CONNECT_TIMEOUT_MS = 2_000;

    /// A restarted node has a new incarnation, so its earlier failures are discarded.
    private record Target(int nodeId, UUID incarnation, Listener listener) {}

    private static final class Probe {
        long dueMs = Long.MIN_VALUE;
        OptionalLong firstFailureMs = OptionalLong.empty();
        long lastFailureMs;
        boolean hasSucceeded;
        long metadataOffset;
    }

    private final int nodeId;
    private final Supplier<ClusterImage> image;
    private final IntFunction<CompletableFuture<Optional<Long>>> ping;
    private final Scheduler timers;

    @GuardedBy("this")
    private final Map<Target, Probe> probes = new HashMap<>();

    // Used only by the timer thread.
    private @Nullable BrokersImage brokers;
    private Map<Target, Supplier<CompletableFuture<Optional<Long>>>> attempts = Map.of();

    /// @param ping returns the metadata offset of a node, or empty if that node does not respond
    public PeerReachabilityMonitor(
            int nodeId,
            Supplier<ClusterImage> image,
            IntFunction<CompletableFuture<Optional<Long>>> ping,
            Scheduler timers) {
        this.nodeId = nodeId;
        this.image = image;
        this.ping = ping;
        this.timers = timers;
    }

    /// Probes until the timers are closed.
    public void start() {
        var _ = timers.schedule(TICK_MS, this::tick);
    }

    /// Returns the highest metadata offset among the latest responses of the peers.
    public synchronized long highestMetadataOffset() {
        return probes.values().stream().mapToLong(probe -> probe.metadataOffset).max().orElse(0);
    }

    /// Returns the addresses whose latest probe failed. Client addresses are left out if this node
    /// has never reached any, because then they are probably valid only outside of the cluster,
    /// unless the address [is an outlier][#isOutlier].
    public synchronized List<UnreachablePeer> unreachable() {
        boolean reachesClientAddresses =
                probes.entrySet().stream()
                        .anyMatch(
                                each ->
                                        each.getKey().listener == Listener.CLIENT
                                                && each.getValue().hasSucceeded);
        var unreachable = new ArrayList<UnreachablePeer>();
        probes.forEach(
                (target, probe) -> {
                    if (probe.firstFailureMs.isPresent()
                            && (target.listener == Listener.INTERNAL
                                    || reachesClientAddresses
                                    || isOutlier(target.nodeId))) {
                        unreachable.add(
                                new UnreachablePeer(
                                        target.nodeId,
                                        target.listener,
                                        probe.lastFailureMs - probe.firstFailureMs.getAsLong()));
                    }
                });
        return unreachable;
    }

    /// Returns whether a peer advertises different hosts to clients and to nodes, while this node
    /// advertises the same host to both. Client addresses are then not external by design.
    private boolean isOutlier(int peerId) {
        var brokers = image.get().brokers();
        return brokers.broker(nodeId).filter(PeerReachabilityMonitor::hasOneHost).isPresent()
                && brokers.broker(peerId).filter(peer -> !hasOneHost(peer)).isPresent();
    }

    private static boolean hasOneHost(BrokerState broker) {
        var registration = broker.registration();
        return registration
                .clientEndpoint()
                .host()
                .equalsIgnoreCase(registration.internalEndpoint().host());
    }

    private void tick() {
        start();
        var current = image.get().brokers();
        if (!current.equals(brokers)) {
            brokers = current;
            updateTargets(current);
        }
        attempts.forEach(this::probe);
    }

    private void updateTargets(BrokersImage current) {
        attempts = new HashMap<>();
        for (var broker : current.all()) {
            if (broker.isFenced() || broker.nodeId() == nodeId) {
                continue;
            }
            var internal = new Target(broker.nodeId(), broker.incarnation(), Listener.INTERNAL);
            attempts.put(internal, () -> ping.apply(broker.nodeId()));
            var address = broker.registration().clientEndpoint();
            if (!address.isLoopback() && !broker.registration().internalEndpoint().isLoopback()) {
                var client = new Target(broker.nodeId(), broker.incarnation(), Listener.CLIENT);
                attempts.put(client, () -> connect(address));
            }
        }
        synchronized (this) {
            probes.keySet().retainAll(attempts.keySet());
        }
    }

    /// Runs a probe if one is due.
    ///
    /// @param attempt completes with the peer's metadata offset, or is empty if it fails
    private void probe(Target target, Supplier<CompletableFuture<Optional<Long>>> attempt) {
        long startMs = Clock.SYSTEM.monotonicMs();
        Probe probe;
        synchronized (this) {
            probe = probes.computeIfAbsent(target, _ -> new Probe());
            if (startMs < probe.dueMs) {
                return;
            }
            probe.dueMs = Long.MAX_VALUE;
        }
        var _ =
                attempt.get()
                        .exceptionally(_ -> Optional.empty())
                        .thenAccept(offset -> finish(probe, startMs, offset));
    }

    private synchronized void finish(Probe probe, long startMs, Optional<Long> metadataOffset) {
        if (metadataOffset.isPresent()) {
            probe.metadataOffset = metadataOffset.get();
            probe.hasSucceeded = true;
            probe.firstFailureMs = OptionalLong.empty();
            probe.dueMs = startMs + PERIOD_MS;
        } else {
            // One failure has no duration: this node may have been paused during the probe.
            probe.lastFailureMs =
                    probe.firstFailureMs.isEmpty() ? startMs : Clock.SYSTEM.monotonicMs();
            probe.firstFailureMs = OptionalLong.of(probe.firstFailureMs.orElse(startMs));
            probe.dueMs = startMs;
        }
    }

    /// Uses a platform thread, because a name lookup would pin the carrier of a virtual one.
    private static CompletableFuture<Optional<Long>> connect(Endpoint address) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try (var socket = new Socket()) {
                        socket.connect(
                                new InetSocketAddress(address.host(), address.port()),
                                CONNECT_TIMEOUT_MS);
                        return Optional.of(0L);
                    } catch (IOException e) {
                        return Optional.empty();
                    }
                },
                task -> Thread.ofPlatform().daemon().name("weir-address-probe").start(task));
    }
}
