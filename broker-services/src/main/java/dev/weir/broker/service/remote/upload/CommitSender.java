// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand;
import dev.weir.metadata.controller.core.RemoteLogCommit;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Sends the commits of a node's partitions to the controller, in one command at a time and at a
/// limited rate. It does not retry: a partition offers its commit until the metadata has changed.
/// Not thread-safe.
final class CommitSender {

    static final long INTERVAL_MS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(CommitSender.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final int nodeId;
    private final ControllerGateway controller;
    private final Map<TopicIdPartition, RemoteLogCommit> waiting = new LinkedHashMap<>();
    private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(true);
    private long earliestSendMs = Long.MIN_VALUE;

    CommitSender(int nodeId, ControllerGateway controller) {
        this.nodeId = nodeId;
        this.controller = controller;
    }

    /// Replaces or withdraws a partition's commit, which keeps its place in the queue.
    void offer(TopicIdPartition partition, Optional<RemoteLogCommit> commit) {
        commit.ifPresentOrElse(
                each -> waiting.put(partition, each), () -> waiting.remove(partition));
    }

    /// Sends a command if one is due, and returns the monotonic time at which to call again.
    long send(long nowMs) {
        if (!waiting.isEmpty() && nowMs >= earliestSendMs) {
            earliestSendMs = nowMs + INTERVAL_MS;
            if (inFlight.isDone()) {
                var commits = waiting.values().stream().limit(RemoteLogCommand.MAX_ITEMS).toList();
                commits.forEach(each -> waiting.remove(each.partition()));
                inFlight =
                        controller
                                .submit(
                                        new RemoteLogCommand.CommitRemoteLog(nodeId, commits),
                                        TIMEOUT)
                                .thenAccept(
                                        outcome ->
                                                LOG.debug(
                                                        "The commit of remote logs ended with {}",
                                                        outcome))
                                .toCompletableFuture();
            }
        }
        return waiting.isEmpty() ? Long.MAX_VALUE : earliestSendMs;
    }
}
