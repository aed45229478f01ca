// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.config;

import com.google.common.primitives.Longs;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.security.QuotaKey;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Converts the value of a setting or quota between the forms that users write and one form that
/// can be compared. Stateless.
public final class ConfigValues {

    private ConfigValues() {}

    /// Returns the same text for all values with one meaning, such as `7d` and `604800000`, or the
    /// two orders of `compact,delete`. An invalid value is returned unchanged.
    public static String canonical(String key, String value) {
        if (key.equals(ConfigKeys.CLEANUP_POLICY.name())) {
            return Stream.of(value.split(",", -1))
                    .map(String::strip)
                    .sorted()
                    .collect(Collectors.joining(","));
        }
        if (!isNumeric(key)) {
            return value;
        }
        try {
            return Long.toString(Long.parseLong(ConfigUnit.normalize(key, value)));
        } catch (IllegalArgumentException _) {
            return value;
        }
    }

    /// Returns the canonical form of a quota's limit.
    public static String canonical(double limit) {
        return BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
    }

    /// Returns whether the key's values are whole numbers.
    public static boolean isNumeric(String key) {
        return ConfigKeys.key(key)
                .or(() -> GroupConfigKeys.key(key))
                .filter(known -> known.type() instanceof ConfigKey.Type.WholeNumber)
                .isPresent();
    }

    /// Returns a canonical value with a unit, such as `7d`, if that form is exact.
    public static String readable(String key, String value) {
        var unit =
                QuotaKey.ofConfigName(key).filter(QuotaKey::isByteRate).isPresent()
                        ? Optional.of(ConfigUnit.BYTES_PER_SECOND)
                        : ConfigUnit.ofKey(key);
        var number = Longs.tryParse(value);
        if (unit.isEmpty() || number == null || number <= 0) {
            return value;
        }
        var text = unit.get().format(number);
        try {
            return unit.get().parse(text) == number && !text.equals(value + "B") ? text : value;
        } catch (IllegalArgumentException _) {
            return value;
        }
    }
}
