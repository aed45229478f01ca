// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

/// Carries an [ApiError] from the code that rejects a request to the handler that sends the
/// response. It has no stack trace, because a rejection is an expected result.
public final class ApiException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient ApiError error;

    public ApiException(ApiError error) {
        super(error.message(), null, false, false);
        this.error = error;
    }

    /// Returns the error to send to the client.
    public ApiError error() {
        return error;
    }
}
