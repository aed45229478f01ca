// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.ControllerCommand.ReportReplicaLimit;
import dev.weir.metadata.image.ClusterImage;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tells the controller the maximum number of replicas that this node can host, if the node's
/// registration lacks that limit (ADR 0049).
///
/// A node normally includes the limit when it registers. During a rolling upgrade, it cannot do so
/// while the cluster's feature level (like Kafka's `metadata.version`) is below
/// [dev.weir.common.feature.FeatureLevels#GROWTH_LEVEL]. Once the upgrade is finalized, this class
/// sends the limit, and retries until it appears in the metadata.
///
/// Thread-safe; never blocks.
public final class ReplicaLimitReporter implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long RETRY_MS = 2_000;

    private final ControllerGateway controller;
    private final ReportReplicaLimit report;
    private final Executor retries;
    private final AtomicBoolean isSending = new AtomicBoolean();
    private volatile boolean isNeeded;
    private volatile boolean isClosed;

    public ReplicaLimitReporter(ControllerGateway controller, ReportReplicaLimit report) {
        this(
                controller,
                report,
                CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS));
    }

    /// @param retries runs a task after a delay
    ReplicaLimitReporter(
            ControllerGateway controller, ReportReplicaLimit report, Executor retries) {
        this.controller = controller;
        this.report = report;
        this.retries = retries;
    }

    /// Starts or stops reporting. Must be called with the images in their order.
    public void onImage(ClusterImage image) {
        isNeeded =
                image.featureLevel() >= FeatureLevels.GROWTH_LEVEL
                        && image.brokers()
                                .broker(report.nodeId())
                                .filter(broker -> broker.incarnation().equals(report.incarnation()))
                                .filter(broker -> broker.registration().maxReplicas().isEmpty())
                                .isPresent();
        sendIfNeeded();
    }

    private void sendIfNeeded() {
        if (isNeeded && !isClosed && isSending.compareAndSet(false, true)) {
            var _ =
                    controller
                            .submit(report, TIMEOUT)
                            .whenComplete((_, _) -> retries.execute(this::retry));
        }
    }

    private void retry() {
        isSending.set(false);
        sendIfNeeded();
    }

    /// Stops retrying.
    @Override
    public void close() {
        isClosed = true;
    }
}
