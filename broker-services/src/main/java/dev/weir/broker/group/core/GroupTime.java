// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// When an event happens.
///
/// @param nowMs monotonic, for timeouts
/// @param wallMs milliseconds since the Unix epoch, for what outlives a coordinator
/// @param mayExpire whether that clock may decide that something is old
public record GroupTime(long nowMs, long wallMs, boolean mayExpire) {

    /// By a clock that is right.
    public GroupTime(long nowMs, long wallMs) {
        this(nowMs, wallMs, true);
    }
}
