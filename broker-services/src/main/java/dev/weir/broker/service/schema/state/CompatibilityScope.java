// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.CompatibilityLevel;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaOption;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Describes what a new schema must be compatible with: the compatibility level that applies to it,
/// and the versions with which it must be compared.
///
/// A registration is checked against one state of the registry and written to a later one. The
/// result of the check still holds if both states have the same scope.
///
/// @param group the metadata property that divides the versions into compatibility groups, or empty
/// @param candidates the versions from which [#select] chooses, the newest first
public record CompatibilityScope(
        CompatibilityLevel level, String group, List<SchemaRecord.Version> candidates) {

    /// Requires no comparison.
    public static final CompatibilityScope NONE =
            new CompatibilityScope(CompatibilityLevel.NONE, "", List.of());

    /// Returns the scope of a registration. Parses no metadata, so the coordinator's thread can
    /// call it.
    public static CompatibilityScope of(RegistryState state, String subject) {
        var settings = state.settings(subject).effective();
        var level = settings.compatibility().orElseThrow();
        if (level == CompatibilityLevel.NONE) {
            return NONE;
        }
        var group = settings.option(SchemaOption.COMPATIBILITY_GROUP);
        var versions = state.subject(subject).newestFirst(false);
        return new CompatibilityScope(
                level, group, (group.isEmpty() ? versions.limit(count(level)) : versions).toList());
    }

    private static int count(CompatibilityLevel level) {
        return switch (level) {
            case NONE -> 0;
            case BACKWARD, FORWARD, FULL -> 1;
            case BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE, FULL_TRANSITIVE -> Integer.MAX_VALUE;
        };
    }

    /// Returns the versions with which a schema must be compared, the newest first.
    ///
    /// @param isInGroup whether a stored schema has the new one's value for the property [#group]
    public Stream<SchemaRecord.Version> select(
            RegistryState state, Predicate<SchemaDefinition> isInGroup) {
        return candidates.stream()
                .filter(each -> isInGroup.test(state.describe(each).schema().definition()))
                .limit(count(level));
    }

    /// Returns whether the new schema must read the data of the versions.
    public boolean isBackward() {
        return level != CompatibilityLevel.FORWARD
                && level != CompatibilityLevel.FORWARD_TRANSITIVE;
    }

    /// Returns whether the versions must read the data of the new schema.
    public boolean isForward() {
        return level != CompatibilityLevel.BACKWARD
                && level != CompatibilityLevel.BACKWARD_TRANSITIVE;
    }
}
