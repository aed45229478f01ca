// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.DeniedResource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.operations.reassignment.core.PlacementPlan;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.ReassignmentValidator;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;

/// Validates the target replicas of a reassignment request against one metadata image. Stateless.
record TargetValidator(ClusterImage image, AccessControl access, RequestContext caller) {
    /// Returns the id of a partition that may be reassigned to `target`.
    ///
    /// @param target empty to cancel the partition's reassignment
    /// @throws ApiException if the partition is unknown, or the target is not allowed
    TopicIdPartition validate(RequestedPartition partition, List<Integer> target) {
        var topic =
                access.resolveTopic(
                        image, partition.topic(), caller, Authorizer.Operation.DESCRIBE);
        if (partition.number() < 0) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                            "topic '%s' has no partition %d; its partitions are 0 to %d"
                                    .formatted(
                                            topic.name(),
                                            partition.number(),
                                            topic.partitions().size() - 1)));
        }
        var id = new TopicIdPartition(topic.topicId(), partition.number());
        ReassignmentValidator.validate(image, id, target)
                .ifPresent(
                        rejection -> {
                            throw new ApiException(ControllerErrors.of(rejection));
                        });
        if (target.isEmpty() && !image.topics().reassigning().contains(id)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NO_REASSIGNMENT_IN_PROGRESS,
                            name(id)
                                    + " is not being reassigned; 'weir cluster reassignments' lists"
                                    + " the partitions that are"));
        }
        if (topic.name().equals(TopicNameValidator.AUDIT_TOPIC)
                && !target.isEmpty()
                && !keepsAvailability(id, target)) {
            access.requireSuperUser(
                    caller,
                    "change the replication factor of the audit log or move it to a node that is"
                            + " down",
                    DeniedResource.TOPIC);
        }
        return id;
    }

    private boolean keepsAvailability(TopicIdPartition id, List<Integer> target) {
        var current = image.topics().partition(id).orElseThrow().finalReplicas();
        return target.size() == current.size()
                && target.stream()
                        .filter(node -> !current.contains(node))
                        .noneMatch(node -> image.brokers().broker(node).orElseThrow().isFenced());
    }

    /// Returns a name such as `orders-3`.
    String name(TopicIdPartition id) {
        return image.topics().topic(id.topicId()).orElseThrow().name() + "-" + id.partition();
    }

    /// @throws ApiException `INSUFFICIENT_DISK_SPACE` if the plan has left out a partition
    static void requireSpace(PlacementPlan plan) {
        if (!plan.withoutSpace().isEmpty()) {
            throw new ApiException(lackOfSpace(plan.withoutSpace().firstEntry().getValue()));
        }
    }

    static ApiError lackOfSpace(String shortage) {
        return ApiError.of(
                ErrorReason.INSUFFICIENT_DISK_SPACE, "not enough disk space: " + shortage);
    }
}
