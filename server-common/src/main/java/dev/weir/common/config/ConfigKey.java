// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The definition of a dynamic configuration key, which can be changed while the cluster is
/// running.
///
/// @param name the name that users specify
/// @param type the valid values
/// @param unit the unit, such as `bytes` or `ms`; empty if there is none
/// @param defaultText the default value, or a description of its formula if `isDefaultDerived`
/// @param isDefaultDerived whether the default depends on the topic's replication factor
/// @param levels the levels at which the key can be set
/// @param doc the description for users, in Markdown
public record ConfigKey(
        String name,
        Type type,
        String unit,
        String defaultText,
        boolean isDefaultDerived,
        Set<Level> levels,
        String doc) {

    private static final int MAX_TEXT_LENGTH = 4_096;

    /// The length of the longest `long`. A value is stored as given, including leading zeros.
    private static final int MAX_NUMBER_LENGTH = 20;

    /// A level at which a value can be set, in order of decreasing precedence.
    public enum Level {
        /// One topic.
        TOPIC,
        /// One consumer group.
        GROUP,
        /// One broker.
        BROKER,
        /// The whole cluster.
        CLUSTER,
        /// A broker's configuration file. Not available for keys that affect the controller's
        /// decisions.
        FILE
    }

    /// The set of valid values of a key.
    public sealed interface Type {

        /// An integer from `min` to `max`, both inclusive.
        record WholeNumber(long min, long max) implements Type {}

        /// One of a fixed list of strings.
        record Choice(List<String> values) implements Type {}

        /// A string that matches a regular expression.
        ///
        /// @param pattern must match the whole value, and must not backtrack excessively
        /// @param description a human-readable description of the format
        record Regex(String pattern, String description) implements Type {}
    }

    public ConfigKey {
        levels = Set.copyOf(levels);
    }

    /// Returns why `text` is not a valid value for this key, or empty if it is valid.
    public Optional<String> validate(String text) {
        return isValid(text)
                ? Optional.empty()
                : Optional.of("it must be " + describeValidValues());
    }

    /// Returns a human-readable description of the valid values.
    public String describeValidValues() {
        return switch (type) {
            case Type.WholeNumber(var min, var max) ->
                    "a whole number in "
                            + min
                            + ".."
                            + (max == Long.MAX_VALUE ? "2^63-1" : Long.toString(max));
            case Type.Choice(var words) ->
                    words.size() == 1
                            ? words.getFirst() + ", the only value that Weir supports"
                            : "one of " + String.join(", ", words);
            case Type.Regex(_, var words) -> words;
        };
    }

    private boolean isValid(String text) {
        return switch (type) {
            case Type.WholeNumber(var min, var max) -> {
                try {
                    var value = Long.parseLong(text);
                    yield text.length() <= MAX_NUMBER_LENGTH && min <= value && value <= max;
                } catch (NumberFormatException _) {
                    yield false;
                }
            }
            case Type.Choice(var words) -> words.contains(text);
            case Type.Regex(var pattern, _) ->
                    text.length() <= MAX_TEXT_LENGTH && text.matches(pattern);
        };
    }
}
