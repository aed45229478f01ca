// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.model.SalvageOutcome;
import dev.weir.broker.service.admin.wire.RemoteReplicaSalvage;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.time.Clock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;

/// Recovers a partition whose replicas have all lost files (ADR 0026). It scans the replicas,
/// records the possible loss in the metadata, has one replica rebuild its log from all intact
/// records, and elects that replica as the leader.
///
/// A partition that has a leader is salvaged only if all its in-sync replicas are corrupt. Its
/// replicas are then taken offline first.
///
/// Stateless and thread-safe; never blocks.
public final class SalvageService {

    private static final Logger LOG = LoggerFactory.getLogger(SalvageService.class);

    /// How long the controller may take to react to replicas that were taken offline.
    private static final long RESIGNATION_TIMEOUT_MS = 30_000;

    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;
    private final int nodeId;
    private final PeerClient peers;
    private final Function<TopicIdPartition, Optional<ReplicaSalvage>> localReplicas;

    /// @param nodeId the id of this node
    /// @param localReplicas looks up a replica on this node
    public SalvageService(
            int nodeId,
            AccessControl access,
            CommandSubmitter submitter,
            PeerClient peers,
            Function<TopicIdPartition, Optional<ReplicaSalvage>> localReplicas) {
        this.nodeId = nodeId;
        this.peers = peers;
        this.localReplicas = localReplicas;
        this.metadata = submitter.metadata();
        this.access = access;
        this.submitter = submitter;
    }

    /// Plans a salvage and, if `execute` is set, carries it out. Takes as long as reading the whole
    /// partition.
    ///
    /// @param ignoreUnavailable whether to execute even if a replica could not be scanned
    /// @return a stage that fails with an [ApiException], which this method may also throw directly
    public CompletionStage<SalvageOutcome> salvage(
            RequestedPartition key,
            boolean execute,
            boolean ignoreUnavailable,
            RequestContext caller) {
        var image = metadata.image();
        var topic = authorize(image, key.topic(), caller);
        var name = topic.name() + "-" + key.number();
        if (key.number() < 0 || key.number() >= topic.partitions().size()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                            "partition " + name + " does not exist"));
        }
        var state = topic.partitions().get(key.number());
        var id = new TopicIdPartition(topic.topicId(), key.number());
        var run = new Run(name, id, replicas(id, caller), ignoreUnavailable, caller);
        if (state.leader().isEmpty()) {
            return execute ? run.execute(state) : run.plan(state);
        }
        var preview = run.requireCorruptIsr(state).thenCompose(_ -> run.plan(state));
        return execute
                ? preview.thenApply(run::requireAvailable)
                        .thenCompose(result -> run.takeOffline(state, result.unavailableNodes()))
                        .thenCompose(run::execute)
                : preview;
    }

    /// The steps of one salvage.
    private final class Run {
        private final String name;
        private final TopicIdPartition id;
        private final IntFunction<ReplicaSalvage> nodes;
        private final boolean ignoreUnavailable;
        private final RequestContext caller;

        Run(
                String name,
                TopicIdPartition id,
                IntFunction<ReplicaSalvage> nodes,
                boolean ignoreUnavailable,
                RequestContext caller) {
            this.name = name;
            this.id = id;
            this.nodes = nodes;
            this.ignoreUnavailable = ignoreUnavailable;
            this.caller = caller;
        }

        /// Asks all running replicas, so that a node that does not know these steps fails the
        /// salvage before it has changed anything.
        CompletableFuture<Void> requireCorruptIsr(PartitionState state) {
            var running =
                    state.replicas().stream()
                            .filter(node -> state.isr().contains(node) || !isFenced(node))
                            .toList();
            Set<Integer> corrupt = ConcurrentHashMap.newKeySet();
            return onEach(
                            running,
                            node ->
                                    nodes.apply(node)
                                            .isCorrupt()
                                            .thenAccept(
                                                    isCorrupt -> {
                                                        if (isCorrupt) {
                                                            corrupt.add(node);
                                                        }
                                                    }))
                    .thenRun(
                            () -> {
                                if (!corrupt.containsAll(state.isr())) {
                                    throw failure(
                                            name,
                                            "it has a leader and an in-sync replica without known"
                                                    + " corruption, from which its replicas recover"
                                                    + " automatically");
                                }
                            });
        }

        CompletableFuture<SalvageOutcome> plan(PartitionState state) {
            var scans = new TreeMap<Integer, CompletableFuture<Optional<ReplicaSalvage.Scan>>>();
            for (int node : state.replicas()) {
                scans.put(
                        node,
                        isFenced(node)
                                ? CompletableFuture.completedFuture(Optional.empty())
                                : scan(nodes.apply(node), node, name));
            }
            return CompletableFuture.allOf(scans.values().toArray(CompletableFuture<?>[]::new))
                    .thenApply(_ -> SalvageService.plan(name, state, scans));
        }

        SalvageOutcome requireAvailable(SalvageOutcome result) {
            if (!ignoreUnavailable && !result.unavailableNodes().isEmpty()) {
                throw failure(
                        name,
                        "the replicas on nodes "
                                + result.unavailableNodes()
                                + " are unavailable and may have more records;"
                                + " start them, or ignore unavailable replicas");
            }
            return result;
        }

        /// Takes the replicas that can lead offline, and then all of them: while the partition has
        /// a leader, a replica that is taken offline just starts a new copy.
        ///
        /// @return the state without a leader
        CompletableFuture<PartitionState> takeOffline(
                PartitionState state, List<Integer> unavailable) {
            var available =
                    state.replicas().stream().filter(node -> !unavailable.contains(node)).toList();
            var electable =
                    available.stream()
                            .filter(
                                    node ->
                                            state.isr().contains(node)
                                                    || state.elr().contains(node))
                            .toList();
            return takeOffline(electable, state.leaderEpoch())
                    .thenCompose(
                            _ ->
                                    awaitNoLeader(
                                            metadata.image(),
                                            Clock.SYSTEM.monotonicMs() + RESIGNATION_TIMEOUT_MS))
                    .thenCompose(
                            next ->
                                    takeOffline(available, next.leaderEpoch())
                                            .thenApply(_ -> next));
        }

        private CompletableFuture<Void> takeOffline(List<Integer> replicas, int leaderEpoch) {
            return onEach(replicas, node -> nodes.apply(node).takeOffline(leaderEpoch));
        }

        private CompletableFuture<PartitionState> awaitNoLeader(
                ClusterImage image, long deadlineMs) {
            var state =
                    image.topics()
                            .partition(id)
                            .orElseThrow(() -> failure(name, "its topic was deleted"));
            if (state.leader().isEmpty()) {
                return CompletableFuture.completedFuture(state);
            }
            return metadata.imageAtLeast(image.offset() + 1)
                    .toCompletableFuture()
                    .copy()
                    .orTimeout(deadlineMs - Clock.SYSTEM.monotonicMs(), TimeUnit.MILLISECONDS)
                    .exceptionally(
                            _ -> {
                                throw failure(
                                        name,
                                        "its replicas were taken offline, but it still has a"
                                                + " leader; check the controller with 'weir cluster"
                                                + " health', and run the salvage again");
                            })
                    .thenCompose(next -> awaitNoLeader(next, deadlineMs));
        }

        CompletableFuture<SalvageOutcome> execute(PartitionState state) {
            return plan(state)
                    .thenApply(this::requireAvailable)
                    .thenCompose(result -> execute(result.plan(), state).thenApply(_ -> result));
        }

        private CompletionStage<Void> execute(SalvagePlan plan, PartitionState scanned) {
            int node = plan.nodeId();
            return recordLoss(node, scanned)
                    .thenCompose(
                            epoch ->
                                    onEach(
                                            List.of(node),
                                            _ -> nodes.apply(node).rebuild(epoch, plan, nodes)))
                    .thenCompose(_ -> submit(ElectionKind.UNCLEAN, node))
                    .thenAccept(isChanged -> requireLeader(node, isChanged));
        }

        /// Records the possible loss in the metadata, so that it is known even if the salvage ends
        /// right after the rebuild.
        ///
        /// @return the leader epoch that the partition has unless it changed since the scan
        private CompletionStage<Integer> recordLoss(int node, PartitionState scanned) {
            return submit(ElectionKind.BEFORE_SALVAGE, node)
                    .thenApply(
                            isChanged -> {
                                if (!isChanged) {
                                    throw failure(
                                            name,
                                            "it got a leader or changed during the scan; check it"
                                                    + " with 'weir explain partition'");
                                }
                                return scanned.leaderEpoch() + 1;
                            });
        }

        /// Returns whether the command changed the partition.
        private CompletionStage<Boolean> submit(ElectionKind kind, int node) {
            var command =
                    new ControllerCommand.ElectLeaders(
                            new TreeSet<>(List.of(id)), kind, OptionalInt.of(node));
            return submitter
                    .submit(command, CommandResult.LeadersElected.class, caller)
                    .thenApply(committed -> committed.result().changed().contains(id));
        }

        /// The election changes nothing if the partition already has a leader. That may be the
        /// rebuilt replica, which the controller can elect as soon as its log is open.
        private void requireLeader(int node, boolean isElected) {
            var state = metadata.image().topics().partition(id);
            if (!isElected && state.filter(it -> it.isLedBy(node)).isEmpty()) {
                throw failure(
                        name,
                        "node "
                                + node
                                + " rebuilt its log but was not elected, because another replica"
                                + " became the leader or the partition changed; check it with"
                                + " 'weir explain partition'");
            }
        }

        /// Runs a step on replicas in parallel, and names the node in a failure.
        private CompletableFuture<Void> onEach(
                List<Integer> replicas, IntFunction<CompletableFuture<Void>> step) {
            var steps = new ArrayList<CompletableFuture<Void>>();
            for (int node : replicas) {
                steps.add(
                        step.apply(node)
                                .exceptionally(
                                        cause -> {
                                            throw failure(
                                                    name, "node " + node + ": " + message(cause));
                                        }));
            }
            return CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new));
        }
    }

    private boolean isFenced(int node) {
        return metadata.image().brokers().broker(node).map(BrokerState::isFenced).orElse(true);
    }

    /// Runs one step of another node's salvage on this node's replica.
    ///
    /// @param step receives the replica, and a lookup of the partition's replicas by node id
    /// @return fails with `SALVAGE_FAILED` if the step fails
    public <T> CompletableFuture<T> onLocalReplica(
            TopicIdPartition id,
            RequestContext caller,
            BiFunction<ReplicaSalvage, IntFunction<ReplicaSalvage>, CompletableFuture<T>> step) {
        authorize(metadata.image(), new RequestedTopic.ById(id.topicId()), caller);
        var replica =
                localReplicas
                        .apply(id)
                        .orElseThrow(
                                () -> failure("the replica is not in any usable data directory"));
        return step.apply(replica, replicas(id, caller))
                .exceptionally(
                        cause -> {
                            throw failure(message(cause));
                        });
    }

    private TopicImage authorize(ClusterImage image, RequestedTopic key, RequestContext caller) {
        access.requireOperate(caller);
        // Resolve and authorize separately, because internal topics cannot be altered but can be
        // salvaged.
        var topic = access.resolveTopic(image, key, caller, Operation.DESCRIBE);
        access.requireTopic(caller, Operation.ALTER, topic.name());
        return topic;
    }

    private IntFunction<ReplicaSalvage> replicas(TopicIdPartition id, RequestContext caller) {
        return node ->
                Optional.of(id)
                        .filter(_ -> node == nodeId)
                        .flatMap(localReplicas)
                        .orElseGet(() -> new RemoteReplicaSalvage(peers, node, id, caller));
    }

    private static CompletableFuture<Optional<ReplicaSalvage.Scan>> scan(
            ReplicaSalvage replica, int node, String name) {
        return replica.scan()
                .thenApply(Optional::of)
                .exceptionally(
                        cause -> {
                            LOG.warn(
                                    "Failed to scan the replica of {} on node {}: {}",
                                    name,
                                    node,
                                    message(cause));
                            return Optional.empty();
                        });
    }

    private static SalvageOutcome plan(
            String name,
            PartitionState state,
            Map<Integer, CompletableFuture<Optional<ReplicaSalvage.Scan>>> scans) {
        var sources = new ArrayList<SalvagePlan.Source>();
        var unavailable = new ArrayList<Integer>();
        for (var response : scans.entrySet()) {
            int node = response.getKey();
            var scan = response.getValue().join().orElse(null);
            if (scan == null) {
                unavailable.add(node);
                continue;
            }
            boolean isComplete = state.isr().contains(node) || state.elr().contains(node);
            // In the preview for a partition with a leader, no replica is offline yet.
            boolean mayRebuild = scan.hasLostData() || state.leader().isPresent();
            for (var log : scan.logs()) {
                sources.add(new SalvagePlan.Source(node, isComplete, mayRebuild, log));
            }
        }
        var cause =
                "no available replica has lost files; 'weir explain partition' shows why it has no"
                        + " leader";
        var plan = SalvagePlan.of(sources).orElseThrow(() -> failure(name, cause));
        return new SalvageOutcome(plan, unavailable);
    }

    private static String message(Throwable failure) {
        return String.valueOf(Failures.unwrap(failure).getMessage());
    }

    private static ApiException failure(String name, String cause) {
        return failure("cannot salvage " + name + ": " + cause);
    }

    private static ApiException failure(String message) {
        return new ApiException(ApiError.of(ErrorReason.SALVAGE_FAILED, message));
    }
}
