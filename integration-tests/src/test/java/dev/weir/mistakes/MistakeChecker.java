// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.HealthStatus;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.testkit.Await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Checks a test cluster after a sequence of injected operator mistakes, such as wiping a disk. It
/// looks for lost records, replicas with different content, and incorrect health reports.
///
/// The cluster keeps running during the checks, so a check can fail briefly, for example while a
/// replica catches up. A failed check is therefore repeated, and reported only if it still fails
/// after a timeout.
final class MistakeChecker {
    private static final Duration CONFIRMATION_TIME = Duration.ofSeconds(3);

    /// Health reports a problem only after it has lasted about four seconds.
    private static final Duration HEALTH_DELAY = Duration.ofSeconds(10);

    private final MistakePlan plan;
    private final MistakeCluster cluster;
    private final Workload workload;
    private final DamageLedger ledger;
    private final OperatorCommands commands;
    private final Consumer<String> events;

    MistakeChecker(
            MistakePlan plan,
            MistakeCluster cluster,
            Workload workload,
            DamageLedger ledger,
            OperatorCommands commands,
            Consumer<String> events) {
        this.plan = plan;
        this.cluster = cluster;
        this.workload = workload;
        this.ledger = ledger;
        this.commands = commands;
        this.events = events;
    }

    /// Returns the violations, each of which starts with the name of its check.
    List<String> check() {
        var violations = new ArrayList<>(persisting(CONFIRMATION_TIME, this::lastCopyDestroyed));
        if (ledger.mustBeReadable(plan)) {
            // Records that are gone cannot become readable.
            violations.addAll(
                    persisting(
                            violations.isEmpty() ? Await.TIMEOUT : CONFIRMATION_TIME,
                            this::needsOperator));
        }
        violations.addAll(persisting(CONFIRMATION_TIME, this::replicasDiffer));
        violations.addAll(persisting(HEALTH_DELAY, this::falseHealth));
        events.accept(
                "%d records expected, %d unreadable, all required: %b"
                        .formatted(
                                workload.expected().size(),
                                unreadable().size(),
                                ledger.mustBeReadable(plan)));
        return violations;
    }

    private static List<String> persisting(Duration time, Supplier<List<String>> check) {
        var last = new AtomicReference<List<String>>();
        var _ =
                Polling.reaches(
                        time,
                        () -> {
                            last.set(check.get());
                            return last.get().isEmpty();
                        });
        return last.get();
    }

    private List<String> lastCopyDestroyed() {
        var gone = unreadable();
        gone.removeIf(ledger::isDestroyed);
        if (!gone.isEmpty()) {
            gone.removeAll(RecordExport.exportable(cluster, commands));
        }
        return violation("LAST_COPY_DESTROYED: neither readable nor exportable", gone);
    }

    private List<String> needsOperator() {
        return violation("NEEDS_OPERATOR: not readable", unreadable());
    }

    /// The content of a leader, and of an in-sync follower of the same partition.
    private record ReplicaPair(String name, ReplicaContent leader, ReplicaContent follower) {

        /// A follower learns the high watermark later than its leader.
        boolean isComparable() {
            return leader.endOffset() == follower.endOffset();
        }

        boolean differs() {
            return isComparable() && !leader.values().equals(follower.values());
        }

        String describeDifference() {
            return "REPLICAS_DIFFER: %s: only the leader serves %s, and only the follower %s"
                    .formatted(
                            name,
                            without(leader.values(), follower.values()),
                            without(follower.values(), leader.values()));
        }
    }

    private List<String> replicasDiffer() {
        var _ =
                Polling.reaches(
                        CONFIRMATION_TIME,
                        () -> replicaPairs().stream().allMatch(ReplicaPair::isComparable));
        return replicaPairs().stream()
                .filter(ReplicaPair::differs)
                .map(ReplicaPair::describeDifference)
                .toList();
    }

    private List<ReplicaPair> replicaPairs() {
        var pairs = new ArrayList<ReplicaPair>();
        for (var view : cluster.view().stream().toList()) {
            for (var topic : workload.topics()) {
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
                                        ReplicaContent.localStartOffset(machine, topic, partition))
                        .max()
                        .orElse(0);
        var contents = new TreeMap<Integer, ReplicaContent>();
        for (var machine : cluster.machines(partition.getIsrList())) {
            ReplicaContent.read(machine, topic, partition, startOffset)
                    .filter(content -> !content.hasCorruption())
                    .ifPresent(content -> contents.put(machine.id(), content));
        }
        var leader = contents.remove(partition.getLeader());
        if (leader == null) {
            return List.of();
        }
        var prefix = topic + "-" + partition.getPartition() + ", follower ";
        return contents.entrySet().stream()
                .map(entry -> new ReplicaPair(prefix + entry.getKey(), leader, entry.getValue()))
                .toList();
    }

    private static Map<String, String> without(
            Map<String, String> all, Map<String, String> others) {
        var rest = new TreeMap<>(all);
        rest.entrySet().removeAll(others.entrySet());
        return rest;
    }

    /// The evidence of a missing record is a copy on a node that has joined or among the objects of
    /// an existing topic, a deleted journal that had it, or a forced repair of its partition. A
    /// copy of a transactional record is none, because without its marker it does not show that it
    /// was committed. Neither is a copy that is presumed uncommitted, which no node can tell from
    /// one that really is.
    private List<String> falseHealth() {
        var missing = unreadable();
        if (missing.isEmpty()) {
            return List.of();
        }
        var stored = new HashSet<String>();
        for (var machine : cluster.ready()) {
            stored.addAll(
                    StoredRecords.below(
                            machine.dataDir(),
                            directory -> !directory.toString().endsWith(".presumed-uncommitted")));
        }
        for (var view : cluster.view().stream().toList()) {
            for (var topic : view.metadata().getImage().getTopicsList()) {
                var topicId = TopicRefs.id(topic.getId()).toString();
                stored.addAll(
                        StoredRecords.inBucket(cluster.bucketDir(), key -> key.contains(topicId)));
            }
        }
        missing.removeIf(
                id -> {
                    var partition = workload.expected().get(id);
                    return !ledger.isKnownLoss(id)
                            && (!stored.contains(id)
                                    || partition.startsWith(Workload.TRANSACTIONAL));
                });
        return missing.isEmpty() || !isHealthy()
                ? List.of()
                : violation("FALSE_HEALTH: healthy despite evidence of missing records", missing);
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
        var ids = new TreeSet<>(workload.expected().keySet());
        cluster.view()
                .ifPresent(
                        view -> {
                            for (var topic : workload.topics()) {
                                view.partitions(topic).stream()
                                        .filter(PartitionDescription::hasLeader)
                                        .flatMap(
                                                partition ->
                                                        ReplicaContent.read(
                                                                cluster.machine(
                                                                        partition.getLeader()),
                                                                topic,
                                                                partition)
                                                                .stream())
                                        .forEach(
                                                content ->
                                                        content.records()
                                                                .values()
                                                                .forEach(ids::remove));
                            }
                        });
        return ids;
    }

    private List<String> violation(String text, Collection<String> ids) {
        var byPartition =
                ids.stream()
                        .collect(
                                Collectors.groupingBy(
                                        id -> Objects.requireNonNull(workload.expected().get(id)),
                                        TreeMap::new,
                                        Collectors.toList()));
        return ids.isEmpty()
                ? List.of()
                : List.of(
                        "%s: %d of %d records: %s"
                                .formatted(
                                        text, ids.size(), workload.expected().size(), byPartition));
    }
}
