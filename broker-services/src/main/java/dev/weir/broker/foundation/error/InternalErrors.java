// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs an unexpected exception and converts it into an `INTERNAL_ERROR` response.
///
/// Request handlers must also catch `Error`, so that a failure such as a missing native library
/// does not leave the client waiting.
public final class InternalErrors {

    private static final Logger LOG = LoggerFactory.getLogger(InternalErrors.class);

    private InternalErrors() {}

    /// Logs the exception with its stack trace, and returns an error that does not expose its
    /// details.
    ///
    /// @param operation a noun phrase for the operation that failed, such as "the produce request"
    public static ApiError logAndConvert(String operation, Throwable cause) {
        LOG.error("Internal error in {}", operation, cause);
        return ApiError.of(
                ErrorReason.INTERNAL_ERROR,
                operation + " failed with an internal error; see the node's log");
    }
}
