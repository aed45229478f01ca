// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

/// Times and limits of a broker's dealings with the controller; times in milliseconds.
///
/// @param heartbeatIntervalMs between two heartbeats
/// @param callTimeoutMs how long the controller may take for one answer
/// @param retryBackoffMs pause after an answer that decided nothing
/// @param reportIntervalMs after which a report is made again that the image does not show yet
/// @param noticeIntervalMs between two notices of what a start waits for
/// @param shutdownResponseTimeoutMs how long an announced stop waits for a controller that does not
///   answer
/// @param maxInFlightRequests requests of partitions on their way at a time
public record LifecycleSettings(
        long heartbeatIntervalMs,
        long callTimeoutMs,
        long retryBackoffMs,
        long reportIntervalMs,
        long noticeIntervalMs,
        long shutdownResponseTimeoutMs,
        int maxInFlightRequests) {

    /// What a node runs with unless told otherwise.
    public static final LifecycleSettings DEFAULT =
            new LifecycleSettings(650, 5_000, 50, 3_000, 10_000, 2_000, 256);

    /// @return this, with another interval between heartbeats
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
