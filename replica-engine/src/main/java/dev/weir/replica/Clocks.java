// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.time.Clock;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// The monotonic clock and the wall clock that replicas use, with a check of whether the wall clock
/// is reliable enough for time-based deletion.
///
/// @param source provides both times
/// @param mayExpire checked before anything is deleted because of its age, since the wall clock may
///   be wrong
/// @param timeoutExtensionMs the time to add to a timeout because this process is repeatedly
///   paused; 0 on a healthy machine (ADR 0028). Must not block
public record Clocks(Clock source, BooleanSupplier mayExpire, LongSupplier timeoutExtensionMs)
        implements Clock {

    /// The system clocks.
    public static final Clocks SYSTEM = new Clocks(Clock.SYSTEM);

    /// Creates clocks whose wall time is always trusted.
    public Clocks(Clock source) {
        this(source, () -> true, () -> 0);
    }

    /// Returns the same clocks with `guard` as [#mayExpire].
    public Clocks withExpiryGuard(BooleanSupplier guard) {
        return new Clocks(source, guard, timeoutExtensionMs);
    }

    /// Returns the same clocks with another [#timeoutExtensionMs].
    public Clocks withTimeoutExtension(LongSupplier extensionMs) {
        return new Clocks(source, mayExpire, extensionMs);
    }

    @Override
    public long monotonicNs() {
        return source.monotonicNs();
    }

    @Override
    public long wallMs() {
        return source.wallMs();
    }
}
