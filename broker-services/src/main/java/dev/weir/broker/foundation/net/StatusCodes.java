// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import dev.weir.broker.foundation.error.ErrorReason;

import io.grpc.Status;

/// Maps each API error reason to its gRPC status code. A released mapping never changes, because
/// clients that do not know a reason rely on the code.
public final class StatusCodes {

    private StatusCodes() {}

    /// Returns the status code for `reason`.
    public static Status.Code of(ErrorReason reason) {
        return switch (reason) {
            case INVALID_REQUEST,
                    INVALID_TOPIC_NAME,
                    INVALID_CONFIG,
                    INVALID_REPLICATION_FACTOR,
                    INVALID_REPLICA_ASSIGNMENT,
                    INVALID_PARTITION_COUNT,
                    INVALID_TIMESTAMP,
                    INVALID_RECORD,
                    INVALID_SCHEMA,
                    INVALID_TRANSACTION_TIMEOUT,
                    CORRUPT_BATCH,
                    DECOMPRESSED_SIZE_EXCEEDED ->
                    Status.Code.INVALID_ARGUMENT;
            case UNKNOWN_TOPIC_OR_PARTITION,
                    UNKNOWN_TOPIC_ID,
                    UNKNOWN_BROKER,
                    UNKNOWN_VOTER,
                    UNKNOWN_USER,
                    UNKNOWN_GROUP,
                    SCHEMA_NOT_FOUND,
                    UNKNOWN_TRANSACTIONAL_ID,
                    UNKNOWN_MEMBER ->
                    Status.Code.NOT_FOUND;
            case VOTER_EXISTS, USER_EXISTS, TOPIC_EXISTS, INSTANCE_ID_IN_USE ->
                    Status.Code.ALREADY_EXISTS;
            case QUORUM_AT_RISK,
                    VOTER_NOT_READY,
                    BROKER_IN_USE,
                    NO_REASSIGNMENT_IN_PROGRESS,
                    INSUFFICIENT_DISK_SPACE,
                    FEATURE_LEVEL_TOO_LOW,
                    UPGRADE_INCOMPLETE,
                    SALVAGE_REQUIRED,
                    SALVAGE_FAILED,
                    OFFSET_MISMATCH,
                    POLICY_VIOLATION,
                    DELETION_NOT_CONFIRMED,
                    PRECONDITION_FAILED,
                    NODE_UNREACHABLE,
                    NOT_LEADER,
                    FENCED_LEADER_EPOCH,
                    OUT_OF_ORDER_SEQUENCE,
                    UNKNOWN_PRODUCER_ID,
                    PRODUCER_FENCED,
                    INVALID_TRANSACTION_STATE,
                    FENCED_MEMBER_EPOCH,
                    GROUP_TYPE_MISMATCH,
                    INVALID_RECORD_STATE,
                    GROUP_NOT_EMPTY,
                    SCHEMA_CONFLICT,
                    INCOMPATIBLE_SCHEMA,
                    GROUP_FILTER_MISMATCH,
                    HTTP2_REQUIRED,
                    WRONG_CLUSTER ->
                    Status.Code.FAILED_PRECONDITION;
            case VOTER_CHANGE_IN_PROGRESS,
                    METADATA_OFFSET_NOT_REACHED,
                    LOG_DIR_OFFLINE,
                    REMOTE_STORAGE_UNAVAILABLE,
                    NO_LEADER,
                    NOT_ENOUGH_REPLICAS,
                    HIGH_WATERMARK_NOT_READY,
                    NOT_COORDINATOR,
                    GROUP_FILTER_CHANGED,
                    CONCURRENT_TRANSACTIONS,
                    UNSTABLE_OFFSET_COMMIT,
                    NO_CONTROLLER,
                    SCHEMA_REGISTRY_UNAVAILABLE,
                    NODE_NOT_READY,
                    NODE_STOPPING ->
                    Status.Code.UNAVAILABLE;
            case OFFSET_OUT_OF_RANGE, METADATA_OFFSET_UNAVAILABLE -> Status.Code.OUT_OF_RANGE;
            case MESSAGE_TOO_LARGE,
                    CREDIT_OVERRUN,
                    NODE_OVERLOADED,
                    SUBSCRIPTION_LIMIT,
                    WATCH_LIMIT,
                    WATCH_TOO_SLOW,
                    PARTITION_LIMIT,
                    LOG_DIR_FULL,
                    SCHEMA_REGISTRY_FULL,
                    QUOTA_EXCEEDED,
                    GROUP_FULL ->
                    Status.Code.RESOURCE_EXHAUSTED;
            case STORED_BATCH_CORRUPT -> Status.Code.DATA_LOSS;
            case OUTCOME_UNKNOWN, MEMBER_MOVED, CHANGE_OUTCOME_UNKNOWN, TRANSACTION_ABORTED ->
                    Status.Code.ABORTED;
            case REBALANCE_TIMED_OUT, SESSION_TIMED_OUT, PROCESSING_TIMED_OUT, IDLE_STREAM ->
                    Status.Code.DEADLINE_EXCEEDED;
            case UNAUTHENTICATED, CREDENTIALS_EXPIRED -> Status.Code.UNAUTHENTICATED;
            case ACL_DENIED -> Status.Code.PERMISSION_DENIED;
            case UNSUPPORTED -> Status.Code.UNIMPLEMENTED;
            case INTERNAL_ERROR -> Status.Code.INTERNAL;
        };
    }
}
