// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.common;

import java.util.List;

/// Bounds that hold for every record, whether it was decided here or read from bytes.
public final class ArgumentChecks {

    private ArgumentChecks() {}

    public static void atLeast(long min, long value, String name) {
        if (value < min) {
            throw new IllegalArgumentException(name + " " + value + " < " + min);
        }
    }

    public static void notEmpty(String value, String name) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException(name + " is empty");
        }
    }

    public static <T> List<T> distinct(List<T> values, String name) {
        if (values.stream().distinct().count() != values.size()) {
            throw new IllegalArgumentException(name + " names one twice: " + values);
        }
        return List.copyOf(values);
    }
}
