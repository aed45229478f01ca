// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFacts;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth;
import dev.weir.broker.operations.diagnostics.health.core.HealthEvaluator;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.record.PartitionState;
import dev.weir.mistakes.model.DamageLedger;
import dev.weir.mistakes.model.ExpectedRecords;
import dev.weir.mistakes.model.MistakeChecker;
import dev.weir.mistakes.model.MistakeChecker.ReplicaPair;
import dev.weir.mistakes.model.MistakeChecker.Violation;
import dev.weir.mistakes.model.ReplicaContent;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Observes a simulated cluster at the end of a [MistakeSimulation], and passes what its replicas
/// serve and what its health says to the [MistakeChecker]. Replicas may still be catching up or
/// being repaired, so a violation is reported only if it persists.
final class MistakeInspector {
    private static final int CONFIRMATION_MS = 15_000;
    private static final int RECHECK_MS = 500;

    /// The time within which an idle follower learns the high watermark.
    private static final int HIGH_WATERMARK_DELAY_MS = 300;

    private final MistakeCluster cluster;
    private final MistakeOperator operator;
    private final ExpectedRecords expected;
    private final MistakeChecker checker;

    MistakeInspector(
            MistakeCluster cluster,
            MistakeOperator operator,
            ExpectedRecords expected,
            DamageLedger ledger) {
        this.cluster = cluster;
        this.operator = operator;
        this.expected = expected;
        checker = new MistakeChecker(expected, ledger);
    }

    /// @throws InvariantViolation if a violation persists
    void check() {
        cluster.runFor(HIGH_WATERMARK_DELAY_MS);
        var violation = firstViolation();
        for (int ms = 0; violation.isPresent() && ms < CONFIRMATION_MS; ms += RECHECK_MS) {
            cluster.runFor(RECHECK_MS);
            violation = firstViolation();
        }
        violation.ifPresent(MistakeInspector::fail);
    }

    /// Checks that no record loses its last copy when the delay for deleting stray partitions ends.
    void checkAfterOneDay() {
        cluster.skip(TimeUnit.HOURS.toMillis(25));
        checker.lastCopyDestroyed(expected.values(), this::removeExportable)
                .ifPresent(MistakeInspector::fail);
    }

    private static void fail(Violation violation) {
        throw new InvariantViolation(violation.invariant(), violation.message());
    }

    private Optional<Violation> firstViolation() {
        var served = new HashSet<String>();
        var pairs = new ArrayList<ReplicaPair>();
        cluster.partitions()
                .forEach(
                        (id, state) -> {
                            var leader = ServedRecords.readFromLeader(cluster, id);
                            served.addAll(leader.values().values());
                            pairs.addAll(replicaPairs(id, state, leader));
                        });
        var unreadable = expected.values();
        unreadable.removeAll(served);
        return checker.lastCopyDestroyed(unreadable, this::removeExportable)
                .or(() -> checker.needsOperator(unreadable))
                .or(() -> checker.replicasDiffer(pairs))
                .or(
                        () ->
                                checker.falseHealth(
                                        unreadable, this::copiesOnJoinedNodes, this::isHealthy))
                .or(() -> checker.abortedRecordServed(served));
    }

    /// Removes the records that the operator has a copy of, or can export from a node.
    private void removeExportable(Set<String> values) {
        values.removeIf(operator::hasCopy);
        for (var machine : cluster.machines()) {
            if (!values.isEmpty()) {
                values.removeAll(ExportableRecords.on(machine));
            }
        }
    }

    private List<ReplicaPair> replicaPairs(
            TopicIdPartition id, PartitionState state, ReplicaContent leader) {
        var pairs = new ArrayList<ReplicaPair>();
        for (int node : state.isr()) {
            var process = cluster.registered(cluster.image(), node);
            if (!state.isLedBy(node) && process.isPresent() && leader.isComplete()) {
                var follower = ServedRecords.read(process.get(), id);
                pairs.add(new ReplicaPair(cluster.name(id), node, leader, follower));
            }
        }
        return pairs;
    }

    private Set<String> copiesOnJoinedNodes() {
        var stored = new HashSet<String>();
        cluster.image().brokers().all().stream()
                .flatMap(broker -> cluster.registered(cluster.image(), broker.nodeId()).stream())
                .forEach(process -> stored.addAll(MistakeChecker.copiesOn(process.machine())));
        return stored;
    }

    /// Asks the real [HealthEvaluator] on the controller's node.
    boolean isHealthy() {
        var controller = cluster.quorum().leader().orElse(null);
        if (controller == null) {
            return false;
        }
        var image = cluster.image();
        var reports =
                image.brokers().all().stream()
                        .flatMap(broker -> cluster.registered(image, broker.nodeId()).stream())
                        .map(process -> report(process, process.equals(controller)))
                        .toList();
        var unhealthy = new TreeMap<TopicIdPartition, Long>();
        cluster.partitions()
                .forEach(
                        (id, state) -> {
                            if (state.leader().isEmpty() || state.isUnderReplicated()) {
                                unhealthy.put(id, 0L);
                            }
                        });
        int nodeId = controller.machine().id();
        var health =
                HealthEvaluator.evaluate(
                        new ClusterFacts(
                                nodeId,
                                image,
                                new ConfigResolver(image, nodeId, Map.of()),
                                OptionalInt.of(nodeId),
                                unhealthy,
                                Map.of(),
                                ClusterStatus.of(reports, Map.of(), cluster.wallMs()),
                                Map.of(),
                                false,
                                List.of(),
                                Visibility.ALL));
        cluster.trace("health: " + health.findings().stream().map(ClusterFinding::code).toList());
        return health.status() == ClusterHealth.Status.HEALTHY;
    }

    private NodeReport report(MistakeProcess process, boolean isController) {
        var voters =
                cluster.machines(cluster.quorum().voterIds()).stream()
                        .map(
                                voter ->
                                        new NodeDiagnostics.Voter(
                                                voter.id(),
                                                voter + ":9403",
                                                voter.isRunning()
                                                        ? OptionalLong.of(0)
                                                        : OptionalLong.empty()))
                        .toList();
        var view = new NodeDiagnostics.ControllerView(1, cluster.image().offset(), voters);
        return new NodeReport(
                process.machine().id(),
                new NodeReport.ProcessInfo(
                        "",
                        process.incarnation(),
                        0,
                        "",
                        false,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of()),
                new NodeDiagnostics(
                        isController ? Optional.of(view) : Optional.empty(),
                        0,
                        0,
                        replicaFaults(process),
                        List.of(),
                        List.of(),
                        process.problems()),
                List.of(),
                List.of(),
                true);
    }

    private static List<NodeDiagnostics.ReplicaFault> replicaFaults(MistakeProcess process) {
        var faults = new ArrayList<NodeDiagnostics.ReplicaFault>();
        for (var partition : process.data().partitions().all()) {
            var status = partition.status();
            Consumer<NodeDiagnostics.ReplicaFault.Kind> add =
                    kind ->
                            faults.add(
                                    new NodeDiagnostics.ReplicaFault(
                                            kind, 1, status.id(), CONFIRMATION_MS));
            if (status.offlineReason().isPresent()) {
                add.accept(NodeDiagnostics.ReplicaFault.Kind.OFFLINE);
            } else if (status.isCorrupt()) {
                add.accept(NodeDiagnostics.ReplicaFault.Kind.CORRUPT);
            } else if (status.isAheadOfLeader()) {
                add.accept(NodeDiagnostics.ReplicaFault.Kind.AHEAD);
            }
        }
        return faults;
    }
}
