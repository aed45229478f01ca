// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.common.StableConstants;

/// The error codes that a node returns to clients (`ErrorInfo.reason` in gRPC), each with its
/// retriability and description. `docs/reference/errors.md` is generated from this list, and a test
/// checks that it is current.
///
/// Once released, a reason never changes its meaning or the status code that a protocol adapter
/// maps it to. New reasons may be added; a client that does not recognize a reason should act on
/// the status code.
@StableConstants
public enum ErrorReason {
    INVALID_REQUEST(
            Retry.NO,
            "A request field is missing, is out of range, or conflicts with another field."),
    INVALID_TOPIC_NAME(
            Retry.NO,
            "The topic name is empty, is `.` or `..`, is longer than 249 characters, or contains a"
                    + " character other than `a-z A-Z 0-9 . _ -`."),
    INVALID_CONFIG(
            Retry.NO,
            "A configuration key is unknown for this kind of resource, or its value is invalid."),
    INVALID_REPLICATION_FACTOR(
            Retry.NO, "The replication factor is greater than the number of live brokers."),
    INVALID_PARTITION_COUNT(
            Retry.NO,
            "The partition count is not positive, or is lower than the topic's current count."),
    INVALID_TIMESTAMP(
            Retry.NO,
            "A record's timestamp is negative, or violates `message.timestamp.after.max.ms` or"
                    + " `message.timestamp.before.max.ms`."),
    INVALID_RECORD(
            Retry.NO,
            "A record fails the topic's schema validation, its JSON cannot be encoded with the"
                    + " selected schema, or it has no key but the topic is compacted. No record of"
                    + " its batch was stored."),
    CORRUPT_BATCH(
            Retry.NO,
            "The record batch is malformed or cannot be decompressed. None of its records was"
                    + " stored."),
    DECOMPRESSED_SIZE_EXCEEDED(
            Retry.NO,
            "The records of a compressed batch exceed `limit` bytes when decompressed. None was"
                    + " stored."),
    UNKNOWN_TOPIC_OR_PARTITION(
            Retry.NO,
            "The topic does not exist, or it has no partition with this number. The gRPC API never"
                    + " creates topics automatically."),
    UNKNOWN_TOPIC_ID(
            Retry.REFRESH,
            "No topic has this ID. The topic was deleted, and may have been re-created with a new"
                    + " ID."),
    UNKNOWN_BROKER(Retry.NO, "No broker with this ID is registered."),
    UNKNOWN_VOTER(Retry.NO, "The metadata quorum has no voter with this node ID and directory ID."),
    UNKNOWN_USER(Retry.NO, "No user with this name has a password."),
    USER_EXISTS(Retry.NO, "A user with this name already has a password."),
    VOTER_EXISTS(
            Retry.NO,
            "The node is already a voter of the metadata quorum, with a different directory ID."),
    QUORUM_AT_RISK(
            Retry.NO,
            "After the change, the live voters would not form a majority, and the cluster could no"
                    + " longer commit metadata changes."),
    VOTER_NOT_READY(
            Retry.NO,
            "A node cannot serve as a voter: it is down, its quorum address cannot be used, or it"
                    + " did not catch up with the metadata log."),
    VOTER_CHANGE_IN_PROGRESS(Retry.YES, "Another voter change is in progress."),
    SALVAGE_REQUIRED(
            Retry.NO,
            "Replicas of the partition have lost files. An unclean election would discard the"
                    + " records that are still intact.",
            "Run `weir topic salvage`."),
    SALVAGE_FAILED(
            Retry.NO,
            "The partition does not need to be salvaged, a replica is unavailable, or rebuilding"
                    + " the log failed. No intact record was deleted."),
    BROKER_IN_USE(
            Retry.NO,
            "The broker cannot be removed because it is live, is a voter, or hosts replicas."),
    INVALID_REPLICA_ASSIGNMENT(
            Retry.NO,
            "A list of replicas is empty, repeats a node, or contains a node that is unknown or"
                + " cannot receive replicas. Also returned if a reassignment cannot be cancelled"
                + " because no original replica is in sync."),
    NO_REASSIGNMENT_IN_PROGRESS(
            Retry.NO, "The partition has no reassignment to cancel. It may have completed."),
    INSUFFICIENT_DISK_SPACE(
            Retry.NO,
            "A target node does not have enough free disk space for the replicas that it would"
                    + " receive."),
    FEATURE_LEVEL_TOO_LOW(
            Retry.NO, "The request needs a higher feature level than the cluster has."),
    UPGRADE_INCOMPLETE(
            Retry.NO,
            "The feature level cannot be raised, because a registered node last ran a version that"
                    + " does not support it."),
    TOPIC_EXISTS(Retry.NO, "A topic with this name already exists."),
    OFFSET_OUT_OF_RANGE(
            Retry.NO, "The offset is below the log start offset or beyond the log end offset."),
    OFFSET_MISMATCH(
            Retry.NO,
            "The condition of a conditional append does not hold. Nothing was stored, and no"
                    + " sequence number was used.",
            "Read the partition at least up to `read_to`, decide again, and append with the new"
                    + " offset."),
    POLICY_VIOLATION(
            Retry.NO,
            "The request would delete records from a topic with `cleanup.policy=compact`, or add"
                    + " partitions to a compacted topic that has records."),
    DELETION_NOT_CONFIRMED(
            Retry.NO,
            "The configuration change would delete stored records, or a partition leader could not"
                    + " report whether it would. Nothing was changed.",
            "Review it with `validate_only`, and then set `allow_deletion`."),
    PRECONDITION_FAILED(
            Retry.NO,
            "An offset or a setting is no longer the one that the request expects. Nothing was"
                    + " changed.",
            "Read the current state, and decide again."),
    NODE_UNREACHABLE(
            Retry.NO,
            "The request operates on the files of one node, which did not respond or failed to"
                    + " carry it out."),
    METADATA_OFFSET_UNAVAILABLE(
            Retry.NO,
            "The metadata offset is older than the retained metadata history, or has not been"
                    + " written yet."),
    METADATA_OFFSET_NOT_REACHED(
            Retry.YES,
            "The node's metadata did not reach `min_metadata_offset` within the call's deadline."),
    MESSAGE_TOO_LARGE(Retry.NO, "A record, batch or message is larger than `limit` bytes."),
    CREDIT_OVERRUN(
            Retry.YES,
            "The client exceeded its flow-control credit on a produce stream. The request was not"
                    + " processed, and the stream remains open."),
    NODE_OVERLOADED(
            Retry.YES,
            "The node's request memory or one of its queues is full. The request was not"
                    + " processed."),
    SUBSCRIPTION_LIMIT(
            Retry.NO,
            "The fetch stream or the node has reached its maximum number of subscriptions."),
    WATCH_LIMIT(Retry.YES, "The node has reached its maximum number of metadata watches."),
    WATCH_TOO_SLOW(
            Retry.YES,
            "The client read a metadata watch too slowly, and the watch's queue overflowed.",
            "Start a new watch with `after_offset` set to the last offset received."),
    PARTITION_LIMIT(Retry.NO, "The request creates or refers to more partitions than allowed."),
    LOG_DIR_FULL(
            Retry.YES,
            "The disk of the partition's leader is full, or too few replicas are in sync because"
                    + " their disks are full. Nothing was stored. Reads still work."),
    LOG_DIR_OFFLINE(
            Retry.YES,
            "The data directory that holds the partition has failed and accepts no more records."),
    REMOTE_STORAGE_UNAVAILABLE(
            Retry.YES,
            "The requested records are only in tiered storage, and the leader cannot download them"
                    + " now."),
    STORED_BATCH_CORRUPT(
            Retry.NO,
            "A stored batch is corrupt, and no other in-sync replica has an intact copy. The batch"
                    + " is not served.",
            "Start another replica, or give up the records by resuming at `next_offset`."),
    NOT_LEADER(
            Retry.REFRESH,
            "This node is not the partition's leader, or has not yet reached the leader epoch in"
                    + " the request."),
    FENCED_LEADER_EPOCH(
            Retry.REFRESH, "The leader epoch in the request is older than the leader's."),
    NO_LEADER(Retry.YES, "The partition has no leader, or its leader is still opening its log."),
    NOT_ENOUGH_REPLICAS(
            Retry.YES,
            "Fewer replicas are in sync than `min.insync.replicas` requires. Nothing was stored."),
    HIGH_WATERMARK_NOT_READY(
            Retry.YES, "A newly elected leader has not yet established its high watermark."),
    OUTCOME_UNKNOWN(
            Retry.SEQUENCED,
            "The records were appended to the leader's log but may or may not be committed: the"
                    + " node lost leadership, its disk failed, or the request timed out.",
            "Without a sequence number, a retry may store them twice."),
    OUT_OF_ORDER_SEQUENCE(
            Retry.NO,
            "The batch's sequence number does not follow the producer's last one in this"
                    + " partition.",
            "Send the batch with `expected_sequence` first, or bump the producer epoch with"
                    + " `InitProducer`."),
    UNKNOWN_PRODUCER_ID(
            Retry.NO,
            "The partition has no state for this producer ID and epoch: the producer has not"
                    + " written to it, or its state expired.",
            "Bump the producer epoch with `InitProducer` and restart at sequence number 0."),
    PRODUCER_FENCED(
            Retry.NO,
            "A newer epoch of this producer ID has been assigned or has written records.",
            "Stop producing, because another instance has taken over."),
    TRANSACTION_ABORTED(
            Retry.NO,
            "The transaction was aborted because it timed out, its stream broke, or an operator"
                    + " aborted it. Readers of committed records see none of its records.",
            "Abort the transaction, and repeat its work in a new one."),
    UNKNOWN_TRANSACTIONAL_ID(
            Retry.NO,
            "The transactional ID was never initialized, has expired, or does not own the producer"
                    + " ID in the request."),
    CONCURRENT_TRANSACTIONS(
            Retry.YES,
            "The producer's previous transaction has not ended yet, or the transaction coordinator"
                    + " has not confirmed the current one in time. The request had no effect."),
    UNSTABLE_OFFSET_COMMIT(
            Retry.YES,
            "An open transaction has a pending offset for one of the group's partitions, so the"
                    + " committed offset may still change. The request had no effect."),
    INVALID_TRANSACTION_STATE(
            Retry.NO,
            "The request contradicts the state of the transaction. For example, it aborts a"
                    + " transaction that has been committed."),
    INVALID_TRANSACTION_TIMEOUT(
            Retry.NO,
            "The transaction timeout is not positive, or is greater than the node's"
                    + " `transaction.max.timeout.ms`."),
    NOT_COORDINATOR(
            Retry.YES,
            "The coordinator of the group or transactional ID is loading its state, or its"
                    + " partition has no leader.",
            "A group member keeps its ID, and can keep consuming."),
    UNKNOWN_GROUP(
            Retry.NO, "The group does not exist: it has no members and no committed offsets."),
    UNKNOWN_MEMBER(
            Retry.NO,
            "The member is not in the group: it left, or was disconnected for too long. Its"
                    + " partitions have been reassigned.",
            "Stop consuming, and rejoin without a member ID."),
    MEMBER_MOVED(Retry.NO, "The same member ID joined the group on another stream."),
    REBALANCE_TIMED_OUT(
            Retry.NO,
            "The member did not acknowledge the revocation of partitions within its rebalance"
                    + " timeout. Its partitions have been reassigned.",
            "Rejoin without a member ID."),
    SESSION_TIMED_OUT(
            Retry.YES,
            "The member used heartbeats, and then sent nothing within the session timeout. It was"
                    + " removed from the group.",
            "Rejoin without a member ID."),
    PROCESSING_TIMED_OUT(
            Retry.YES,
            "A `Consume` client without heartbeats sent nothing for its processing timeout while a"
                    + " delivery was unprocessed. It was removed from the group."),
    FENCED_MEMBER_EPOCH(
            Retry.NO,
            "The member no longer owns the partitions in `rejected_partitions`, so their offsets"
                    + " were not committed. The offsets of the other partitions were committed.",
            "No action is needed."),
    INSTANCE_ID_IN_USE(Retry.NO, "A live member of the group already has this group instance ID."),
    GROUP_FILTER_MISMATCH(
            Retry.NO,
            "The member does not apply the `filter` in the group's configuration, so"
                    + " it was refused or removed."),
    GROUP_FILTER_CHANGED(
            Retry.YES,
            "The group's `filter` was set, changed or removed while the `Consume`"
                    + " stream was open.",
            "A new stream resumes at the committed offsets."),
    GROUP_FULL(
            Retry.NO,
            "The group has reached its maximum number of members, or its coordinator has no memory"
                    + " for more groups, members or offsets."),
    GROUP_TYPE_MISMATCH(
            Retry.NO,
            "The request is for a share group but the ID belongs to a "
                    + "consumer group, or the reverse."),
    INVALID_RECORD_STATE(
            Retry.NO,
            "The sender of an acknowledgement does not hold the lock of the "
                    + "record. The lock has expired, or the delivery was already "
                    + "acknowledged. Nothing was changed.",
            "Renew locks during long work, or increase " + "`share.record.lock.duration.ms`."),
    GROUP_NOT_EMPTY(
            Retry.NO,
            "The group has members, so the group or its offsets cannot be changed or deleted; or"
                    + " its members use a different group protocol."),
    SCHEMA_NOT_FOUND(
            Retry.NO,
            "The subject, version or schema does not exist, or the caller may not"
                    + " describe any subject that uses the schema."),
    INVALID_SCHEMA(
            Retry.NO,
            "The schema is malformed, has an unknown reference, or exceeds a limit on"
                    + " size or complexity."),
    INCOMPATIBLE_SCHEMA(Retry.NO, "The schema violates the subject's compatibility level."),
    SCHEMA_CONFLICT(
            Retry.NO,
            "The registry's state forbids the change. For example, the subject is"
                    + " read-only, another schema refers to the version, or an imported ID"
                    + " belongs to another schema."),
    SCHEMA_REGISTRY_FULL(
            Retry.NO, "The schema registry, or the caller's share of it, has reached a limit."),
    SCHEMA_REGISTRY_UNAVAILABLE(
            Retry.YES,
            "The schema registry cannot be reached or is loading its state. A batch"
                    + " that needed a schema was not stored."),
    NO_CONTROLLER(
            Retry.YES,
            "There is no active controller, or it did not respond to a request that is safe to"
                    + " retry."),
    CHANGE_OUTCOME_UNKNOWN(
            Retry.NO,
            "The controller or a group coordinator failed or stopped responding while it processed"
                    + " a change. The change may or may not have been applied.",
            "Check the current state before retrying."),
    UNAUTHENTICATED(
            Retry.NO,
            "The call has no credentials, or its certificate, password or token was refused."),
    CREDENTIALS_EXPIRED(
            Retry.YES,
            "The certificate or token with which the stream was opened has expired, or the user's"
                    + " password has been changed or deleted.",
            "Open the stream again with current credentials."),
    QUOTA_EXCEEDED(
            Retry.YES,
            "The client has exceeded its quota by more than the node can delay the request."),
    ACL_DENIED(
            Retry.NO,
            "The principal is not authorized for this operation. The error is the same whether or"
                    + " not the resource exists."),
    IDLE_STREAM(
            Retry.YES, "The node closed a stream that was idle for longer than `stream_idle_ms`."),
    NODE_NOT_READY(Retry.YES, "The node is starting."),
    NODE_STOPPING(
            Retry.YES,
            "The node is shutting down and accepts no new requests.",
            "Retry on another node."),
    WRONG_CLUSTER(
            Retry.NO,
            "The call's `weir-cluster-id` header identifies a different cluster than the one that"
                    + " the node belongs to. The request was not processed."),
    HTTP2_REQUIRED(
            Retry.NO,
            "The gRPC call reached the node over HTTP/1, usually through a proxy. The request was"
                    + " not processed.",
            "Configure the proxy to use HTTP/2. If it offers both versions over TLS, set"
                    + " `client.tls.prefer.http2=true` on the nodes."),
    UNSUPPORTED(Retry.NO, "This version of Weir does not support the operation."),
    INTERNAL_ERROR(
            Retry.NO,
            "An unexpected error occurred on the node. Its log has the details.",
            "Report it as a bug, with the node's log.");

    /// Whether a client may retry a call automatically after an error.
    public enum Retry {
        /// A retry would fail in the same way.
        NO("no"),
        /// A retry may succeed.
        YES("yes"),
        /// A retry may succeed after a metadata refresh.
        REFRESH("after a metadata refresh"),
        /// A retry is safe only if the request has a sequence number.
        SEQUENCED("with a sequence number");

        private final String label;

        Retry(String label) {
            this.label = label;
        }

        /// Returns the text for the error reference.
        public String label() {
            return label;
        }
    }

    private final Retry retry;
    private final String description;
    private final String remedy;

    ErrorReason(Retry retry, String description) {
        this(retry, description, "");
    }

    ErrorReason(Retry retry, String description, String remedy) {
        this.retry = retry;
        this.description = description;
        this.remedy = remedy;
    }

    /// Returns whether a retry can succeed.
    public Retry retry() {
        return retry;
    }

    /// Returns the description of the error, in Markdown.
    public String description() {
        return description;
    }

    /// Returns how a client continues, in Markdown. Empty if that follows from the description or
    /// from the message of each error.
    public String remedy() {
        return remedy;
    }
}
