// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.validation.TopicNameValidator;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides which ACLs a delegated administrator may create and delete. Such a user has `GRANT`, an
/// ACL operation that Weir adds to Kafka's, on some resources.
///
/// To create or delete an ACL, the user needs `GRANT` on all resources that the ACL covers. On
/// those resources, the user must also be permitted every operation that the ACL allows or denies,
/// from all hosts that the ACL covers. No change can therefore give anybody, at any host, a
/// permission that the user lacks there. Immutable.
public final class AclDelegation {
    private static final List<AclOperation> OPERATIONS =
            Stream.of(AclOperation.values())
                    .filter(operation -> operation != AclOperation.ALL)
                    .toList();

    private final AclEvaluator user;
    private final List<Acl> ownAcls;

    /// Takes time in proportion to the user's ACLs.
    public AclDelegation(AclEvaluator user) {
        this.user = user;
        this.ownAcls = user.ofUser().toList();
    }

    /// Returns whether an ACL allows the user `GRANT` on some resource.
    public boolean hasGrant() {
        return ownAcls.stream()
                .anyMatch(
                        acl ->
                                acl.operation() == AclOperation.GRANT
                                        && acl.permission() == AclPermission.ALLOW
                                        && user.matchesHost(acl));
    }

    /// Returns whether `acl` is within the resources that the user administers, so that the user
    /// may see it. Takes logarithmic time.
    public boolean administers(Acl acl) {
        return user.decideForAllOf(acl, AclOperation.GRANT) == AclPermission.ALLOW;
    }

    /// Returns an operation that the user lacks to create or delete `acl`, or empty if it may.
    /// Takes time in proportion to the user's ACLs.
    public Optional<AclOperation> findMissing(Acl acl) {
        var overlapping =
                ownAcls.stream().filter(own -> own.includes(acl) || acl.includes(own)).toList();
        if (!holds(overlapping, AclOperation.GRANT, acl.withHost(user.host()))) {
            return Optional.of(AclOperation.GRANT);
        }
        return OPERATIONS.stream()
                .filter(operation -> AclEvaluator.applies(acl, operation))
                .filter(operation -> hasEffect(operation, acl.resourceType()))
                .filter(operation -> !holds(overlapping, operation, acl))
                .findFirst();
    }

    /// Returns false for the operations that `ALL` includes but no request needs on this type.
    private static boolean hasEffect(AclOperation operation, AclResourceType type) {
        return switch (operation) {
            case ALL, DESCRIBE, GRANT -> true;
            case READ, DELETE, DESCRIBE_CONFIGS, ALTER_CONFIGS ->
                    type != AclResourceType.TRANSACTIONAL_ID;
            case WRITE -> type != AclResourceType.GROUP;
            case CREATE, ALTER -> type == AclResourceType.TOPIC;
            case TWO_PHASE_COMMIT -> type == AclResourceType.TRANSACTIONAL_ID;
            case CLUSTER_ACTION, IDEMPOTENT_WRITE, OPERATE, CREATE_TOKENS, DESCRIBE_TOKENS -> false;
        };
    }

    /// Returns whether the user may perform `operation` on all resources, and from all hosts, that
    /// `target` covers.
    private static boolean holds(List<Acl> overlapping, AclOperation operation, Acl target) {
        // A wildcard allows nothing on the audit topic, but does deny; see AclEvaluator.allows.
        boolean needsName =
                target.resourceType() == AclResourceType.TOPIC
                        && operation != AclOperation.DESCRIBE
                        && (target.permission() == AclPermission.DENY
                                || !target.resourceName().equals(Acl.WILDCARD))
                        && target.covers(TopicNameValidator.AUDIT_TOPIC);
        boolean isAllowed = false;
        for (var own : overlapping) {
            if (!AclEvaluator.applies(own, operation)) {
                continue;
            }
            boolean includesHost =
                    own.host().equals(Acl.WILDCARD) || own.host().equals(target.host());
            if (own.permission() == AclPermission.DENY) {
                if (includesHost || target.host().equals(Acl.WILDCARD)) {
                    return false;
                }
            } else if (includesHost
                    && own.includes(target)
                    && !(needsName && own.resourceName().equals(Acl.WILDCARD))) {
                isAllowed = true;
            }
        }
        return isAllowed;
    }
}
