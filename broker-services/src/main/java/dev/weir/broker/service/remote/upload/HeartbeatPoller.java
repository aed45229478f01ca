// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.remote.log.ClusterHeartbeat;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Polls the node's [ClusterHeartbeat] on an upload thread. [#check] is called by one thread, and
/// does not block.
final class HeartbeatPoller {

    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatPoller.class);

    private final UploadDependencies node;
    private final ClusterHeartbeat heartbeat;
    private CompletableFuture<?> polling = CompletableFuture.completedFuture(true);
    private long nextPollMs;

    HeartbeatPoller(UploadDependencies node) {
        this.node = node;
        heartbeat =
                new ClusterHeartbeat(
                        node.storage().store(),
                        () -> {
                            var image = node.metadata().image();
                            return new ClusterHeartbeat.NodeView(
                                    image.activation().timelines(),
                                    image.offset(),
                                    node.clock().wallMs(),
                                    node.clock().monotonicMs());
                        });
        nextPollMs = node.clock().monotonicMs() + ClusterHeartbeat.INTERVAL_MS;
    }

    /// See [ClusterHeartbeat#findOtherCluster].
    Optional<String> findOtherCluster() {
        return heartbeat.findOtherCluster();
    }

    /// See [ClusterHeartbeat#findConflictMarker].
    Optional<String> findConflictMarker() {
        return heartbeat.findConflictMarker();
    }

    /// Starts a poll if one is due, and returns the monotonic time of the next.
    long check(long nowMs) {
        if (nowMs >= nextPollMs) {
            nextPollMs = nowMs + ClusterHeartbeat.INTERVAL_MS;
            if (polling.isDone()) {
                polling =
                        CompletableFuture.runAsync(
                                this::poll, node.storage().uploadExecutor(ResourceOwner.SYSTEM));
            }
        }
        return nextPollMs;
    }

    private void poll() {
        try {
            heartbeat.poll(node.metadata().status().isActiveController());
        } catch (RuntimeException e) {
            LOG.warn(
                    "Failed to update the heartbeat in the object store, and will retry: {}",
                    e.getMessage());
        }
    }
}
