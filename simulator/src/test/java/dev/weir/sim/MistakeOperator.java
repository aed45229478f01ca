// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.log.disk.Disk;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.mistakes.model.StoredRecords;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.ReplicaSalvage;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/// Simulates the human operator who runs `weir` commands in a [MistakeSimulation]. The operator
/// answers yes to every confirmation prompt. However, the operator never runs the commands that
/// discard records or dismiss a report of data loss, because the simulation's checks rely on those
/// records and reports.
///
/// The real commands need files or gRPC, which the simulation lacks. This class therefore
/// reimplements the steps of each command, in the same order.
final class MistakeOperator {
    private static final int STEP_TIMEOUT_MS = 1_000;

    private final MistakeCluster cluster;

    /// The values in the backup, by topic id.
    private final Map<UUID, Set<String>> backup = new HashMap<>();

    /// The values in the replicas that were moved out of their data directories.
    private final Set<String> movedAside = new HashSet<>();

    private Optional<TimelinePosition> backupPosition = Optional.empty();

    MistakeOperator(MistakeCluster cluster) {
        this.cluster = cluster;
    }

    /// Models `weir backup create --prune`, which deletes the topics that the cluster lacks.
    void backUp() {
        var image = cluster.image();
        var relation = backupPosition.map(image::relationTo).orElse(TimelineRelation.UNKNOWN);
        if (relation != TimelineRelation.DESCENDS && relation != TimelineRelation.UNKNOWN) {
            cluster.counters().refusedBackups++;
            return;
        }
        cluster.counters().backups++;
        backupPosition = image.position();
        backup.keySet().retainAll(image.topics().byId().keySet());
        for (var id : cluster.partitions().keySet()) {
            backup.computeIfAbsent(id.topicId(), _ -> new HashSet<>())
                    .addAll(ServedRecords.readFromLeader(cluster, id).values().values());
        }
    }

    /// Returns whether a record is in the backup, or in a replica that was moved aside.
    boolean hasCopy(String value) {
        return movedAside.contains(value)
                || backup.values().stream().anyMatch(values -> values.contains(value));
    }

    /// Moves a replica's directory out of the data directory of a stopped machine.
    void moveAside(MistakeMachine machine, Path directory) {
        var disk = machine.disk();
        movedAside.addAll(StoredRecords.inSegments(disk, directory));
        deleteTree(disk, directory);
        disk.syncDirectory(MistakeMachine.DATA);
    }

    private static void deleteTree(Disk disk, Path path) {
        if (disk.isDirectory(path)) {
            disk.list(path).forEach(entry -> deleteTree(disk, entry));
        }
        disk.delete(path);
    }

    /// Models `weir recover-quorum --execute`, and returns whether it has changed the quorum.
    ///
    /// @param isAfterRollback whether `--after-rollback` is given, which the marker implies
    boolean recoverQuorum(MistakeMachine survivor, boolean isAfterRollback) {
        boolean isRolledBack = isAfterRollback || survivor.hasRollbackMarker();
        boolean isSoleVoter = cluster.quorum().voterIds().equals(List.of(survivor.id()));
        var last = survivor.metadata().orElse(null);
        if (last == null || (isSoleVoter && !isRolledBack)) {
            return false;
        }
        cluster.counters().quorumRecoveries++;
        cluster.counters().rollbackRecoveries += isRolledBack ? 1 : 0;
        cluster.trace(
                survivor + " recovers the quorum" + (isRolledBack ? " after a rollback" : ""));
        survivor.storeMetadata(
                isRolledBack
                        ? RecoveredImage.afterRollback(last, cluster.uuid())
                        : RecoveredImage.of(last, cluster.uuid()));
        cluster.quorum().setVoters(List.of(survivor.id()));
        return true;
    }

    /// Models `weir cluster voters` with the original voters, which needs them all to have joined.
    void restoreVoters() {
        var ids = cluster.plan().voterIds();
        if (cluster.await(
                STEP_TIMEOUT_MS,
                () -> cluster.machines(ids).stream().allMatch(MistakeMachine::isReady))) {
            cluster.quorum().setVoters(ids);
        }
    }

    /// Runs an unclean election or a salvage in the states in which `weir explain` mentions them,
    /// regardless of its warnings.
    ///
    /// @return whether one has succeeded
    boolean followAdvice(TopicIdPartition id) {
        var state = state(id);
        boolean isAhead =
                state.replicas().stream()
                        .anyMatch(node -> has(id, node, PartitionStatus::isAheadOfLeader));
        if ((state.leader().isEmpty() || isAhead)
                && elect(id, ControllerCommand.ElectionKind.UNCLEAN, OptionalInt.empty())) {
            cluster.counters().uncleanElections++;
            return true;
        }
        boolean isCorrupt =
                state(id).isr().stream()
                        .allMatch(node -> has(id, node, PartitionStatus::isCorrupt));
        try {
            if ((state(id).leader().isEmpty() || isCorrupt) && salvage(id)) {
                cluster.counters().salvages++;
                return true;
            }
        } catch (CompletionException e) {
            cluster.trace("the salvage has failed: " + e.getCause());
        }
        return false;
    }

    private PartitionState state(TopicIdPartition id) {
        return cluster.image().topics().partition(id).orElseThrow();
    }

    private boolean has(TopicIdPartition id, int node, Predicate<PartitionStatus> condition) {
        return cluster.registered(cluster.image(), node)
                .flatMap(process -> process.local(id))
                .filter(partition -> condition.test(partition.status()))
                .isPresent();
    }

    private boolean elect(
            TopicIdPartition id, ControllerCommand.ElectionKind kind, OptionalInt salvagedNode) {
        var command =
                new ControllerCommand.ElectLeaders(new TreeSet<>(List.of(id)), kind, salvagedNode);
        var outcome = cluster.run(command);
        cluster.trace(kind + " election of " + cluster.name(id) + ": " + outcome);
        return outcome instanceof CommandOutcome.Committed(CommandResult.LeadersElected result, _)
                && result.changed().contains(id);
    }

    /// Models `SalvageService`. In half of the cases, the operator ignores unavailable replicas.
    private boolean salvage(TopicIdPartition id) {
        var replicas = new TreeMap<Integer, ReplicaSalvage>();
        for (int node : state(id).replicas()) {
            cluster.registered(cluster.image(), node)
                    .filter(MistakeProcess::isLive)
                    .flatMap(process -> process.data().partitions().salvage(id))
                    .ifPresent(replica -> replicas.put(node, replica));
        }
        if ((replicas.size() < state(id).replicas().size() && cluster.engine().chance(500))
                || (state(id).leader().isPresent() && !takeOffline(id, replicas))) {
            return false;
        }
        var state = state(id);
        var sources = new ArrayList<SalvagePlan.Source>();
        replicas.forEach(
                (node, replica) -> {
                    var scan = await(replica.scan());
                    for (var log : scan.logs()) {
                        sources.add(
                                new SalvagePlan.Source(
                                        node, state.isInIsrOrElr(node), scan.hasLostData(), log));
                    }
                });
        var plan = SalvagePlan.of(sources).orElse(null);
        if (plan == null) {
            return false;
        }
        cluster.trace("salvage of " + cluster.name(id) + ": " + plan);
        IntFunction<ReplicaSalvage> nodes = node -> Objects.requireNonNull(replicas.get(node));
        var target = OptionalInt.of(plan.nodeId());
        if (!elect(id, ControllerCommand.ElectionKind.BEFORE_SALVAGE, target)
                || !cluster.await(STEP_TIMEOUT_MS, () -> areCurrent(replicas.keySet()))) {
            return false;
        }
        await(nodes.apply(plan.nodeId()).rebuild(state.leaderEpoch() + 1, plan, nodes));
        return elect(id, ControllerCommand.ElectionKind.UNCLEAN, target);
    }

    /// Returns whether the nodes have applied all metadata. A replica would otherwise block the
    /// simulation's thread until it has applied the epoch that it is given.
    private boolean areCurrent(Set<Integer> nodes) {
        return nodes.stream()
                .allMatch(
                        node ->
                                cluster.registered(cluster.image(), node)
                                        .filter(
                                                it ->
                                                        it.applied().offset()
                                                                == cluster.image().offset())
                                        .isPresent());
    }

    /// Takes the replicas that can lead offline, and then all of them.
    private boolean takeOffline(TopicIdPartition id, SortedMap<Integer, ReplicaSalvage> replicas) {
        var state = state(id);
        if (!areCurrent(replicas.keySet())) {
            return false;
        }
        var steps =
                replicas.entrySet().stream()
                        .filter(replica -> state.isInIsrOrElr(replica.getKey()))
                        .map(replica -> replica.getValue().takeOffline(state.leaderEpoch()))
                        .toArray(CompletableFuture<?>[]::new);
        await(CompletableFuture.allOf(steps));
        if (!cluster.await(
                STEP_TIMEOUT_MS,
                () -> state(id).leader().isEmpty() && areCurrent(replicas.keySet()))) {
            return false;
        }
        int leaderEpoch = state(id).leaderEpoch();
        replicas.values().forEach(replica -> await(replica.takeOffline(leaderEpoch)));
        return true;
    }

    private <T> T await(CompletableFuture<T> step) {
        if (!cluster.await(STEP_TIMEOUT_MS, step::isDone)) {
            throw new CompletionException(new TimeoutException());
        }
        return step.join();
    }
}
