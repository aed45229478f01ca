// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// What one run of one seed came to.
///
/// @param violation `null` if every invariant held
/// @param endMs virtual time of the end
/// @param hash of all that happened, in order
/// @param counters what landed
/// @param plan what the seed is, for people
/// @param trace what happened last, if it was traced
record SimulationResult(
        long seed,
        @Nullable InvariantViolation violation,
        long endMs,
        long events,
        long hash,
        SimulationCounters counters,
        String plan,
        List<String> trace) {}
