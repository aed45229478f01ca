// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.cli.backup.core.SecurityBackup;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.SecurityAdmin;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Gatherers;

/// Reads a cluster's ACLs and quotas during a backup, and writes them to a cluster during a
/// restore. Every method throws [BackupException] if the cluster rejects a request.
final class SecurityCopier {
    /// Keeps a request far below the message size limit, even with the longest names.
    private static final int ITEMS_PER_REQUEST = 500;

    private static final String REMEDY =
            "correct this and run the command again, or leave out ACLs and quotas with"
                    + " --skip-security";

    private final SecurityAdmin admin;
    private final ClusterRetrier retrier;

    SecurityCopier(Admin admin, ClusterRetrier retrier) {
        this.admin = admin.security();
        this.retrier = retrier.withRemedy(REMEDY);
    }

    /// Returns all ACLs, quotas and blocked users.
    SecurityBackup read() {
        return retrier.call(
                "read the ACLs and quotas",
                () ->
                        new SecurityBackup(
                                admin.listAcls().stream().map(SecurityCopier::entry).toList(),
                                admin.listQuotas().stream().map(SecurityCopier::entry).toList(),
                                admin.listBlockedUsers()));
    }

    /// Returns what ACLs may hide from the caller.
    CallerVisibility visibility() {
        var caller = retrier.call("identify the user", admin::whoAmI);
        var acls =
                caller.getSuperUser()
                        ? Optional.of(List.<AclBinding>of())
                        : retrier.call("read the ACLs", this::aclsIfAllowed);
        return new CallerVisibility(caller, acls.orElse(null));
    }

    private Optional<List<AclBinding>> aclsIfAllowed() {
        try {
            return Optional.of(admin.listAcls());
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.ACL_DENIED)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /// Returns the grants of a backup that the cluster lacks and may have revoked on purpose. A
    /// cluster that is not the source cannot have, unless it has ACLs other than the denials of an
    /// interrupted restore.
    List<AclBinding> revokedGrants(SecurityBackup backup, boolean isSource) {
        var grants = bindings(backup, AclPermission.ACL_PERMISSION_ALLOW);
        if (grants.isEmpty()) {
            return grants;
        }
        var present = Set.copyOf(retrier.call("read the ACLs", admin::listAcls));
        boolean isNew =
                !isSource
                        && Set.copyOf(bindings(backup, AclPermission.ACL_PERMISSION_DENY))
                                .containsAll(present);
        return isNew ? List.of() : grants.stream().filter(acl -> !present.contains(acl)).toList();
    }

    /// Describes a grant in a message.
    static String describe(AclBinding acl) {
        return "%s for %s on %s '%s%s'"
                .formatted(
                        acl.getOperation().name().replace("ACL_OPERATION_", ""),
                        acl.getPrincipal(),
                        acl.getResourceType().name().replace("ACL_RESOURCE_TYPE_", ""),
                        acl.getResourceName(),
                        acl.getPatternType() == AclPatternType.ACL_PATTERN_TYPE_PREFIXED
                                ? "*"
                                : "");
    }

    /// Checks the caller's permissions and the cluster's feature level for a restore, with requests
    /// that change nothing.
    void requireWritable(SecurityBackup backup) {
        if (!backup.acls().isEmpty()) {
            // The principal of an ACL always has a type. Some operations need a feature level.
            var matchNothing =
                    backup.acls().stream()
                            .map(acl -> AclOperation.valueOf(acl.operation()))
                            .distinct()
                            .map(
                                    operation ->
                                            AclBindingFilter.newBuilder()
                                                    .setPrincipal("none")
                                                    .setOperation(operation)
                                                    .build())
                            .toList();
            retrier.run("restore the ACLs", () -> admin.deleteAcls(matchNothing));
        }
        if (!backup.blockedUsers().isEmpty()) {
            var nobody = List.of(UUID.randomUUID().toString());
            retrier.run("restore the blocked users", () -> admin.unblockUsers(nobody));
        }
        if (!backup.quotas().isEmpty()) {
            var noChange = change(backup.quotas().getFirst()).toBuilder().clearSet().build();
            retrier.run("restore the quotas", () -> admin.alterQuotas(List.of(noChange)));
        }
    }

    /// Blocks the users and creates the ACLs that deny, so that they protect the records from the
    /// start. It leaves out denials for the caller, which could stop the restore. Idempotent.
    /// Returns the warnings for the operator.
    List<String> writeRestrictions(SecurityBackup backup) {
        var denials = bindings(backup, AclPermission.ACL_PERMISSION_DENY);
        var blocked = new ArrayList<>(backup.blockedUsers());
        if (denials.isEmpty() && blocked.isEmpty()) {
            return List.of();
        }
        var warnings = new LinkedHashSet<String>();
        var caller = retrier.call("identify the user", admin::whoAmI);
        // The cluster refuses to block the caller, and a block never applies to a super user.
        if (!caller.getSuperUser() && blocked.remove(caller.getName())) {
            warnings.add(
                    "user '%s' is blocked in the backup, but was not blocked because it runs this restore; run 'weir user block' for it as another user"
                            .formatted(caller.getName()));
        }
        blocked.stream()
                .gather(Gatherers.windowFixed(ITEMS_PER_REQUEST))
                .forEachOrdered(
                        names ->
                                retrier.run(
                                        "restore the blocked users",
                                        () -> admin.blockUsers(names)));
        var early =
                denials.stream().filter(acl -> !CallerVisibility.appliesTo(acl, caller)).toList();
        if (early.size() < denials.size()) {
            warnings.add(
                    "%d denying ACL(s) also apply to this client, so they are added only after the records"
                            .formatted(denials.size() - early.size()));
        }
        // The cluster's warnings are reported by writeRemainder, which sends these ACLs again.
        var _ = create(early);
        return List.copyOf(warnings);
    }

    /// Sets the quotas and creates the missing ACLs, beginning with those that deny. Idempotent.
    /// Returns the warnings for the operator.
    List<String> writeRemainder(SecurityBackup backup) {
        backup.quotas().stream()
                .map(SecurityCopier::change)
                .gather(Gatherers.windowFixed(ITEMS_PER_REQUEST))
                .forEachOrdered(
                        changes ->
                                retrier.run(
                                        "restore the quotas", () -> admin.alterQuotas(changes)));
        var acls = new ArrayList<>(bindings(backup, AclPermission.ACL_PERMISSION_DENY));
        acls.addAll(bindings(backup, AclPermission.ACL_PERMISSION_ALLOW));
        return create(acls);
    }

    private static List<AclBinding> bindings(SecurityBackup backup, AclPermission permission) {
        return backup.acls().stream()
                .map(SecurityCopier::binding)
                .filter(acl -> acl.getPermission() == permission)
                .toList();
    }

    /// Creates ACLs in order, and returns the cluster's warnings.
    private List<String> create(List<AclBinding> all) {
        var warnings = new LinkedHashSet<String>();
        all.stream()
                .gather(Gatherers.windowFixed(ITEMS_PER_REQUEST))
                .forEachOrdered(
                        acls ->
                                warnings.addAll(
                                        retrier.call(
                                                        "restore the ACLs",
                                                        () -> admin.createAcls(acls))
                                                .getWarningsList()));
        return List.copyOf(warnings);
    }

    private static SecurityBackup.AclEntry entry(AclBinding acl) {
        return new SecurityBackup.AclEntry(
                acl.getResourceType().name(),
                acl.getPatternType().name(),
                acl.getResourceName(),
                acl.getPrincipal(),
                acl.getHost(),
                acl.getOperation().name(),
                acl.getPermission().name());
    }

    private static SecurityBackup.QuotaEntry entry(EntityQuotas quotas) {
        var entity = quotas.getEntity();
        return new SecurityBackup.QuotaEntry(
                entity.hasUserName() ? entity.getUserName() : null,
                entity.hasDefaultUser(),
                entity.hasClientId() ? entity.getClientId() : null,
                entity.hasDefaultClientId(),
                entity.hasIp() ? entity.getIp() : null,
                entity.hasDefaultIp(),
                new TreeMap<>(quotas.getLimitsMap()));
    }

    private static AclBinding binding(SecurityBackup.AclEntry acl) {
        return AclBinding.newBuilder()
                .setResourceType(AclResourceType.valueOf(acl.resourceType()))
                .setPatternType(AclPatternType.valueOf(acl.patternType()))
                .setResourceName(acl.resourceName())
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(AclOperation.valueOf(acl.operation()))
                .setPermission(AclPermission.valueOf(acl.permission()))
                .build();
    }

    private static QuotaAlteration change(SecurityBackup.QuotaEntry quota) {
        var entity = QuotaEntity.newBuilder();
        if (quota.user() != null) {
            entity.setUserName(quota.user());
        } else if (quota.isDefaultUser()) {
            entity.setDefaultUser(true);
        }
        if (quota.clientId() != null) {
            entity.setClientId(quota.clientId());
        } else if (quota.isDefaultClientId()) {
            entity.setDefaultClientId(true);
        }
        if (quota.ip() != null) {
            entity.setIp(quota.ip());
        } else if (quota.isDefaultIp()) {
            entity.setDefaultIp(true);
        }
        return QuotaAlteration.newBuilder().setEntity(entity).putAllSet(quota.limits()).build();
    }
}
