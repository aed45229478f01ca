// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The known values of [ClientException#reason], for comparisons and `case` labels.
///
/// A newer node can return a reason that is not listed here, which is why reasons are strings and
/// not an enum. Handle such an error by its [ClientException.Rejected#code].
public final class ErrorReasons {

    // Reasons that nodes return. docs/reference/errors.md describes them.
    public static final String ACL_DENIED = "ACL_DENIED";
    public static final String BROKER_IN_USE = "BROKER_IN_USE";
    public static final String CHANGE_OUTCOME_UNKNOWN = "CHANGE_OUTCOME_UNKNOWN";
    public static final String CONCURRENT_TRANSACTIONS = "CONCURRENT_TRANSACTIONS";
    public static final String CORRUPT_BATCH = "CORRUPT_BATCH";
    public static final String CREDENTIALS_EXPIRED = "CREDENTIALS_EXPIRED";
    public static final String CREDIT_OVERRUN = "CREDIT_OVERRUN";
    public static final String DECOMPRESSED_SIZE_EXCEEDED = "DECOMPRESSED_SIZE_EXCEEDED";
    public static final String DELETION_NOT_CONFIRMED = "DELETION_NOT_CONFIRMED";
    public static final String FEATURE_LEVEL_TOO_LOW = "FEATURE_LEVEL_TOO_LOW";
    public static final String FENCED_LEADER_EPOCH = "FENCED_LEADER_EPOCH";
    public static final String FENCED_MEMBER_EPOCH = "FENCED_MEMBER_EPOCH";
    public static final String GROUP_FILTER_CHANGED = "GROUP_FILTER_CHANGED";
    public static final String GROUP_FILTER_MISMATCH = "GROUP_FILTER_MISMATCH";
    public static final String GROUP_FULL = "GROUP_FULL";
    public static final String GROUP_NOT_EMPTY = "GROUP_NOT_EMPTY";
    public static final String INCOMPATIBLE_SCHEMA = "INCOMPATIBLE_SCHEMA";

    /// The sender of an acknowledgement does not hold the lock of the record. The lock has expired,
    /// or the delivery was already acknowledged. Nothing was changed.
    public static final String INVALID_RECORD_STATE = "INVALID_RECORD_STATE";

    /// The request is for a share group but the ID belongs to a consumer group, or the reverse.
    public static final String GROUP_TYPE_MISMATCH = "GROUP_TYPE_MISMATCH";

    public static final String HIGH_WATERMARK_NOT_READY = "HIGH_WATERMARK_NOT_READY";
    public static final String HTTP2_REQUIRED = "HTTP2_REQUIRED";
    public static final String IDLE_STREAM = "IDLE_STREAM";
    public static final String INSTANCE_ID_IN_USE = "INSTANCE_ID_IN_USE";
    public static final String INSUFFICIENT_DISK_SPACE = "INSUFFICIENT_DISK_SPACE";
    public static final String INTERNAL_ERROR = "INTERNAL_ERROR";
    public static final String INVALID_CONFIG = "INVALID_CONFIG";
    public static final String INVALID_PARTITION_COUNT = "INVALID_PARTITION_COUNT";
    public static final String INVALID_RECORD = "INVALID_RECORD";
    public static final String INVALID_REPLICATION_FACTOR = "INVALID_REPLICATION_FACTOR";
    public static final String INVALID_REPLICA_ASSIGNMENT = "INVALID_REPLICA_ASSIGNMENT";
    public static final String INVALID_REQUEST = "INVALID_REQUEST";
    public static final String INVALID_SCHEMA = "INVALID_SCHEMA";
    public static final String INVALID_TIMESTAMP = "INVALID_TIMESTAMP";
    public static final String INVALID_TOPIC_NAME = "INVALID_TOPIC_NAME";
    public static final String INVALID_TRANSACTION_STATE = "INVALID_TRANSACTION_STATE";
    public static final String INVALID_TRANSACTION_TIMEOUT = "INVALID_TRANSACTION_TIMEOUT";
    public static final String LOG_DIR_FULL = "LOG_DIR_FULL";
    public static final String LOG_DIR_OFFLINE = "LOG_DIR_OFFLINE";

    /// The records are only in tiered storage, which cannot be read now.
    public static final String REMOTE_STORAGE_UNAVAILABLE = "REMOTE_STORAGE_UNAVAILABLE";

    public static final String MEMBER_MOVED = "MEMBER_MOVED";
    public static final String MESSAGE_TOO_LARGE = "MESSAGE_TOO_LARGE";
    public static final String METADATA_OFFSET_NOT_REACHED = "METADATA_OFFSET_NOT_REACHED";
    public static final String METADATA_OFFSET_UNAVAILABLE = "METADATA_OFFSET_UNAVAILABLE";
    public static final String NODE_NOT_READY = "NODE_NOT_READY";
    public static final String NODE_OVERLOADED = "NODE_OVERLOADED";
    public static final String NODE_STOPPING = "NODE_STOPPING";
    public static final String NODE_UNREACHABLE = "NODE_UNREACHABLE";
    public static final String NOT_COORDINATOR = "NOT_COORDINATOR";
    public static final String NOT_ENOUGH_REPLICAS = "NOT_ENOUGH_REPLICAS";
    public static final String NOT_LEADER = "NOT_LEADER";
    public static final String NO_CONTROLLER = "NO_CONTROLLER";
    public static final String NO_LEADER = "NO_LEADER";
    public static final String NO_REASSIGNMENT_IN_PROGRESS = "NO_REASSIGNMENT_IN_PROGRESS";
    public static final String OFFSET_MISMATCH = "OFFSET_MISMATCH";
    public static final String OFFSET_OUT_OF_RANGE = "OFFSET_OUT_OF_RANGE";
    public static final String OUTCOME_UNKNOWN = "OUTCOME_UNKNOWN";
    public static final String OUT_OF_ORDER_SEQUENCE = "OUT_OF_ORDER_SEQUENCE";
    public static final String PARTITION_LIMIT = "PARTITION_LIMIT";
    public static final String POLICY_VIOLATION = "POLICY_VIOLATION";
    public static final String PRECONDITION_FAILED = "PRECONDITION_FAILED";
    public static final String PROCESSING_TIMED_OUT = "PROCESSING_TIMED_OUT";
    public static final String PRODUCER_FENCED = "PRODUCER_FENCED";
    public static final String QUORUM_AT_RISK = "QUORUM_AT_RISK";
    public static final String QUOTA_EXCEEDED = "QUOTA_EXCEEDED";
    public static final String REBALANCE_TIMED_OUT = "REBALANCE_TIMED_OUT";
    public static final String SALVAGE_FAILED = "SALVAGE_FAILED";
    public static final String SALVAGE_REQUIRED = "SALVAGE_REQUIRED";
    public static final String SCHEMA_CONFLICT = "SCHEMA_CONFLICT";
    public static final String SCHEMA_NOT_FOUND = "SCHEMA_NOT_FOUND";
    public static final String SCHEMA_REGISTRY_FULL = "SCHEMA_REGISTRY_FULL";
    public static final String SCHEMA_REGISTRY_UNAVAILABLE = "SCHEMA_REGISTRY_UNAVAILABLE";
    public static final String SESSION_TIMED_OUT = "SESSION_TIMED_OUT";
    public static final String STORED_BATCH_CORRUPT = "STORED_BATCH_CORRUPT";
    public static final String SUBSCRIPTION_LIMIT = "SUBSCRIPTION_LIMIT";
    public static final String TOPIC_EXISTS = "TOPIC_EXISTS";
    public static final String TRANSACTION_ABORTED = "TRANSACTION_ABORTED";
    public static final String UNAUTHENTICATED = "UNAUTHENTICATED";
    public static final String UNKNOWN_BROKER = "UNKNOWN_BROKER";
    public static final String UNKNOWN_GROUP = "UNKNOWN_GROUP";
    public static final String UNKNOWN_MEMBER = "UNKNOWN_MEMBER";
    public static final String UNKNOWN_PRODUCER_ID = "UNKNOWN_PRODUCER_ID";
    public static final String UNKNOWN_TOPIC_ID = "UNKNOWN_TOPIC_ID";
    public static final String UNKNOWN_TOPIC_OR_PARTITION = "UNKNOWN_TOPIC_OR_PARTITION";
    public static final String UNKNOWN_TRANSACTIONAL_ID = "UNKNOWN_TRANSACTIONAL_ID";
    public static final String UNKNOWN_USER = "UNKNOWN_USER";
    public static final String UNKNOWN_VOTER = "UNKNOWN_VOTER";
    public static final String UNSTABLE_OFFSET_COMMIT = "UNSTABLE_OFFSET_COMMIT";
    public static final String UNSUPPORTED = "UNSUPPORTED";
    public static final String UPGRADE_INCOMPLETE = "UPGRADE_INCOMPLETE";
    public static final String USER_EXISTS = "USER_EXISTS";
    public static final String VOTER_CHANGE_IN_PROGRESS = "VOTER_CHANGE_IN_PROGRESS";
    public static final String VOTER_EXISTS = "VOTER_EXISTS";
    public static final String VOTER_NOT_READY = "VOTER_NOT_READY";
    public static final String WATCH_LIMIT = "WATCH_LIMIT";
    public static final String WATCH_TOO_SLOW = "WATCH_TOO_SLOW";
    public static final String WRONG_CLUSTER = "WRONG_CLUSTER";

    // Reasons that only the client reports. ClientException describes them, except for
    // CREDENTIALS_UNAVAILABLE: the token supplier kept failing, or its token was malformed.
    public static final String CLIENT_UNUSABLE = "CLIENT_UNUSABLE";
    public static final String CLOSED = "CLOSED";
    public static final String CREDENTIALS_UNAVAILABLE = "CREDENTIALS_UNAVAILABLE";
    public static final String DELIVERY_TIMEOUT = "DELIVERY_TIMEOUT";
    public static final String HANDSHAKE_FAILED = "HANDSHAKE_FAILED";
    public static final String MEMORY_EXHAUSTED = "MEMORY_EXHAUSTED";
    public static final String NO_START = "NO_START";
    public static final String RECORD_TOO_LARGE = "RECORD_TOO_LARGE";
    public static final String UNDELIVERED_RECORDS = "UNDELIVERED_RECORDS";
    public static final String UNREACHABLE = "UNREACHABLE";

    // An error without a reason is reported under the name of its gRPC status code.
    public static final String UNAVAILABLE = "UNAVAILABLE";
    public static final String UNIMPLEMENTED = "UNIMPLEMENTED";

    private ErrorReasons() {}
}
