// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Collects the version and clock state of all nodes. Also polls them once a minute, so that the
/// clock monitor can detect clock skew.
///
/// Thread-safe; never blocks.
///
/// @param self this node
public record NodeInfoService(ServerIdentity self, MetadataReadService metadata, Peers peers) {

    private static final long INITIAL_DELAY_MS = 5_000;
    private static final long PERIOD_MS = 60_000;

    /// A node's build and clock state.
    ///
    /// @param timeMs its wall clock, in epoch milliseconds
    /// @param atMs the estimated time at which it read that clock, on this node's monotonic clock
    public record NodeInfo(
            String version, String commit, String clockWarning, long timeMs, long atMs) {

        /// Returns how far this node's wall clock is ahead of the other's.
        public long clockAheadMs(NodeInfo other) {
            return (timeMs - atMs) - (other.timeMs - other.atMs);
        }
    }

    /// Requests the information of another node.
    @FunctionalInterface
    public interface Peers {
        /// Completes with an empty result if the node does not respond in time.
        CompletableFuture<Optional<NodeInfo>> query(int nodeId, RequestContext caller);
    }

    /// Starts the periodic clock comparison, which runs until the timers are closed.
    public void start(Scheduler timers) {
        var _ = timers.schedule(INITIAL_DELAY_MS, () -> compareClocks(timers));
    }

    private void compareClocks(Scheduler timers) {
        var _ = timers.schedule(PERIOD_MS, () -> compareClocks(timers));
        var _ = describe(RequestContext.ofNode(self.nodeId()));
    }

    /// Describes this node and all unfenced ones. Requires `DESCRIBE` on the cluster.
    ///
    /// @return the information by node id, omitting nodes that did not respond in time
    public CompletableFuture<Map<Integer, NodeInfo>> describe(RequestContext caller) {
        var infos = new ConcurrentHashMap<Integer, NodeInfo>();
        infos.put(
                self.nodeId(),
                new NodeInfo(
                        self.version(),
                        self.commit(),
                        self.clockWarning(),
                        System.currentTimeMillis(),
                        Clock.SYSTEM.monotonicMs()));
        var queries =
                metadata.clusterView(caller).brokers().values().stream()
                        .filter(broker -> !broker.isFenced() && broker.nodeId() != self.nodeId())
                        .map(broker -> query(broker.nodeId(), caller, infos));
        return CompletableFuture.allOf(queries.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> infos);
    }

    private CompletableFuture<?> query(
            int nodeId, RequestContext caller, Map<Integer, NodeInfo> infos) {
        return peers.query(nodeId, caller)
                .thenAccept(
                        response -> {
                            if (response.isPresent()) {
                                var info = response.get();
                                self.clock().onPeerTime(nodeId, info.timeMs(), info.atMs());
                                infos.put(nodeId, info);
                            }
                        });
    }
}
