// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metadata;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.AssignedReplica;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/// Applies metadata images to this node's replicas: creates, updates and removes them to match each
/// image.
///
/// It compares whole images instead of replaying deltas, so a slow disk makes the next update
/// larger but never builds a queue.
///
/// Not thread-safe: called by one thread at a time, which may block while partitions open.
public final class ReplicaAssignmentApplier {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaAssignmentApplier.class);

    private final int nodeId;
    private final Map<String, String> fileConfigs;
    private final PartitionRegistry partitions;
    private final long registrationOffset;
    private final Consumer<ClusterImage> onApplied;
    private ClusterImage current = ClusterImage.EMPTY;

    /// The values that topics inherit in the current image.
    private List<String> currentDefaults = List.of();

    /// @param fileConfigs the values of dynamic keys in this broker's configuration file
    /// @param registrationOffset images below this offset predate this process's registration and
    ///   are ignored
    /// @param onApplied receives each image after it has been applied
    public ReplicaAssignmentApplier(
            int nodeId,
            Map<String, String> fileConfigs,
            PartitionRegistry partitions,
            long registrationOffset,
            Consumer<ClusterImage> onApplied) {
        this.nodeId = nodeId;
        this.fileConfigs = Map.copyOf(fileConfigs);
        this.partitions = partitions;
        this.registrationOffset = registrationOffset;
        this.onApplied = onApplied;
    }

    /// Updates the replicas to match `image`. An image older than the last applied one is ignored.
    public void apply(ClusterImage image) {
        boolean older = image.offset() < registrationOffset || image.offset() < current.offset();
        if (older) {
            return;
        }
        var defaults = defaults(image);
        var changes = computeChanges(image, !defaults.equals(currentDefaults));
        if (!changes.isEmpty()) {
            LOG.debug(
                    "Applying metadata offset {} with {} replica changes",
                    image.offset(),
                    changes.size());
            partitions.apply(image.offset(), changes);
        }
        current = image;
        currentDefaults = defaults;
        onApplied.accept(image);
    }

    /// Images share their unchanged parts, so cheap identity comparisons suffice.
    @SuppressWarnings("ReferenceEquality")
    private List<ReplicaAssignmentChange> computeChanges(
            ClusterImage image, boolean defaultsChanged) {
        var changes = new ArrayList<ReplicaAssignmentChange>();
        var configsChanged = !image.configs().byScope().equals(current.configs().byScope());
        var brokers = changedBrokers(image);
        for (var topic : image.topics().all()) {
            var before = current.topics().topic(topic.topicId()).orElse(null);
            var reconfigured = defaultsChanged || (configsChanged && configsDiffer(topic, image));
            if (topic != before || reconfigured || !brokers.isEmpty()) {
                addAssigned(topic, reconfigured ? null : before, brokers, image, changes);
            }
        }
        addRemoved(image, changes);
        return changes;
    }

    /// Returns the brokers whose state has changed. A leader needs each follower's incarnation and
    /// its eligibility for the ISR.
    @SuppressWarnings("ReferenceEquality")
    private Set<Integer> changedBrokers(ClusterImage image) {
        if (image.brokers() == current.brokers()) {
            return Set.of();
        }
        var changed = new HashSet<Integer>();
        for (var broker : image.brokers().all()) {
            if (current.brokers().broker(broker.nodeId()).orElse(null) != broker) {
                changed.add(broker.nodeId());
            }
        }
        for (var broker : current.brokers().all()) {
            if (image.brokers().broker(broker.nodeId()).isEmpty()) {
                changed.add(broker.nodeId());
            }
        }
        return changed;
    }

    /// Returns the values that topics inherit, which also depend on which brokers are registered.
    private List<String> defaults(ClusterImage image) {
        var resolver = new ConfigResolver(image, nodeId, fileConfigs);
        return TopicDefaults.keys().stream().map(key -> resolver.inherited(key).value()).toList();
    }

    /// Returns whether the topic's configuration has changed, or the cluster's, which affects every
    /// topic.
    private boolean configsDiffer(TopicImage topic, ClusterImage image) {
        return differs(image, new ConfigScope.Topic(topic.topicId()))
                || differs(image, new ConfigScope.Cluster());
    }

    private boolean differs(ClusterImage image, ConfigScope scope) {
        return !image.configs().of(scope).equals(current.configs().of(scope));
    }

    /// @param before the topic in the last applied image; null to update all of its partitions
    @SuppressWarnings("ReferenceEquality")
    private void addAssigned(
            TopicImage topic,
            @Nullable TopicImage before,
            Set<Integer> brokers,
            ClusterImage image,
            List<ReplicaAssignmentChange> changes) {
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            var state = topic.partitions().get(partition);
            var unchanged =
                    before != null
                            && partition < before.partitions().size()
                            && before.partitions().get(partition) == state
                            && Collections.disjoint(brokers, state.replicas());
            if (!unchanged && state.replicas().contains(nodeId)) {
                var settings =
                        TopicSettings.of(
                                image,
                                nodeId,
                                fileConfigs,
                                topic.topicId(),
                                state.replicationFactor());
                changes.add(
                        new ReplicaAssignmentChange.Assigned(
                                new TopicIdPartition(topic.topicId(), partition),
                                assignment(state, image.brokers()),
                                settings.partition(),
                                settings.log(),
                                image.featureLevel() >= FeatureLevelSet.RECOVERY_LEVEL
                                        && state.mustRecordTornTail(nodeId),
                                image.featureLevel() >= FeatureLevelSet.RECOVERY_LEVEL));
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void addRemoved(ClusterImage image, List<ReplicaAssignmentChange> changes) {
        for (var before : current.topics().all()) {
            var topic = image.topics().topic(before.topicId()).orElse(null);
            if (topic == before) {
                continue;
            }
            for (int partition = 0; partition < before.partitions().size(); partition++) {
                if (hasLocalReplica(before, partition)
                        && (topic == null || !hasLocalReplica(topic, partition))) {
                    var id = new TopicIdPartition(before.topicId(), partition);
                    var successor =
                            image.topics()
                                    .partition(id)
                                    .map(state -> assignment(state, image.brokers()));
                    changes.add(new ReplicaAssignmentChange.Removed(id, successor));
                }
            }
        }
    }

    private boolean hasLocalReplica(TopicImage topic, int partition) {
        return partition < topic.partitions().size()
                && topic.partitions().get(partition).replicas().contains(nodeId);
    }

    private static PartitionAssignment assignment(PartitionState state, BrokersImage brokers) {
        return new PartitionAssignment(
                state.leader().orElse(PartitionAssignment.NO_LEADER),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.replicas().stream().map(node -> replica(node, state, brokers)).toList(),
                state.replicationFactor(),
                state.isr(),
                state.elr(),
                state.fsyncUnproven(),
                state.uncleanEpoch(),
                state.reopenedEpoch(),
                state.deleted());
    }

    private static AssignedReplica replica(int node, PartitionState state, BrokersImage brokers) {
        var broker = brokers.broker(node);
        return new AssignedReplica(
                node,
                broker.map(BrokerState::incarnation).orElse(AssignedReplica.UNREGISTERED),
                state.directoryOf(node),
                broker.filter(b -> mayJoin(b, state.directoryOf(node))).isPresent());
    }

    /// Returns whether a replica may join the ISR. This must match the controller's rule, or
    /// leaders would make proposals that are rejected.
    private static boolean mayJoin(BrokerState broker, UUID directory) {
        return !broker.isFenced()
                && !broker.isShuttingDown()
                && !broker.failedDirectories().contains(directory);
    }
}
