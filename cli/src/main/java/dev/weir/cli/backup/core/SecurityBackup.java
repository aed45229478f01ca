// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The ACLs, quotas and blocked users of a cluster. Passwords are not backed up.
public record SecurityBackup(
        List<AclEntry> acls, List<QuotaEntry> quotas, List<String> blockedUsers) {
    /// The backup of a cluster without ACLs and quotas.
    public static final SecurityBackup EMPTY = new SecurityBackup(List.of(), List.of(), List.of());

    /// One ACL. The types, the operation and the permission are names of enum values of `weir.v1`.
    public record AclEntry(
            String resourceType,
            String patternType,
            String resourceName,
            String principal,
            String host,
            String operation,
            String permission) {}

    /// The quotas of one entity.
    ///
    /// @param user null if the entity names no user
    /// @param clientId null if the entity names no client id
    /// @param ip null if the entity names no IP address
    /// @param limits the limits by key
    public record QuotaEntry(
            @Nullable String user,
            boolean isDefaultUser,
            @Nullable String clientId,
            boolean isDefaultClientId,
            @Nullable String ip,
            boolean isDefaultIp,
            Map<String, Double> limits) {}

    public SecurityBackup {
        acls = List.copyOf(acls);
        quotas = List.copyOf(quotas);
        // Earlier formats lack the list.
        blockedUsers = List.copyOf(Objects.requireNonNullElse(blockedUsers, List.of()));
    }

    public boolean isEmpty() {
        return acls.isEmpty() && quotas.isEmpty() && blockedUsers.isEmpty();
    }

    /// Returns whether it has every ACL, quota and blocked user of `other`.
    public boolean includes(SecurityBackup other) {
        return Set.copyOf(acls).containsAll(other.acls)
                && Set.copyOf(quotas).containsAll(other.quotas)
                && Set.copyOf(blockedUsers).containsAll(other.blockedUsers);
    }
}
