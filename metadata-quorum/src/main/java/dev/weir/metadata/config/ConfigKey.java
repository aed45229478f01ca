// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/// One dynamic configuration key: it can be changed while the cluster runs.
///
/// @param name as users write it
/// @param type what values there are
/// @param unit `bytes`, `ms`, ...; empty where there is none
/// @param defaultText the value where nothing sets one; a formula in words if `isDefaultDerived`
/// @param isDefaultDerived whether the default depends on the topic's replication factor
/// @param levels where it can be set
/// @param doc what it does, for people; Markdown
public record ConfigKey(
        String name,
        Type type,
        String unit,
        String defaultText,
        boolean isDefaultDerived,
        Set<Level> levels,
        String doc) {

    private static final int MAX_TEXT_LENGTH = 4_096;

    /// Where a value can be set, the strongest first.
    public enum Level {
        /// For one topic.
        TOPIC,
        /// For one consumer group.
        GROUP,
        /// For one broker.
        BROKER,
        /// For the whole cluster.
        CLUSTER,
        /// In a broker's configuration file. Not for keys that the controller decides by.
        FILE
    }

    /// What values a key takes.
    public sealed interface Type {

        /// A whole number.
        ///
        /// @param min inclusive
        /// @param max inclusive
        record WholeNumber(long min, long max) implements Type {}

        /// One of a few words.
        ///
        /// @param values the words
        record Choice(List<String> values) implements Type {}

        /// Text of a certain form.
        ///
        /// @param pattern a regular expression that all of it matches; must not backtrack far
        /// @param description the form, for people
        record Regex(String pattern, String description) implements Type {}
    }

    /// Copies the levels.
    public ConfigKey {
        levels = Set.copyOf(levels);
    }

    /// Why `text` is no value of this key.
    ///
    /// @return what it would have to be; empty if it is fine
    public Optional<String> validate(String text) {
        return isValid(text) ? Optional.empty() : Optional.of("it is not " + describeValidValues());
    }

    /// The values there are, for people.
    public String describeValidValues() {
        return switch (type) {
            case Type.WholeNumber(var min, var max) ->
                    "a whole number in "
                            + min
                            + ".."
                            + (max == Long.MAX_VALUE ? "2^63-1" : Long.toString(max));
            case Type.Choice(var words) ->
                    words.size() == 1
                            ? words.getFirst() + ", the only one that Weir has"
                            : "one of " + String.join(", ", words);
            case Type.Regex(_, var words) -> words;
        };
    }

    private boolean isValid(String text) {
        return switch (type) {
            case Type.WholeNumber(var min, var max) -> {
                try {
                    var value = Long.parseLong(text);
                    yield min <= value && value <= max;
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
