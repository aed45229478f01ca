// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import java.util.SortedMap;
import java.util.function.BiPredicate;

/// Compares cluster files with a cluster. Stateless.
///
/// A declaration is complete: a setting that it omits is reset. Whatever has no declaration stays
/// as it is, unless the plan prunes and it is in the files' [Scope]. No earlier run is remembered,
/// so the plan after an interrupted run is just the remaining changes.
public final class Planner {

    private Planner() {}

    /// Returns the changes that make the cluster match the files.
    public static Plan plan(DesiredState files, ClusterState cluster, boolean prunes) {
        var plan = new PlanBuilder(files.scope(), prunes);
        new TopicPlanner(files, cluster, plan).run();
        planGroups(files, cluster, plan);
        new SchemaPlanner(files, cluster, plan).run();
        planQuotas(files, cluster, plan);
        new AclPlanner(files, cluster, plan).run();
        return plan.build();
    }

    private static void planGroups(DesiredState files, ClusterState cluster, PlanBuilder plan) {
        planSettings(
                files.groups(), cluster.groups(), Scope::hasGroup, Change.GroupUpdate::new, plan);
    }

    private static void planQuotas(DesiredState files, ClusterState cluster, PlanBuilder plan) {
        planSettings(
                files.quotas(),
                cluster.quotas(),
                (scope, _) -> scope.hasCluster(),
                Change.QuotaUpdate::new,
                plan);
    }

    private interface UpdateFactory<K> {
        Change create(K key, SettingsChange settings, Location at);
    }

    /// Plans the resources that consist only of settings.
    private static <K> void planSettings(
            SortedMap<K, DesiredState.Settings> declared,
            SortedMap<K, SortedMap<String, String>> existing,
            BiPredicate<Scope, K> isInScope,
            UpdateFactory<K> update,
            PlanBuilder plan) {
        declared.forEach(
                (key, wanted) -> {
                    var change = SettingsChange.of(existing.get(key), wanted.values());
                    if (!change.isEmpty()) {
                        plan.add(update.create(key, change, wanted.at()));
                    }
                });
        existing.forEach(
                (key, values) -> {
                    if (!declared.containsKey(key)) {
                        plan.prune(
                                scope -> isInScope.test(scope, key),
                                at -> update.create(key, SettingsChange.removing(values), at));
                    }
                });
    }
}
