// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;

import java.util.OptionalInt;
import java.util.function.IntUnaryOperator;

/// Builds and reads the errors for a record that does not match its schema. Such an error has the
/// record's index, both in its message and in its metadata.
public final class InvalidRecordErrors {

    private static final String RECORD_INDEX = "record_index";

    private InvalidRecordErrors() {}

    /// Returns an `INVALID_RECORD` error.
    ///
    /// @param index the position of the record in its batch or request, from 0
    /// @param reason such as `the value names no schema`
    public static ApiError of(int index, String reason) {
        return ApiError.of(ErrorReason.INVALID_RECORD, "record " + index + " is invalid: " + reason)
                .with(RECORD_INDEX, index)
                .withViolation("records", reason);
    }

    /// Returns the index of the invalid record, or empty if the error is not a result of [#of].
    public static OptionalInt index(ApiError error) {
        var index = error.metadata().get(RECORD_INDEX);
        return index == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(index));
    }

    /// Returns the reason of an error that has an [#index].
    public static String reason(ApiError error) {
        return error.violations().getFirst().description();
    }

    /// Replaces an index in a batch that the node has built by the index in the client's request.
    /// Returns an error without an index unchanged.
    public static ApiError mapIndex(ApiError error, IntUnaryOperator toRequestIndex) {
        var index = index(error);
        return index.isEmpty()
                ? error
                : of(toRequestIndex.applyAsInt(index.getAsInt()), reason(error));
    }
}
