// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;

/// Converts the failure of an asynchronous operation to the error that its caller receives.
public final class Failures {

    private Failures() {}

    /// Returns the cause of `failure` without its `CompletionException` wrappers.
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /// Returns the error of an [ApiException], or `NODE_OVERLOADED` if a thread pool was full. Any
    /// other failure is logged and becomes `INTERNAL_ERROR`.
    ///
    /// @param operation names the failed operation in the log, such as `the admin call`
    public static ApiError toError(String operation, Throwable failure) {
        return switch (unwrap(failure)) {
            case ApiException rejection -> rejection.error();
            case RejectedExecutionException _ ->
                    ApiError.of(ErrorReason.NODE_OVERLOADED, "too many concurrent requests; retry");
            case Throwable cause -> InternalErrors.logAndConvert(operation, cause);
        };
    }
}
