// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;

/// The result of comparing files with a cluster. It can be applied only if it has no problems.
///
/// @param changes versions of schemas are in the order in which they must be registered or deleted
/// @param newDefaults the values that topics inherit from the cluster after the plan, for the keys
///   that the plan changes
public record Plan(
        List<Change> changes,
        SortedMap<String, String> newDefaults,
        List<Warning> warnings,
        List<Problem> problems) {

    /// Returns the changes of one kind, in order.
    public <T extends Change> List<T> changes(Class<T> kind) {
        return changes.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /// Returns whether any warning has this severity.
    public boolean hasWarning(Warning.Severity severity) {
        return warnings.stream().anyMatch(warning -> warning.severity() == severity);
    }

    /// Returns a copy with further warnings.
    public Plan withWarnings(List<Warning> more) {
        var all = Stream.concat(warnings.stream(), more.stream()).toList();
        return new Plan(changes, newDefaults, all, problems);
    }
}
