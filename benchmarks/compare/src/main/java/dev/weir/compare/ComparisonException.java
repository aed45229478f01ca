// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.jspecify.annotations.Nullable;

/// Thrown when a benchmark cannot continue or its results would be invalid. The message is one line
/// with the cause and, after a colon, the remedy.
final class ComparisonException extends RuntimeException {

    ComparisonException(String message) {
        this(message, null);
    }

    ComparisonException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
