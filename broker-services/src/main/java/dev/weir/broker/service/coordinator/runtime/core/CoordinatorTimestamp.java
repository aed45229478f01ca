// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

/// The monotonic and wall-clock time at which a coordinator processes an event.
///
/// @param nowMs the monotonic time, for timeouts
/// @param wallMs milliseconds since the Unix epoch, for timestamps that outlive a coordinator
/// @param mayExpire whether the wall clock is reliable enough to expire stored state
public record CoordinatorTimestamp(long nowMs, long wallMs, boolean mayExpire) {

    /// Creates a time whose wall clock is considered reliable.
    public CoordinatorTimestamp(long nowMs, long wallMs) {
        this(nowMs, wallMs, true);
    }
}
