// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Reports the topic defaults in this node's configuration file to the controller, which uses them
/// to initialize the cluster-wide defaults (ADR 0029). The report is retried until it succeeds.
///
/// Thread-safe.
public final class TopicDefaultsReporter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TopicDefaultsReporter.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long RETRY_MS = 2_000;

    private final ControllerGateway controller;
    private final ControllerCommand.ReportFileConfigs report;
    private final AtomicBoolean isStarted = new AtomicBoolean();
    private volatile boolean isClosed;

    /// @param voters the node ids in this node's `quorum.voters`
    /// @param file the topic defaults in this node's file
    public TopicDefaultsReporter(
            ControllerGateway controller,
            int nodeId,
            List<Integer> voters,
            Map<String, String> file) {
        this.controller = controller;
        this.report =
                new ControllerCommand.ReportFileConfigs(
                        nodeId, voters, new TreeMap<>(file), UUID.randomUUID());
    }

    /// Starts reporting if `image` awaits the report. Blocks for the first attempt, at most 5
    /// seconds, so that a node normally serves only after its file has been taken into account.
    public void onImage(ClusterImage image) {
        if (!isStarted.get()
                && TopicDefaults.unreportedBrokers(image).contains(report.nodeId())
                && isStarted.compareAndSet(false, true)) {
            send().completeOnTimeout(null, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
        }
    }

    private CompletableFuture<@Nullable Void> send() {
        return controller
                .submit(report, TIMEOUT)
                .toCompletableFuture()
                .handle(
                        (outcome, failure) -> {
                            if (!(outcome instanceof CommandOutcome.Committed)) {
                                LOG.debug(
                                        "The report of topic defaults will be retried: {}",
                                        outcome,
                                        failure);
                                CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS)
                                        .execute(this::retry);
                            }
                            return null;
                        });
    }

    private void retry() {
        if (!isClosed) {
            var _ = send();
        }
    }

    /// Stops retrying.
    @Override
    public void close() {
        isClosed = true;
    }
}
