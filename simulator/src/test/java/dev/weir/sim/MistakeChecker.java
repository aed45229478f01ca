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

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Checks that a simulated cluster has kept its data safe after a series of operator mistakes
/// ([MistakeSimulation]). Replicas may still be catching up or being repaired, so a violation is
/// reported only if it persists. The violations are:
///
/// - `LAST_COPY_DESTROYED`: the mistakes left an intact copy of an acknowledged record, but the
///   record can now be neither read nor exported from a data directory or the backup.
/// - `NEEDS_OPERATOR`: an acknowledged record is unreadable, although the cluster should have
///   repaired the damage by itself ([MistakeLedger#mustBeReadable]).
/// - `REPLICAS_DIFFER`: in-sync replicas serve different keys or values.
/// - `FALSE_HEALTH`: the cluster reports itself as healthy, although a node has evidence that a
///   record is missing.
/// - `ABORTED_RECORD_SERVED`: a leader serves a record of an aborted transaction.
final class MistakeChecker {
    private static final int CONFIRMATION_MS = 15_000;
    private static final int RECHECK_MS = 500;

    /// The time within which an idle follower learns the high watermark.
    private static final int HIGH_WATERMARK_DELAY_MS = 300;

    private final MistakeCluster cluster;
    private final MistakeWorkload workload;
    private final MistakeLedger ledger;

    MistakeChecker(MistakeCluster cluster, MistakeWorkload workload, MistakeLedger ledger) {
        this.cluster = cluster;
        this.workload = workload;
        this.ledger = ledger;
    }

    /// @throws InvariantViolation if a violation persists
    void check() {
        cluster.runFor(HIGH_WATERMARK_DELAY_MS);
        var violation = firstViolation();
        for (int ms = 0; violation.isPresent() && ms < CONFIRMATION_MS; ms += RECHECK_MS) {
            cluster.runFor(RECHECK_MS);
            violation = firstViolation();
        }
        if (violation.isPresent()) {
            throw violation.get();
        }
    }

    /// Checks that no record loses its last copy when the delay for deleting stray partitions ends.
    void checkAfterOneDay() {
        cluster.skip(TimeUnit.HOURS.toMillis(25));
        var violation = lastCopyDestroyed(expected());
        if (violation.isPresent()) {
            throw violation.get();
        }
    }

    private Set<String> expected() {
        return new TreeSet<>(workload.expected().keySet());
    }

    private Optional<InvariantViolation> firstViolation() {
        var unreadable = expected();
        var differences = new ArrayList<String>();
        var aborted = new ArrayList<String>();
        cluster.partitions()
                .forEach(
                        (id, state) -> {
                            var served = ServedRecords.readFromLeader(cluster, id);
                            served.values().values().forEach(unreadable::remove);
                            differences.addAll(differences(id, state, served));
                            served.values().values().stream()
                                    .filter(workload::isAborted)
                                    .forEach(aborted::add);
                        });
        return lastCopyDestroyed(new TreeSet<>(unreadable))
                .or(() -> needsOperator(unreadable))
                .or(() -> violation("REPLICAS_DIFFER", "in-sync replicas differ", differences))
                .or(() -> falseHealth(unreadable))
                .or(() -> violation("ABORTED_RECORD_SERVED", "aborted but readable", aborted));
    }

    private Optional<InvariantViolation> lastCopyDestroyed(Set<String> candidates) {
        candidates.removeIf(ledger::isDestroyed);
        ledger.removeExportable(candidates);
        return violation("LAST_COPY_DESTROYED", "neither readable nor exportable", candidates);
    }

    private Optional<InvariantViolation> needsOperator(Set<String> unreadable) {
        var required = unreadable.stream().filter(ledger::mustBeReadable).toList();
        return violation("NEEDS_OPERATOR", "not readable", required);
    }

    private List<String> differences(
            TopicIdPartition id, PartitionState state, ServedRecords leader) {
        var differences = new ArrayList<String>();
        for (int node : state.isr()) {
            var process = cluster.registered(cluster.image(), node);
            if (state.isLedBy(node) || process.isEmpty() || !leader.isComplete()) {
                continue;
            }
            var follower = ServedRecords.read(process.get(), id);
            // A follower learns the high watermark later than its leader.
            if (follower.isComplete()
                    && follower.endOffset() == leader.endOffset()
                    && !follower.withoutTombstones().equals(leader.withoutTombstones())) {
                differences.add(
                        "%s: the leader serves %s, and node %d serves %s"
                                .formatted(
                                        cluster.name(id),
                                        leader.values(),
                                        node,
                                        follower.values()));
            }
        }
        return differences;
    }

    /// The evidence of a missing record is a copy on a node that has joined, a deleted journal that
    /// had it, or a forced repair of its partition. A copy that is presumed uncommitted is none,
    /// because no node can tell it from one that really is. Nor is a copy of a transactional
    /// record, because without its marker it does not show that it was committed.
    private Optional<InvariantViolation> falseHealth(Set<String> missing) {
        if (missing.isEmpty() || !isHealthy()) {
            return Optional.empty();
        }
        var stored = new HashSet<String>();
        cluster.image().brokers().all().stream()
                .flatMap(broker -> cluster.registered(cluster.image(), broker.nodeId()).stream())
                .map(process -> process.machine().disk())
                .forEach(disk -> stored.addAll(StoredRecords.on(disk, MistakeChecker::isEvidence)));
        stored.removeIf(workload::isTransactional);
        missing.removeIf(value -> !stored.contains(value) && !ledger.isKnownLoss(value));
        return violation("FALSE_HEALTH", "healthy despite evidence of missing records", missing);
    }

    private static boolean isEvidence(Path segment) {
        return !segment.toString().contains(".presumed-uncommitted/");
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
                        Optional.of(process.incarnation()),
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

    private static Optional<InvariantViolation> violation(
            String invariant, String text, Collection<String> items) {
        return items.isEmpty()
                ? Optional.empty()
                : Optional.of(new InvariantViolation(invariant, text + ": " + items));
    }
}
