// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

/// The times at which the lag of a consumer group or a share group becomes a health problem.
public final class LagThresholds {

    /// A group without members or progress for this long is stopped.
    public static final long STOPPED_AFTER_MS = 60_000;

    /// A group without members or progress for this long is abandoned, and is not reported.
    public static final long ABANDONED_AFTER_MS = 24 * 3_600_000;

    private static final long STEADY_LAG_MS = 10 * 60_000;
    private static final long GROWING_LAG_MS = 60_000;

    private LagThresholds() {}

    /// Returns whether a group whose oldest waiting record is `lagMs` old is reported.
    ///
    /// @param mayGrow whether the group is stopped, or [LagTrend#mayBeFallingBehind]
    public static boolean isReached(long lagMs, boolean mayGrow) {
        return lagMs >= (mayGrow ? GROWING_LAG_MS : STEADY_LAG_MS);
    }
}
