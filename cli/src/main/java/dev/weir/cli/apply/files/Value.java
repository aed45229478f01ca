// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import dev.weir.cli.apply.core.Location;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/// A part of a cluster file that matches its [Shape]. It is a text, a list or a mapping, and the
/// other two components are empty.
record Value(Location at, String text, List<Value> items, Map<String, Value> fields) {

    static Value empty(Location at) {
        return new Value(at, "", List.of(), Map.of());
    }

    Optional<Value> find(String key) {
        return Optional.ofNullable(fields.get(key));
    }

    /// Returns a field, or an empty value if it is absent.
    Value get(String key) {
        return fields.getOrDefault(key, empty(at));
    }

    /// Returns a field that is a whole number, or 0 if it is absent.
    int number(String key) {
        return find(key).map(value -> Integer.parseInt(value.text)).orElse(0);
    }

    /// Returns whether a field is present and `true`.
    boolean flag(String key) {
        return Boolean.parseBoolean(get(key).text);
    }

    /// Returns the items of a field that is a list of texts.
    List<String> texts(String key) {
        return get(key).items.stream().map(Value::text).toList();
    }

    /// Returns the texts of the selected fields.
    SortedMap<String, String> settings(Predicate<String> isSetting) {
        var settings = new TreeMap<String, String>();
        fields.forEach((key, value) -> settings.put(key, value.text));
        settings.keySet().removeIf(isSetting.negate());
        return settings;
    }
}
