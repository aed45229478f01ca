// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota.core;

import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;

import org.jspecify.annotations.Nullable;

/// The quota that applies to a client, such as its `producer_byte_rate`.
///
/// @param scope identifies the clients whose combined usage counts against this quota
/// @param limit the configured rate, which each node enforces separately; greater than 0
public record ClientQuota(Scope scope, double limit) {

    /// The period over which Kafka averages a rate by default.
    public static final long WINDOW_MS = 10_000;

    private static final double MICROS_PER_PERCENT = 10_000;

    /// Returns the rate in bytes, microseconds of thread time, partitions or connections.
    public double unitsPerSecond() {
        return scope.key() == QuotaKey.REQUEST_PERCENTAGE ? limit * MICROS_PER_PERCENT : limit;
    }

    /// Returns the time for which unused rate accumulates. Applications create their topics and
    /// connections all at once, so those quotas allow the same burst as in Kafka.
    long burstMs() {
        return scope.key().isByteRate() ? TokenBucket.BURST_MS : WINDOW_MS;
    }

    /// The clients that share one [TokenBucket]. A default applies to each name separately.
    ///
    /// @param entity the entity for which the quota is set
    /// @param user the client's user if the entity has the default user, or its IP address if the
    ///   entity has the default address; otherwise null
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
