// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

/// A configuration value that must not be returned by an API or written to a log, such as a
/// password. [#toString] never includes the value. Immutable if the value is.
///
/// @param <T> the type of the value
public final class Secret<T> {

    /// The text that is printed in place of a secret, as in Kafka.
    public static final String HIDDEN = "[hidden]";

    private final T value;

    public Secret(T value) {
        this.value = value;
    }

    /// Returns the value. Call this only where the secret is used, and do not store the result in
    /// an object that may be logged.
    public T reveal() {
        return value;
    }

    @Override
    public String toString() {
        return HIDDEN;
    }
}
