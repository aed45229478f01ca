// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.HealthStatus;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.mistakes.model.DamageLedger;
import dev.weir.mistakes.model.ExpectedRecords;
import dev.weir.mistakes.model.MistakeChecker;
import dev.weir.mistakes.model.MistakeChecker.ReplicaPair;
import dev.weir.mistakes.model.MistakeChecker.Violation;
import dev.weir.mistakes.model.ReplicaContent;
import dev.weir.testkit.Await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Observes real nodes after a sequence of operator mistakes, and passes what their replicas serve
/// and what their health says to the [MistakeChecker].
///
/// The cluster keeps running during the checks, so a check can fail briefly, for example while a
/// replica catches up. A failed check is therefore repeated, and reported only if it still fails
/// after a timeout.
final class ClusterInspector {
    private static final Duration CONFIRMATION_TIME = Duration.ofSeconds(3);

    /// Health reports a problem only after it has lasted about four seconds.
    private static final Duration HEALTH_DELAY = Duration.ofSeconds(10);

    private final MistakeCluster cluster;
    private final List<String> topics;
    private final ExpectedRecords expected;
    private final DamageLedger ledger;
    private final OperatorCommands commands;
    private final Consumer<String> events;
    private final MistakeChecker checker;

    ClusterInspector(
            MistakeCluster cluster,
            List<String> topics,
            ExpectedRecords expected,
            DamageLedger ledger,
            OperatorCommands commands,
            Consumer<String> events) {
        this.cluster = cluster;
        this.topics = topics;
        this.expected = expected;
        this.ledger = ledger;
        this.commands = commands;
        this.events = events;
        checker = new MistakeChecker(expected, ledger);
    }

    /// Returns the violations that persist.
    List<Violation> check() {
        var violations = new ArrayList<Violation>();
        persisting(CONFIRMATION_TIME, this::lastCopyDestroyed).ifPresent(violations::add);
        if (ledger.isDamageTolerable()) {
            // Records that are gone cannot become readable.
            var timeout = violations.isEmpty() ? Await.TIMEOUT : CONFIRMATION_TIME;
            persisting(timeout, () -> checker.needsOperator(unreadable()))
                    .ifPresent(violations::add);
            // Greater damage can also destroy the outcomes that the transaction coordinator stores.
            checker.abortedRecordServed(served()).ifPresent(violations::add);
        }
        persisting(CONFIRMATION_TIME, this::replicasDiffer).ifPresent(violations::add);
        persisting(
                        HEALTH_DELAY,
                        () ->
                                checker.falseHealth(
                                        unreadable(), this::copiesInCluster, this::isHealthy))
                .ifPresent(violations::add);
        events.accept(
                "%d records expected, %d unreadable, all required: %b"
                        .formatted(
                                expected.size(), unreadable().size(), ledger.isDamageTolerable()));
        return violations;
    }

    private static Optional<Violation> persisting(
            Duration time, Supplier<Optional<Violation>> check) {
        var last = new AtomicReference<Optional<Violation>>();
        var _ =
                Polling.reaches(
                        time,
                        () -> {
                            last.set(check.get());
                            return last.get().isEmpty();
                        });
        return last.get();
    }

    private Optional<Violation> lastCopyDestroyed() {
        return checker.lastCopyDestroyed(
                unreadable(), gone -> gone.removeAll(RecordExport.exportable(cluster, commands)));
    }

    private Optional<Violation> replicasDiffer() {
        var _ =
                Polling.reaches(
                        CONFIRMATION_TIME,
                        () -> replicaPairs().stream().allMatch(ReplicaPair::isComparable));
        return checker.replicasDiffer(replicaPairs());
    }

    private List<ReplicaPair> replicaPairs() {
        var pairs = new ArrayList<ReplicaPair>();
        for (var view : cluster.view().stream().toList()) {
            for (var topic : topics) {
                view.partitions(topic).stream()
                        .filter(PartitionDescription::hasLeader)
                        .forEach(partition -> pairs.addAll(replicaPairs(topic, partition)));
            }
        }
        return pairs;
    }

    private List<ReplicaPair> replicaPairs(String topic, PartitionDescription partition) {
        long startOffset =
                cluster.machines(partition.getIsrList()).stream()
                        .filter(machine -> machine.id() != partition.getLeader())
                        .mapToLong(
                                machine ->
                                        ReplicaReader.localStartOffset(machine, topic, partition))
                        .max()
                        .orElse(0);
        var contents = new TreeMap<Integer, ReplicaContent>();
        for (var machine : cluster.machines(partition.getIsrList())) {
            ReplicaReader.read(machine, topic, partition, startOffset)
                    .filter(ReplicaContent::isComplete)
                    .ifPresent(content -> contents.put(machine.id(), content));
        }
        var leader = contents.remove(partition.getLeader());
        if (leader == null) {
            return List.of();
        }
        var name = Workload.nameOf(topic, partition);
        return contents.entrySet().stream()
                .map(entry -> new ReplicaPair(name, entry.getKey(), leader, entry.getValue()))
                .toList();
    }

    /// Returns the records on the nodes that have joined, and among the objects of existing topics.
    private Set<String> copiesInCluster() {
        var stored = new HashSet<String>();
        cluster.ready().forEach(machine -> stored.addAll(MistakeChecker.copiesOn(machine)));
        for (var view : cluster.view().stream().toList()) {
            for (var topic : view.metadata().getImage().getTopicsList()) {
                var topicId = TopicRefs.id(topic.getId()).toString();
                stored.addAll(
                        RecordExport.inBucket(cluster.bucketDir(), key -> key.contains(topicId)));
            }
        }
        return stored;
    }

    private boolean isHealthy() {
        return cluster.view()
                .flatMap(
                        view ->
                                MistakeCluster.call(
                                        view.source(),
                                        channel ->
                                                ExplainServiceGrpc.newBlockingStub(channel)
                                                        .explainCluster(
                                                                ExplainClusterRequest
                                                                        .getDefaultInstance())))
                .filter(response -> response.getStatus() == HealthStatus.HEALTH_STATUS_HEALTHY)
                .isPresent();
    }

    /// Returns the expected records that the leaders do not serve.
    private Set<String> unreadable() {
        var values = expected.values();
        values.removeAll(served());
        return values;
    }

    private Set<String> served() {
        var values = new HashSet<String>();
        for (var view : cluster.view().stream().toList()) {
            for (var topic : topics) {
                for (var partition : view.partitions(topic)) {
                    if (partition.hasLeader()) {
                        ReplicaReader.read(cluster.machine(partition.getLeader()), topic, partition)
                                .ifPresent(content -> values.addAll(content.values().values()));
                    }
                }
            }
        }
        return values;
    }
}
