// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// The monotonic clock and the wall clock that replicas use, with a check of whether the wall clock
/// is reliable enough for time-based deletion.
///
/// @param monotonicNs the time in nanoseconds for deadlines and rate limits; unaffected by changes
///   to the system time
/// @param wallMs the time for record timestamps and retention, in milliseconds since the Unix epoch
/// @param mayExpire checked before anything is deleted because of its age, since the wall clock may
///   be wrong
/// @param timeoutExtensionMs the time to add to a timeout because this process is repeatedly
///   paused; 0 on a healthy machine (ADR 0028). Must not block
public record Clocks(
        LongSupplier monotonicNs,
        LongSupplier wallMs,
        BooleanSupplier mayExpire,
        LongSupplier timeoutExtensionMs) {

    /// The system clocks.
    public static final Clocks SYSTEM = new Clocks(System::nanoTime, System::currentTimeMillis);

    /// Creates clocks whose wall time is always trusted.
    public Clocks(LongSupplier monotonicNs, LongSupplier wallMs) {
        this(monotonicNs, wallMs, () -> true, () -> 0);
    }

    /// Returns the same clocks with `guard` as [#mayExpire].
    public Clocks withExpiryGuard(BooleanSupplier guard) {
        return new Clocks(monotonicNs, wallMs, guard, timeoutExtensionMs);
    }

    /// Returns the same clocks with another [#timeoutExtensionMs].
    public Clocks withTimeoutExtension(LongSupplier extensionMs) {
        return new Clocks(monotonicNs, wallMs, mayExpire, extensionMs);
    }

    /// Returns the monotonic time in milliseconds, the unit of all deadlines.
    public long monotonicMs() {
        return Math.floorDiv(monotonicNs.getAsLong(), 1_000_000L);
    }
}
