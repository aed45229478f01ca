// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// The two clocks, injected, and whether the second one may decide that something is old.
///
/// @param monotonicNs for deadlines and pace, in nanoseconds; unaffected by anyone who sets the
///   time
/// @param wallMs for record timestamps and retention, milliseconds since the Unix epoch
/// @param mayExpire asked before anything is deleted for its age: a wall clock may be wrong
public record Clocks(LongSupplier monotonicNs, LongSupplier wallMs, BooleanSupplier mayExpire) {

    /// The system's.
    public static final Clocks SYSTEM = new Clocks(System::nanoTime, System::currentTimeMillis);

    /// Clocks that are right.
    public Clocks(LongSupplier monotonicNs, LongSupplier wallMs) {
        this(monotonicNs, wallMs, () -> true);
    }

    /// The same clocks, watched.
    public Clocks withExpiryGuard(BooleanSupplier guard) {
        return new Clocks(monotonicNs, wallMs, guard);
    }

    /// Monotonic time in milliseconds: what deadlines are given in.
    public long monotonicMs() {
        return Math.floorDiv(monotonicNs.getAsLong(), 1_000_000L);
    }
}
