// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.config.ConfigValues;
import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaEntity;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/// The resources that cluster files declare. All values of settings are [canonical][ConfigValues].
///
/// @param cluster empty if the files leave the cluster's settings alone
/// @param subjects by name; the empty name has the settings of the registry
public record DesiredState(
        Optional<DeclaredScope> scope,
        Optional<Settings> cluster,
        SortedMap<String, Topic> topics,
        SortedMap<String, Settings> groups,
        SortedMap<Acl, Location> acls,
        SortedMap<QuotaEntity, Settings> quotas,
        SortedMap<String, Subject> subjects) {

    /// The scope, and where the files declare it.
    public record DeclaredScope(Scope value, Location at) {}

    /// All of a resource's own settings.
    public record Settings(SortedMap<String, String> values, Location at) {}

    /// A topic.
    ///
    /// @param partitions 0 accepts any number, and gives a new topic the default
    /// @param replicationFactor like `partitions`
    public record Topic(
            int partitions,
            int replicationFactor,
            SortedMap<String, String> configs,
            Location at) {}

    /// A subject of the schema registry.
    ///
    /// @param settings with the keys of [SubjectSettings]
    /// @param versions oldest first
    public record Subject(
            SortedMap<String, String> settings, List<Version> versions, Location at) {}

    /// A version of a subject.
    ///
    /// @param schema its number and id are 0, and its GUID is empty, unless the files give them. A
    ///   reference to version 0 means the subject's last version
    public record Version(SchemaVersion schema, Location at) {}

    /// Returns the declared scope, or one that contains nothing.
    public Scope scopeOrNothing() {
        return scope.map(DeclaredScope::value).orElse(Scope.NOTHING);
    }
}
