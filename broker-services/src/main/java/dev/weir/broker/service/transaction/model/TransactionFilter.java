// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.model;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Selects one page of the sorted list of transactional ids.
///
/// @param afterId the last id of the previous page; empty for the first page
/// @param maxCount the maximum number of ids
/// @param minOpenForMs if present, selects only the ids whose transaction has been open this long
public record TransactionFilter(String afterId, int maxCount, OptionalLong minOpenForMs) {

    /// Selects all ids.
    public static final TransactionFilter ALL =
            new TransactionFilter("", Integer.MAX_VALUE, OptionalLong.empty());

    /// Returns the page, given at least its ids in any order.
    public List<TransactionDetails> page(Stream<TransactionDetails> candidates) {
        return candidates
                .sorted(Comparator.comparing(TransactionDetails::transactionalId))
                .limit(maxCount)
                .toList();
    }

    public boolean matches(TransactionDetails details) {
        return minOpenForMs.isEmpty()
                || (details.openForMs().isPresent()
                        && details.openForMs().getAsLong() >= minOpenForMs.getAsLong());
    }
}
