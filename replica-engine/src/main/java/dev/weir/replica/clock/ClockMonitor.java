// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock;

import dev.weir.replica.clock.core.ClockAnomaly;
import dev.weir.replica.clock.core.ClockAnomalyDetector;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Asked by everything that deletes for age. Says in the node's log, once, when deleting stops and
/// when it goes on.
///
/// **Threading:** any thread.
public final class ClockMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(ClockMonitor.class);

    private final LongSupplier wallMs;
    private final LongSupplier monotonicMs;

    // Both guarded by this.
    private final ClockAnomalyDetector detector;
    private Optional<ClockAnomaly> anomaly = Optional.empty();

    /// @param lastWallMs the last time that the node knew before it started; empty: none
    public ClockMonitor(OptionalLong lastWallMs, LongSupplier wallMs, LongSupplier monotonicMs) {
        this.wallMs = wallMs;
        this.monotonicMs = monotonicMs;
        this.detector = new ClockAnomalyDetector(lastWallMs, monotonicMs.getAsLong());
    }

    /// Whether what is old by the node's clock may be deleted now.
    public boolean mayExpire() {
        return anomaly().isEmpty();
    }

    /// Why nothing is deleted for its age now; empty if all is in order.
    public synchronized Optional<ClockAnomaly> anomaly() {
        var current = detector.check(wallMs.getAsLong(), monotonicMs.getAsLong());
        if (current.isPresent() && anomaly.isEmpty()) {
            LOG.warn("Retention by time waits: {}", current.get().description());
        } else if (current.isEmpty() && anomaly.isPresent()) {
            LOG.info("The clock is believed again: retention by time goes on");
        }
        anomaly = current;
        return current;
    }

    /// Another node told what its clock shows.
    ///
    /// @param atMs monotonic, of this node: when it showed that
    public synchronized void onPeerTime(int nodeId, long peerWallMs, long atMs) {
        detector.onPeerTime(nodeId, peerWallMs, atMs);
    }

    /// The last time that was believed.
    public synchronized long trustedWallMs() {
        return detector.trustedWallMs();
    }
}
