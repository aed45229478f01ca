// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.image.SecurityImage;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.SecurityRecord.AclCreated;
import dev.weir.metadata.record.SecurityRecord.AclDeleted;
import dev.weir.metadata.record.SecurityRecord.CredentialRemoved;
import dev.weir.metadata.record.SecurityRecord.CredentialSet;
import dev.weir.metadata.record.SecurityRecord.QuotaRemoved;
import dev.weir.metadata.record.SecurityRecord.QuotaSet;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Summarizes the changes to users, ACLs and quotas in one metadata batch, for the history of
/// metadata changes that operators can list. It never reads password verifiers.
final class SecurityChangeSummary {
    /// The number of changes that the detail names.
    private static final int MAX_LISTED = 20;

    private SecurityChangeSummary() {}

    static ChangeDescription of(String actor, MetadataHistoryEntry change) {
        var parts =
                change.batch().records().stream()
                        .flatMap(
                                record ->
                                        record instanceof SecurityRecord each
                                                ? Stream.of(describe(each, change))
                                                : Stream.empty())
                        .distinct()
                        .toList();
        var text = actor + " " + parts.getFirst();
        if (parts.size() == 1) {
            return new ChangeDescription(text, "", List.of(), List.of());
        }
        int unlisted = parts.size() - 1 - MAX_LISTED;
        var detail =
                parts.stream()
                        .skip(1)
                        .limit(MAX_LISTED)
                        .collect(
                                Collectors.joining(
                                        "; ",
                                        "Also ",
                                        unlisted > 0 ? "; and " + unlisted + " more." : "."));
        return new ChangeDescription(
                text
                        + " and made "
                        + (parts.size() - 1)
                        + (parts.size() == 2 ? " more change" : " more changes"),
                detail,
                List.of(),
                List.of());
    }

    /// Describes one record, without its author.
    static String describe(SecurityRecord record, MetadataHistoryEntry change) {
        var before = change.before().security();
        return switch (record) {
            case CredentialSet set ->
                    (before.credentials().containsKey(set.user())
                                    ? "changed the password of user "
                                    : "created user ")
                            + set.user();
            case CredentialRemoved(var user, var algorithm) ->
                    change.after().security().credentials().containsKey(user)
                            ? "removed the "
                                    + algorithm.mechanismName()
                                    + " password of user "
                                    + user
                            : "deleted user " + user;
            case SecurityRecord.UserBlocked(var user) -> "blocked user " + user;
            case SecurityRecord.UserUnblocked(var user) -> "unblocked user " + user;
            case AclCreated(var acl) -> "created the ACL " + describe(acl);
            case AclDeleted(var acl) -> "deleted the ACL " + describe(acl);
            case QuotaSet(var entity, var key, var value) ->
                    "set "
                            + key.configName()
                            + " of "
                            + entity.describe()
                            + " to "
                            + number(value)
                            + previous(before, entity, key);
            case QuotaRemoved(var entity, var key) ->
                    "removed "
                            + key.configName()
                            + " of "
                            + entity.describe()
                            + previous(before, entity, key);
        };
    }

    private static String describe(Acl acl) {
        var resource =
                acl.resourceType() == AclResourceType.CLUSTER
                        ? "cluster"
                        : word(acl.resourceType())
                                + " "
                                + acl.resourceName()
                                + (acl.patternType() == AclPatternType.PREFIXED ? "*" : "");
        return "'%s %s %s on %s%s'"
                .formatted(
                        word(acl.permission()),
                        acl.principal(),
                        word(acl.operation()),
                        resource,
                        acl.host().equals(Acl.WILDCARD) ? "" : " from " + acl.host());
    }

    private static String previous(SecurityImage before, QuotaEntity entity, QuotaKey key) {
        var value = before.quotasOf(entity).get(key);
        return value == null ? "" : " (was " + number(value) + ")";
    }

    private static String number(double value) {
        return value == Math.rint(value) ? String.valueOf((long) value) : String.valueOf(value);
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
