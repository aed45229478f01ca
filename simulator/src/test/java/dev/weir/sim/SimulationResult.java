// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The result of simulating one seed.
///
/// @param violation the first violation, or `null` if every invariant held
/// @param endMs the virtual time at which the run ended
/// @param hash a hash of all events in order, for checking determinism
/// @param counters the faults and events that occurred
/// @param plan a readable description of the seed's parameters
/// @param trace the last lines of the trace, or empty if tracing was off
record SimulationResult(
        long seed,
        @Nullable InvariantViolation violation,
        long endMs,
        long events,
        long hash,
        SimulationCounters counters,
        String plan,
        List<String> trace) {}
