// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.StableConstants;

/// The reason why the controller rejected a command. A rejected command is guaranteed to have
/// changed nothing.
///
/// @param code the machine-readable reason
/// @param message one human-readable sentence, which never quotes untrusted text at full length
public record CommandRejection(Code code, String message) {

    /// The complete list of rejection reasons. Each maps to one row of `docs/reference/errors.md`.
    /// The names are sent between nodes, so a released name must not change.
    @StableConstants
    public enum Code {
        /// The name is not a valid topic name.
        INVALID_TOPIC_NAME,
        /// A topic with this name already exists.
        TOPIC_EXISTS,
        /// No topic has this name.
        UNKNOWN_TOPIC,
        /// No topic has this id. It may have been deleted.
        UNKNOWN_TOPIC_ID,
        /// The topic has no such partition.
        UNKNOWN_PARTITION,
        /// The partition count is invalid.
        INVALID_PARTITIONS,
        /// The replication factor is below 1 or above the number of usable brokers, or no broker is
        /// active.
        INVALID_REPLICATION_FACTOR,
        /// A configuration key is unknown, has an invalid value, or cannot be set at this scope.
        INVALID_CONFIG,
        /// A limit on the size of a request, of a metadata batch or of the cluster would be
        /// exceeded.
        LIMIT_EXCEEDED,
        /// No broker is registered with this node id.
        UNKNOWN_BROKER,
        /// The registration that the command replaces is no longer current. The caller should fetch
        /// the current one and retry.
        STALE_REGISTRATION,
        /// The calling process has been replaced by a newer incarnation.
        STALE_INCARNATION,
        /// The software version does not support the cluster's feature level.
        UNSUPPORTED_VERSION,
        /// The leader epoch is not the current one, or another node is the leader.
        FENCED_LEADER_EPOCH,
        /// The partition has changed since the image that the request is based on.
        STALE_PARTITION_EPOCH,
        /// A proposed ISR member is not eligible: it is fenced, shutting down, or has a different
        /// incarnation.
        INELIGIBLE_REPLICA,
        /// The log directory belongs to another broker, or is not one of this broker's directories.
        WRONG_DIRECTORY,
        /// The node id is in use by another running process.
        DUPLICATE_NODE_ID,
        /// An address is in use by another running node.
        DUPLICATE_ADDRESS,
        /// The broker still has a session or replicas.
        BROKER_IN_USE,
        /// An unclean election would discard records that a salvage can keep.
        SALVAGE_REQUIRED,
        /// The quorum has no such voter.
        UNKNOWN_VOTER,
        /// The node is already a voter with a different directory. That voter must be removed
        /// first.
        VOTER_EXISTS,
        /// The live voters would not form a majority after the change.
        QUORUM_AT_RISK,
        /// The new voter does not respond at its address under the expected id, or does not catch
        /// up.
        VOTER_NOT_READY,
        /// Another voter change is in progress.
        VOTER_CHANGE_IN_PROGRESS,
        /// A list of replicas is empty, repeats a node, or contains a node that is unknown or
        /// cannot receive replicas.
        INVALID_REPLICA_ASSIGNMENT,

        /// The change requires a higher feature level than the cluster has.
        FEATURE_LEVEL_TOO_LOW,

        /// A registered broker does not support the requested feature level.
        UPGRADE_INCOMPLETE,

        /// The registering node was decommissioned.
        NODE_DECOMMISSIONED,

        /// A user with this name already exists.
        USER_EXISTS,
        /// The user does not exist, or has no verifier for the mechanism.
        UNKNOWN_USER,
        /// A user, an ACL or a quota is invalid.
        INVALID_SECURITY_CHANGE,
        /// The cluster has the maximum number of users, ACLs or quota entities.
        SECURITY_LIMIT_EXCEEDED,
        /// A setting is no longer the one that the command expects.
        PRECONDITION_FAILED,
        /// The controller cannot process the command now, for example because too many are queued.
        /// The caller should retry later.
        BUSY
    }
}
