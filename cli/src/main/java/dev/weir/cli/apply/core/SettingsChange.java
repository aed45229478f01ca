// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import com.google.common.collect.Maps;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/// All of a resource's own settings before and after a plan.
public record SettingsChange(SortedMap<String, String> before, SortedMap<String, String> after) {

    /// Returns the change to `after` for a resource that may have no settings yet.
    static SettingsChange of(
            @Nullable SortedMap<String, String> before, SortedMap<String, String> after) {
        return new SettingsChange(before == null ? Collections.emptySortedMap() : before, after);
    }

    /// Returns the change that removes all settings.
    static SettingsChange removing(SortedMap<String, String> before) {
        return new SettingsChange(before, Collections.emptySortedMap());
    }

    public boolean isEmpty() {
        return before.equals(after);
    }

    /// Returns the new and changed values, in a map that the caller may modify.
    public SortedMap<String, String> set() {
        var set = new TreeMap<>(after);
        set.entrySet().removeIf(entry -> entry.getValue().equals(before.get(entry.getKey())));
        return set;
    }

    public List<String> removed() {
        return before.keySet().stream().filter(key -> !after.containsKey(key)).toList();
    }

    /// Returns the keys that are set, changed or removed.
    public SortedSet<String> keys() {
        var keys = new TreeSet<>(set().keySet());
        keys.addAll(removed());
        return keys;
    }

    /// Returns the part of this change that concerns the selected keys.
    public SettingsChange only(Predicate<String> keys) {
        return new SettingsChange(
                Maps.filterKeys(before, keys::test), Maps.filterKeys(after, keys::test));
    }
}
