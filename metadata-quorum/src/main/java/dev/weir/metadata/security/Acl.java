// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.security;

import java.util.Comparator;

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

    /// The authorizer searches in this order.
    private static final Comparator<Acl> ORDER =
            Comparator.comparing(Acl::principal)
                    .thenComparing(Acl::resourceType)
                    .thenComparing(Acl::resourceName)
                    .thenComparing(Acl::patternType)
                    .thenComparing(Acl::operation)
                    .thenComparing(Acl::host)
                    .thenComparing(Acl::permission);

    /// Returns whether the resource pattern covers the resource `name` of the ACL's type.
    public boolean covers(String name) {
        return switch (patternType) {
            case LITERAL -> resourceName.equals(name) || resourceName.equals(WILDCARD);
            case PREFIXED -> name.startsWith(resourceName);
        };
    }

    /// Returns a copy with another host.
    public Acl withHost(String other) {
        return new Acl(
                resourceType, patternType, resourceName, principal, other, operation, permission);
    }

    @Override
    public int compareTo(Acl other) {
        return ORDER.compare(this, other);
    }
}
