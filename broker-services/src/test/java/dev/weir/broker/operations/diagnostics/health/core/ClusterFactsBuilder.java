// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.Recoveries;
import dev.weir.broker.operations.diagnostics.status.OutageStartTracker;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ControllerView;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.UnreachablePeer;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Voter;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.ProcessInfo;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Builds the [ClusterFacts] of a cluster with three voters and one partition, `t-0`. The cluster
/// is healthy until a test changes it. Node 1 is the controller, leads the partition and evaluates
/// the health.
final class ClusterFactsBuilder {

    static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 1), 0);
    static final long NOW_MS = 1_000_000_000_000L;
    static final long END_OFFSET = 1_000;

    private static final List<Integer> IDS = List.of(1, 2, 3);

    /// The registration and report of one node.
    static final class Node {
        Endpoint clientAddress;
        Endpoint internalAddress;
        Optional<String> rack = Optional.empty();
        boolean isRegistered = true;
        boolean isFenced;
        int maxFeatureLevel = FeatureLevels.MIN_WEIR_VERSION_LEVEL;
        boolean responds = true;
        boolean hasRestarted;
        boolean isComplete = true;
        int omittedGroups;
        boolean isGcOverloaded;
        OptionalLong contactAgeMs = OptionalLong.of(10);
        long freeBytes = 50_000_000_000L;
        long oldestWorkMs;
        long metadataLagMs;
        final List<ReplicaFault> faults = new ArrayList<>();
        final List<FailingRequests> failures = new ArrayList<>();
        final List<UnreachablePeer> unreachable = new ArrayList<>();
        final List<NodeProblem> problems = new ArrayList<>();

        Node(int id) {
            clientAddress = new Endpoint("10.0.0." + id, 9400);
            internalAddress = new Endpoint("10.0.0." + id, 9402);
        }
    }

    String topicName = "t";
    int evaluatingNode = 1;
    List<Integer> voterIds = IDS;
    OptionalInt leaderId = OptionalInt.of(1);
    boolean isControllerActive = true;
    long controllerAheadBy;
    boolean isRecovered;
    boolean hasKafkaGateway;
    boolean isLeaderCorrupt;
    Visibility visibility = Visibility.ALL;
    OptionalInt partitionLeader = OptionalInt.of(1);
    List<Integer> replicas = IDS;
    List<Integer> added = List.of();
    List<Integer> target = List.of();
    List<Integer> isr = IDS;

    /// Records that are applied last.
    final List<MetadataRecord> extraRecords = new ArrayList<>();

    long lastWriteMs = NOW_MS;
    long logStartOffset;
    long logBytes;
    final Map<Integer, Long> fencedSinceMs = new HashMap<>();
    final Map<String, LagTrend> trends = new HashMap<>();

    private final List<Node> nodes = new ArrayList<>(IDS.stream().map(Node::new).toList());
    private final List<GroupReport> groups = new ArrayList<>();
    private final Map<RecordPosition, Long> recordTimes = new HashMap<>();

    Node node(int id) {
        return nodes.get(id - 1);
    }

    /// Adds node 4, which is not a voter.
    void addObserver() {
        nodes.add(new Node(4));
    }

    /// Gives the cluster one node for each letter, which is its rack, or `-` for none.
    void racks(String letters) {
        nodes.clear();
        for (int i = 0; i < letters.length(); i++) {
            var node = new Node(i + 1);
            node.rack = Optional.of(letters.substring(i, i + 1)).filter(rack -> !rack.equals("-"));
            nodes.add(node);
        }
    }

    void membership(int id, BrokerMembership membership) {
        extraRecords.add(new BrokerMembershipChanged(id, new UUID(2, id), membership));
    }

    private List<Integer> nodeIds() {
        return IntStream.rangeClosed(1, nodes.size()).boxed().toList();
    }

    /// Marks a node as stopped and fenced, and removes it from the ISR.
    void down(int id, long sinceMs) {
        node(id).isFenced = true;
        node(id).responds = false;
        fencedSinceMs.put(id, sinceMs);
        isr = isr.stream().filter(each -> each != id).toList();
    }

    /// Adds a group with a distinct committed offset whose record is `lagMs` old.
    void group(String name, int members, boolean isSubscribed, long lagMs, long idleMs) {
        long offset = lagMs == 0 ? END_OFFSET : groups.size();
        recordTimes.put(new RecordPosition(PARTITION, offset), NOW_MS - lagMs);
        add(
                name,
                members,
                isSubscribed,
                Map.of(PARTITION, new CommittedOffset(offset, "", NOW_MS - idleMs)),
                idleMs);
    }

    void groupAt(String name, int members, boolean isSubscribed, CommittedOffset offset) {
        add(name, members, isSubscribed, Map.of(PARTITION, offset), 0);
    }

    /// Adds a share group whose oldest unfinished record is at offset 0, and is `lagMs` old.
    void shareGroup(
            String name,
            int members,
            long lagMs,
            ShareProgress.Position position,
            String... codes) {
        recordTimes.put(new RecordPosition(PARTITION, 0), NOW_MS - lagMs);
        var state = members == 0 ? GroupSummary.State.EMPTY : GroupSummary.State.STABLE;
        groups.add(
                new GroupReport(
                        new GroupSummary(name, state, members, false),
                        Map.of(PARTITION, new CommittedOffset(0, "", 0)),
                        Map.of(),
                        new TreeSet<>(),
                        Map.of(),
                        0,
                        Optional.of(
                                new ShareProgress(Map.of(PARTITION, position), List.of(codes)))));
    }

    void configureTopic(String key, String value) {
        extraRecords.add(new ConfigSet(new ConfigScope.Topic(PARTITION.topicId()), key, value));
    }

    void groupWithoutCommits(String name) {
        add(name, 1, true, Map.of(), 0);
    }

    void lagStays(String name) {
        trends.put(
                name,
                new LagTrend(
                        IntStream.rangeClosed(1, 3)
                                .mapToObj(i -> new LagTrend.Sample(i, 1, 30_000, 0, 0, 0, true))
                                .toList()));
    }

    void lagGrows(String name) {
        trends.put(
                name,
                new LagTrend(
                        IntStream.rangeClosed(1, 3)
                                .mapToObj(
                                        i -> new LagTrend.Sample(i, i, i * 30_000L, 0, 0, 0, true))
                                .toList()));
    }

    private void add(
            String name,
            int members,
            boolean isSubscribed,
            Map<TopicIdPartition, CommittedOffset> offsets,
            long idleMs) {
        var state = members == 0 ? GroupSummary.State.EMPTY : GroupSummary.State.STABLE;
        groups.add(
                new GroupReport(
                        new GroupSummary(name, state, members, false),
                        offsets,
                        isSubscribed ? Map.of(PARTITION, "m") : Map.of(),
                        new TreeSet<>(isSubscribed ? Set.of(PARTITION) : Set.of()),
                        Map.of(),
                        NOW_MS - idleMs));
    }

    ClusterFacts build() {
        var image = image();
        var tracker = new OutageStartTracker();
        tracker.onSnapshot(image);
        var unhealthy = new TreeMap<>(tracker.unhealthyPartitions());
        unhealthy.replaceAll((_, _) -> 5_000L);
        var reports =
                nodeIds().stream()
                        .filter(id -> node(id).responds)
                        .map(id -> report(id, image))
                        .toList();
        return new ClusterFacts(
                evaluatingNode,
                image,
                new ConfigResolver(image, 1, Map.of()),
                leaderId,
                unhealthy,
                fencedSinceMs,
                ClusterStatus.of(reports, recordTimes, NOW_MS),
                trends,
                hasKafkaGateway,
                List.of(),
                visibility);
    }

    private NodeReport report(int id, ClusterImage image) {
        var node = node(id);
        var voters =
                voterIds.stream()
                        .map(
                                each ->
                                        new Voter(
                                                each,
                                                "10.0.0." + each + ":9401",
                                                node(each).contactAgeMs))
                        .toList();
        var view = new ControllerView(1, image.offset() + controllerAheadBy, voters);
        var led =
                new LedPartition(
                        PARTITION,
                        logBytes,
                        0,
                        OptionalLong.of(lastWriteMs),
                        logStartOffset,
                        END_OFFSET,
                        END_OFFSET,
                        isLeaderCorrupt);
        var disk = new Directory("/data", 100_000_000_000L, node.freeBytes);
        return new NodeReport(
                id,
                new ProcessInfo(
                        "1",
                        new UUID(node.hasRestarted ? 4 : 3, id),
                        0,
                        "",
                        node.isGcOverloaded,
                        List.of(disk),
                        List.of(),
                        List.of(),
                        List.of()),
                new NodeDiagnostics(
                        id == 1 && isControllerActive ? Optional.of(view) : Optional.empty(),
                        node.oldestWorkMs,
                        node.metadataLagMs,
                        node.faults,
                        node.failures,
                        node.unreachable,
                        node.problems),
                partitionLeader.equals(OptionalInt.of(id)) ? List.of(led) : List.of(),
                id == 1 ? groups : List.of(),
                node.isComplete,
                node.omittedGroups);
    }

    private ClusterImage image() {
        var records = new ArrayList<MetadataRecord>();
        for (int id : nodeIds()) {
            records.add(
                    new BrokerRegistered(
                            new BrokerRegistration(
                                    id,
                                    new UUID(3, id),
                                    id,
                                    node(id).clientAddress,
                                    node(id).internalAddress,
                                    node(id).rack,
                                    List.of(new UUID(2, id)),
                                    FeatureLevels.MIN_WEIR_VERSION_LEVEL,
                                    node(id).maxFeatureLevel)));
            if (!node(id).isFenced) {
                records.add(new BrokerUnfenced(id, id));
            }
        }
        records.add(new TopicCreated(PARTITION.topicId(), topicName));
        var all = Stream.concat(replicas.stream(), added.stream()).toList();
        records.add(
                new PartitionCreated(
                        PARTITION.topicId(),
                        0,
                        PartitionState.builder(
                                        all, all.stream().map(id -> new UUID(2, id)).toList())
                                .replicationFactor(replicas.size())
                                .targetReplicas(target)
                                .isr(isr)
                                .leader(partitionLeader)
                                .leaderEpoch(3)
                                .partitionEpoch(7)
                                .deleted(new DeletionBoundary(0, 3))
                                .build()));
        nodeIds().stream()
                .filter(id -> !node(id).isRegistered)
                .forEach(id -> records.add(new BrokerRemoved(id, id)));
        records.addAll(extraRecords);
        var image = ClusterImage.EMPTY.with(records);
        return isRecovered ? Recoveries.unacknowledged(image) : image;
    }
}
