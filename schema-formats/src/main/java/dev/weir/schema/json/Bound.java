// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import java.math.BigDecimal;

/// A keyword that sets a lower or upper bound on a number, a length or a count.
enum Bound {
    MINIMUM("minimum", Types.NUMBER),
    MAXIMUM("maximum", Types.NUMBER),
    EXCLUSIVE_MINIMUM("exclusiveMinimum", Types.NUMBER),
    EXCLUSIVE_MAXIMUM("exclusiveMaximum", Types.NUMBER),
    MIN_LENGTH("minLength", Types.STRING),
    MAX_LENGTH("maxLength", Types.STRING),
    MIN_ITEMS("minItems", Types.ARRAY),
    MAX_ITEMS("maxItems", Types.ARRAY),
    MIN_PROPERTIES("minProperties", Types.OBJECT),
    MAX_PROPERTIES("maxProperties", Types.OBJECT);

    final String keyword;

    /// The [Types] of the values that the bound applies to.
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
