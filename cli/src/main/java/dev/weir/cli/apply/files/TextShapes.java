// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import com.google.common.primitives.Ints;

import dev.weir.address.IpLiterals;
import dev.weir.cli.config.ConfigValues;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.text.TextEscaper;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// The kinds of single values in cluster files. Stateless.
final class TextShapes {
    /// YAML makes a number or boolean of a name such as `010`, which editors must accept too.
    private static final Map<String, Object> ANY_SCALAR =
            Map.of("type", List.of("string", "number", "boolean"));

    /// Only the parser knows the units of each key.
    private static final String WITH_UNIT = "^([-+]?[0-9.,]+ ?[A-Za-z/]*|unlimited)$";

    static final Shape.Text ANY = checked(_ -> Optional.empty());
    static final Shape.Text BOOLEAN = choice(List.of("true", "false"));

    private TextShapes() {}

    /// A text that is valid if `validator` returns no message.
    static Shape.Text checked(Function<String, Optional<String>> validator) {
        return new Shape.Text(ANY_SCALAR, text -> require(text, validator.apply(text)));
    }

    static Shape.Text choice(List<String> values) {
        return new Shape.Text(
                enumeration(values),
                text ->
                        require(
                                text,
                                values.contains(text),
                                "is not one of " + String.join(", ", values)));
    }

    /// A decimal number from 1 to `max`. Leading zeros have no meaning.
    static Shape.Text positive(int max) {
        return new Shape.Text(
                range(1, max, "^[0-9]+$"),
                text -> {
                    var number = Ints.tryParse(text);
                    return require(
                            text,
                            number != null && number >= 1 && number <= max,
                            "is not a whole number from 1 to " + max);
                });
    }

    /// The value of a setting, which may have a unit as on the command line.
    static Shape.Text setting(ConfigKey key, ConfigKey.Level level) {
        var name = key.name();
        var schema =
                switch (key.type()) {
                    case ConfigKey.Type.WholeNumber(var min, var max) ->
                            range(
                                    min,
                                    max,
                                    ConfigUnit.ofKey(name).isPresent()
                                            ? WITH_UNIT
                                            : "^[-+]?[0-9]+$");
                    case ConfigKey.Type.Choice(var values) -> enumeration(values);
                    // Editors do not understand all of Java's regular expressions.
                    case ConfigKey.Type.Regex _ -> ANY_SCALAR;
                };
        return new Shape.Text(
                schema,
                text -> {
                    var plain = convert(text, each -> ConfigUnit.normalize(name, each));
                    var value = ConfigValues.canonical(name, plain);
                    return require(value, ConfigKeys.validate(level, name, value));
                });
    }

    /// The limit of a quota.
    static Shape.Text limit(QuotaKey key) {
        return new Shape.Text(
                Map.of(
                        "type",
                        List.of("number", "string"),
                        "exclusiveMinimum",
                        0,
                        "pattern",
                        key.isByteRate() ? WITH_UNIT : "^[0-9.eE+-]+$"),
                text -> {
                    var limit =
                            key.isByteRate()
                                    ? convert(
                                            text,
                                            each ->
                                                    (double)
                                                            ConfigUnit.BYTES_PER_SECOND.parse(each))
                                    : decimal(text);
                    var _ =
                            require(
                                    text,
                                    Double.isFinite(limit) && limit > 0,
                                    "is not a positive number");
                    return ConfigValues.canonical(limit);
                });
    }

    /// An IP address, which is converted to the form that the cluster stores.
    static Shape.Text address(boolean allowsWildcard) {
        return new Shape.Text(
                Map.of("type", "string"),
                text -> {
                    var address = IpLiterals.canonical(text);
                    boolean isValid =
                            address.isPresent() || (allowsWildcard && text.equals(Acl.WILDCARD));
                    return address.orElse(
                            require(
                                    text,
                                    isValid,
                                    "is not one IP address; names and ranges are not supported"));
                });
    }

    private static double decimal(String text) {
        try {
            return new BigDecimal(text).doubleValue();
        } catch (NumberFormatException _) {
            return Double.NaN;
        }
    }

    private static Map<String, Object> enumeration(List<String> values) {
        var all = new ArrayList<Object>(values);
        Stream.of(true, false).filter(flag -> values.contains(flag.toString())).forEach(all::add);
        return Map.of("enum", all);
    }

    private static Map<String, Object> range(long min, long max, String pattern) {
        return Map.of(
                "type", List.of("integer", "string"),
                "minimum", min,
                "maximum", max,
                "pattern", pattern);
    }

    private static <T> T convert(String text, Function<String, T> parser) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid value " + TextEscaper.quote(text) + ": " + e.getMessage(), e);
        }
    }

    private static String require(String text, boolean isValid, String defect) {
        if (!isValid) {
            throw new IllegalArgumentException(TextEscaper.quote(text) + " " + defect);
        }
        return text;
    }

    private static String require(String text, Optional<String> error) {
        if (error.isPresent()) {
            throw new IllegalArgumentException(error.get());
        }
        return text;
    }
}
