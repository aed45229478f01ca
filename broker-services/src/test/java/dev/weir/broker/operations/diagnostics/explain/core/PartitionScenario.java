// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.operations.diagnostics.Recoveries;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.FlushActivity;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaProgress;
import dev.weir.replica.core.transaction.BlockingTransaction;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;

/// Builds the [PartitionFacts] of partition `t-0`, which has replicas on nodes 1, 2 and 3. The
/// partition is healthy until a test changes it: node 1 is the leader, all replicas are in sync,
/// and the log end offset is 100.
final class PartitionScenario {

    static final UUID TOPIC = new UUID(1, 1);
    static final long LOG_START = 10;

    private static final List<Integer> NODES = List.of(1, 2, 3);

    OptionalInt leader = OptionalInt.of(1);
    List<Integer> isr = NODES;
    List<Integer> elr = List.of();
    List<Integer> recovering = List.of();

    /// The replicas that a reassignment has added. Nodes 4 and 5 are registered for this purpose.
    List<Integer> added = List.of();

    List<Integer> target = List.of();
    long sizeBytes;
    long deletedBelow;
    boolean hasLoss;
    boolean isRecovered;
    boolean hasController = true;
    Optional<String> leaderUnavailableCause = Optional.empty();

    ReplicaRole role = new ReplicaRole.Leader(1, 3, 0);
    Durability durability = Durability.FSYNC;
    long highWatermark = 100;
    long lastStableOffset = Long.MAX_VALUE;
    Optional<BlockingTransaction> blockingTransaction = Optional.empty();
    long logEnd = 100;
    boolean isFull;
    boolean isCorrupt;
    FlushActivity flushes = FlushActivity.NONE;
    String clockWarning = "";

    private final List<MetadataRecord> extraRecords = new ArrayList<>();
    private final List<ReplicaProgress> replicas = new ArrayList<>();

    void stopped(int node) {
        extraRecords.add(new BrokerShutdownStarted(node, node));
        fenced(node);
    }

    void fenced(int node) {
        extraRecords.add(new BrokerFenced(node, node));
    }

    void removed(int node) {
        extraRecords.add(new BrokerRemoved(node, node));
    }

    void directoryFailed(int node) {
        extraRecords.add(new DirectoryFailed(node, directory(node)));
    }

    void set(ConfigScope scope, String key, String value) {
        extraRecords.add(new ConfigSet(scope, key, value));
    }

    void removeLeader() {
        leader = OptionalInt.empty();
        leaderUnavailableCause = Optional.of("the partition has no leader");
    }

    /// Adds a replica that has appended and flushed all records below `end`.
    void replicaAt(int node, long end, long lagMs) {
        replicaAt(node, end, end, lagMs);
    }

    void replicaAt(int node, long appended, long durable, long lagMs) {
        replicas.add(
                new ReplicaProgress(
                        node,
                        isr.contains(node),
                        true,
                        OptionalLong.of(appended),
                        OptionalLong.of(durable),
                        lagMs));
    }

    /// Adds a replica that has committed records, from `lackedOffset` onwards, that the leader
    /// lacks.
    void replicaAhead(int node, long lackedOffset, boolean mayTruncate) {
        replicas.add(
                new ReplicaProgress(
                        node,
                        false,
                        true,
                        OptionalLong.empty(),
                        OptionalLong.empty(),
                        9_000,
                        OptionalLong.of(lackedOffset),
                        mayTruncate));
    }

    void replicaWithoutSession(int node, long lagMs) {
        replicas.add(
                new ReplicaProgress(
                        node,
                        isr.contains(node),
                        false,
                        OptionalLong.empty(),
                        OptionalLong.empty(),
                        lagMs));
    }

    PartitionFacts facts() {
        var image = image();
        LeaderReport leaderReport =
                leaderUnavailableCause
                        .<LeaderReport>map(LeaderReport.Unavailable::new)
                        .orElseGet(
                                () ->
                                        new LeaderReport.Available(
                                                report(),
                                                flushes,
                                                clockWarning,
                                                isCorrupt,
                                                sizeBytes));
        return new PartitionFacts(
                image,
                image.topics().topic(TOPIC).orElseThrow(),
                0,
                new ConfigResolver(image, 1, Map.of()),
                hasController,
                leaderReport);
    }

    ReplicaDiagnostics report() {
        return new ReplicaDiagnostics(
                role,
                LOG_START,
                LOG_START,
                highWatermark,
                Math.min(highWatermark, lastStableOffset),
                logEnd,
                durability,
                isFull,
                replicas,
                blockingTransaction);
    }

    private ClusterImage image() {
        var records = new ArrayList<MetadataRecord>();
        for (int node : List.of(1, 2, 3, 4, 5)) {
            records.add(
                    new BrokerRegistered(
                            new BrokerRegistration(
                                    node,
                                    new UUID(3, node),
                                    node,
                                    new Endpoint("127.0.0.1", 9400 + node),
                                    new Endpoint("127.0.0.1", 9500 + node),
                                    Optional.empty(),
                                    List.of(directory(node)),
                                    FeatureLevels.MIN_WEIR_VERSION_LEVEL,
                                    FeatureLevels.MAX_WEIR_VERSION_LEVEL)));
            records.add(new BrokerUnfenced(node, node));
        }
        records.add(new TopicCreated(TOPIC, "t"));
        var all = Stream.concat(NODES.stream(), added.stream()).toList();
        records.add(
                new PartitionCreated(
                        TOPIC,
                        0,
                        PartitionState.builder(
                                        all,
                                        all.stream().map(PartitionScenario::directory).toList())
                                .replicationFactor(NODES.size())
                                .targetReplicas(target)
                                .isr(isr)
                                .elr(elr)
                                .recovering(recovering)
                                .leader(leader)
                                .leaderEpoch(3)
                                .partitionEpoch(7)
                                .deleted(new DeletionBoundary(deletedBelow, 3))
                                .uncleanEpoch(hasLoss ? 3 : 0)
                                .build()));
        records.addAll(extraRecords);
        var image = ClusterImage.EMPTY.with(records);
        return isRecovered ? Recoveries.unacknowledged(image) : image;
    }

    private static UUID directory(int node) {
        return new UUID(2, node);
    }
}
