// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.text.DisplayText;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Plans the ACLs, and finds out whether the plan locks out the user that applies it.
final class AclPlanner {
    /// The operations that `weir apply` may need, most important first.
    private static final List<AclOperation> MANAGING =
            List.of(
                    AclOperation.ALTER,
                    AclOperation.GRANT,
                    AclOperation.ALTER_CONFIGS,
                    AclOperation.CREATE,
                    AclOperation.DELETE,
                    AclOperation.DESCRIBE,
                    AclOperation.DESCRIBE_CONFIGS,
                    AclOperation.OPERATE);

    private final DesiredState files;
    private final ClusterState cluster;
    private final PlanBuilder plan;

    AclPlanner(DesiredState files, ClusterState cluster, PlanBuilder plan) {
        this.files = files;
        this.cluster = cluster;
        this.plan = plan;
    }

    void run() {
        var after = new TreeSet<>(cluster.acls());
        files.acls()
                .forEach(
                        (acl, at) -> {
                            if (after.add(acl)) {
                                plan.add(new Change.AclCreation(acl, at));
                            }
                        });
        for (var acl : cluster.acls()) {
            if (!files.acls().containsKey(acl)
                    && plan.prune(
                            scope -> scope.hasAcl(acl), at -> new Change.AclDeletion(acl, at))) {
                after.remove(acl);
            }
        }
        if (!cluster.caller().isSuperUser() && !after.equals(cluster.acls())) {
            warnAboutLockout(after);
        }
    }

    /// A permission can be lost only on a resource and at a host that one of the user's ACLs names.
    /// The client does not know the address that nodes see, so it tries each such host.
    private void warnAboutLockout(NavigableSet<Acl> after) {
        var caller = cluster.caller();
        var own =
                Stream.concat(cluster.acls().stream(), after.stream())
                        .filter(caller::isNamedBy)
                        .collect(Collectors.toCollection(TreeSet::new));
        var lost = new LinkedHashSet<String>();
        for (var host : own.stream().map(Acl::host).distinct().toList()) {
            var was = new AclEvaluator(cluster.acls(), caller.name(), host);
            var will = new AclEvaluator(after, caller.name(), host);
            for (var acl : own) {
                var type = acl.resourceType();
                // A wildcard in the name keeps a prefix apart from the resource of that name.
                var name = Scope.patternOf(acl);
                // A user with GRANT can change only the ACLs for operations that it has itself.
                var delegated =
                        was.allows(AclOperation.GRANT, type, name)
                                ? Stream.of(AclOperation.READ, AclOperation.WRITE)
                                : Stream.<AclOperation>empty();
                Stream.concat(MANAGING.stream(), delegated)
                        .filter(each -> may(was, each, type, name) && !may(will, each, type, name))
                        .findFirst()
                        .ifPresent(operation -> lost.add(describe(operation, type, name)));
            }
        }
        if (!lost.isEmpty()) {
            plan.warn(
                    Warning.Severity.CONFIRM,
                    "user %s, who runs this command, loses %s, and may be unable to apply files or undo this"
                            .formatted(
                                    caller.name(), DisplayText.abbreviatedList(List.copyOf(lost))));
        }
    }

    /// A client without credentials may do whatever is not denied.
    private boolean may(
            AclEvaluator acls, AclOperation operation, AclResourceType type, String name) {
        return cluster.caller().needsAcls()
                ? acls.allows(operation, type, name)
                : !acls.denies(operation, type, name);
    }

    private static String describe(AclOperation operation, AclResourceType type, String name) {
        var resource =
                type == AclResourceType.CLUSTER
                        ? "the cluster"
                        : type.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " " + name;
        return operation + " on " + resource;
    }
}
