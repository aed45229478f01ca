// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.metadata.image.TopicLimits;
import dev.weir.metadata.image.TopicsImage;

import java.util.List;

/// Estimates how much heap a node's partition replicas use, and how many replicas fit into a given
/// amount of heap. Also reports current usage against the limits related to topics, such as the
/// maximum number of replicas per node and per cluster. Stateless.
public final class TopicMemory {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "topics";

    /// The heap that a replica takes while it is in use, including its metadata.
    public static final int REPLICA_BYTES = 10 * 1024;

    /// The heap for a partition that only other nodes host: its metadata, and its report in the
    /// last and the running collection of the cluster's status.
    private static final int REMOTE_PARTITION_BYTES = 1024;

    private TopicMemory() {}

    /// Returns the heap for a node's replicas and for the other partitions of the cluster, in units
    /// of [#REPLICA_BYTES].
    public static int chargedReplicas(int replicas, int clusterPartitions) {
        return replicas
                + Math.max(0, clusterPartitions - replicas)
                        / (REPLICA_BYTES / REMOTE_PARTITION_BYTES);
    }

    /// Returns the number of replicas that fit into `bytes`; at least 1.
    public static int maxReplicas(long bytes) {
        return Math.clamp(bytes / REPLICA_BYTES, 1, Integer.MAX_VALUE);
    }

    /// Returns the memory of a node's replicas and the users that own most of them. Other owners
    /// have no share that they could exceed, and are not listed.
    public static ResourceUsage usage(TopicsImage topics, int nodeId, int maxReplicas) {
        var users = new FairShare((long) maxReplicas * REPLICA_BYTES);
        for (var holding : largestUsers(topics, nodeId)) {
            users.add(holding.owner(), holding.amount() * REPLICA_BYTES);
        }
        return new ResourceUsage(
                RESOURCE,
                topics.counts().replicas().of(nodeId) * REPLICA_BYTES,
                users.limit(),
                users.largestOwners(ResourceUsage.MAX_LISTED),
                List.of());
    }

    /// Returns the number of a node's replicas and their limit.
    public static LimitUsage replicasOfNode(TopicsImage topics, int nodeId, TopicLimits limits) {
        long used = topics.counts().replicas().of(nodeId);
        var users = largestUsers(topics, nodeId);
        return LimitUsage.ofCount(
                "replicas",
                used,
                LimitUsage.effectiveLimit(limits.replicasOfNode(nodeId), used, users),
                limits.reportedBy(nodeId).isPresent()
                        ? "increase WEIR_HEAP, or add nodes"
                        : "finalize the upgrade");
    }

    /// Returns the number of all replicas, and for how many of them a node can hold the metadata.
    public static LimitUsage replicasOfCluster(TopicsImage topics, int nodeId, TopicLimits limits) {
        var counts = topics.counts().clusterReplicas();
        var users = new FairShare(Long.MAX_VALUE);
        counts.byKey()
                .forEach(
                        (payer, count) -> {
                            if (payer.kind() == ResourceOwner.Kind.USER) {
                                users.add(payer, count);
                            }
                        });
        long used = counts.total();
        long limit = (long) limits.capacityOfNode(nodeId) * TopicLimits.CLUSTER_FACTOR;
        return LimitUsage.ofCount(
                "cluster-replicas",
                used,
                LimitUsage.effectiveLimit(limit, used, users.largestOwners(1)),
                limits.reportedBy(nodeId).isPresent()
                        ? LimitUsage.INCREASE_HEAP
                        : "finalize the upgrade");
    }

    /// Returns the memory of all topics' configuration and its limit.
    public static LimitUsage configs(TopicsImage topics, TopicLimits limits) {
        var share = new FairShare(limits.configBytes());
        topics.counts().configBytes().byKey().forEach(share::add);
        return new LimitUsage(
                "topic-configs",
                LimitUsage.Unit.BYTES,
                share.used(),
                LimitUsage.effectiveLimit(share.limit(), share.used(), share.largestOwners(1)),
                /* isMonitored= */ true,
                "increase WEIR_HEAP on all nodes");
    }

    private static List<FairShare.Holding> largestUsers(TopicsImage topics, int nodeId) {
        var users = new FairShare(Long.MAX_VALUE);
        for (var entry : topics.counts().paidReplicas().byKey().entrySet()) {
            var payer = entry.getKey().payer();
            if (payer.kind() == ResourceOwner.Kind.USER && entry.getKey().nodeId() == nodeId) {
                users.add(payer, entry.getValue());
            }
        }
        return users.largestOwners(ResourceUsage.MAX_LISTED);
    }
}
