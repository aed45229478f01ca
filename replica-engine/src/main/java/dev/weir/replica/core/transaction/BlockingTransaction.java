// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import java.util.OptionalInt;

/// The open transaction at a leader's last stable offset, which `READ_COMMITTED` readers wait for.
///
/// @param transactionalId the producer's transactional id; empty if the leader does not know the
///   id, or the id must not be shown
/// @param openMs the time since the transaction began in this partition, or since this leader was
///   elected
/// @param timeoutMs the transaction's timeout; empty until the coordinator has confirmed the
///   transaction to this leader
public record BlockingTransaction(
        ProducerIdentity producer, String transactionalId, long openMs, OptionalInt timeoutMs) {

    /// Returns a copy that does not name the transactional id.
    public BlockingTransaction withoutId() {
        return new BlockingTransaction(producer, "", openMs, timeoutMs);
    }
}
