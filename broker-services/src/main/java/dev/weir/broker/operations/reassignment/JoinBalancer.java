// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.reassignment.core.ClusterUsage;
import dev.weir.broker.operations.reassignment.core.JoinBalancePolicy;
import dev.weir.broker.operations.reassignment.core.JoinBalancePolicy.Decision;
import dev.weir.broker.operations.reassignment.core.PlacementPlan;
import dev.weir.broker.operations.reassignment.core.ReassignmentPlanner;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments.Origin;
import dev.weir.metadata.controller.core.ControllerCommand.MembershipChange;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Rebalances replicas automatically after new nodes have joined the cluster. It periodically asks
/// [JoinBalancePolicy] what to do, but only while a live new node is waiting for the rebalance.
///
/// Every node runs an instance, but only the instance on the active controller acts. The waiting
/// nodes are recorded in the cluster metadata, so the next controller continues the work after a
/// failover.
///
/// Thread-safe. At most one periodic check is scheduled or running at a time, and only that check
/// accesses the unsynchronized fields.
public final class JoinBalancer implements ImageListener {
    private static final Logger LOG = LoggerFactory.getLogger(JoinBalancer.class);
    private static final long CHECK_INTERVAL_MS = 1_000;
    private static final long RETRY_INTERVAL_MS = 10_000;

    private final MetadataSource metadata;
    private final ReassignmentCommands commands;
    private final ClusterUsageCollector collector;
    private final Scheduler timers;
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private final JoinBalancePolicy policy = new JoinBalancePolicy();
    private String loggedCondition = "";

    /// Creates a balancer, which the caller must subscribe to metadata changes.
    public JoinBalancer(
            CommandSubmitter submitter, ClusterUsageCollector collector, Scheduler timers) {
        this.metadata = submitter.metadata();
        this.commands =
                new ReassignmentCommands(
                        submitter, collector.executor(), Optional.empty(), Visibility.ALL);
        this.collector = collector;
        this.timers = timers;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        scheduleIfNeeded(image, CHECK_INTERVAL_MS);
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        scheduleIfNeeded(image, CHECK_INTERVAL_MS);
    }

    private void scheduleIfNeeded(ClusterImage image, long delayMs) {
        if (!JoinBalancePolicy.joiningNodes(image.brokers()).isEmpty()
                && isChecking.compareAndSet(false, true)) {
            try {
                var _ = timers.schedule(delayMs, this::startCheck);
            } catch (RejectedExecutionException closing) {
                LOG.debug("The automatic balance ends because the node is shutting down", closing);
            }
        }
    }

    private void startCheck() {
        // Starting from a completed stage turns a full executor into a failure of the result.
        var _ =
                CompletableFuture.completedFuture(metadata.image())
                        .thenComposeAsync(this::check, collector.executor())
                        .whenComplete((_, failure) -> afterCheck(failure));
    }

    private void afterCheck(@Nullable Throwable failure) {
        if (failure != null) {
            LOG.warn("The automatic balance failed and will be retried: {}", failure.getMessage());
        }
        isChecking.set(false);
        scheduleIfNeeded(metadata.image(), failure == null ? CHECK_INTERVAL_MS : RETRY_INTERVAL_MS);
    }

    private CompletionStage<Long> check(ClusterImage image) {
        var joining = JoinBalancePolicy.joiningNodes(image.brokers());
        if (joining.isEmpty() || !metadata.status().isActiveController()) {
            policy.reset();
            return CompletableFuture.completedStage(image.offset());
        }
        boolean hasUnhealthyPartitions = !collector.outages().unhealthyPartitions().isEmpty();
        return switch (policy.decide(image, hasUnhealthyPartitions, Clock.SYSTEM.monotonicMs())) {
            case Decision.Wait(var waitingFor) -> {
                logWaiting(joining, waitingFor);
                yield CompletableFuture.completedStage(image.offset());
            }
            case Decision.Skip(var nodes) -> finishJoin(nodes, image.offset());
            case Decision.Balance(var nodes) ->
                    commands.latestImage()
                            .thenCompose(latest -> collector.collectAll(latest, Visibility.ALL))
                            .thenCompose(usage -> balance(usage, nodes));
        };
    }

    private CompletionStage<Long> balance(ClusterUsage usage, List<Integer> nodes) {
        // No operator reviews this plan, so it must not skip the check of the new nodes' disk
        // space.
        if (!usage.nodes().keySet().containsAll(nodes)) {
            logWaiting(nodes, "a report of their disk space");
            return CompletableFuture.completedStage(usage.image().offset());
        }
        var plan = ReassignmentPlanner.balanceAutomatically(usage);
        return commands.execute(plan, Origin.BALANCE, false)
                .thenCompose(
                        offset -> {
                            logStarted(nodes, plan);
                            return finishJoin(nodes, offset);
                        });
    }

    private static void logStarted(List<Integer> nodes, PlacementPlan plan) {
        LOG.atInfo()
                .addKeyValue("partitions", plan.partitions().size())
                .addKeyValue("bytes", plan.totalBytes())
                .log("Started the automatic balance for {}", DisplayText.nodes(nodes));
        plan.warnings().forEach(warning -> LOG.warn("Automatic balance: {}", warning));
    }

    private CompletionStage<Long> finishJoin(List<Integer> nodes, long offset) {
        var change = MembershipChange.FINISH_JOIN;
        CompletionStage<Long> stage = CompletableFuture.completedStage(offset);
        for (int node : nodes) {
            stage = stage.thenCompose(_ -> commands.changeMembership(node, change, false));
        }
        return stage;
    }

    private void logWaiting(List<Integer> nodes, String waitingFor) {
        var condition = DisplayText.nodes(nodes) + " is waiting for " + waitingFor;
        if (!condition.equals(loggedCondition)) {
            loggedCondition = condition;
            LOG.info("The automatic balance for {}", condition);
        }
    }
}
