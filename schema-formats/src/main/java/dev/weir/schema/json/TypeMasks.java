// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Sets of JSON types as bit masks. Every value has exactly one bit.
final class TypeMasks {

    static final int NULL = 1;
    static final int BOOLEAN = 2;
    static final int INTEGER = 4;

    /// A number that is not an integer.
    static final int FRACTION = 8;

    static final int STRING = 16;
    static final int ARRAY = 32;
    static final int OBJECT = 64;
    static final int NUMBER = INTEGER | FRACTION;
    static final int ALL = 127;

    private static final List<String> NAMES =
            List.of("null", "boolean", "integer", "number", "string", "array", "object");

    private TypeMasks() {}

    /// Returns the set for a value of the `type` keyword, or 0 if the name is unknown.
    static int named(String name) {
        if (name.equals("number")) {
            return NUMBER;
        }
        return NAMES.contains(name) ? 1 << NAMES.indexOf(name) : 0;
    }

    static int of(JsonNode value) {
        return switch (value.getNodeType()) {
            case BOOLEAN -> BOOLEAN;
            case NUMBER -> value.canConvertToExactIntegral() ? INTEGER : FRACTION;
            case STRING -> STRING;
            case ARRAY -> ARRAY;
            case OBJECT -> OBJECT;
            default -> NULL;
        };
    }

    static String describe(int types) {
        int shown = (types & FRACTION) == 0 ? types : types & ~INTEGER;
        return IntStream.range(0, NAMES.size())
                .filter(i -> (shown & (1 << i)) != 0)
                .mapToObj(NAMES::get)
                .collect(Collectors.joining(" or "));
    }
}
