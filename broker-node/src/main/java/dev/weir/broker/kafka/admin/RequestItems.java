// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.admin.access.ItemOutcomes;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;

/// Converts the entries of a Kafka admin request into the values that a service takes. Each entry
/// has its own result, so an entry that cannot be converted gets an error without failing the
/// others.
///
/// @param valid the successfully converted entries, in order
/// @param errors for each entry of the request, its conversion error, if any
record RequestItems<T>(List<T> valid, List<Optional<KafkaAdminError>> errors) {

    /// @param conversion throws an [ApiException] for an invalid item
    static <Q, T> RequestItems<T> convert(List<Q> requested, Function<Q, T> conversion) {
        var valid = new ArrayList<T>();
        var errors = new ArrayList<Optional<KafkaAdminError>>();
        for (var item : requested) {
            try {
                valid.add(conversion.apply(item));
                errors.add(Optional.empty());
            } catch (ApiException e) {
                errors.add(Optional.of(KafkaAdminError.of(e.error())));
            }
        }
        return new RequestItems<>(valid, errors);
    }

    /// Returns a result for each item of the request.
    ///
    /// @param outcomes the outcomes of [#valid]
    /// @param onSuccess receives the index in [#valid]
    <R> List<R> results(
            ItemOutcomes outcomes, IntFunction<R> onSuccess, Function<KafkaAdminError, R> onError) {
        var results = new ArrayList<R>();
        int next = 0;
        for (var error : errors) {
            if (error.isPresent()) {
                results.add(onError.apply(error.get()));
            } else {
                int index = next++;
                results.add(
                        outcomes.errors()
                                .get(index)
                                .map(KafkaAdminError::of)
                                .map(onError)
                                .orElseGet(() -> onSuccess.apply(index)));
            }
        }
        return results;
    }
}
