// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.ExpectedFailure;

/// Thrown when a node's configuration is invalid or cannot be read. The message is one line for the
/// operator, with the file, line and key where known, the cause, and the remedy. Text from the file
/// is escaped.
public final class ConfigException extends RuntimeException implements ExpectedFailure {

    private static final long serialVersionUID = 1L;

    /// @param message one line with the cause and the remedy
    public ConfigException(String message) {
        super(message);
    }

    /// @param message one line with the cause and the remedy
    /// @param cause the underlying I/O or parse failure
    public ConfigException(String message, Throwable cause) {
        super(message, cause);
    }
}
