// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.DeleteOrphanedPartitionsRequest;
import dev.weir.api.v1.DeleteOrphanedPartitionsResponse;
import dev.weir.broker.admin.DeletionPlan;
import dev.weir.broker.admin.RetentionImpactEstimate;
import dev.weir.broker.admin.RetentionImpactQuery;
import dev.weir.broker.net.TopicRefs;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.RetentionPolicy;
import dev.weir.replica.storage.OrphanedPartition;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/// Converts two kinds of admin results to and from protobuf: previews of the records that a
/// configuration change would delete, and lists of orphaned partitions (directories unknown to the
/// cluster metadata). Stateless.
final class StorageAdminMessages {

    private static final int MAX_LISTED_PARTITIONS = 1_000;

    private StorageAdminMessages() {}

    /// Returns the message, or empty if the plan deletes nothing.
    static Optional<dev.weir.api.v1.DeletionPlan> plan(DeletionPlan plan) {
        if (plan.partitions().isEmpty()) {
            return Optional.empty();
        }
        var message =
                dev.weir.api.v1.DeletionPlan.newBuilder()
                        .setTotalPartitions(plan.partitions().size())
                        .setUnknownPartitions(plan.unknownPartitions())
                        .setTotal(estimate(plan.total()));
        plan.visiblePartitions().stream()
                .limit(MAX_LISTED_PARTITIONS)
                .forEach(
                        entry -> {
                            var partition =
                                    message.addPartitionsBuilder()
                                            .setTopic(entry.topic())
                                            .setPartition(entry.partition());
                            entry.estimate()
                                    .map(StorageAdminMessages::estimate)
                                    .ifPresent(partition::setEstimate);
                        });
        return Optional.of(message.build());
    }

    static dev.weir.api.v1.DeletionEstimate estimate(RetentionImpactEstimate estimate) {
        return dev.weir.api.v1.DeletionEstimate.newBuilder()
                .setRecords(estimate.records())
                .setBytes(estimate.bytes())
                .setExpiredRecords(estimate.expiredRecords())
                .setCompactableRecords(estimate.compactableRecords())
                .build();
    }

    static RetentionImpactEstimate estimate(dev.weir.api.v1.DeletionEstimate message) {
        return new RetentionImpactEstimate(
                message.getRecords(),
                message.getBytes(),
                message.getExpiredRecords(),
                message.getCompactableRecords());
    }

    static dev.weir.api.internal.v1.RetentionQuery query(RetentionImpactQuery query) {
        return dev.weir.api.internal.v1.RetentionQuery.newBuilder()
                .setTopicId(TopicRefs.bytes(query.partition().topicId()))
                .setPartition(query.partition().partition())
                .setRetentionMs(query.retention().ageMs())
                .setRetentionBytes(query.retention().bytes())
                .setCompacts(query.compacts())
                .build();
    }

    static RetentionImpactQuery query(dev.weir.api.internal.v1.RetentionQuery message) {
        return new RetentionImpactQuery(
                TopicIdPartition.validated(
                        TopicRefs.id(message.getTopicId()), message.getPartition()),
                new RetentionPolicy(message.getRetentionMs(), message.getRetentionBytes()),
                message.getCompacts());
    }

    static Set<UUID> topicIds(DeleteOrphanedPartitionsRequest request) {
        return request.getTopicIdsList().stream()
                .map(text -> AdminGrpcHandler.uuid("topic_ids", text))
                .collect(Collectors.toSet());
    }

    static DeleteOrphanedPartitionsResponse orphans(List<OrphanedPartition> orphans) {
        var response = DeleteOrphanedPartitionsResponse.newBuilder();
        for (var orphan : orphans) {
            response.addPartitionsBuilder()
                    .setTopicId(orphan.id().topicId().toString())
                    .setPartition(orphan.id().partition())
                    .setPath(orphan.path().toString());
        }
        return response.build();
    }

    static List<OrphanedPartition> orphans(DeleteOrphanedPartitionsResponse response) {
        return response.getPartitionsList().stream()
                .map(
                        orphan ->
                                new OrphanedPartition(
                                        TopicIdPartition.validated(
                                                UUID.fromString(orphan.getTopicId()),
                                                orphan.getPartition()),
                                        Path.of(orphan.getPath())))
                .toList();
    }
}
