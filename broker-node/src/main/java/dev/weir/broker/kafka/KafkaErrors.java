// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.DeniedResource;

import org.apache.kafka.common.protocol.Errors;

/// Maps Weir's error reasons to Kafka error codes.
///
/// Clients decide whether to retry by the code alone, so a handler must replace any code that
/// clients do not expect for its API.
public final class KafkaErrors {

    private KafkaErrors() {}

    /// Returns the Kafka error for `error`. The code of a denial depends on the type of resource.
    public static Errors of(ApiError error) {
        return DeniedResource.of(error).map(KafkaErrors::of).orElseGet(() -> of(error.reason()));
    }

    private static Errors of(DeniedResource resource) {
        return switch (resource) {
            case CLUSTER, USER -> Errors.CLUSTER_AUTHORIZATION_FAILED;
            case TOPIC -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case GROUP -> Errors.GROUP_AUTHORIZATION_FAILED;
            case TRANSACTIONAL_ID -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        };
    }

    /// Returns the Kafka error for `reason`, in a request that only a topic's ACLs can deny.
    public static Errors of(ErrorReason reason) {
        return switch (reason) {
            case INVALID_REQUEST, UNKNOWN_VOTER, VOTER_EXISTS, QUORUM_AT_RISK, VOTER_NOT_READY ->
                    Errors.INVALID_REQUEST;
            case INVALID_TOPIC_NAME -> Errors.INVALID_TOPIC_EXCEPTION;
            case INVALID_CONFIG -> Errors.INVALID_CONFIG;
            case INVALID_REPLICATION_FACTOR -> Errors.INVALID_REPLICATION_FACTOR;
            case INVALID_PARTITION_COUNT -> Errors.INVALID_PARTITIONS;
            case INVALID_TIMESTAMP -> Errors.INVALID_TIMESTAMP;
            case INVALID_RECORD, CORRUPT_BATCH, DECOMPRESSED_SIZE_EXCEEDED -> Errors.INVALID_RECORD;
            case UNKNOWN_TOPIC_OR_PARTITION -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case UNKNOWN_TOPIC_ID -> Errors.UNKNOWN_TOPIC_ID;
            case UNKNOWN_BROKER -> Errors.BROKER_ID_NOT_REGISTERED;
            case INVALID_REPLICA_ASSIGNMENT, INSUFFICIENT_DISK_SPACE ->
                    Errors.INVALID_REPLICA_ASSIGNMENT;
            case NO_REASSIGNMENT_IN_PROGRESS -> Errors.NO_REASSIGNMENT_IN_PROGRESS;
            case FEATURE_LEVEL_TOO_LOW -> Errors.UNSUPPORTED_VERSION;
            case UPGRADE_INCOMPLETE -> Errors.INVALID_UPDATE_VERSION;
            case BROKER_IN_USE,
                    SALVAGE_REQUIRED,
                    SALVAGE_FAILED,
                    POLICY_VIOLATION,
                    DELETION_NOT_CONFIRMED,
                    PRECONDITION_FAILED,
                    NODE_UNREACHABLE,
                    PARTITION_LIMIT ->
                    Errors.POLICY_VIOLATION;
            case UNKNOWN_USER -> Errors.RESOURCE_NOT_FOUND;
            case USER_EXISTS -> Errors.DUPLICATE_RESOURCE;
            case TOPIC_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
            case OFFSET_OUT_OF_RANGE, OFFSET_MISMATCH -> Errors.OFFSET_OUT_OF_RANGE;
            case MESSAGE_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            case NODE_OVERLOADED, LOG_DIR_FULL, LOG_DIR_OFFLINE, REMOTE_STORAGE_UNAVAILABLE ->
                    Errors.KAFKA_STORAGE_ERROR;
            case STORED_BATCH_CORRUPT -> Errors.CORRUPT_MESSAGE;
            case NOT_LEADER, NO_LEADER -> Errors.NOT_LEADER_OR_FOLLOWER;
            case FENCED_LEADER_EPOCH -> Errors.FENCED_LEADER_EPOCH;
            case NOT_ENOUGH_REPLICAS -> Errors.NOT_ENOUGH_REPLICAS;
            case HIGH_WATERMARK_NOT_READY -> Errors.OFFSET_NOT_AVAILABLE;
            case OUTCOME_UNKNOWN,
                    CHANGE_OUTCOME_UNKNOWN,
                    METADATA_OFFSET_UNAVAILABLE,
                    METADATA_OFFSET_NOT_REACHED,
                    VOTER_CHANGE_IN_PROGRESS ->
                    Errors.REQUEST_TIMED_OUT;
            case OUT_OF_ORDER_SEQUENCE -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case UNKNOWN_PRODUCER_ID -> Errors.UNKNOWN_PRODUCER_ID;
            case PRODUCER_FENCED, TRANSACTION_ABORTED -> Errors.INVALID_PRODUCER_EPOCH;
            case UNKNOWN_TRANSACTIONAL_ID -> Errors.INVALID_PRODUCER_ID_MAPPING;
            case UNSTABLE_OFFSET_COMMIT -> Errors.UNSTABLE_OFFSET_COMMIT;
            case CONCURRENT_TRANSACTIONS -> Errors.CONCURRENT_TRANSACTIONS;
            case INVALID_TRANSACTION_STATE -> Errors.INVALID_TXN_STATE;
            case INVALID_TRANSACTION_TIMEOUT -> Errors.INVALID_TRANSACTION_TIMEOUT;
            case NOT_COORDINATOR, GROUP_FILTER_CHANGED -> Errors.NOT_COORDINATOR;
            case UNKNOWN_GROUP -> Errors.GROUP_ID_NOT_FOUND;
            case UNKNOWN_MEMBER,
                    MEMBER_MOVED,
                    REBALANCE_TIMED_OUT,
                    SESSION_TIMED_OUT,
                    PROCESSING_TIMED_OUT ->
                    Errors.UNKNOWN_MEMBER_ID;
            case FENCED_MEMBER_EPOCH -> Errors.FENCED_MEMBER_EPOCH;
            case INSTANCE_ID_IN_USE -> Errors.UNRELEASED_INSTANCE_ID;
            case GROUP_FILTER_MISMATCH -> Errors.INCONSISTENT_GROUP_PROTOCOL;
            case SCHEMA_NOT_FOUND, INVALID_SCHEMA, INCOMPATIBLE_SCHEMA -> Errors.INVALID_RECORD;
            case SCHEMA_CONFLICT, SCHEMA_REGISTRY_FULL -> Errors.POLICY_VIOLATION;
            // All producers retry this code, and know that the batch was not stored.
            case SCHEMA_REGISTRY_UNAVAILABLE -> Errors.NOT_ENOUGH_REPLICAS;
            case GROUP_FULL -> Errors.GROUP_MAX_SIZE_REACHED;
            case GROUP_TYPE_MISMATCH -> Errors.GROUP_ID_NOT_FOUND;
            case INVALID_RECORD_STATE -> Errors.INVALID_RECORD_STATE;
            case GROUP_NOT_EMPTY -> Errors.NON_EMPTY_GROUP;
            case NO_CONTROLLER -> Errors.NOT_CONTROLLER;
            case UNAUTHENTICATED, CREDENTIALS_EXPIRED -> Errors.SASL_AUTHENTICATION_FAILED;
            case ACL_DENIED -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case QUOTA_EXCEEDED -> Errors.THROTTLING_QUOTA_EXCEEDED;
            case NODE_NOT_READY, NODE_STOPPING, IDLE_STREAM -> Errors.BROKER_NOT_AVAILABLE;
            case UNSUPPORTED -> Errors.UNSUPPORTED_VERSION;
            // Internal errors, and errors that only gRPC calls can cause.
            case CREDIT_OVERRUN,
                    SUBSCRIPTION_LIMIT,
                    WATCH_LIMIT,
                    WATCH_TOO_SLOW,
                    WRONG_CLUSTER,
                    HTTP2_REQUIRED,
                    INTERNAL_ERROR ->
                    Errors.UNKNOWN_SERVER_ERROR;
        };
    }

    /// Returns the code for a request that refers to an existing topic or partition. Kafka only
    /// looks these up, so an invalid name or a negative partition number is simply unknown.
    public static Errors ofLookup(ApiError error) {
        boolean isUnknown =
                error.reason() == ErrorReason.INVALID_TOPIC_NAME
                        || (error.reason() == ErrorReason.INVALID_REQUEST
                                && error.violations().stream()
                                        .anyMatch(field -> field.subject().equals("partition")));
        return isUnknown ? Errors.UNKNOWN_TOPIC_OR_PARTITION : of(error);
    }
}
