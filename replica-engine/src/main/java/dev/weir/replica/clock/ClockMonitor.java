// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.replica.clock.core.ClockAnomaly;
import dev.weir.replica.clock.core.ClockAnomalyDetector;
import dev.weir.time.Clock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.OptionalLong;

/// Monitors the node's wall clock and suspends time-based deletion while the clock appears to be
/// wrong. All code that deletes data by age must check [#mayExpire] first. Logs once when deletion
/// is suspended and once when it resumes.
///
/// Thread-safe.
public final class ClockMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(ClockMonitor.class);

    private final Clock clock;

    @GuardedBy("this")
    private final ClockAnomalyDetector detector;

    @GuardedBy("this")
    private Optional<ClockAnomaly> anomaly = Optional.empty();

    /// @param lastWallMs the last trusted wall-clock time before this start of the node; empty if
    ///   there is none
    public ClockMonitor(OptionalLong lastWallMs, Clock clock) {
        this.clock = clock;
        this.detector = new ClockAnomalyDetector(lastWallMs, clock.monotonicMs());
    }

    /// Returns whether data may now be deleted by age, according to this node's wall clock.
    public boolean mayExpire() {
        return anomaly().isEmpty();
    }

    /// Checks the clock and returns why time-based deletion is suspended, or empty if it is not.
    public synchronized Optional<ClockAnomaly> anomaly() {
        var current = detector.check(clock.wallMs(), clock.monotonicMs());
        if (current.isPresent() && anomaly.isEmpty()) {
            LOG.warn("Time-based retention is suspended: {}", current.get().description());
        } else if (current.isEmpty() && anomaly.isPresent()) {
            LOG.info("The clock is trusted again; time-based retention has resumed");
        }
        anomaly = current;
        return current;
    }

    /// Records the wall-clock time that another node reported.
    ///
    /// @param atMs this node's monotonic time at which the peer's clock showed `peerWallMs`
    public synchronized void onPeerTime(int nodeId, long peerWallMs, long atMs) {
        detector.onPeerTime(nodeId, peerWallMs, atMs);
    }

    /// Returns the last wall-clock time that was trusted, in milliseconds since the Unix epoch.
    public synchronized long trustedWallMs() {
        return detector.trustedWallMs();
    }
}
