// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

import dev.weir.broker.security.core.TransactionalIds;

/// The limits of a transaction coordinator.
///
/// @param idExpirationMs the time after its last use, or after its timeout if that is longer, at
///   which a transactional id is deleted
/// @param maxEpoch the highest epoch that is assigned before the producer id changes; from 1 to
///   [#MAX_EPOCH]
/// @param maxShardBytes the estimated heap usage of one shard above which it refuses new
///   participants. New ids may fill three quarters of it
public record TransactionSettings(long idExpirationMs, short maxEpoch, long maxShardBytes) {
    /// Leaves one epoch for the marker of the last transaction.
    public static final short MAX_EPOCH = Short.MAX_VALUE - 1;

    /// The maximum number of participants of one transactional id.
    public static final int MAX_PARTICIPANTS = 10_000;

    private static final long GENERATED_ID_EXPIRATION_MS = 10 * 60_000;

    /// The expiration in a shard that uses half of its memory. Applications such as Flink take a
    /// new id for each transaction, and would otherwise lock out all new ids for days.
    static final long LOW_MEMORY_EXPIRATION_MS = 60 * 60_000;

    private static final long MAX_EXPIRY_SCAN_INTERVAL_MS = 60_000;

    /// Returns the interval at which a shard needs a tick to find expired ids.
    public long expiryScanIntervalMs() {
        return Math.min(MAX_EXPIRY_SCAN_INTERVAL_MS, idExpirationMs);
    }

    /// @param usedBytes the estimated heap usage of the shard
    long expirationMsOf(String transactionalId, long usedBytes) {
        long expirationMs =
                usedBytes >= maxShardBytes / 2
                        ? Math.min(LOW_MEMORY_EXPIRATION_MS, idExpirationMs)
                        : idExpirationMs;
        return TransactionalIds.groupOf(transactionalId).isPresent()
                ? Math.min(GENERATED_ID_EXPIRATION_MS, expirationMs)
                : expirationMs;
    }
}
