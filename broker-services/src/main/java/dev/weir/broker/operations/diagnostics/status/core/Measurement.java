// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

/// A non-negative quantity, such as the size of a topic, together with whether it is complete.
///
/// Such quantities are combined from the reports of several nodes. If a node is down, a plain sum
/// would look like a true but smaller value. A sum or maximum of measurements is therefore exact
/// only if all its parts are. Immutable.
///
/// @param value the quantity if it is exact, and otherwise a lower bound
public record Measurement(long value, boolean isExact) {

    /// Exactly zero.
    public static final Measurement ZERO = exact(0);

    /// A quantity about which nothing is known, which is the same as "at least 0".
    public static final Measurement UNKNOWN = new Measurement(0, false);

    public static Measurement exact(long value) {
        return new Measurement(value, true);
    }

    public Measurement plus(Measurement other) {
        return new Measurement(value + other.value, isExact && other.isExact);
    }

    public Measurement max(Measurement other) {
        return new Measurement(Math.max(value, other.value), isExact && other.isExact);
    }
}
