// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.MessageSanitizer;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupError;
import dev.weir.metadata.common.GroupIdValidator;
import dev.weir.metadata.image.ClusterImage;

/// Words refusals that are about groups, and refuses what no group can have.
public final class GroupApiErrors {

    private static final int MAX_NAME_LENGTH = 255;

    /// Characters beside a committed offset.
    public static final int MAX_METADATA_LENGTH = 4_096;

    private GroupApiErrors() {}

    /// Refuses a name that no group can have.
    ///
    /// @throws ApiException `INVALID_REQUEST`
    public static void requireName(String name) {
        var problem = GroupIdValidator.validate(name);
        if (problem.isPresent()) {
            throw new ApiException(ApiError.badField("group", problem.get()));
        }
    }

    /// Refuses what is too long to be written down, or would be unreadable.
    ///
    /// @param field the text's name in a request
    /// @throws ApiException `INVALID_REQUEST`
    public static void requireText(String field, String value, int minLength) {
        boolean isValid =
                value.length() >= minLength
                        && value.length() <= MAX_NAME_LENGTH
                        && value.chars().noneMatch(Character::isISOControl);
        if (!isValid) {
            throw new ApiException(
                    ApiError.badField(
                            field,
                            "must have "
                                    + minLength
                                    + " to "
                                    + MAX_NAME_LENGTH
                                    + " printable characters"));
        }
    }

    /// Refuses an offset that no group can commit.
    ///
    /// @throws ApiException `INVALID_REQUEST`
    public static void requireOffset(CommittedOffset committed) {
        if (committed.offset() < 0) {
            throw new ApiException(
                    ApiError.badField("offset", "must be 0 or more, not " + committed.offset()));
        }
        requireMetadata(committed.metadata());
    }

    /// Checks the length of the metadata of a commit.
    ///
    /// @throws ApiException `INVALID_REQUEST`
    static void requireMetadata(String metadata) {
        if (metadata.length() > MAX_METADATA_LENGTH) {
            throw new ApiException(
                    ApiError.badField(
                            "metadata",
                            "must have at most " + MAX_METADATA_LENGTH + " characters"));
        }
    }

    /// The refusal of a coordinator.
    public static ApiError of(GroupError rejection, String group) {
        var name = "group " + MessageSanitizer.quote(group);
        return switch (rejection) {
            case UNKNOWN_GROUP -> ApiError.of(ErrorReason.UNKNOWN_GROUP, "there is no " + name);
            case UNKNOWN_MEMBER ->
                    ApiError.of(
                            ErrorReason.UNKNOWN_MEMBER,
                            name + " does not know the member any more; join again without its id");
            case MEMBER_MOVED ->
                    ApiError.of(
                            ErrorReason.MEMBER_MOVED,
                            "the member of " + name + " has joined on another stream");
            case FENCED_EPOCH ->
                    ApiError.of(
                            ErrorReason.FENCED_MEMBER_EPOCH,
                            "the member of "
                                    + name
                                    + " sent an epoch that it was not given; join again");
            case REBALANCE_TIMED_OUT ->
                    ApiError.of(
                            ErrorReason.REBALANCE_TIMED_OUT,
                            "the member of "
                                    + name
                                    + " did not let go of partitions in time; join again");
            case INSTANCE_ID_IN_USE ->
                    ApiError.of(
                            ErrorReason.INSTANCE_ID_IN_USE,
                            "a live member of " + name + " has this instance id");
            case GROUP_FULL ->
                    ApiError.of(
                            ErrorReason.GROUP_FULL, name + " has as many members as it may have");
            case COORDINATOR_FULL ->
                    ApiError.of(
                            ErrorReason.GROUP_FULL,
                            "the coordinator of "
                                    + name
                                    + " has no memory for more groups, members or offsets; delete"
                                    + " unused groups, or increase WEIR_HEAP");
            case GROUP_NOT_EMPTY ->
                    ApiError.of(
                            ErrorReason.GROUP_NOT_EMPTY,
                            name
                                    + " has members that own some of these partitions; stop them"
                                    + " first");
            case WRONG_GROUP_TYPE ->
                    ApiError.of(
                            ErrorReason.GROUP_NOT_EMPTY,
                            name
                                    + " has members of Kafka's classic protocol, which share the"
                                    + " partitions by themselves; stop them first, or choose"
                                    + " another group");
        };
    }

    /// A member commits in a partition that is not its own, or no longer.
    static ApiError notOwner(String group) {
        return ApiError.of(
                ErrorReason.FENCED_MEMBER_EPOCH,
                "the partition is no longer the member's in group "
                        + MessageSanitizer.quote(group));
    }

    /// The refusal of a node that does not coordinate the group.
    ///
    /// @param image names the newest leader epoch of the group's partition, so that who asked
    ///   believes no older image
    public static ApiError notCoordinator(String group, ClusterImage image) {
        var error = notCoordinator(group);
        var topic = OffsetsTopic.find(image);
        if (topic.isEmpty()) {
            return error;
        }
        int partition = OffsetsTopic.partitionOf(group, topic.get()).partition();
        return error.with("epoch", topic.get().partitions().get(partition).leaderEpoch());
    }

    /// Nobody coordinates the group, as far as is known here.
    public static ApiError notCoordinator(String group) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "group " + MessageSanitizer.quote(group) + " is changing its coordinator; repeat");
    }

    /// A node did not say which groups it coordinates.
    public static ApiError coordinatorUnavailable(int nodeId) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "node " + nodeId + " does not tell its groups now; repeat");
    }
}
