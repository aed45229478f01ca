// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.UserAction;
import dev.weir.cli.config.ConfigValues;
import dev.weir.cli.schema.copy.RegistryExport;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.QuotaEntity;

import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;

/// The parts of a cluster that cluster files describe, as one user sees them. Settings are those
/// that a user has set on the resource itself, with [canonical][ConfigValues] values.
///
/// @param initialSettings the cluster's settings that came from the nodes' files at its creation,
///   and that apply unless `settings` has the key; empty if the user may not read them
/// @param topics without the internal ones
public record ClusterState(
        Caller caller,
        SortedMap<String, String> settings,
        Optional<SortedMap<String, String>> initialSettings,
        SortedMap<String, Topic> topics,
        SortedMap<String, SortedMap<String, String>> groups,
        NavigableSet<Acl> acls,
        SortedMap<QuotaEntity, SortedMap<String, String>> quotas,
        RegistryExport registry) {

    /// The user that runs the command.
    ///
    /// @param name without the prefix `User:`
    /// @param needsAcls whether the user may do only what an ACL allows
    /// @param denied the cause for each action on the cluster that the user may not take
    public record Caller(
            String name, boolean isSuperUser, boolean needsAcls, Map<UserAction, String> denied) {

        /// Returns whether an ACL applies to the user, at some host.
        public boolean isNamedBy(Acl acl) {
            return !isSuperUser
                    && (acl.principal().equals(Acl.ANY_USER)
                            || acl.principal().equals(Acl.USER_PREFIX + name));
        }
    }

    /// An existing topic.
    ///
    /// @param replicationFactors those of all partitions, once their reassignments are complete
    public record Topic(
            ByteString id,
            int partitions,
            SortedSet<Integer> replicationFactors,
            SortedMap<String, String> configs) {}

    /// Returns whether ACLs may refuse the user something, or hide something from it.
    public boolean restrictsCaller() {
        return caller.needsAcls()
                || acls.stream()
                        .anyMatch(
                                acl ->
                                        acl.permission() == AclPermission.DENY
                                                && caller.isNamedBy(acl));
    }

    /// Returns the value that topics inherit if the cluster has the given settings, or empty if it
    /// is unknown or depends on the topic.
    Optional<String> inherited(ConfigKey key, Map<String, String> clusterSettings) {
        return Optional.ofNullable(clusterSettings.get(key.name()))
                .or(
                        () ->
                                initialSettings
                                        .filter(_ -> !key.isDefaultDerived())
                                        .map(
                                                all ->
                                                        all.getOrDefault(
                                                                key.name(), key.defaultText())));
    }
}
