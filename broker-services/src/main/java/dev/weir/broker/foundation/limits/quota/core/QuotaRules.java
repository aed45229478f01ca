// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota.core;

import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;

import org.jspecify.annotations.Nullable;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Finds the quota of a client with Kafka's precedence (KIP-55). Each quota key, such as
/// `producer_byte_rate`, takes its value from the first of these entities for which the key is
/// configured:
///
/// 1. this user and this client id
/// 2. this user and the default client id
/// 3. this user
/// 4. the default user and this client id
/// 5. the default user and the default client id
/// 6. the default user
/// 7. this client id
/// 8. the default client id
///
/// Immutable.
public final class QuotaRules {

    /// The rules of a cluster without quotas.
    public static final QuotaRules NONE = new QuotaRules(Map.of());

    /// Client ids that agree in this many characters share a default quota, because a client id can
    /// be 32 KiB long and is stored with its bucket.
    private static final int MAX_CLIENT_ID_LENGTH = 256;

    private final Map<QuotaEntity, ? extends Map<QuotaKey, Double>> quotas;
    private final Set<QuotaKey> keys = EnumSet.noneOf(QuotaKey.class);

    /// @param quotas immutable; not copied
    public QuotaRules(Map<QuotaEntity, ? extends Map<QuotaKey, Double>> quotas) {
        this.quotas = quotas;
        quotas.values().forEach(limits -> keys.addAll(limits.keySet()));
    }

    /// Returns whether these rules were created from this very map.
    @SuppressWarnings("ReferenceEquality") // An image keeps the map until a quota changes.
    public boolean isBasedOn(Map<QuotaEntity, ? extends Map<QuotaKey, Double>> other) {
        return quotas == other;
    }

    public boolean isEmpty() {
        return quotas.isEmpty();
    }

    /// Returns whether any entity has a limit for `key`.
    public boolean sets(QuotaKey key) {
        return keys.contains(key);
    }

    /// Returns the connection quota of an IP address, or null if it has none (KIP-612).
    public @Nullable ClientQuota resolveAddress(String ip) {
        var key = QuotaKey.CONNECTION_CREATION_RATE;
        for (var part : List.of(new QuotaEntity.Named(ip), QuotaEntity.DEFAULT)) {
            var entity = QuotaEntity.ofIp(part);
            var rate = rate(key, entity);
            if (rate != null) {
                var owner = part instanceof QuotaEntity.Default ? ip : null;
                return new ClientQuota(new ClientQuota.Scope(key, entity, owner, null), rate);
            }
        }
        return null;
    }

    /// Returns whether the quota of a scope is still set.
    public boolean defines(ClientQuota.Scope scope) {
        return rate(scope.key(), scope.entity()) != null;
    }

    /// Returns the quota of a user's client, or null if it has none.
    ///
    /// @param clientId empty if the client has none
    public @Nullable ClientQuota resolve(QuotaKey key, String user, String clientId) {
        var quota = resolveByName(key, user, clientId);
        if (quota == null) {
            quota = find(key, QuotaEntity.DEFAULT, user, clientId);
        }
        return quota != null ? quota : find(key, QuotaEntity.ABSENT, null, clientId);
    }

    /// Like [#resolve], but considers only entities that name the user.
    public @Nullable ClientQuota resolveByName(QuotaKey key, String user, String clientId) {
        var quota = find(key, new QuotaEntity.Named(user), null, clientId);
        // Kafka spells the name of clients without credentials in capitals.
        return quota == null && user.equals("anonymous")
                ? resolveByName(key, "ANONYMOUS", clientId)
                : quota;
    }

    private @Nullable ClientQuota find(
            QuotaKey key, QuotaEntity.Part userPart, @Nullable String scopeUser, String clientId) {
        for (var part :
                List.of(new QuotaEntity.Named(clientId), QuotaEntity.DEFAULT, QuotaEntity.ABSENT)) {
            var entity = new QuotaEntity(userPart, part);
            var rate = rate(key, entity);
            if (rate != null) {
                var scopeClientId =
                        part instanceof QuotaEntity.Default
                                ? clientId.substring(
                                        0, Math.min(clientId.length(), MAX_CLIENT_ID_LENGTH))
                                : null;
                return new ClientQuota(
                        new ClientQuota.Scope(key, entity, scopeUser, scopeClientId), rate);
            }
        }
        return null;
    }

    private @Nullable Double rate(QuotaKey key, QuotaEntity entity) {
        var values = quotas.get(entity);
        return values == null ? null : values.get(key);
    }
}
