// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.time.Clock;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Remembers the parts whose last download failed, for readers and for the node's health.
///
/// A failure counts from its second occurrence. The first may only mean that retention has deleted
/// the object, or that the network has corrupted the response.
///
/// Thread-safe; never blocks.
final class DownloadFailures {

    /// How long readers get the error for a corrupt part before it is downloaded again.
    static final long RECHECK_MS = 10_000;

    /// How long a failure of the store is reported if no reader tries again.
    static final long REPORT_MS = 60_000;

    private static final int MAX_PARTS = HeapScale.of(512);

    /// The latest failure of a part.
    ///
    /// @param timeMs monotonic
    record Report(
            RemotePart part, DownloadResult.Failure failure, long timeMs, boolean isRepeated) {}

    private final Clock clock;

    /// The parts that are missing or corrupt.
    @GuardedBy("this")
    private final SequencedMap<RemotePart, Report> corrupt = new LinkedHashMap<>();

    /// Separate, so that an outage does not displace the corrupt parts.
    @GuardedBy("this")
    private final SequencedMap<RemotePart, Report> unavailable = new LinkedHashMap<>();

    DownloadFailures(Clock clock) {
        this.clock = clock;
    }

    /// Records a failure, and returns whether it is a repeated one.
    synchronized boolean onFailure(RemotePart part, DownloadResult.Failure failure) {
        var reports = failure.isMissingOrCorrupt() ? corrupt : unavailable;
        long nowMs = clock.monotonicMs();
        // During an outage, a reader may need a newer manifest for each attempt.
        boolean isRepeated =
                failure.isMissingOrCorrupt()
                        ? corrupt.containsKey(part)
                        : !unavailable.isEmpty()
                                && nowMs - unavailable.lastEntry().getValue().timeMs() < REPORT_MS;
        reports.putLast(part, new Report(part, failure, nowMs, isRepeated));
        if (reports.size() > MAX_PARTS) {
            reports.pollFirstEntry();
        }
        return isRepeated;
    }

    synchronized void onSuccess(RemotePart part) {
        corrupt.remove(part);
        unavailable.remove(part);
        if (part.kind() == RemotePart.Kind.MANIFEST) {
            // No reader will try the earlier manifests again.
            Predicate<RemotePart> isReplaced =
                    other ->
                            other.kind() == part.kind()
                                    && other.partition().equals(part.partition());
            corrupt.keySet().removeIf(isReplaced);
            unavailable.keySet().removeIf(isReplaced);
        }
    }

    /// Returns whether the part was missing or corrupt at least once.
    synchronized boolean isSuspect(RemotePart part) {
        return corrupt.containsKey(part);
    }

    /// Returns whether readers get an error for the part without another download.
    synchronized boolean isCorrupt(RemotePart part) {
        var report = corrupt.get(part);
        return report != null
                && report.isRepeated()
                && clock.monotonicMs() - report.timeMs() < RECHECK_MS;
    }

    /// Returns the failures to report, with the corrupt parts first.
    synchronized List<Report> reports() {
        long nowMs = clock.monotonicMs();
        unavailable.values().removeIf(report -> nowMs - report.timeMs() >= REPORT_MS);
        return Stream.concat(corrupt.values().stream(), unavailable.reversed().values().stream())
                .filter(Report::isRepeated)
                .toList();
    }
}
