// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import static dev.weir.common.security.Acl.USER_PREFIX;
import static dev.weir.common.security.Acl.WILDCARD;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclResourceType;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Converts ACLs to and from the notation of `weir acl`. A resource is written as an exact name
/// (`orders`), a prefix (`orders*`), or `*` for all resources.
public final class AclText {

    private AclText() {}

    /// Returns the principal for a user's name. An argument that is a principal already is kept.
    public static String principal(String user) {
        return user.startsWith(USER_PREFIX) ? user : USER_PREFIX + user;
    }

    /// Returns the prefix for which a pattern stands, or empty for an exact name and for `*`.
    public static Optional<String> prefix(String pattern) {
        return pattern.length() > 1 && pattern.endsWith(WILDCARD)
                ? Optional.of(pattern.substring(0, pattern.length() - 1))
                : Optional.empty();
    }

    /// Returns an ACL with only its resource set.
    static AclBinding resource(AclResourceType type, String pattern) {
        var prefix = prefix(pattern);
        return AclBinding.newBuilder()
                .setResourceType(type)
                .setPatternType(
                        prefix.isPresent()
                                ? AclPatternType.ACL_PATTERN_TYPE_PREFIXED
                                : AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .setResourceName(prefix.orElse(pattern))
                .build();
    }

    /// Returns the filter with the values of an ACL. An empty value matches every value.
    public static AclBindingFilter filter(AclBinding acl) {
        return AclBindingFilter.newBuilder()
                .setResourceType(acl.getResourceType())
                .setPatternType(acl.getPatternType())
                .setResourceName(acl.getResourceName())
                .setPrincipal(acl.getPrincipal())
                .setHost(acl.getHost())
                .setOperation(acl.getOperation())
                .setPermission(acl.getPermission())
                .build();
    }

    /// Returns whether every resource that `other` names is also named by `acl`.
    static boolean covers(AclBinding acl, AclBinding other) {
        return acl.getResourceType() == other.getResourceType()
                && (pattern(acl).equals(WILDCARD)
                        || pattern(acl).equals(pattern(other))
                        || (isPrefixed(acl)
                                && other.getResourceName().startsWith(acl.getResourceName())));
    }

    /// Returns a text such as `allow User:alice read on topic orders*`.
    public static String describe(AclBinding acl) {
        var host = acl.getHost();
        return "%s %s %s on %s%s"
                .formatted(
                        permission(acl),
                        acl.getPrincipal(),
                        operation(acl.getOperation()),
                        resource(acl),
                        host.isEmpty() || host.equals(WILDCARD) ? "" : " from " + host);
    }

    /// Returns the name of an operation as `--operation` takes it.
    static String operation(AclOperation operation) {
        return word(operation, "ACL_OPERATION_");
    }

    static TextTable table(List<AclBinding> acls) {
        var table = new TextTable("PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "HOST");
        acls.forEach(
                acl ->
                        table.add(
                                acl.getPrincipal(),
                                permission(acl),
                                operation(acl.getOperation()),
                                resource(acl),
                                acl.getHost()));
        return table;
    }

    static List<JsonBuilder> json(List<AclBinding> acls) {
        return acls.stream()
                .map(
                        acl ->
                                JsonBuilder.object()
                                        .put("principal", acl.getPrincipal())
                                        .put("permission", permission(acl))
                                        .put("operation", operation(acl.getOperation()))
                                        .put("resourceType", resourceType(acl))
                                        .put(
                                                "patternType",
                                                word(acl.getPatternType(), "ACL_PATTERN_TYPE_"))
                                        .put("resourceName", acl.getResourceName())
                                        .put("host", acl.getHost()))
                .toList();
    }

    private static String resource(AclBinding acl) {
        return acl.getResourceType() == AclResourceType.ACL_RESOURCE_TYPE_CLUSTER
                ? "cluster"
                : resourceType(acl) + " " + pattern(acl);
    }

    private static String pattern(AclBinding acl) {
        return acl.getResourceName() + (isPrefixed(acl) ? WILDCARD : "");
    }

    private static boolean isPrefixed(AclBinding acl) {
        return acl.getPatternType() == AclPatternType.ACL_PATTERN_TYPE_PREFIXED;
    }

    private static String resourceType(AclBinding acl) {
        return word(acl.getResourceType(), "ACL_RESOURCE_TYPE_");
    }

    private static String permission(AclBinding acl) {
        return word(acl.getPermission(), "ACL_PERMISSION_");
    }

    private static String word(Enum<?> constant, String prefix) {
        return constant.name().replace(prefix, "").toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
