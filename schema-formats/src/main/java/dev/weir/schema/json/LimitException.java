// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

/// Ends a validation or comparison that has reached a limit other than the budget, such as the
/// depth. It is not a mismatch, which `not` would turn into a success.
final class LimitException extends RuntimeException {

    LimitException(String message) {
        super(message, null, false, false);
    }
}
