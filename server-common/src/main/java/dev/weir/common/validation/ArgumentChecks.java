// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.validation;

import java.util.HashSet;
import java.util.List;

/// Precondition checks for the constructors of metadata records, which apply equally to new and to
/// deserialized records. A failed check throws `IllegalArgumentException`.
public final class ArgumentChecks {

    /// Up to this size, comparing all pairs is faster than hashing. Lists of replicas are shorter.
    private static final int SHORT_LIST_SIZE = 16;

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
        var copy = List.copyOf(values);
        if (hasDuplicates(copy)) {
            throw new IllegalArgumentException(name + " must not contain duplicates: " + values);
        }
        return copy;
    }

    private static boolean hasDuplicates(List<?> values) {
        if (values.size() > SHORT_LIST_SIZE) {
            return new HashSet<>(values).size() < values.size();
        }
        for (int i = 1; i < values.size(); i++) {
            if (values.indexOf(values.get(i)) < i) {
                return true;
            }
        }
        return false;
    }
}
