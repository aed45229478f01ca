// SPDX-License-Identifier: Apache-2.0
package dev.weir.time;

import java.util.function.LongSupplier;

/// A source of monotonic time and wall-clock time.
///
/// Use monotonic time for timeouts and rates. It never decreases, but its origin is arbitrary, so
/// it can be negative and has no meaning in another process. Use wall-clock time for timestamps
/// that are stored or sent. It can jump in either direction when the system time is set.
///
/// Implementations must not block, and must be safe for all threads that use them.
public interface Clock {

    /// The clock of the operating system. Thread-safe.
    Clock SYSTEM =
            new Clock() {
                @Override
                public long monotonicNs() {
                    return System.nanoTime();
                }

                @Override
                public long wallMs() {
                    return System.currentTimeMillis();
                }
            };

    /// Returns the monotonic time in nanoseconds.
    long monotonicNs();

    /// Returns the monotonic time in milliseconds, rounded down.
    default long monotonicMs() {
        return Math.floorDiv(monotonicNs(), 1_000_000L);
    }

    /// Returns the wall-clock time in milliseconds since the Unix epoch.
    long wallMs();

    /// Returns a clock that reads the given sources, such as the virtual time of a test.
    ///
    /// @param monotonicNs the monotonic time in nanoseconds
    /// @param wallMs the wall-clock time in milliseconds since the Unix epoch
    static Clock of(LongSupplier monotonicNs, LongSupplier wallMs) {
        return new Clock() {
            @Override
            public long monotonicNs() {
                return monotonicNs.getAsLong();
            }

            @Override
            public long wallMs() {
                return wallMs.getAsLong();
            }
        };
    }
}
