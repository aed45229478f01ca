// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.common;

import java.util.List;

/// Precondition checks for the constructors of metadata records, which apply equally to new and to
/// deserialized records. A failed check throws `IllegalArgumentException`.
public final class ArgumentChecks {

    private ArgumentChecks() {}

    public static void atLeast(long min, long value, String name) {
        if (value < min) {
            throw new IllegalArgumentException(
                    name + " must be at least " + min + ", but is " + value);
        }
    }

    public static void notEmpty(String value, String name) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException(name + " is empty");
        }
    }

    /// Returns an immutable copy of `values` after checking that it has no duplicates.
    public static <T> List<T> distinct(List<T> values, String name) {
        if (values.stream().distinct().count() != values.size()) {
            throw new IllegalArgumentException(name + " must not contain duplicates: " + values);
        }
        return List.copyOf(values);
    }
}
