// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health;

import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.health.core.ClusterFacts;
import dev.weir.broker.health.core.ClusterHealth;
import dev.weir.broker.health.core.HealthEvaluator;
import dev.weir.broker.health.core.QuorumHealth;
import dev.weir.broker.health.core.StopAdvice;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.survey.ClusterSurvey;
import dev.weir.broker.survey.Incidents;
import dev.weir.broker.survey.core.NodeReport;
import dev.weir.broker.survey.core.NodeReport.Machine;
import dev.weir.broker.survey.core.Survey;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.turns.StreamTimers;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/// Gathers the facts about the cluster and has [HealthEvaluator] evaluate them, on demand.
///
/// Callers within a second share one survey of the nodes. A result takes milliseconds if all nodes
/// respond, and a few seconds if some do not. Thread-safe; never blocks.
public final class HealthService {

    /// How long this node may take to catch up with the controller's metadata.
    private static final long CATCH_UP_MS = 1_000;

    /// A registered node.
    ///
    /// @param awaySinceMs wall time; empty if it serves, or if that is not known
    /// @param machine empty if it did not respond
    public record Node(
            BrokerState state,
            OptionalLong awaySinceMs,
            boolean isController,
            boolean isVoter,
            int leaderships,
            int replicas,
            StopAdvice stop,
            Optional<Machine> machine) {}

    /// All registered nodes.
    ///
    /// @param atMs wall time of the survey
    public record Nodes(List<Node> nodes, long atMs) {}

    /// A result, and the versions of the facts that it follows from.
    private record Cached<T>(long surveyAtMs, long metadataOffset, T result) {}

    private final MetadataSource metadata;
    private final Access access;
    private final EffectiveConfigs configs;
    private final Incidents incidents;
    private final ClusterSurvey surveys;
    private final boolean hasKafkaGateway;
    private final AtomicReference<@Nullable Cached<ClusterHealth>> health = new AtomicReference<>();
    private final AtomicReference<@Nullable Cached<Nodes>> nodes = new AtomicReference<>();

    /// @param incidents must be subscribed to the metadata
    /// @param hasKafkaGateway whether `kafka.advertised.address` is set
    public HealthService(
            MetadataSource metadata,
            Access access,
            EffectiveConfigs configs,
            Incidents incidents,
            ClusterSurvey surveys,
            boolean hasKafkaGateway) {
        this.metadata = metadata;
        this.access = access;
        this.configs = configs;
        this.incidents = incidents;
        this.surveys = surveys;
        this.hasKafkaGateway = hasKafkaGateway;
    }

    /// Evaluates the cluster's health for a client.
    ///
    /// @throws dev.weir.broker.error.ApiException if the caller may not describe the cluster
    public CompletionStage<ClusterHealth> health(Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return evaluate();
    }

    /// Evaluates the cluster's health for this node's own metrics.
    public CompletableFuture<ClusterHealth> evaluate() {
        return survey().thenApply(survey -> cached(health, survey, HealthEvaluator::evaluate));
    }

    /// Describes each node, and whether it may be stopped.
    ///
    /// @throws dev.weir.broker.error.ApiException if the caller may not describe the cluster
    public CompletionStage<Nodes> nodes(Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return survey().thenApply(survey -> cached(nodes, survey, this::describe));
    }

    private CompletableFuture<Survey> survey() {
        return surveys.current()
                .thenCompose(
                        survey -> {
                            long offset =
                                    QuorumHealth.of(survey, incidents.image())
                                            .map(QuorumHealth::metadataOffset)
                                            .orElse(0L);
                            var caughtUp = new CompletableFuture<Survey>();
                            awaitMetadata(
                                    offset,
                                    StreamTimers.nowMs() + CATCH_UP_MS,
                                    () -> caughtUp.complete(survey));
                            return caughtUp;
                        });
    }

    /// Polls instead of waiting for the image, so that nothing accumulates on a node that is cut
    /// off and the evaluation does not run on the thread that applies metadata.
    private void awaitMetadata(long offset, long deadlineMs, Runnable then) {
        if (incidents.image().offset() >= offset || StreamTimers.nowMs() >= deadlineMs) {
            then.run();
        } else {
            CompletableFuture.delayedExecutor(CATCH_UP_MS / 50, TimeUnit.MILLISECONDS)
                    .execute(() -> awaitMetadata(offset, deadlineMs, then));
        }
    }

    private <T> T cached(
            AtomicReference<@Nullable Cached<T>> cache,
            Survey survey,
            Function<ClusterFacts, T> evaluation) {
        var image = incidents.image();
        var known = cache.get();
        if (known == null
                || known.surveyAtMs != survey.atMs()
                || known.metadataOffset != image.offset()) {
            known =
                    new Cached<>(
                            survey.atMs(), image.offset(), evaluation.apply(facts(survey, image)));
            cache.set(known);
        }
        return known.result;
    }

    private ClusterFacts facts(Survey survey, ClusterImage image) {
        var fencedSinceMs = new HashMap<Integer, Long>();
        for (var broker : image.brokers().all()) {
            incidents
                    .awaySince(broker.nodeId())
                    .ifPresent(ms -> fencedSinceMs.put(broker.nodeId(), ms));
        }
        var status = metadata.status();
        return new ClusterFacts(
                status.nodeId(),
                image,
                configs.resolver(image),
                status.leaderId(),
                new TreeMap<>(incidents.partitions()),
                fencedSinceMs,
                survey,
                surveys.trends(),
                hasKafkaGateway);
    }

    private Nodes describe(ClusterFacts facts) {
        var leaderships = new HashMap<Integer, Integer>();
        var replicas = new HashMap<Integer, Integer>();
        for (var topic : facts.image().topics().all()) {
            for (var partition : topic.partitions()) {
                partition.leader().ifPresent(id -> leaderships.merge(id, 1, Integer::sum));
                partition.replicas().forEach(id -> replicas.merge(id, 1, Integer::sum));
            }
        }
        var voters = metadata.status().voters().stream().map(voter -> voter.nodeId()).toList();
        var described = new ArrayList<Node>();
        for (var broker : facts.image().brokers().all()) {
            int id = broker.nodeId();
            described.add(
                    new Node(
                            broker,
                            incidents.awaySince(id),
                            facts.leaderId().equals(OptionalInt.of(id)),
                            voters.contains(id),
                            leaderships.getOrDefault(id, 0),
                            replicas.getOrDefault(id, 0),
                            StopAdvice.of(id, facts),
                            Optional.ofNullable(facts.survey().nodes().get(id))
                                    .map(NodeReport::machine)));
        }
        return new Nodes(List.copyOf(described), facts.survey().atMs());
    }
}
