// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

/// A task that a user interface offers, and whose permissions [PermissionService] checks in
/// advance. The gRPC API has an enum with the same names.
public enum UserAction {
    /// Create the topic. Without a topic: create a topic of some name.
    CREATE_TOPIC,
    /// Read the records of the topic.
    READ_RECORDS,
    /// Write to the topic.
    PRODUCE_RECORDS,
    /// Read the topic, and write to some topic.
    RESEND_RECORDS,
    /// Delete the oldest records of the topic.
    DELETE_RECORDS,
    /// Delete the topic.
    DELETE_TOPIC,
    /// Add partitions to the topic.
    ADD_PARTITIONS,
    /// Change the configuration of the topic.
    ALTER_TOPIC_CONFIGS,
    /// Change the replication factor of the topic.
    CHANGE_REPLICATION_FACTOR,
    /// Set the group's offsets in the topic. Without a topic: in some topic.
    RESET_OFFSETS,
    /// Delete the group.
    DELETE_GROUP,
    /// Resend the share group's dead letters from the topic to some topic. Without a topic: from
    /// some topic.
    RESEND_DEAD_LETTERS,
    /// Elect leaders, reassign partitions, balance the cluster and decommission nodes.
    OPERATE_CLUSTER,
    /// Drain a node, and change the reassignment throttle.
    ALTER_OPERATIONAL_CONFIGS,
    /// Create and delete users, and set their passwords.
    ALTER_USERS,
    /// Create and delete ACLs, at least those of some resources.
    ALTER_ACLS,
    /// Set and remove quotas.
    ALTER_QUOTAS,
    /// Register schemas in the subjects of the topic, which need not exist.
    REGISTER_SCHEMAS,
    /// Delete versions of those subjects.
    DELETE_SCHEMAS,
    /// Change the settings of those subjects. Without a topic: those of the registry.
    ALTER_SCHEMA_SETTINGS
}
