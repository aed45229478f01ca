// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;

import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Refuses to overwrite a setting that has changed since the caller read it.
///
/// A setting that has the requested value already passes, so that a command can be repeated.
final class SettingPrecondition {

    private SettingPrecondition() {}

    /// Returns the rejection of a change, or empty if it may be made. In all three arguments, an
    /// empty value means that the key is not set.
    ///
    /// @param expected the values that the caller has read. Only keys of `changes` are allowed,
    ///   because the caller may lack the permission to read others
    /// @param name returns the name of a key for a message
    static <K, V> Optional<CommandRejection> check(
            Map<K, Optional<V>> expected,
            Map<K, Optional<V>> changes,
            Function<K, Optional<V>> current,
            Function<K, String> name) {
        if (!changes.keySet().containsAll(expected.keySet())) {
            return Optional.of(
                    new CommandRejection(
                            CommandRejection.Code.INVALID_CONFIG,
                            "an expected value is allowed only for a key that the request sets or"
                                    + " removes"));
        }
        return expected.keySet().stream()
                .filter(key -> !current.apply(key).equals(expected.get(key)))
                .filter(key -> !current.apply(key).equals(changes.get(key)))
                .findFirst()
                .map(
                        key ->
                                new CommandRejection(
                                        CommandRejection.Code.PRECONDITION_FAILED,
                                        "%s has been changed since it was shown, so this change was not made; check its current value"
                                                .formatted(name.apply(key))));
    }

    /// Checks the overrides of one resource. The keys of `changes` must have been validated.
    static Optional<ControllerDecision> check(
            ConfigScope scope,
            Map<String, Optional<String>> expected,
            Map<String, Optional<String>> changes,
            ClusterImage image) {
        return check(
                        expected,
                        changes,
                        key -> image.configs().explicitValue(scope, key),
                        key -> key)
                .map(ControllerDecision.Reject::new);
    }
}
