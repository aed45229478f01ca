// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

import java.util.Optional;

/// Selects [Acl]s, like Kafka's `AclBindingFilter`. An empty component matches every value. A
/// non-empty component is compared for equality, so the operation `ALL` and the principal `User:*`
/// select only ACLs with exactly that value.
public record AclFilter(
        Optional<AclResourceType> resourceType,
        Pattern pattern,
        Optional<String> resourceName,
        Optional<String> principal,
        Optional<String> host,
        Optional<AclOperation> operation,
        Optional<AclPermission> permission) {
    /// The filter that selects every ACL.
    public static final AclFilter ANY =
            new AclFilter(
                    Optional.empty(),
                    Pattern.ANY,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());

    /// How the filter's resource name selects ACLs (KIP-290).
    @StableConstants
    public enum Pattern {
        /// ACLs of either pattern type with exactly this name.
        ANY,
        /// ACLs that apply to the resource with this name, including wildcards and prefixes.
        MATCH,
        /// Literal ACLs with exactly this name.
        LITERAL,
        /// Prefixed ACLs with exactly this name.
        PREFIXED
    }

    /// Returns the filter that selects only `acl`.
    public static AclFilter of(Acl acl) {
        return new AclFilter(
                Optional.of(acl.resourceType()),
                acl.patternType() == AclPatternType.LITERAL ? Pattern.LITERAL : Pattern.PREFIXED,
                Optional.of(acl.resourceName()),
                Optional.of(acl.principal()),
                Optional.of(acl.host()),
                Optional.of(acl.operation()),
                Optional.of(acl.permission()));
    }

    /// Returns whether the filter selects `acl`.
    public boolean matches(Acl acl) {
        return accepts(principal, acl.principal())
                && accepts(resourceType, acl.resourceType())
                && accepts(operation, acl.operation())
                && accepts(permission, acl.permission())
                && accepts(host, acl.host())
                && matchesPattern(acl);
    }

    /// Returns a copy with another host.
    public AclFilter withHost(Optional<String> other) {
        return new AclFilter(
                resourceType, pattern, resourceName, principal, other, operation, permission);
    }

    private boolean matchesPattern(Acl acl) {
        return switch (pattern) {
            case ANY -> accepts(resourceName, acl.resourceName());
            case MATCH -> resourceName.isEmpty() || acl.covers(resourceName.get());
            case LITERAL ->
                    acl.patternType() == AclPatternType.LITERAL
                            && accepts(resourceName, acl.resourceName());
            case PREFIXED ->
                    acl.patternType() == AclPatternType.PREFIXED
                            && accepts(resourceName, acl.resourceName());
        };
    }

    private static <T> boolean accepts(Optional<T> expected, T actual) {
        return expected.isEmpty() || expected.get().equals(actual);
    }
}
