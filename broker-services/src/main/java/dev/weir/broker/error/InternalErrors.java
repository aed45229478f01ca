// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes an answer of what nobody foresaw. Whoever works for a caller catches every `Error` too: a
/// native library that cannot be loaded must not leave the caller waiting.
public final class InternalErrors {

    private static final Logger LOG = LoggerFactory.getLogger(InternalErrors.class);

    private InternalErrors() {}

    /// Logs all of it, and gives what the caller may hear.
    ///
    /// @param operation did not succeed, as the beginning of a sentence
    public static ApiError logAndConvert(String operation, Throwable cause) {
        LOG.error("{} failed", operation, cause);
        return ApiError.of(
                ErrorReason.INTERNAL_ERROR, operation + " failed; the node's log says why");
    }
}
