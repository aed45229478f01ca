// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

/// The intervals, timeouts and limits of a broker's requests to the controller. Times are in
/// milliseconds.
///
/// @param heartbeatIntervalMs the interval between heartbeats
/// @param callTimeoutMs the timeout of one request
/// @param retryBackoffMs the delay before retrying after an inconclusive response
/// @param reportIntervalMs the delay before repeating a report that the metadata image does not
///   reflect yet
/// @param noticeIntervalMs the interval between log messages about what the startup is waiting for
/// @param shutdownResponseTimeoutMs how long a controlled shutdown waits for an unresponsive
///   controller
/// @param maxInFlightRequests the maximum number of partition requests in flight
public record LifecycleSettings(
        long heartbeatIntervalMs,
        long callTimeoutMs,
        long retryBackoffMs,
        long reportIntervalMs,
        long noticeIntervalMs,
        long shutdownResponseTimeoutMs,
        int maxInFlightRequests) {

    /// The default settings.
    public static final LifecycleSettings DEFAULT =
            new LifecycleSettings(650, 5_000, 50, 3_000, 10_000, 2_000, 256);

    /// Returns a copy with another heartbeat interval.
    public LifecycleSettings withHeartbeatIntervalMs(long newIntervalMs) {
        return new LifecycleSettings(
                newIntervalMs,
                callTimeoutMs,
                retryBackoffMs,
                reportIntervalMs,
                noticeIntervalMs,
                shutdownResponseTimeoutMs,
                maxInFlightRequests);
    }
}
