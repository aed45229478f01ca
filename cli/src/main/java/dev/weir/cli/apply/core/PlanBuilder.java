// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/// Collects the parts of a [Plan]. Every deletion passes through [#prune], which decides whether it
/// is allowed. Not thread-safe.
final class PlanBuilder {
    private final Optional<DesiredState.DeclaredScope> scope;
    private final boolean prunes;
    private final List<Change> changes = new ArrayList<>();
    private final SortedMap<String, String> newDefaults = new TreeMap<>();
    private final List<Warning> warnings = new ArrayList<>();
    private final List<Problem> problems = new ArrayList<>();
    private int keptCount;

    PlanBuilder(Optional<DesiredState.DeclaredScope> scope, boolean prunes) {
        this.scope = scope;
        this.prunes = prunes;
    }

    void add(Change change) {
        changes.add(change);
    }

    /// Adds the deletion of something that the files lack, if it is in their scope and the plan
    /// prunes. Returns whether it was added.
    boolean prune(Predicate<Scope> isInScope, Function<Location, Change> deletion) {
        if (scope.isEmpty() || !isInScope.test(scope.get().value())) {
            return false;
        }
        if (prunes) {
            changes.add(deletion.apply(scope.get().at()));
        } else {
            keptCount++;
        }
        return prunes;
    }

    void addNewDefault(String key, String value) {
        newDefaults.put(key, value);
    }

    void warn(Warning.Severity severity, String message) {
        warnings.add(new Warning(severity, message));
    }

    void refuse(Location at, String message) {
        problems.add(new Problem(at, message));
    }

    Plan build() {
        if (keptCount > 0) {
            warn(
                    Warning.Severity.NOTICE,
                    "%d item(s) in the scope are not in the files, and are kept: add --prune to delete them"
                            .formatted(keptCount));
        }
        return new Plan(
                List.copyOf(changes), newDefaults, List.copyOf(warnings), List.copyOf(problems));
    }
}
