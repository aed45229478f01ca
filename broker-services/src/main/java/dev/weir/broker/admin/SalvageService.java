// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.admin.wire.RemoteReplicaSalvage;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.Failures;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.net.PeerClient;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.ReplicaSalvage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;

/// Recovers a partition whose replicas have all lost files (ADR 0026). It scans the replicas, has
/// one of them rebuild its log from all intact records, and elects that replica as the leader.
///
/// Stateless and thread-safe; never blocks.
public final class SalvageService {

    private static final Logger LOG = LoggerFactory.getLogger(SalvageService.class);

    /// The result or preview of a salvage.
    ///
    /// @param unavailableNodes the replicas that could not be scanned, ascending
    public record Result(SalvagePlan plan, List<Integer> unavailableNodes) {}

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
    public CompletionStage<Result> salvage(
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
        if (state.leader().isPresent()) {
            throw failure(name, "it has a leader, from which its replicas recover automatically");
        }
        var id = new TopicIdPartition(topic.topicId(), key.number());
        IntFunction<ReplicaSalvage> nodes = replicas(id, caller);
        var scans = new TreeMap<Integer, CompletableFuture<Optional<ReplicaSalvage.Scan>>>();
        for (int node : state.replicas()) {
            boolean isFenced = image.brokers().broker(node).map(BrokerState::isFenced).orElse(true);
            scans.put(
                    node,
                    isFenced
                            ? CompletableFuture.completedFuture(Optional.empty())
                            : scan(nodes.apply(node), node, name));
        }
        return CompletableFuture.allOf(scans.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> plan(name, state, scans))
                .thenCompose(
                        result -> {
                            if (!execute) {
                                return CompletableFuture.completedStage(result);
                            }
                            if (!ignoreUnavailable && !result.unavailableNodes().isEmpty()) {
                                throw failure(
                                        name,
                                        "the replicas on nodes "
                                                + result.unavailableNodes()
                                                + " are unavailable and may have more records;"
                                                + " start them, or ignore unavailable replicas");
                            }
                            int leader = result.plan().nodeId();
                            var rebuilt =
                                    nodes.apply(leader)
                                            .rebuild(state.leaderEpoch(), result.plan(), nodes);
                            return electAfter(rebuilt, name, id, leader, caller)
                                    .thenApply(_ -> result);
                        });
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

    private static Result plan(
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
            for (var log : scan.logs()) {
                sources.add(new SalvagePlan.Source(node, isComplete, scan.hasLostData(), log));
            }
        }
        var cause =
                "no available replica has lost files; 'weir explain partition' shows why it has no"
                        + " leader";
        var plan = SalvagePlan.of(sources).orElseThrow(() -> failure(name, cause));
        return new Result(plan, unavailable);
    }

    private CompletionStage<Void> electAfter(
            CompletableFuture<Void> rebuilt,
            String name,
            TopicIdPartition id,
            int leader,
            RequestContext caller) {
        var election =
                new ControllerCommand.ElectLeaders(
                        new TreeSet<>(List.of(id)),
                        ControllerCommand.ElectionKind.UNCLEAN,
                        OptionalInt.of(leader));
        return rebuilt.exceptionally(
                        cause -> {
                            throw failure(name, "node " + leader + ": " + message(cause));
                        })
                .thenCompose(
                        _ -> submitter.submit(election, CommandResult.LeadersElected.class, caller))
                .thenAccept(committed -> requireLeader(name, id, leader, committed.result()));
    }

    /// The election changes nothing if the partition already has a leader. That may be the rebuilt
    /// replica, which the controller can elect as soon as its log is open.
    private void requireLeader(
            String name, TopicIdPartition id, int node, CommandResult.LeadersElected elected) {
        if (!elected.changed().contains(id)
                && metadata.image()
                        .topics()
                        .partition(id)
                        .filter(state -> state.isLedBy(node))
                        .isEmpty()) {
            throw failure(
                    name,
                    "node "
                            + node
                            + " rebuilt its log but was not elected, because another replica became"
                            + " the leader or the partition changed; check it with 'weir explain"
                            + " partition'");
        }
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
