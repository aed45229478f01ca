// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFacts;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth;
import dev.weir.broker.operations.diagnostics.health.core.HealthEvaluator;
import dev.weir.broker.operations.diagnostics.health.core.QuorumHealth;
import dev.weir.broker.operations.diagnostics.health.core.SafeToStopResult;
import dev.weir.broker.operations.diagnostics.health.core.StopRisk;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusCollector;
import dev.weir.broker.operations.diagnostics.status.OutageStartTracker;
import dev.weir.broker.operations.diagnostics.status.ResultCache;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.ProcessInfo;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.metadata.config.LeaderBalanceConfig;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Reports the health of the cluster on demand, by collecting metadata and node status reports and
/// passing them to [HealthEvaluator].
///
/// Calls within one second share one round of status requests to the nodes. A result takes
/// milliseconds if all nodes respond, and a few seconds if some do not. Thread-safe; never blocks.
public final class HealthService {

    /// How long this node may take to catch up with the controller's metadata.
    private static final long CATCH_UP_TIMEOUT_MS = 1_000;

    /// A registered node.
    ///
    /// @param fencedSinceMs the wall-clock time at which it was fenced; empty if it is not fenced
    ///   or the time is unknown
    /// @param movableLeaderships how many of its leaderships another in-sync replica could take now
    /// @param process empty if it did not respond
    public record Node(
            BrokerRegistration registration,
            boolean isFenced,
            BrokerMembership membership,
            OptionalLong fencedSinceMs,
            boolean isController,
            boolean isVoter,
            boolean isDrained,
            int leaderships,
            int movableLeaderships,
            int replicas,
            SafeToStopResult stopAdvice,
            StopRisk stopRisk,
            Optional<ProcessInfo> process) {}

    /// All registered nodes.
    ///
    /// @param atMs the wall-clock time at which their status was collected
    public record NodeList(List<Node> nodes, long atMs) {}

    /// The versions of the inputs that a result is computed from.
    private record Inputs(long collectedAtMs, long metadataOffset) {}

    private final MetadataSource metadata;
    private final AccessControl access;
    private final EffectiveConfigs configs;
    private final OutageStartTracker incidents;
    private final ClusterStatusCollector collector;
    private final boolean hasKafkaGateway;
    private final Predicate<BrokerRegistration> isUnlisted;
    private final ResultCache<Inputs, ClusterHealth> health = new ResultCache<>();
    private final ResultCache<Inputs, NodeList> nodes = new ResultCache<>();

    /// @param incidents must be subscribed to the metadata
    /// @param hasKafkaGateway whether `kafka.advertised.address` is set
    /// @param isUnlisted tests whether this node has a static configuration that omits a node
    public HealthService(
            MetadataSource metadata,
            AccessControl access,
            EffectiveConfigs configs,
            OutageStartTracker incidents,
            ClusterStatusCollector collector,
            boolean hasKafkaGateway,
            Predicate<BrokerRegistration> isUnlisted) {
        this.metadata = metadata;
        this.access = access;
        this.configs = configs;
        this.incidents = incidents;
        this.collector = collector;
        this.hasKafkaGateway = hasKafkaGateway;
        this.isUnlisted = isUnlisted;
    }

    /// Evaluates the cluster's health for a client. The status covers the whole cluster, but the
    /// findings name only the topics and groups that the caller may describe.
    ///
    /// @throws dev.weir.broker.foundation.error.ApiException if the caller may not describe the
    ///   cluster
    public CompletionStage<ClusterHealth> health(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return evaluate(health, access.visibility(caller), HealthEvaluator::evaluate);
    }

    /// Evaluates the cluster's health for this node's own metrics.
    public CompletableFuture<ClusterHealth> evaluate() {
        return evaluate(health, Visibility.ALL, HealthEvaluator::evaluate);
    }

    /// Describes each node, and whether it may be stopped.
    ///
    /// @throws dev.weir.broker.foundation.error.ApiException if the caller may not describe the
    ///   cluster
    public CompletionStage<NodeList> nodes(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return evaluate(nodes, access.visibility(caller), this::describe);
    }

    private CompletableFuture<ClusterStatus> collectStatus() {
        return collector
                .current()
                .thenCompose(
                        clusterStatus -> {
                            long offset =
                                    QuorumHealth.of(clusterStatus, incidents.image())
                                            .map(QuorumHealth::metadataOffset)
                                            .orElse(0L);
                            var caughtUp = new CompletableFuture<ClusterStatus>();
                            awaitMetadata(
                                    offset,
                                    Clock.SYSTEM.monotonicMs() + CATCH_UP_TIMEOUT_MS,
                                    () -> caughtUp.complete(clusterStatus));
                            return caughtUp;
                        });
    }

    /// Polls instead of waiting for the image, so that nothing accumulates on a node that is cut
    /// off and the evaluation does not run on the thread that applies metadata.
    private void awaitMetadata(long offset, long deadlineMs, Runnable callback) {
        if (incidents.image().offset() >= offset || Clock.SYSTEM.monotonicMs() >= deadlineMs) {
            callback.run();
        } else {
            CompletableFuture.delayedExecutor(CATCH_UP_TIMEOUT_MS / 50, TimeUnit.MILLISECONDS)
                    .execute(() -> awaitMetadata(offset, deadlineMs, callback));
        }
    }

    private <T> CompletableFuture<T> evaluate(
            ResultCache<Inputs, T> cache,
            Visibility visibility,
            Function<ClusterFacts, T> evaluation) {
        return collectStatus()
                .thenApply(
                        status -> {
                            var image = incidents.image();
                            var key = new Inputs(status.atMs(), image.offset());
                            Function<Visibility, T> query =
                                    visible -> evaluation.apply(facts(status, image, visible));
                            return cache.get(key, visibility)
                                    .orElseGet(() -> cache.compute(key, visibility, query));
                        });
    }

    private ClusterFacts facts(
            ClusterStatus clusterStatus, ClusterImage image, Visibility visibility) {
        var fencedSinceMs = new HashMap<Integer, Long>();
        for (var broker : image.brokers().all()) {
            incidents
                    .fencedSince(broker.nodeId())
                    .ifPresent(ms -> fencedSinceMs.put(broker.nodeId(), ms));
        }
        var status = metadata.status();
        return new ClusterFacts(
                status.nodeId(),
                image,
                configs.resolver(image),
                status.leaderId(),
                incidents.unhealthyPartitions(),
                fencedSinceMs,
                clusterStatus,
                collector.trends(),
                hasKafkaGateway,
                image.brokers().all().stream()
                        .filter(broker -> isUnlisted.test(broker.registration()))
                        .map(BrokerState::nodeId)
                        .toList(),
                visibility);
    }

    private NodeList describe(ClusterFacts facts) {
        var leaderships = new HashMap<Integer, Integer>();
        var movable = new HashMap<Integer, Integer>();
        var replicas = new HashMap<Integer, Integer>();
        var candidates =
                facts.image().brokers().all().stream()
                        .filter(broker -> !broker.isFenced())
                        .map(BrokerState::nodeId)
                        .filter(id -> LeaderBalanceConfig.acceptsLeadership(facts.image(), id))
                        .collect(Collectors.toSet());
        for (var topic : facts.image().topics().all()) {
            for (var partition : topic.partitions()) {
                partition
                        .leader()
                        .ifPresent(
                                id -> {
                                    leaderships.merge(id, 1, Integer::sum);
                                    if (partition.isr().stream()
                                            .anyMatch(
                                                    other ->
                                                            other != id
                                                                    && candidates.contains(
                                                                            other))) {
                                        movable.merge(id, 1, Integer::sum);
                                    }
                                });
                partition.replicas().forEach(id -> replicas.merge(id, 1, Integer::sum));
            }
        }
        var voters = metadata.status().voters().stream().map(voter -> voter.nodeId()).toList();
        var described = new ArrayList<Node>();
        for (var broker : facts.image().brokers().all()) {
            int id = broker.nodeId();
            described.add(
                    new Node(
                            broker.registration(),
                            broker.isFenced(),
                            facts.image().brokers().membership(id),
                            incidents.fencedSince(id),
                            facts.leaderId().equals(OptionalInt.of(id)),
                            voters.contains(id),
                            LeaderBalanceConfig.isDrained(facts.image().configs(), id),
                            leaderships.getOrDefault(id, 0),
                            movable.getOrDefault(id, 0),
                            replicas.getOrDefault(id, 0),
                            SafeToStopResult.of(id, facts),
                            StopRisk.of(id, facts),
                            Optional.ofNullable(facts.clusterStatus().nodes().get(id))
                                    .map(NodeReport::process)));
        }
        return new NodeList(List.copyOf(described), facts.clusterStatus().atMs());
    }
}
