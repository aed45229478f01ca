// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import java.math.BigDecimal;

/// A keyword that sets a lower or upper bound on a number, a length or a count.
enum Bound {
    MINIMUM("minimum", TypeMasks.NUMBER),
    MAXIMUM("maximum", TypeMasks.NUMBER),
    EXCLUSIVE_MINIMUM("exclusiveMinimum", TypeMasks.NUMBER),
    EXCLUSIVE_MAXIMUM("exclusiveMaximum", TypeMasks.NUMBER),
    MIN_LENGTH("minLength", TypeMasks.STRING),
    MAX_LENGTH("maxLength", TypeMasks.STRING),
    MIN_ITEMS("minItems", TypeMasks.ARRAY),
    MAX_ITEMS("maxItems", TypeMasks.ARRAY),
    MIN_PROPERTIES("minProperties", TypeMasks.OBJECT),
    MAX_PROPERTIES("maxProperties", TypeMasks.OBJECT);

    final String keyword;

    /// The [TypeMasks] of the values that the bound applies to.
    final int types;

    final boolean isLower = name().contains("MIN");
    final boolean isExclusive = name().startsWith("EXCLUSIVE");

    Bound(String keyword, int types) {
        this.keyword = keyword;
        this.types = types;
    }

    /// Returns a positive number if `limit` is stricter than `other`, and 0 if they are equal.
    int compareStrictness(BigDecimal limit, BigDecimal other) {
        return isLower ? limit.compareTo(other) : other.compareTo(limit);
    }
}
