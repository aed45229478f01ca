// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.model;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.transaction.core.TransactionResult;

import java.util.List;
import java.util.function.LongPredicate;

/// Reserves memory for a response that lists transactional ids, so that concurrent list requests
/// cannot exhaust the heap. The response is assembled from several partial lists, and memory is
/// reserved for each as it arrives.
///
/// @param tryReserve tries to reserve memory for the given serialized size in bytes, and returns
///   whether it succeeded; must be thread-safe and must not block
public record TransactionListMemory(LongPredicate tryReserve) {

    /// The approximate serialized size of an entry without its id and client.
    private static final long ENTRY_BYTES = 24;

    /// Reserves memory for a part of the list, and returns that part.
    ///
    /// @throws ApiException `NODE_OVERLOADED` if it does not fit
    public List<TransactionDetails> reserve(List<TransactionDetails> part) {
        long bytes = 0;
        for (var each : part) {
            // A reservation covers an object and its serialized copy, but the client is not sent.
            bytes += ENTRY_BYTES + each.transactionalId().length() + each.client().length() / 2;
        }
        if (!tryReserve.test(bytes)) {
            var limit = new TransactionResult.Overloaded("memory for responses");
            throw new ApiException(TransactionErrors.overloaded(limit));
        }
        return part;
    }
}
