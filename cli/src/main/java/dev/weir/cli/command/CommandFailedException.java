// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import dev.weir.common.ExpectedFailure;

import org.jspecify.annotations.Nullable;

/// Thrown when a CLI command fails in an expected way. The message is the single line shown to the
/// user. It states the cause and the remedy, and must not contain control characters from external
/// text.
public final class CommandFailedException extends RuntimeException implements ExpectedFailure {

    private static final long serialVersionUID = 1L;

    public CommandFailedException(String message) {
        super(message);
    }

    public CommandFailedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
