// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.validation.TopicNameValidator;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Decides by Kafka's rules what one user may do from one host: an operation needs an ACL that
/// allows it and none that denies it.
///
/// It searches the metadata image's sorted set of ACLs directly, so there is no index to rebuild
/// when ACLs change. A decision takes a few logarithmic searches for each resource pattern of the
/// user that matches the requested resource, however many other users, resources and hosts have
/// ACLs. Immutable.
///
/// @param acls all ACLs, in their natural order
/// @param user the user's name without the prefix `User:`
/// @param host the IP address, in the form that ACLs use
public record AclEvaluator(NavigableSet<Acl> acls, String user, String host) {

    /// Turns a string into the next one in sort order.
    private static final String SUCCESSOR = "\0";

    /// Returns whether the user may perform `operation` on a resource.
    ///
    /// Unlike in Kafka, the wildcard allows only `DESCRIBE` on the audit topic. Otherwise every
    /// application that reads all topics would see all logins, and the names of topics denied to
    /// it.
    public boolean allows(AclOperation operation, AclResourceType type, String name) {
        boolean needsName =
                type == AclResourceType.TOPIC
                        && operation != AclOperation.DESCRIBE
                        && name.equals(TopicNameValidator.AUDIT_TOPIC);
        Predicate<Acl> covers =
                acl ->
                        acl.covers(name)
                                && !(needsName
                                        && acl.permission() == AclPermission.ALLOW
                                        && acl.resourceName().equals(Acl.WILDCARD));
        return decide(operation, type, name, covers) == AclPermission.ALLOW;
    }

    /// Returns whether an ACL denies the user `operation` on a resource.
    public boolean denies(AclOperation operation, AclResourceType type, String name) {
        return decide(operation, type, name, acl -> acl.covers(name)) == AclPermission.DENY;
    }

    /// Returns whether the user may perform `operation` on some resource of a type, which need not
    /// exist (KIP-679). Takes time in proportion to the user's ACLs for that type.
    public boolean allowsAny(AclOperation operation, AclResourceType type) {
        return ofUser().filter(acl -> acl.resourceType() == type)
                .filter(acl -> acl.permission() == AclPermission.ALLOW)
                .filter(acl -> applies(acl, operation) && matchesHost(acl))
                .anyMatch(acl -> !isOverridden(acl, operation));
    }

    /// Returns whether an ACL denies the user `operation` on some resource of a type. Takes time in
    /// proportion to the user's ACLs.
    public boolean deniesAny(AclOperation operation, AclResourceType type) {
        return ofUser().filter(acl -> acl.resourceType() == type)
                .filter(acl -> acl.permission() == AclPermission.DENY)
                .anyMatch(acl -> applies(acl, operation) && matchesHost(acl));
    }

    /// Returns the decision of those ACLs that cover every resource that `other` covers, or null if
    /// none of them applies.
    @Nullable AclPermission decideForAllOf(Acl other, AclOperation operation) {
        return decide(
                operation, other.resourceType(), other.resourceName(), acl -> acl.includes(other));
    }

    /// Returns the ACLs that name the user or all users, for any host.
    Stream<Acl> ofUser() {
        return principals().stream().flatMap(principal -> ofPrincipal(principal).stream());
    }

    /// Returns whether the same ACLs apply to the user in `other`.
    @SuppressWarnings("ReferenceEquality") // An unchanged set keeps its identity.
    public boolean hasSameAcls(AclEvaluator other) {
        return acls == other.acls
                || principals().stream()
                        .allMatch(each -> ofPrincipal(each).equals(other.ofPrincipal(each)));
    }

    /// Returns whether one denial covers every name that `allowed` covers.
    private boolean isOverridden(Acl allowed, AclOperation operation) {
        return decideForAllOf(allowed, operation) == AclPermission.DENY;
    }

    /// Returns null if no ACL applies.
    private @Nullable AclPermission decide(
            AclOperation operation, AclResourceType type, String name, Predicate<Acl> covers) {
        AclPermission decision = null;
        for (var principal : principals()) {
            for (var key : List.of(name, Acl.WILDCARD)) {
                var found = search(principal, operation, type, key, covers);
                if (found == AclPermission.DENY) {
                    return found;
                }
                decision = found == null ? decision : found;
            }
        }
        return decision;
    }

    /// Searches backwards through the principal's ACLs whose resource name is a prefix of `key`,
    /// skipping each range that cannot apply.
    private @Nullable AclPermission search(
            String principal,
            AclOperation operation,
            AclResourceType type,
            String key,
            Predicate<Acl> covers) {
        AclPermission decision = null;
        var acl = acls.lower(first(principal, type, key + SUCCESSOR));
        while (acl != null && acl.resourceType() == type && acl.principal().equals(principal)) {
            Acl bound = acl;
            if (!key.startsWith(acl.resourceName())) {
                bound = first(principal, type, commonPrefix(key, acl.resourceName()) + SUCCESSOR);
            } else if (!covers.test(acl) || !concerns(acl.operation(), operation)) {
                bound = acl.withHost("");
            } else if (!matchesHost(acl)) {
                bound = acl.withHost(matchingHostBelow(acl.host()));
            } else if (applies(acl, operation)) {
                if (acl.permission() == AclPermission.DENY) {
                    return AclPermission.DENY;
                }
                decision = AclPermission.ALLOW;
            }
            acl = acls.lower(bound);
        }
        return decision;
    }

    /// Returns the successor of the greatest matching host below `other`, or the least string.
    private String matchingHostBelow(String other) {
        return Stream.of(host, Acl.WILDCARD)
                .filter(each -> each.compareTo(other) < 0)
                .max(Comparator.naturalOrder())
                .map(each -> each + SUCCESSOR)
                .orElse("");
    }

    boolean matchesHost(Acl acl) {
        return acl.host().equals(Acl.WILDCARD) || acl.host().equals(host);
    }

    /// Only an ACL that allows implies further operations. It never implies one that Kafka does not
    /// have, so ACLs that were written for Kafka keep their meaning.
    static boolean applies(Acl acl, AclOperation operation) {
        return acl.permission() == AclPermission.ALLOW
                ? acl.operation() == operation
                        || (!operation.isExtension() && concerns(acl.operation(), operation))
                : acl.operation() == operation || acl.operation() == AclOperation.ALL;
    }

    private static boolean concerns(AclOperation granted, AclOperation requested) {
        return granted == requested
                || switch (granted) {
                    case ALL -> true;
                    case READ, WRITE, DELETE, ALTER, OPERATE -> requested == AclOperation.DESCRIBE;
                    case ALTER_CONFIGS -> requested == AclOperation.DESCRIBE_CONFIGS;
                    default -> false;
                };
    }

    private List<String> principals() {
        return List.of(Acl.USER_PREFIX + user, Acl.ANY_USER);
    }

    private Set<Acl> ofPrincipal(String principal) {
        var type = AclResourceType.TOPIC;
        return acls.subSet(first(principal, type, ""), first(principal + SUCCESSOR, type, ""));
    }

    /// Returns a value that sorts before all ACLs with this principal, type and name.
    private static Acl first(String principal, AclResourceType type, String name) {
        return new Acl(
                type,
                AclPatternType.LITERAL,
                name,
                principal,
                "",
                AclOperation.ALL,
                AclPermission.ALLOW);
    }

    private static String commonPrefix(String a, String b) {
        int length = 0;
        while (length < Math.min(a.length(), b.length()) && a.charAt(length) == b.charAt(length)) {
            length++;
        }
        return a.substring(0, length);
    }
}
