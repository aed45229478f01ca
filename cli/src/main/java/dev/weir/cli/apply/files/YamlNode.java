// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import java.util.List;
import java.util.Map;

/// A node of a YAML document. Scalars are untyped, so `no`, `010` and `1e3` are just those texts.
sealed interface YamlNode {

    /// A scalar.
    ///
    /// @param isPlain whether it is written without quotes
    record Scalar(String text, boolean isPlain) implements YamlNode {}

    /// A list.
    record Sequence(List<Entry> items) implements YamlNode {}

    /// A mapping, in the order of its keys.
    record Mapping(Map<String, Entry> entries) implements YamlNode {}

    /// A node with the line of its key or list item, counted from 1.
    record Entry(int line, YamlNode node) {}

    /// Returns whether this stands for an empty list or mapping where one is expected.
    default boolean isNull() {
        return this instanceof Scalar(var text, var isPlain)
                && isPlain
                && (text.isEmpty() || text.equals("~") || text.equals("null"));
    }
}
