// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.foundation.security.core.TransactionalIds;
import dev.weir.broker.service.coordinator.runtime.core.ShardMemoryLimit;

/// The limits of a transaction coordinator.
///
/// @param idExpirationMs how long a transactional id may be unused before it is deleted. If the
///   id's transaction timeout is longer, that timeout applies instead
/// @param maxEpoch the highest epoch that is assigned before the producer id changes; from 1 to
///   [#MAX_EPOCH]
/// @param shardLimit the limit on the estimated heap usage of one partition of
///   `__transaction_state`. The users and clients with ids in that partition share the limit
public record TransactionSettings(
        long idExpirationMs, short maxEpoch, ShardMemoryLimit shardLimit) {
    /// Leaves one epoch for the marker of the last transaction.
    public static final short MAX_EPOCH = Short.MAX_VALUE - 1;

    /// The maximum number of participants of one transactional id.
    public static final int MAX_PARTICIPANTS = 10_000;

    private static final long GENERATED_ID_EXPIRATION_MS = 10 * 60_000;

    /// The expiration for the largest owner in a shard that uses half of its memory. Applications
    /// such as Flink take a new id for each transaction, and would otherwise be refused for days.
    static final long LOW_MEMORY_EXPIRATION_MS = 60 * 60_000;

    private static final long MAX_EXPIRY_SCAN_INTERVAL_MS = 60_000;

    /// Creates the settings for a cluster whose nodes have the same heap.
    public TransactionSettings(long idExpirationMs, short maxEpoch, long maxShardBytes) {
        this(idExpirationMs, maxEpoch, new ShardMemoryLimit(maxShardBytes));
    }

    /// Returns the interval at which a shard needs a tick to find expired ids.
    public long expiryScanIntervalMs() {
        return Math.min(MAX_EXPIRY_SCAN_INTERVAL_MS, idExpirationMs);
    }

    /// Returns the lowest result of [#expirationMsOf].
    long minExpirationMs() {
        return Math.min(GENERATED_ID_EXPIRATION_MS, idExpirationMs);
    }

    /// @param isEarly whether the id expires early to free memory
    long expirationMsOf(String transactionalId, boolean isEarly) {
        long expirationMs =
                isEarly ? Math.min(LOW_MEMORY_EXPIRATION_MS, idExpirationMs) : idExpirationMs;
        return TransactionalIds.groupOf(transactionalId).isPresent()
                ? Math.min(GENERATED_ID_EXPIRATION_MS, expirationMs)
                : expirationMs;
    }
}
