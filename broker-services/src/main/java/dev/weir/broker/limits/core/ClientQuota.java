// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits.core;

import dev.weir.metadata.security.QuotaEntity;
import dev.weir.metadata.security.QuotaKey;

import org.jspecify.annotations.Nullable;

/// The quota that applies to a client.
///
/// @param scope the clients that share the rate
/// @param bytesPerSecond the rate on each node; above 0
public record ClientQuota(Scope scope, double bytesPerSecond) {

    /// The clients that share one [TokenBucket]. A default applies to each name separately.
    ///
    /// @param entity the entity for which the quota is set
    /// @param user the client's user if the entity has the default user; otherwise null
    /// @param clientId its client id if the entity has the default client id; otherwise null
    public record Scope(
            QuotaKey key, QuotaEntity entity, @Nullable String user, @Nullable String clientId) {

        Scope forAllClientIds() {
            return new Scope(key, entity, user, null);
        }

        Scope forAllUsers() {
            return new Scope(key, entity, null, clientId);
        }
    }
}
