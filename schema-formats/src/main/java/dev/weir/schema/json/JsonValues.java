// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.WorkBudget;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeSet;

/// Exact equality and arithmetic for JSON values, within a budget.
///
/// The networknt library's versions put trees into hash sets, where collisions take quadratic time,
/// and round large integers.
final class JsonValues {

    private JsonValues() {}

    /// Returns the steps to look up or compare a string.
    static long steps(String text) {
        return 1L + text.length() / 32;
    }

    /// Returns the steps for an arithmetic operation on a number.
    static long steps(BigDecimal number) {
        long digits = number.precision();
        return 1 + digits * digits / 128 + Math.abs(number.scale()) / 8;
    }

    static boolean isMultiple(BigDecimal number, BigDecimal divisor, WorkBudget budget) {
        budget.spend(2 * (steps(number) + steps(divisor)));
        int scale = Math.max(number.scale(), divisor.scale());
        return number.setScale(scale)
                        .unscaledValue()
                        .mod(divisor.setScale(scale).unscaledValue())
                        .signum()
                == 0;
    }

    /// Returns a string that is the same exactly for equal values, such as `1` and `1.0`.
    static String key(JsonNode value, WorkBudget budget) {
        var key = new StringBuilder();
        appendKey(value, key, budget);
        return key.toString();
    }

    private static void appendKey(JsonNode value, StringBuilder key, WorkBudget budget) {
        budget.spend(1);
        switch (value.getNodeType()) {
            case OBJECT -> {
                budget.spend(4L * value.size());
                var properties = new ArrayList<>(value.properties());
                properties.sort(Map.Entry.comparingByKey());
                key.append('{');
                for (var property : properties) {
                    appendText(property.getKey(), key, budget);
                    appendKey(property.getValue(), key, budget);
                }
                key.append('}');
            }
            case ARRAY -> {
                key.append('[');
                for (JsonNode item : value) {
                    appendKey(item, key, budget);
                }
                key.append(']');
            }
            case NUMBER -> {
                budget.spend(steps(value.decimalValue()));
                key.append(value.decimalValue().stripTrailingZeros()).append(';');
            }
            case STRING -> appendText(value.textValue(), key, budget);
            default -> key.append(value.asText());
        }
    }

    private static void appendText(String text, StringBuilder key, WorkBudget budget) {
        budget.spend(text.length() / 4);
        key.append(text.length()).append(':').append(text);
    }

    /// Sorts the items by hash and compares those with the same hash, because a set of all keys
    /// would take several times the memory of the array.
    static boolean hasUniqueItems(JsonNode array, WorkBudget budget) {
        budget.spend(3L * array.size());
        long[] hashesAndIndexes = new long[array.size()];
        Arrays.setAll(
                hashesAndIndexes, i -> ((long) key(array.get(i), budget).hashCode() << 32) | i);
        Arrays.sort(hashesAndIndexes);
        var sameHash = new TreeSet<String>();
        for (int i = 1; i < hashesAndIndexes.length; i++) {
            long previous = hashesAndIndexes[i - 1];
            long current = hashesAndIndexes[i];
            if ((previous >> 32) != (current >> 32)) {
                sameHash.clear();
                continue;
            }
            budget.spend(16);
            sameHash.add(key(array.get((int) previous), budget));
            if (sameHash.contains(key(array.get((int) current), budget))) {
                return false;
            }
        }
        return true;
    }
}
