// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// An atomic change to the quotas of one entity.
///
/// @param values the new limits; an empty value removes the limit, if there is one
public record QuotaChange(QuotaEntity entity, SortedMap<QuotaKey, Optional<Double>> values) {
    public QuotaChange {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }
}
