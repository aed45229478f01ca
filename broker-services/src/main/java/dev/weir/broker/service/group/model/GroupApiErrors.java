// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.common.validation.GroupIdValidator;
import dev.weir.replica.core.transaction.TransactionRejection;

/// Validates the fields of consumer group requests and builds the API errors for group operations.
public final class GroupApiErrors {

    private static final int MAX_NAME_LENGTH = 255;

    /// The maximum length of the metadata of a committed offset, in characters.
    public static final int MAX_METADATA_LENGTH = 4_096;

    private GroupApiErrors() {}

    /// Validates a group id.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is invalid
    public static void requireName(String name) {
        var problem = GroupIdValidator.validate(name);
        if (problem.isPresent()) {
            throw new ApiException(ApiError.badField("group", problem.get()));
        }
    }

    /// Like [#requireName], but accepts the empty id, under which Kafka clients can commit offsets.
    public static void requireNameOrEmpty(String name) {
        if (!name.isEmpty()) {
            requireName(name);
        }
    }

    /// Checks that a text field has `minLength` to 255 characters, inclusive, and no control
    /// characters, so that it can be stored and displayed.
    ///
    /// @param field the name of the field in the request
    /// @throws ApiException `INVALID_REQUEST` if it does not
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

    /// Validates an offset to commit.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the offset is negative or its metadata is too long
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
    public static void requireMetadata(String metadata) {
        if (metadata.length() > MAX_METADATA_LENGTH) {
            throw new ApiException(
                    ApiError.badField(
                            "metadata",
                            "must have at most " + MAX_METADATA_LENGTH + " characters"));
        }
    }

    /// Converts a coordinator's error to an API error.
    public static ApiError of(GroupError rejection, String group) {
        var name = "group " + MessageSanitizer.quote(group);
        return switch (rejection) {
            case UNKNOWN_GROUP -> ApiError.of(ErrorReason.UNKNOWN_GROUP, name + " does not exist");
            case UNKNOWN_MEMBER ->
                    ApiError.of(
                            ErrorReason.UNKNOWN_MEMBER,
                            "the member is no longer in " + name + "; rejoin without a member id");
            case MEMBER_MOVED ->
                    ApiError.of(
                            ErrorReason.MEMBER_MOVED,
                            "the member has joined "
                                    + name
                                    + " on another stream, which replaces this one");
            case FENCED_EPOCH ->
                    ApiError.of(
                            ErrorReason.FENCED_MEMBER_EPOCH,
                            "the member epoch is not valid in " + name + "; rejoin the group");
            case REBALANCE_TIMED_OUT ->
                    ApiError.of(
                            ErrorReason.REBALANCE_TIMED_OUT,
                            "the member did not release its revoked partitions within the rebalance"
                                    + " timeout of "
                                    + name
                                    + "; rejoin the group");
            case INSTANCE_ID_IN_USE ->
                    ApiError.of(
                            ErrorReason.INSTANCE_ID_IN_USE,
                            "the instance id is already in use by an active member of " + name);
            case GROUP_FULL ->
                    ApiError.of(
                            ErrorReason.GROUP_FULL,
                            name
                                    + " has reached the maximum number of members; increase"
                                    + " group.max.size, or use fewer members in a share group");
            case COORDINATOR_FULL -> outOfMemory(group, "see 'weir cluster health'");
            // Clients of both protocols retry every group request after this reason.
            case DISK_RESERVE_LOW ->
                    ApiError.of(
                            ErrorReason.NOT_COORDINATOR,
                            "the coordinator of "
                                    + name
                                    + " has a full disk and limits the writes of this client;"
                                    + " retry, or free space on that disk");
            case TRANSACTIONS_RECOVERING ->
                    ApiError.of(
                            ErrorReason.NOT_COORDINATOR,
                            "the new coordinator of "
                                    + name
                                    + " is waiting for the state of a transaction; retry");
            case POSITION_CHANGED ->
                    ApiError.of(
                            ErrorReason.PRECONDITION_FAILED,
                            name
                                    + " has moved since its offsets were shown, so nothing was"
                                    + " reset; check its current offsets");
            case GROUP_NOT_EMPTY ->
                    ApiError.of(
                            ErrorReason.GROUP_NOT_EMPTY,
                            name + " has members that are using its offsets; stop them first");
            case GROUP_TYPE_MISMATCH ->
                    ApiError.of(
                            ErrorReason.GROUP_TYPE_MISMATCH,
                            name
                                    + " is of another type: a share group and a consumer group"
                                    + " cannot have the same id; choose another id, or delete"
                                    + " the group");
            case UNKNOWN_PARTITION ->
                    ApiError.of(
                            ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                            "the coordinator of "
                                    + name
                                    + " does not know a partition of the request; retry if its"
                                    + " topic was just created");
            case NOT_OWNER -> notOwner(group);
            case OFFSETS_PENDING ->
                    ApiError.of(
                            ErrorReason.UNSTABLE_OFFSET_COMMIT,
                            name + " has offsets in an open transaction; retry when it has ended");
            case WRONG_GROUP_TYPE ->
                    ApiError.of(
                            ErrorReason.GROUP_NOT_EMPTY,
                            name
                                    + " has members that use Kafka's classic group protocol and"
                                    + " cannot share it: they are not consumers, their assignor"
                                    + " has user data, or the feature level is below 8; stop them"
                                    + " first, or choose another group");
        };
    }

    /// Returns the error for a caller that has used up its share of the memory for groups.
    ///
    /// @param usage describes the limit and how much of it the caller holds
    public static ApiError outOfMemory(String group, String usage) {
        return ApiError.of(
                ErrorReason.GROUP_FULL,
                "the coordinator of group "
                        + MessageSanitizer.quote(group)
                        + " has no memory for more groups, members or offsets of this client ("
                        + usage
                        + "); delete unused groups, "
                        + GroupMemoryBudget.REMEDY);
    }

    /// Checks that a commit names a transactional id .
    ///
    /// @throws ApiException `UNKNOWN_TRANSACTIONAL_ID` if not
    public static void requireTransaction(TransactionalOffsetCommit commit) {
        if (commit.transactionalId().isEmpty()) {
            throw new ApiException(of(TransactionRejection.UNKNOWN_PRODUCER, commit));
        }
    }

    /// Converts the reason why the group coordinator did not admit a transaction's offsets.
    public static ApiError of(TransactionRejection reason, TransactionalOffsetCommit commit) {
        var id = "transactional id " + MessageSanitizer.quote(commit.transactionalId());
        var producer = commit.producer();
        return switch (reason) {
            case PENDING ->
                    ApiError.of(
                            ErrorReason.CONCURRENT_TRANSACTIONS,
                            "the coordinator of "
                                    + id
                                    + " has not confirmed the transaction in time; retry");
            case EPOCH_ENDED ->
                    ApiError.of(
                            ErrorReason.PRODUCER_FENCED,
                            "epoch "
                                    + producer.epoch()
                                    + " of "
                                    + id
                                    + " has ended: the transaction was aborted, or another instance"
                                    + " has taken over the id");
            case NOT_OPEN ->
                    ApiError.of(
                            ErrorReason.INVALID_TRANSACTION_STATE,
                            id
                                    + " has no open transaction that includes group "
                                    + MessageSanitizer.quote(commit.group())
                                    + "; send AddOffsetsToTxn first");
            case UNKNOWN_PRODUCER ->
                    ApiError.of(
                            ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                            id
                                    + " does not own producer "
                                    + producer.producerId()
                                    + " with epoch "
                                    + producer.epoch()
                                    + "; initialize it again");
            case OVERLOADED ->
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the coordinator of group "
                                    + MessageSanitizer.quote(commit.group())
                                    + " or of "
                                    + id
                                    + " has too many open transactions; retry");
        };
    }

    /// Returns the error for a commit to a partition that the member does not own.
    public static ApiError notOwner(String group) {
        return ApiError.of(
                ErrorReason.FENCED_MEMBER_EPOCH,
                "the member no longer owns the partition in group "
                        + MessageSanitizer.quote(group));
    }

    /// Returns the error for a change that was in progress when the coordinator failed.
    public static ApiError outcomeUnknown(String group) {
        return ApiError.of(
                ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                "the coordinator of group "
                        + MessageSanitizer.quote(group)
                        + " failed during the request; check whether it took effect before you"
                        + " retry");
    }

    /// Returns the `NOT_COORDINATOR` error for a group with no known coordinator.
    public static ApiError notCoordinator(String group) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "the coordinator of group "
                        + MessageSanitizer.quote(group)
                        + " is changing; retry");
    }

    /// Returns the error for a node that could not list the groups that it coordinates.
    public static ApiError coordinatorUnavailable(int nodeId) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "the group coordinator on node " + nodeId + " is unavailable; retry");
    }
}
