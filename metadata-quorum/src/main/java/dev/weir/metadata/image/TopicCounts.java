// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogTombstone;

import java.util.Map;
import java.util.UUID;

/// Running totals over all topics, such as the number of replicas on each node. They are updated as
/// each metadata record is applied, so that the controller need not scan all partitions to get a
/// count. They are not stored on disk. Immutable.
///
/// Some totals are grouped by *payer*: the user that created a topic, and against whose resource
/// limits the topic counts ([TopicImage#payer]).
///
/// @param replicas for each node, the number of replicas that it will have after all current
///   reassignments
/// @param preferredLeaders for each node, the number of partitions whose preferred leader it will
///   be after all current reassignments
/// @param leaders for each node, the number of partitions that it leads now
/// @param displacedLeaders for each node, the number of partitions that it does not lead although
///   it is their current preferred leader
/// @param inSync for each node, the number of ISRs that contain it
/// @param directories for each log directory, the number of replicas that it holds now
/// @param paidReplicas like `replicas`, but for each combination of payer and node
/// @param clusterReplicas for each payer, the number of replicas that count toward the cluster-wide
///   limit ([TopicLimits#replicasOfCluster])
/// @param configBytes for each payer, the estimated heap used by topic configurations and
///   tombstones
public record TopicCounts(
        Counts<Integer> replicas,
        Counts<Integer> preferredLeaders,
        Counts<Integer> leaders,
        Counts<Integer> displacedLeaders,
        Counts<Integer> inSync,
        Counts<UUID> directories,
        Counts<PayerOnNode> paidReplicas,
        Counts<ResourceOwner> clusterReplicas,
        Counts<ResourceOwner> configBytes) {

    static final TopicCounts EMPTY =
            new TopicCounts(
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty(),
                    Counts.empty());

    /// The heap for one configuration entry, without the characters of its value.
    private static final int CONFIG_ENTRY_BYTES = 160;

    /// The heap for one tombstone, without the characters of its topic's name.
    private static final int TOMBSTONE_BYTES = 240;

    /// The key of [#paidReplicas].
    public record PayerOnNode(ResourceOwner payer, int nodeId) implements Comparable<PayerOnNode> {
        @Override
        public int compareTo(PayerOnNode other) {
            return nodeId != other.nodeId
                    ? Integer.compare(nodeId, other.nodeId)
                    : payer.compareTo(other.payer);
        }
    }

    /// Returns the number of replicas on a node for which `payer` pays.
    public long replicasOf(ResourceOwner payer, int nodeId) {
        return paidReplicas.of(new PayerOnNode(payer, nodeId));
    }

    /// Updates the totals. A `sign` of 1 adds a value and -1 removes it. Not thread-safe.
    static final class Builder {
        private final Counts.Builder<Integer> replicas;
        private final Counts.Builder<Integer> preferredLeaders;
        private final Counts.Builder<Integer> leaders;
        private final Counts.Builder<Integer> displacedLeaders;
        private final Counts.Builder<Integer> inSync;
        private final Counts.Builder<UUID> directories;
        private final Counts.Builder<PayerOnNode> paidReplicas;
        private final Counts.Builder<ResourceOwner> clusterReplicas;
        private final Counts.Builder<ResourceOwner> configBytes;

        Builder(TopicCounts before) {
            replicas = new Counts.Builder<>(before.replicas);
            preferredLeaders = new Counts.Builder<>(before.preferredLeaders);
            leaders = new Counts.Builder<>(before.leaders);
            displacedLeaders = new Counts.Builder<>(before.displacedLeaders);
            inSync = new Counts.Builder<>(before.inSync);
            directories = new Counts.Builder<>(before.directories);
            paidReplicas = new Counts.Builder<>(before.paidReplicas);
            clusterReplicas = new Counts.Builder<>(before.clusterReplicas);
            configBytes = new Counts.Builder<>(before.configBytes);
        }

        void countPartition(TopicImage topic, PartitionState state, int sign) {
            countAssignment(topic, state, sign);
            countMembers(state, sign);
        }

        void replacePartition(TopicImage topic, PartitionState before, PartitionState after) {
            countMembers(before, -1);
            countMembers(after, 1);
            if (!before.finalReplicas().equals(after.finalReplicas())
                    || !before.directories().equals(after.directories())) {
                countAssignment(topic, before, -1);
                countAssignment(topic, after, 1);
            }
        }

        void countConfigs(TopicImage topic, Map<String, String> values, int sign) {
            for (var value : values.values()) {
                configBytes.add(topic.payer(), (long) sign * (CONFIG_ENTRY_BYTES + value.length()));
            }
        }

        /// Enabling tiering needs room for configuration, so this bounds a user's tombstones.
        void countTombstone(RemoteLogTombstone tombstone, int sign) {
            configBytes.add(
                    TopicImage.payerFor(tombstone.owner()),
                    (long) sign * (TOMBSTONE_BYTES + tombstone.name().length()));
        }

        private void countAssignment(TopicImage topic, PartitionState state, int sign) {
            for (var node : state.finalReplicas()) {
                replicas.add(node, sign);
                paidReplicas.add(new PayerOnNode(topic.payer(), node), sign);
            }
            clusterReplicas.add(
                    topic.payer(),
                    sign * TopicLimits.clusterReplicas(state.finalReplicas().size()));
            preferredLeaders.add(state.finalReplicas().getFirst(), sign);
            for (var directory : state.directories()) {
                directories.add(directory, sign);
            }
        }

        private void countMembers(PartitionState state, int sign) {
            if (state.leader().isPresent()) {
                leaders.add(state.leader().getAsInt(), sign);
            }
            if (!state.isLedBy(state.replicas().getFirst())) {
                displacedLeaders.add(state.replicas().getFirst(), sign);
            }
            for (var node : state.isr()) {
                inSync.add(node, sign);
            }
        }

        TopicCounts build() {
            return new TopicCounts(
                    replicas.build(),
                    preferredLeaders.build(),
                    leaders.build(),
                    displacedLeaders.build(),
                    inSync.build(),
                    directories.build(),
                    paidReplicas.build(),
                    clusterReplicas.build(),
                    configBytes.build());
        }
    }
}
