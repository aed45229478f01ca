// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// The cases that [MistakeChecker] ignores, because they are beyond the guarantees of ADR 0046.
///
/// - Two members lose the same record, each without a trace or in a torn tail. Comparing their logs
///   does not reveal that, so a third one may truncate it.
/// - One of the two last members has a torn tail, and the other cannot open its log. The partition
///   then waits for an operator.
final class MistakeExemptions {
    private final MistakeCluster cluster;
    private final MistakeWorkload workload;

    /// The machines that may have lost records without a trace since they last opened their logs.
    private final Set<MistakeMachine> suspects = new HashSet<>();

    /// By record, the members that have lost it without a trace or in a torn tail.
    private final Map<String, Set<Integer>> losses = new HashMap<>();

    MistakeExemptions(MistakeCluster cluster, MistakeWorkload workload) {
        this.cluster = cluster;
        this.workload = workload;
    }

    /// Records that a machine was restored, or has lost a segment or a sidecar.
    void onUntraceableDamage(MistakeMachine machine) {
        suspects.add(machine);
    }

    /// Records that a process has applied its first image.
    void onLogsOpened(MistakeProcess process) {
        var machine = process.machine();
        boolean isSuspect = suspects.remove(machine);
        var topics = process.applied().topics();
        var candidates = new HashMap<>(workload.expected());
        candidates.values().removeIf(id -> !isSuspect && !hasTornTail(process, id));
        candidates
                .values()
                .removeIf(
                        id ->
                                topics.partition(id).stream()
                                        .noneMatch(state -> state.isInIsrOrElr(machine.id())));
        if (candidates.isEmpty()) {
            return;
        }
        candidates.keySet().removeAll(StoredRecords.on(machine.disk()));
        for (var value : candidates.keySet()) {
            losses.computeIfAbsent(value, _ -> new HashSet<>()).add(machine.id());
        }
    }

    private static boolean hasTornTail(MistakeProcess process, TopicIdPartition id) {
        return hasFault(process, id, PartitionStatus.Fault.TORN_TAIL)
                || process.applied().topics().partition(id).stream()
                        .anyMatch(state -> state.tornTails().contains(process.machine().id()));
    }

    private static boolean hasFault(
            MistakeProcess process, TopicIdPartition id, PartitionStatus.Fault fault) {
        return process.data()
                .partitions()
                .find(id)
                .flatMap(Partition::fault)
                .equals(Optional.of(fault));
    }

    /// Returns whether Weir may lose a record.
    boolean mayBeLost(String value) {
        return losses.getOrDefault(value, Set.of()).size() >= 2;
    }

    /// Returns whether a record's partition may wait for an operator although only one node was
    /// damaged.
    boolean mayNeedOperator(String value) {
        var id = Objects.requireNonNull(workload.expected().get(value));
        var state = cluster.image().topics().partition(id).orElse(null);
        return state != null
                && state.leader().isEmpty()
                && state.isr().size() + state.elr().size() == 2
                && !state.tornTails().isEmpty()
                && cluster.processes().stream()
                        .anyMatch(process -> hasFault(process, id, PartitionStatus.Fault.LOST));
    }
}
