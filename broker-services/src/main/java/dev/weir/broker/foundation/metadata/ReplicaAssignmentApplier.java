// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/// Applies metadata images to this node's replicas: creates, updates and removes them to match each
/// image.
///
/// It compares images instead of replaying deltas, so a slow disk makes the next update larger but
/// never builds a queue. Only the parts in a [ChangeScope] are compared, unless a broker or the
/// configuration of all topics has changed.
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
        apply(image, ChangeScope.everything());
    }

    /// Like [#apply(ClusterImage)], given what has changed since the image of the previous call.
    public void apply(ClusterImage image, ChangeScope scope) {
        boolean older = image.offset() < registrationOffset || image.offset() < current.offset();
        if (older) {
            return;
        }
        var defaults = defaults(image);
        var changes = new Comparison(image, !defaults.equals(currentDefaults)).run(scope);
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

    /// Returns the brokers whose state has changed in a way that affects an [AssignedReplica].
    @SuppressWarnings("ReferenceEquality")
    private Set<Integer> changedBrokers(ClusterImage image) {
        if (image.brokers() == current.brokers()) {
            return Set.of();
        }
        var changed = new HashSet<Integer>();
        for (var broker : image.brokers().all()) {
            if (current.brokers()
                    .broker(broker.nodeId())
                    .filter(before -> isSameForReplicas(before, broker))
                    .isEmpty()) {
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

    private static boolean isSameForReplicas(BrokerState before, BrokerState after) {
        return before.incarnation().equals(after.incarnation())
                && before.isFenced() == after.isFenced()
                && before.isShuttingDown() == after.isShuttingDown()
                && before.failedDirectories().equals(after.failedDirectories());
    }

    /// Returns the values that topics inherit, which also depend on which brokers are registered.
    private List<String> defaults(ClusterImage image) {
        var resolver = new ConfigResolver(image, nodeId, fileConfigs);
        return TopicDefaults.keys().stream().map(key -> resolver.inherited(key).value()).toList();
    }

    private record SettingsKey(UUID topicId, int replicationFactor) {}

    /// Derives the replica changes from the current image and a newer one. Images share their
    /// unchanged parts, so identity comparisons suffice.
    @SuppressWarnings("ReferenceEquality")
    private final class Comparison {
        private final ClusterImage image;
        private final boolean isAllReconfigured;
        private final Set<Integer> brokers;

        /// The subset of `brokers` that are fenced and have not restarted.
        private final Set<Integer> fenced = new HashSet<>();

        private final Map<SettingsKey, TopicSettings> settings = new HashMap<>();
        private final List<ReplicaAssignmentChange> assigned = new ArrayList<>();
        private final List<ReplicaAssignmentChange> removed = new ArrayList<>();

        /// @param haveDefaultsChanged true for the first image, too
        Comparison(ClusterImage image, boolean haveDefaultsChanged) {
            this.image = image;
            this.isAllReconfigured = haveDefaultsChanged || differs(new ConfigScope.Cluster());
            this.brokers = changedBrokers(image);
            for (int node : brokers) {
                var before = current.brokers().broker(node).map(BrokerState::incarnation);
                var after =
                        image.brokers()
                                .broker(node)
                                .filter(BrokerState::isFenced)
                                .map(BrokerState::incarnation);
                if (after.isPresent() && after.equals(before)) {
                    fenced.add(node);
                }
            }
        }

        List<ReplicaAssignmentChange> run(ChangeScope scope) {
            if (scope.isEverything() || isAllReconfigured || !brokers.isEmpty()) {
                image.topics().all().forEach(topic -> compareTopic(topic.topicId()));
                current.topics().all().stream()
                        .map(TopicImage::topicId)
                        .filter(topicId -> image.topics().topic(topicId).isEmpty())
                        .forEach(this::compareTopic);
            } else {
                scope.topics().forEach(this::compareTopic);
                scope.partitions().stream()
                        .filter(id -> !scope.topics().contains(id.topicId()))
                        .forEach(this::comparePartition);
            }
            assigned.addAll(removed);
            return assigned;
        }

        private boolean differs(ConfigScope scope) {
            return image.configs() != current.configs()
                    && !image.configs().of(scope).equals(current.configs().of(scope));
        }

        private void compareTopic(UUID topicId) {
            var before = partitionsOf(current, topicId);
            var after = partitionsOf(image, topicId);
            boolean isReconfigured = isAllReconfigured || differs(new ConfigScope.Topic(topicId));
            if (before == after && !isReconfigured && brokers.isEmpty()) {
                return;
            }
            for (int i = 0; i < Math.max(before.size(), after.size()); i++) {
                compare(
                        new TopicIdPartition(topicId, i),
                        i < before.size() ? before.get(i) : null,
                        i < after.size() ? after.get(i) : null,
                        isReconfigured);
            }
        }

        private void comparePartition(TopicIdPartition id) {
            compare(
                    id,
                    current.topics().partition(id).orElse(null),
                    image.topics().partition(id).orElse(null),
                    false);
        }

        private void compare(
                TopicIdPartition id,
                @Nullable PartitionState before,
                @Nullable PartitionState after,
                boolean isReconfigured) {
            if (after != null && after.replicas().contains(nodeId)) {
                if (isReconfigured || after != before || needsBrokerChange(after)) {
                    assign(id, after);
                }
            } else if (before != null && before.replicas().contains(nodeId)) {
                var successor =
                        Optional.ofNullable(after).map(state -> assignment(state, image.brokers()));
                removed.add(new ReplicaAssignmentChange.Removed(id, successor));
            }
        }

        /// A follower needs only its own eligibility, and only in the ELR, from which it may
        /// replace its leader. A leader needs the incarnation of each follower, and the eligibility
        /// of those outside the ISR. The fencing of a node therefore updates no in-sync partition
        /// before the controller has changed it, which it does for active ones first.
        private boolean needsBrokerChange(PartitionState state) {

            if (state.leader().orElse(PartitionAssignment.NO_LEADER) != nodeId) {
                return brokers.contains(nodeId) && state.elr().contains(nodeId);
            }
            for (var node : state.replicas()) {
                if (node != nodeId
                        && brokers.contains(node)
                        && !(fenced.contains(node) && state.isr().contains(node))) {
                    return true;
                }
            }
            return false;
        }

        private void assign(TopicIdPartition id, PartitionState state) {
            var topic =
                    settings.computeIfAbsent(
                            new SettingsKey(id.topicId(), state.replicationFactor()),
                            key ->
                                    TopicSettings.of(
                                            image,
                                            nodeId,
                                            fileConfigs,
                                            key.topicId(),
                                            key.replicationFactor()));
            assigned.add(
                    new ReplicaAssignmentChange.Assigned(
                            id,
                            assignment(state, image.brokers()),
                            topic.partition(),
                            topic.log(),
                            state.mustRecordTornTail(nodeId)));
        }
    }

    private static List<PartitionState> partitionsOf(ClusterImage image, UUID topicId) {
        var topic = image.topics().topic(topicId);
        return topic.isPresent() ? topic.get().partitions() : List.of();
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
                state.deleted(),
                state.remoteLog());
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
