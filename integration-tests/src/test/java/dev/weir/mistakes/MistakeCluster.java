// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.GetMetadataRequest;
import dev.weir.api.v1.GetMetadataResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.TopicImage;
import dev.weir.broker.TestNodeSettings;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.common.TopicIdPartition;
import dev.weir.mistakes.model.MistakePlan;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// A test cluster for checking how Weir copes with a sequence of operator mistakes. It holds one
/// [Machine] for each node, and queries the nodes' state as a client would. Not thread-safe.
final class MistakeCluster implements AutoCloseable {
    private static final long CALL_TIMEOUT_MS = 3_000;
    private static final Duration MAX_SETTLE_TIME = Duration.ofSeconds(30);
    private static final String THROTTLE = "replica.catchup.bytes.per.second";

    /// The time without a metadata change after which a cluster is taken to need an operator. A
    /// value that is too low can hide a fault, but cannot fail a sequence.
    private static final Duration STUCK_TIME = Duration.ofMillis(3_500);

    private static final Map<String, String> SETTINGS =
            Map.of(
                    "worker.threads",
                    "1",
                    "flush.threads",
                    "1",
                    "quorum.election.timeout.ms",
                    "500",
                    "broker.heartbeat.interval.ms",
                    "200",
                    "replica.lag.time.max.ms",
                    "2000",
                    "log.retention.check.interval.ms",
                    "200",
                    "remote.storage.file.enable",
                    "true",
                    "shutdown.drain.ms",
                    "0");

    private final Path directory;
    private final int voterCount;
    private final Consumer<String> events;
    private final Map<String, String> sharedSettings = new HashMap<>(SETTINGS);
    private final List<Machine> machines = new ArrayList<>();
    private final Set<Integer> throttled = new HashSet<>();

    /// The cluster according to one node.
    record View(Machine source, GetMetadataResponse metadata) {

        /// Returns the partitions of a topic, or none if it does not exist.
        List<PartitionDescription> partitions(String topic) {
            return metadata.getImage().getTopicsList().stream()
                    .filter(each -> each.getName().equals(topic))
                    .flatMap(each -> each.getPartitionsList().stream())
                    .toList();
        }

        List<PartitionDescription> allPartitions() {
            return metadata.getImage().getTopicsList().stream()
                    .map(TopicImage::getPartitionsList)
                    .flatMap(List::stream)
                    .toList();
        }

        /// Returns a new map of the partitions that are assigned to the source, by their directory.
        Map<Path, PartitionDescription> ownReplicas() {
            var replicas = new HashMap<Path, PartitionDescription>();
            for (var topic : metadata.getImage().getTopicsList()) {
                for (var partition : topic.getPartitionsList()) {
                    if (partition.getReplicasList().contains(source.id())) {
                        var id =
                                new TopicIdPartition(
                                        TopicRefs.id(topic.getId()), partition.getPartition());
                        replicas.put(source.dataDir().resolve(id.directoryName()), partition);
                    }
                }
            }
            return replicas;
        }

        Set<Integer> unfencedIds() {
            return metadata.getImage().getBrokersList().stream()
                    .filter(broker -> !broker.getFenced())
                    .map(BrokerDescription::getNodeId)
                    .collect(Collectors.toSet());
        }
    }

    MistakeCluster(MistakePlan plan, Path directory, Consumer<String> events) {
        this.directory = directory;
        this.events = events;
        voterCount = plan.voterCount();
        var settings =
                plan.nodeIds().stream()
                        .map(id -> TestNodeSettings.of(id, nodeDir(id).resolve("data")))
                        .toList();
        Function<Integer, String> address =
                id -> settings.get(id - 1).get("internal.listen.address");
        sharedSettings.put("cluster.id", UUID.randomUUID().toString());
        sharedSettings.put(
                "cluster.initial.nodes",
                plan.voterIds().stream()
                        .map(id -> id + "@" + address.apply(id))
                        .collect(Collectors.joining(",")));
        sharedSettings.put(
                "cluster.bootstrap",
                plan.nodeIds().stream().map(address).collect(Collectors.joining(",")));
        for (int id : plan.nodeIds()) {
            settings.get(id - 1).putAll(sharedSettings);
            machines.add(new Machine(id, nodeDir(id), settings.get(id - 1), events));
        }
    }

    private Path nodeDir(int id) {
        return directory.resolve("node-" + id);
    }

    /// Returns the directory of tiered storage, which no step damages.
    Path bucketDir() {
        return directory.resolve("bucket");
    }

    Path backupDir() {
        return directory.resolve("backup");
    }

    /// Returns the directory into which the operator moves replicas.
    Path asideDir() {
        return directory.resolve("aside");
    }

    /// Returns a stopped machine with a copy of a node's disk, its id, and other addresses. It is
    /// not one of the [#machines].
    Machine cloneOf(Machine original) {
        var cloneDir = directory.resolve("clone-" + original.id());
        var settings = TestNodeSettings.of(original.id(), cloneDir.resolve("data"));
        settings.putAll(sharedSettings);
        settings.put("internal.advertised.address", settings.get("internal.listen.address"));
        var clone =
                new Machine(
                        original.id(), cloneDir, settings, text -> events.accept("cloned " + text));
        original.copyTo(clone.dataDir());
        return clone;
    }

    List<Machine> machines() {
        return machines;
    }

    List<Machine> machines(Collection<Integer> ids) {
        return ids.stream().map(this::machine).toList();
    }

    Machine machine(int id) {
        return machines.get(id - 1);
    }

    List<Machine> ready() {
        return machines.stream().filter(Machine::isReady).toList();
    }

    /// Crashes machines at about the same time, and waits until they have stopped.
    static void crash(List<Machine> machines, boolean isPowerCut) {
        // A node that is storing records would stop cleanly instead.
        var last = new AtomicLong(-1);
        var _ =
                Polling.reaches(
                        Duration.ofSeconds(1),
                        () -> {
                            long writes = machines.stream().mapToLong(Machine::recordWrites).sum();
                            return last.getAndSet(writes) == writes;
                        });
        machines.forEach(machine -> machine.beginCrash(isPowerCut));
        machines.forEach(Machine::awaitStopped);
    }

    /// Makes calls with a short deadline each, and returns empty if one fails.
    static <T> Optional<T> call(Machine machine, Function<Channel, T> calls) {
        var channel =
                new Channel() {
                    @Override
                    public <Q, R> ClientCall<Q, R> newCall(
                            MethodDescriptor<Q, R> method, CallOptions options) {
                        return machine.channel()
                                .newCall(
                                        method,
                                        options.withDeadlineAfter(
                                                CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS));
                    }

                    @Override
                    public String authority() {
                        return machine.channel().authority();
                    }
                };
        try {
            return machine.isReady() ? Optional.of(calls.apply(channel)) : Optional.empty();
        } catch (StatusRuntimeException _) {
            return Optional.empty();
        }
    }

    /// Returns the newest metadata of a voter, or else of an observer, whose offset can be higher
    /// after a rollback. Returns empty if no node responds.
    Optional<View> view() {
        return views().stream()
                .max(
                        Comparator.comparing((View view) -> view.source().id() <= voterCount)
                                .thenComparingLong(view -> view.metadata().getMetadataOffset()));
    }

    private List<View> views() {
        return machines.stream().flatMap(machine -> viewOf(machine).stream()).toList();
    }

    /// Returns the metadata of a node, or empty if it does not respond.
    static Optional<View> viewOf(Machine machine) {
        var request = GetMetadataRequest.getDefaultInstance();
        return call(
                        machine,
                        channel ->
                                MetadataServiceGrpc.newBlockingStub(channel).getMetadata(request))
                .map(metadata -> new View(machine, metadata));
    }

    /// Waits until the cluster has done what it can do without an operator: the running nodes have
    /// joined and caught up, or its metadata no longer changes.
    ///
    /// @return whether the cluster is [settled][#isSettled]
    boolean settle() {
        var progress =
                new Object() {
                    List<?> state = List.of();
                    long changedNs = System.nanoTime();
                    boolean isSettled;
                };
        var _ =
                Polling.reaches(
                        MAX_SETTLE_TIME,
                        () -> {
                            var views = views();
                            var state =
                                    views.stream()
                                            .map(view -> view.metadata().getMetadataOffset())
                                            .toList();
                            if (!state.equals(progress.state)) {
                                progress.state = state;
                                progress.changedNs = System.nanoTime();
                            }
                            progress.isSettled = isSettled(views);
                            return progress.isSettled
                                    || machines.stream().noneMatch(Machine::isRunning)
                                    || System.nanoTime() - progress.changedNs
                                            > STUCK_TIME.toNanos();
                        });
        return progress.isSettled;
    }

    boolean isSettled() {
        return isSettled(views());
    }

    /// Returns whether all running nodes have the same metadata, in which exactly they are unfenced
    /// and their replicas are in sync, unless they are throttled.
    private boolean isSettled(List<View> views) {
        var running =
                machines.stream()
                        .filter(Machine::isRunning)
                        .map(Machine::id)
                        .collect(Collectors.toSet());
        if (views.isEmpty() || views.size() != running.size()) {
            return false;
        }
        var view = views.getFirst();
        return views.stream()
                        .allMatch(
                                each ->
                                        each.metadata().getMetadataOffset()
                                                == view.metadata().getMetadataOffset())
                && view.unfencedIds().equals(running)
                && view.allPartitions().stream()
                        .allMatch(partition -> isCaughtUp(partition, running));
    }

    private boolean isCaughtUp(PartitionDescription partition, Set<Integer> running) {
        return running.containsAll(partition.getIsrList())
                && partition.getReplicasList().stream()
                        .filter(id -> running.contains(id) && !throttled.contains(id))
                        .allMatch(partition.getIsrList()::contains);
    }

    /// Returns whether every node runs and every replica is in sync.
    boolean isInSync() {
        return throttled.isEmpty() && ready().size() == machines.size() && isSettled();
    }

    /// Limits a node to 1,000 bytes per second while it catches up, if there is a controller.
    void throttle(int id) {
        var request = AlterConfigsRequest.newBuilder().putSet(THROTTLE, "1000");
        request.getScopeBuilder().setBroker(id);
        throttled.add(id);
        var _ = alterConfigs(request.build());
    }

    void removeThrottles() {
        if (!throttled.isEmpty()) {
            // The controller may still be starting.
            var _ = settle();
        }
        for (int id : throttled) {
            var request = AlterConfigsRequest.newBuilder().addRemove(THROTTLE);
            request.getScopeBuilder().setBroker(id);
            var _ = alterConfigs(request.build());
        }
        throttled.clear();
    }

    /// Returns whether the change was confirmed.
    boolean alterConfigs(AlterConfigsRequest request) {
        return view().flatMap(
                        view ->
                                call(
                                        view.source(),
                                        channel ->
                                                AdminServiceGrpc.newBlockingStub(channel)
                                                        .alterConfigs(request)))
                .isPresent();
    }

    @Override
    public void close() {
        machines.forEach(machine -> machine.beginCrash(false));
        machines.forEach(Machine::awaitStopped);
    }
}
