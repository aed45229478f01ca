// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;

/// Limits the heap usage of a parsed request by limiting its number of parts (nested messages,
/// strings and lists). Two bytes on the wire can become a part that takes a hundred or more in
/// memory.
public final class ParsedRequestLimits {

    /// The estimated heap per part, for the parsed request, the work on it and the response.
    public static final int PART_BYTES = 128;

    private static final int MIN_PART_LIMIT = 1 << 16;

    /// The highest result of [#maxParts].
    public static final int MAX_PART_LIMIT = 1 << 20;

    private ParsedRequestLimits() {}

    /// Returns the largest number of parts in one request: as many as take twice the budget's
    /// limit, but at least 65,536 and at most 1,048,576.
    public static int maxParts(MemoryBudget budget) {
        return Math.clamp(2 * budget.limitBytes() / PART_BYTES, MIN_PART_LIMIT, MAX_PART_LIMIT);
    }
}
