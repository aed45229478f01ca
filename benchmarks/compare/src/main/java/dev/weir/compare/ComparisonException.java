// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.jspecify.annotations.Nullable;

/// The comparison cannot go on, or its figures would not be worth anything. The message is one line
/// with the cause and, after a colon, the cure.
final class ComparisonException extends RuntimeException {

    ComparisonException(String message) {
        this(message, null);
    }

    ComparisonException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
