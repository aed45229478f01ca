// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.controller.core.ReassignmentStage;
import dev.weir.metadata.record.PartitionState;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The progress of a set of unfinished reassignments, and the condition that each one waits for.
/// Immutable.
///
/// @param partitions the progress of each partition, sorted by [State], topic name and partition
///   number
/// @param remainingMs the estimated time until all reassignments are complete. There is no estimate
///   if a reassignment is blocked or waits for a replica to be checked for corruption. There is
///   also none if the partitions that wait to be copied grow much faster than the replication
///   throttle's rate.
public record ReassignmentReport(List<Entry> partitions, OptionalLong remainingMs) {
    /// The report without reassignments.
    public static final ReassignmentReport EMPTY =
            new ReassignmentReport(List.of(), OptionalLong.of(0));

    public ReassignmentReport {
        partitions = List.copyOf(partitions);
    }

    /// The state of a reassignment, in the order in which the states are listed.
    public enum State {
        /// The new replicas are catching up, or the only one that stays is being verified.
        COPYING,
        /// The reassignment cannot finish until a node returns or an operator intervenes.
        BLOCKED,
        /// The target nodes are receiving other partitions first.
        QUEUED
    }

    /// The reassignment of one partition.
    ///
    /// @param topic empty if the topic is hidden from the caller
    /// @param measuredTotalBytes the size of all its new replicas when they are complete
    /// @param waitingFor a phrase that can follow "waiting for"
    public record Entry(
            TopicIdPartition id,
            String topic,
            List<Integer> original,
            List<Integer> target,
            State state,
            Measurement measuredTotalBytes,
            Measurement measuredCopiedBytes,
            String waitingFor) {
        public long totalBytes() {
            return measuredTotalBytes.value();
        }

        public long copiedBytes() {
            return measuredCopiedBytes.value();
        }
    }

    private record Condition(State state, String waitingFor) {}

    /// Describes the reassignments that `filter` selects.
    ///
    /// @param usage must have the sizes of all partitions that are being reassigned, because they
    ///   share the nodes' throttles
    public static ReassignmentReport of(ClusterUsage usage, Predicate<TopicIdPartition> filter) {
        var stages = new TreeMap<TopicIdPartition, ReassignmentStage>();
        var traffic = new CopyTraffic(usage);
        for (var id : usage.image().topics().reassigning()) {
            var stage = ReassignmentStage.of(usage.image(), id);
            if (filter.test(id)) {
                stages.put(id, stage);
            }
            if (stage instanceof ReassignmentStage.CatchingUp || stages.containsKey(id)) {
                traffic.add(id, usage.state(id).targetReplicas());
            }
        }
        var entries =
                stages.entrySet().stream()
                        .map(each -> entry(usage, each.getKey(), each.getValue()))
                        .sorted(
                                Comparator.comparing(Entry::state)
                                        .thenComparing(Entry::topic)
                                        .thenComparingInt(entry -> entry.id().partition()))
                        .toList();
        if (entries.isEmpty()) {
            return EMPTY;
        }
        boolean isBlocked = entries.stream().anyMatch(entry -> entry.state() == State.BLOCKED);
        boolean isVerifying =
                stages.values().stream().anyMatch(ReassignmentStage.Verifying.class::isInstance);
        return new ReassignmentReport(
                entries, isBlocked || isVerifying ? OptionalLong.empty() : traffic.maxDurationMs());
    }

    /// Returns the reassignments that the caller may see.
    public List<Entry> visiblePartitions() {
        return partitions.stream().filter(entry -> !entry.topic().isEmpty()).toList();
    }

    public long totalBytes() {
        return partitions.stream().mapToLong(Entry::totalBytes).sum();
    }

    public long copiedBytes() {
        return partitions.stream().mapToLong(Entry::copiedBytes).sum();
    }

    public Measurement measuredTotalBytes() {
        return partitions.stream()
                .map(Entry::measuredTotalBytes)
                .reduce(Measurement.ZERO, Measurement::plus);
    }

    public Measurement measuredCopiedBytes() {
        return partitions.stream()
                .map(Entry::measuredCopiedBytes)
                .reduce(Measurement.ZERO, Measurement::plus);
    }

    private static Entry entry(ClusterUsage usage, TopicIdPartition id, ReassignmentStage stage) {
        var condition = condition(usage, id, stage);
        var state = usage.state(id);
        var added =
                state.targetReplicas().stream()
                        .filter(node -> !state.originalReplicas().contains(node))
                        .toList();
        long totalBytes = usage.sizeBytes(id) * added.size();
        long missingBytes = added.stream().mapToLong(node -> usage.missingBytes(id, node)).sum();
        boolean isSizeKnown = usage.isCopySizeKnown(id, state.targetReplicas());
        return new Entry(
                id,
                usage.topicName(id),
                List.copyOf(state.originalReplicas()),
                state.targetReplicas(),
                condition.state(),
                new Measurement(totalBytes, isSizeKnown),
                new Measurement(
                        totalBytes - missingBytes,
                        isSizeKnown && usage.nodes().keySet().containsAll(added)),
                condition.waitingFor());
    }

    private static Condition condition(
            ClusterUsage usage, TopicIdPartition id, ReassignmentStage stage) {
        var state = usage.state(id);
        return switch (stage) {
            case ReassignmentStage.Queued(var nodes) ->
                    new Condition(
                            State.QUEUED, "earlier reassignments to " + DisplayText.nodes(nodes));
            case ReassignmentStage.NoLeader() ->
                    new Condition(State.BLOCKED, describeMissingLeader(usage, state));
            case ReassignmentStage.TargetUnavailable(int nodeId) ->
                    new Condition(State.BLOCKED, ReassignmentText.unavailableNode(usage, nodeId));
            case ReassignmentStage.CatchingUp(var nodes) -> catchingUp(usage, id, nodes);
            case ReassignmentStage.TooFewInSync(int inSync, int required) ->
                    tooFewInSync(usage, state, inSync, required);
            case ReassignmentStage.Verifying(int nodeId) ->
                    isCorrupt(usage, id, nodeId)
                            ? awaitingRepair(nodeId)
                            : new Condition(
                                    State.COPYING, "node " + nodeId + " to verify its records");
            case ReassignmentStage.Ready() ->
                    new Condition(State.COPYING, "the controller to complete the reassignment");
        };
    }

    private static Condition tooFewInSync(
            ClusterUsage usage, PartitionState state, int inSync, int required) {
        var unavailable =
                state.targetReplicas().stream()
                        .filter(node -> !usage.isActive(node) || !state.isr().contains(node))
                        .findFirst()
                        .map(node -> ReassignmentText.unavailableNode(usage, node))
                        .orElse("an unavailable replica");
        return new Condition(
                State.BLOCKED,
                "%s (target replicas in sync: %d of %d required)"
                        .formatted(unavailable, inSync, required));
    }

    private static Condition catchingUp(
            ClusterUsage usage, TopicIdPartition id, List<Integer> nodes) {
        int leader = usage.state(id).leader().orElseThrow();
        if (isCorrupt(usage, id, leader)) {
            return awaitingRepair(leader);
        }
        var full =
                nodes.stream()
                        .filter(
                                node ->
                                        usage.replica(id, node)
                                                .filter(NodeUsage.Replica::isDiskFull)
                                                .isPresent())
                        .toList();
        if (full.isEmpty()) {
            return new Condition(State.COPYING, DisplayText.nodes(nodes) + " to catch up");
        }
        // The controller counts a full replica that stays only if it is in the ELR.
        var state = usage.state(id);
        var eligible =
                state.elr().stream()
                        .filter(node -> !state.targetReplicas().contains(node))
                        .toList();
        var alternative =
                eligible.isEmpty() || !state.originalReplicas().containsAll(nodes)
                        ? ""
                        : ", or a target that keeps the complete copy on "
                                + DisplayText.nodes(eligible);
        return new Condition(
                State.BLOCKED, "free disk space on " + DisplayText.nodes(full) + alternative);
    }

    private static boolean isCorrupt(ClusterUsage usage, TopicIdPartition id, int nodeId) {
        return usage.replica(id, nodeId).filter(NodeUsage.Replica::isCorrupt).isPresent();
    }

    private static Condition awaitingRepair(int nodeId) {
        return new Condition(
                State.BLOCKED,
                "a repair of corrupt records on node " + nodeId + ", or 'weir topic salvage'");
    }

    private static String describeMissingLeader(ClusterUsage usage, PartitionState state) {
        var complete = completeReplicas(state);
        return complete.size() == 1
                ? ReassignmentText.unavailableNode(usage, complete.getFirst())
                        + " and has the only complete copy"
                : "a leader; see 'weir explain partition'";
    }

    /// Returns the nodes from which a partition without a leader can still get all its records.
    static List<Integer> completeReplicas(PartitionState state) {
        return state.replicas().size() == 1
                ? state.replicas()
                : Stream.of(state.isr(), state.elr(), state.recovering())
                        .flatMap(List::stream)
                        .toList();
    }
}
