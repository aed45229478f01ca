// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.client.NewTopic;
import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaEntity;

import java.util.SortedSet;

/// One difference between the files and the cluster.
public sealed interface Change {

    /// Returns the declaration that causes the change. For a deletion, that is the scope.
    Location at();

    /// Changes the cluster's settings.
    record ClusterUpdate(SettingsChange settings, Location at) implements Change {}

    /// Creates a topic.
    record TopicCreation(NewTopic topic, Location at) implements Change {}

    /// Adds partitions to a topic or changes its settings.
    record TopicUpdate(
            String topic, int oldPartitions, int partitions, SettingsChange settings, Location at)
            implements Change {

        public boolean addsPartitions() {
            return partitions > oldPartitions;
        }
    }

    /// Starts a reassignment that changes a topic's replication factor.
    record ReplicationUpdate(String topic, SortedSet<Integer> oldFactors, int factor, Location at)
            implements Change {}

    /// Deletes a topic with its records. The id protects a later topic of the same name.
    record TopicDeletion(String topic, ByteString id, Location at) implements Change {}

    /// Changes or removes a group's settings. Its offsets stay.
    record GroupUpdate(String group, SettingsChange settings, Location at) implements Change {}

    /// Creates an ACL.
    record AclCreation(Acl acl, Location at) implements Change {}

    /// Deletes an ACL.
    record AclDeletion(Acl acl, Location at) implements Change {}

    /// Changes or removes the limits of a quota.
    record QuotaUpdate(QuotaEntity entity, SettingsChange settings, Location at)
            implements Change {}

    /// Changes the settings of a subject or, with the empty name, of the registry.
    ///
    /// @param result all settings after the change, except for the mode
    record SubjectUpdate(
            String subject, SettingsChange settings, SchemaSettings result, Location at)
            implements Change {}

    /// Registers a version of a subject.
    ///
    /// @param version with an id, it is imported as it is. With id 0, the registry chooses the id,
    ///   and the number is the expected one
    record VersionCreation(SchemaVersion version, Location at) implements Change {}

    /// Soft-deletes a version of a subject, whose records can then still be decoded.
    record VersionDeletion(String subject, int version, Location at) implements Change {}
}
