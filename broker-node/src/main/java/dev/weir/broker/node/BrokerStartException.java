// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import dev.weir.common.ExpectedFailure;

import org.jspecify.annotations.Nullable;

/// Thrown when a node cannot start. The message is a single line for the operator that states the
/// cause and the remedy.
public final class BrokerStartException extends RuntimeException implements ExpectedFailure {

    private static final long serialVersionUID = 1L;

    /// Creates the exception.
    ///
    /// @param message one line with the cause and the remedy
    /// @param cause the underlying failure, for the log; may be null
    public BrokerStartException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
