// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// An atomic change to the quotas of one entity.
///
/// @param values the new limits; an empty value removes the limit, if there is one
/// @param expected the limits that must be unchanged, for keys of `values`; an empty value stands
///   for none
public record QuotaChange(
        QuotaEntity entity,
        SortedMap<QuotaKey, Optional<Double>> values,
        SortedMap<QuotaKey, Optional<Double>> expected) {

    public QuotaChange {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
        expected = Collections.unmodifiableSortedMap(new TreeMap<>(expected));
    }

    /// Creates a change without a precondition.
    public QuotaChange(QuotaEntity entity, SortedMap<QuotaKey, Optional<Double>> values) {
        this(entity, values, Collections.emptySortedMap());
    }
}
