// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Keeps one user from using up the number of replicas that a broker or the cluster may host. It
/// rejects new partitions and reassignments that would take the user over the per-user limit that
/// [FairShare] computes.
///
/// The check is made for each broker separately. Otherwise a user could fill one chosen broker, and
/// thereby block every new partition that needs a replica there. New partitions are also checked
/// against the user's part of the cluster-wide limit.
///
/// Super users, nodes and the clients of a cluster without authentication have no per-user limit.
/// They may create replicas until the broker or the cluster is full.
final class ReplicaShareValidator {

    private ReplicaShareValidator() {}

    /// Returns a rejection unless `added` fits the shares of both the requester and the topic's
    /// owner. The owner pays for the replicas. Its share applies even if it is a super user, or the
    /// requester could use up the limit by enlarging that super user's topics.
    static Optional<ControllerDecision> validate(
            ResourceOwner requester,
            ResourceOwner topicOwner,
            List<PartitionState> added,
            DecisionContext context) {
        if (requester.kind() != ResourceOwner.Kind.USER) {
            return Optional.empty();
        }
        var payers = payers(requester, topicOwner);
        for (var entry : ReplicaLimitValidator.countByNode(added).entrySet()) {
            var share = shareOf(entry.getKey(), payers, context);
            for (var payer : payers) {
                if (!share.admits(payer, entry.getValue())) {
                    return Optional.of(
                            reject("on node " + entry.getKey(), entry.getValue(), share, payer));
                }
            }
        }
        long total = ReplicaLimitValidator.clusterReplicas(added);
        var share = shareOfCluster(payers, context);
        for (var payer : payers) {
            if (!share.admits(payer, total)) {
                return Optional.of(reject("in the cluster", total, share, payer));
            }
        }
        return Optional.empty();
    }

    /// Returns the number of replicas that the requester may add to a topic on one node.
    static long freeOn(
            int nodeId,
            ResourceOwner requester,
            ResourceOwner topicOwner,
            DecisionContext context) {
        if (requester.kind() != ResourceOwner.Kind.USER) {
            return ReplicaLimitValidator.freeOn(nodeId, context);
        }
        var payers = payers(requester, topicOwner);
        var share = shareOf(nodeId, payers, context);
        return payers.stream().mapToLong(share::ordinaryShareLeft).min().orElseThrow();
    }

    private static List<ResourceOwner> payers(ResourceOwner requester, ResourceOwner topicOwner) {
        var owner = TopicImage.payerFor(topicOwner);
        return owner.equals(requester) ? List.of(owner) : List.of(requester, owner);
    }

    /// Returns a rejection if a reassignment gives the topics of a user more than their share of a
    /// broker. The topics of super users may fill a broker, so they may also move to one.
    ///
    /// @param partitions the reassigned partitions
    /// @param after the metadata with their new targets
    static Optional<ControllerDecision> validateReassignment(
            Collection<TopicIdPartition> partitions, ClusterImage after, DecisionContext context) {
        var growthByNode = new TreeMap<Integer, Map<ResourceOwner, Integer>>();
        for (var id : partitions) {
            var owner = after.topics().topic(id.topicId()).orElseThrow().owner();
            if (owner.kind() == ResourceOwner.Kind.USER) {
                count(after, id, owner, 1, growthByNode);
                count(context.image(), id, owner, -1, growthByNode);
            }
        }
        for (var node : growthByNode.entrySet()) {
            var share = shareOf(node.getKey(), node.getValue().keySet(), context.with(after));
            for (var entry : node.getValue().entrySet()) {
                var owner = entry.getKey();
                int growth = entry.getValue();
                share.add(owner, -growth);
                if (!share.admits(owner, growth)) {
                    return Optional.of(reject("on node " + node.getKey(), growth, share, owner));
                }
                share.add(owner, growth);
            }
        }
        return Optional.empty();
    }

    private static void count(
            ClusterImage image,
            TopicIdPartition id,
            ResourceOwner owner,
            int change,
            Map<Integer, Map<ResourceOwner, Integer>> byNode) {
        for (int node : image.topics().partition(id).orElseThrow().finalReplicas()) {
            byNode.computeIfAbsent(node, _ -> new TreeMap<>()).merge(owner, change, Integer::sum);
        }
    }

    /// Counts a broker's replicas. Only those of `payers` are counted separately.
    private static FairShare shareOf(
            int nodeId, Collection<ResourceOwner> payers, DecisionContext context) {
        var counts = context.image().topics().counts();
        var share = new FairShare(context.topicLimits().replicasOfNode(nodeId));
        payers.forEach(payer -> share.add(payer, counts.replicasOf(payer, nodeId)));
        share.add(ResourceOwner.SYSTEM, counts.replicas().of(nodeId) - share.used());
        return share;
    }

    private static FairShare shareOfCluster(List<ResourceOwner> payers, DecisionContext context) {
        var counts = context.image().topics().counts();
        var share = new FairShare(context.topicLimits().replicasOfCluster());
        payers.forEach(payer -> share.add(payer, counts.clusterReplicas().of(payer)));
        share.add(ResourceOwner.SYSTEM, counts.clusterReplicas().total() - share.used());
        return share;
    }

    private static ControllerDecision reject(
            String location, long count, FairShare share, ResourceOwner payer) {
        var name =
                payer.kind() == ResourceOwner.Kind.USER
                        ? payer.toString()
                        : "the topics that no user owns";
        return ControllerDecision.reject(
                CommandRejection.Code.LIMIT_EXCEEDED,
                "partition limit exceeded: %d more replicas %s do not fit the share of %s, with %d of the %d replicas there (limit %d); delete unused topics, use fewer partitions, or ask a super user to create them or to increase WEIR_HEAP"
                        .formatted(
                                count,
                                location,
                                name,
                                share.usedBy(payer),
                                share.used(),
                                share.limit()));
    }
}
