// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.CompatibilityLevel;

import java.util.List;

/// The level that applies to a new schema, and the versions with which it must be compared.
///
/// A registration is checked against one state and written to a later one. Its verdict still holds
/// if both states have the same scope.
///
/// @param versions the newest first
public record CompatibilityScope(CompatibilityLevel level, List<SchemaRecord.Version> versions) {

    /// Requires no comparison.
    public static final CompatibilityScope NONE =
            new CompatibilityScope(CompatibilityLevel.NONE, List.of());

    /// Returns the scope of a registration.
    public static CompatibilityScope of(RegistryState state, String subject) {
        var level = state.settings(subject).effective().compatibility().orElseThrow();
        int count =
                switch (level) {
                    case NONE -> 0;
                    case BACKWARD, FORWARD, FULL -> 1;
                    case BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE, FULL_TRANSITIVE ->
                            Integer.MAX_VALUE;
                };
        return new CompatibilityScope(
                level, state.subject(subject).newestFirst(false).limit(count).toList());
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
