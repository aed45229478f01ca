// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import java.util.List;

/// A requested change of the schema registry. It may be evaluated several times, on any thread.
///
/// @param <T> the type of the response
@FunctionalInterface
public interface RegistryChange<T> {

    /// Returns the effect of the change on a state, or throws an `ApiException` to reject it.
    ///
    /// @param ids the ids that the change may assign
    Decision<T> decide(RegistryState state, IdBlock ids);

    /// The result of [#decide].
    sealed interface Decision<T> {}

    /// The change succeeds once its records are committed.
    ///
    /// @param records empty if nothing changes; ordered so that every prefix is a valid change
    /// @param action describes the change in the audit log
    record Accepted<T>(List<SchemaRecord> records, T response, String action)
            implements Decision<T> {

        /// Returns the decision for a request that changes nothing.
        public static <T> Accepted<T> unchanged(T response) {
            return new Accepted<>(List.of(), response, "");
        }
    }

    /// The change must be evaluated again with a new block of ids that starts above `floorId`.
    record NeedsIds<T>(int floorId) implements Decision<T> {}
}
