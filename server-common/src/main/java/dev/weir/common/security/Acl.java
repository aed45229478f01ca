// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

/// An ACL binding with Kafka's model: it allows or denies one operation on some resources to a
/// principal at a host. Ordered by principal, resource and operation.
///
/// @param resourceName a name, a prefix, or the literal [#WILDCARD] for all resources of the type
/// @param principal `User:NAME`, or [#ANY_USER]
/// @param host an IP address as `InetAddress.getHostAddress` prints it, or [#WILDCARD]
public record Acl(
        AclResourceType resourceType,
        AclPatternType patternType,
        String resourceName,
        String principal,
        String host,
        AclOperation operation,
        AclPermission permission)
        implements Comparable<Acl> {
    /// The resource name or host that matches all.
    public static final String WILDCARD = "*";

    /// The text before a user's name in a principal.
    public static final String USER_PREFIX = "User:";

    /// The principal that matches every authenticated user.
    public static final String ANY_USER = USER_PREFIX + WILDCARD;

    /// The resource name of the cluster, as in Kafka.
    public static final String CLUSTER_NAME = "kafka-cluster";

    /// Returns whether the resource pattern covers the resource `name` of the ACL's type.
    public boolean covers(String name) {
        return switch (patternType) {
            case LITERAL -> resourceName.equals(name) || resourceName.equals(WILDCARD);
            case PREFIXED -> name.startsWith(resourceName);
        };
    }

    /// Returns whether the resource pattern covers every resource that the one of `other` covers.
    public boolean includes(Acl other) {
        return resourceType == other.resourceType
                && (resourceName.equals(WILDCARD)
                        || (covers(other.resourceName)
                                && (patternType == AclPatternType.PREFIXED
                                        || other.patternType == AclPatternType.LITERAL)));
    }

    /// Returns a copy with another host.
    public Acl withHost(String other) {
        return new Acl(
                resourceType, patternType, resourceName, principal, other, operation, permission);
    }

    /// The authorizer searches in this order for every request. A chain of comparators would be
    /// several times slower.
    @Override
    public int compareTo(Acl other) {
        int order = principal.compareTo(other.principal);
        order = order != 0 ? order : resourceType.compareTo(other.resourceType);
        order = order != 0 ? order : resourceName.compareTo(other.resourceName);
        order = order != 0 ? order : patternType.compareTo(other.patternType);
        order = order != 0 ? order : operation.compareTo(other.operation);
        order = order != 0 ? order : host.compareTo(other.host);
        return order != 0 ? order : permission.compareTo(other.permission);
    }
}
