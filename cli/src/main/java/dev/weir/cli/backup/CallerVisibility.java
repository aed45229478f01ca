// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.WhoAmIResponse;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.common.security.Acl;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Tells which topics and groups ACLs may hide from the user that runs `weir backup`. A listing
/// omits them without a trace, so only the ACLs can show that it is complete.
///
/// @param acls all ACLs of the cluster; null if the caller may not read them
record CallerVisibility(WhoAmIResponse caller, @Nullable List<AclBinding> acls) {
    private static final TopicFilter EVERYTHING = new TopicFilter(List.of(), List.of());

    /// The operations whose permission includes `DESCRIBE`.
    private static final Set<AclOperation> DESCRIBING =
            Set.of(
                    AclOperation.ACL_OPERATION_ALL,
                    AclOperation.ACL_OPERATION_DESCRIBE,
                    AclOperation.ACL_OPERATION_READ,
                    AclOperation.ACL_OPERATION_WRITE,
                    AclOperation.ACL_OPERATION_DELETE,
                    AclOperation.ACL_OPERATION_ALTER);

    /// Returns whether an ACL names a caller, at any host.
    static boolean appliesTo(AclBinding acl, WhoAmIResponse caller) {
        return !caller.getSuperUser()
                && (acl.getPrincipal().equals(Acl.ANY_USER)
                        || (caller.getAuthenticated()
                                && acl.getPrincipal().equals(Acl.USER_PREFIX + caller.getName())));
    }

    /// Returns why the caller may not see the whole cluster, if there is a reason.
    Optional<String> restriction() {
        return caller.getAuthenticated() && !caller.getSuperUser()
                ? Optional.of("user " + caller.getName() + " is not a super user")
                : hiddenFrom(EVERYTHING);
    }

    /// Returns why a run may leave out topics that `filter` selects or, without `--topic`, groups.
    /// A topic that is named exactly is never hidden, because the run notices its absence.
    Optional<String> hiddenFrom(TopicFilter filter) {
        if (caller.getSuperUser() || filter.excluded().contains(Acl.WILDCARD)) {
            return Optional.empty();
        }
        var topic = AclResourceType.ACL_RESOURCE_TYPE_TOPIC;
        if (!filter.included().isEmpty()) {
            return filter.included().stream()
                    .filter(pattern -> acls != null && !prefixOf(pattern).equals(pattern))
                    .flatMap(pattern -> hidden(topic, prefixOf(pattern), filter).stream())
                    .findFirst();
        }
        if (acls == null) {
            return Optional.of(
                    "user %s may not read the ACLs, which could hide topics from it"
                            .formatted(caller.getName()));
        }
        return hidden(topic, "", filter)
                .or(() -> hidden(AclResourceType.ACL_RESOURCE_TYPE_GROUP, "", EVERYTHING));
    }

    /// Checks the names that start with `prefix`.
    private Optional<String> hidden(AclResourceType type, String prefix, TopicFilter filter) {
        var noun = type == AclResourceType.ACL_RESOURCE_TYPE_TOPIC ? "topic" : "group";
        if (caller.getAuthenticated()
                && own(type, AclPermission.ACL_PERMISSION_ALLOW)
                        .filter(acl -> DESCRIBING.contains(acl.getOperation()))
                        .noneMatch(acl -> coversAll(acl, prefix))) {
            return Optional.of(
                    "user %s may not describe every %s that matches '%s*'"
                            .formatted(caller.getName(), noun, prefix));
        }
        return own(type, AclPermission.ACL_PERMISSION_DENY)
                .filter(
                        acl ->
                                acl.getOperation() == AclOperation.ACL_OPERATION_ALL
                                        || acl.getOperation()
                                                == AclOperation.ACL_OPERATION_DESCRIBE)
                .filter(acl -> coversAll(acl, prefix) || coversSelected(acl, prefix, filter))
                .findFirst()
                .map(
                        acl ->
                                "an ACL hides the %s '%s%s' from this client"
                                        .formatted(
                                                noun,
                                                acl.getResourceName(),
                                                isPrefixed(acl) ? "*" : ""));
    }

    private Stream<AclBinding> own(AclResourceType type, AclPermission permission) {
        return Stream.ofNullable(acls)
                .flatMap(List::stream)
                .filter(acl -> acl.getResourceType() == type && acl.getPermission() == permission)
                .filter(acl -> appliesTo(acl, caller));
    }

    private static boolean coversAll(AclBinding acl, String prefix) {
        return isPrefixed(acl)
                ? prefix.startsWith(acl.getResourceName())
                : acl.getResourceName().equals(Acl.WILDCARD);
    }

    private static boolean coversSelected(AclBinding acl, String prefix, TopicFilter filter) {
        var name = acl.getResourceName();
        if (!name.startsWith(prefix)) {
            return false;
        }
        return isPrefixed(acl)
                ? filter.excluded().stream()
                        .noneMatch(
                                pattern ->
                                        pattern.equals(prefixOf(pattern) + "*")
                                                && name.startsWith(prefixOf(pattern)))
                : filter.test(name);
    }

    private static boolean isPrefixed(AclBinding acl) {
        return acl.getPatternType() == AclPatternType.ACL_PATTERN_TYPE_PREFIXED;
    }

    /// Returns the characters with which every match of a pattern starts.
    private static String prefixOf(String pattern) {
        return pattern.split("[*?\\[{]", -1)[0];
    }
}
