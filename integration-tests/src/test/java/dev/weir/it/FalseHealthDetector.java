// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.it.OutageTracker.Outage;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Detects a node that reports the cluster as healthy ("green") although writes or reads have been
/// failing for longer than [#GRACE_PERIOD].
///
/// A green sample alone proves nothing: the cluster may have recovered while the clients are still
/// backing off, or the clients may be partitioned from it. It is therefore followed by a probe, one
/// write or read through the same node. A violation is a failed probe between two consecutive green
/// samples, all within the same outage. Not thread-safe.
final class FalseHealthDetector {

    /// How long health may stay green after writes or reads have begun to fail.
    static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    enum Health {
        GREEN,
        NOT_GREEN,
        UNANSWERED
    }

    /// The node that is checked. Calls block for a bounded time.
    interface Node {

        Health health();

        /// Tries the failing operation once, and returns the error if it fails too. A success is
        /// reported to the [OutageTracker], which ends the outage.
        Optional<String> probe(Outage outage);
    }

    /// The result of one health request.
    ///
    /// @param isDuringOutage whether the same outage was older than [#GRACE_PERIOD] from request to
    ///   response
    record Sample(Health health, boolean isDuringOutage, Optional<String> violation) {}

    private record FailedProbe(Outage outage, String error) {}

    private final Node node;
    private final OutageTracker outages;
    private final LongSupplier clockNs;
    private @Nullable FailedProbe failedProbe;

    FalseHealthDetector(Node node, OutageTracker outages, LongSupplier clockNs) {
        this.node = node;
        this.outages = outages;
        this.clockNs = clockNs;
    }

    Sample sample() {
        var before = overdue();
        var health = node.health();
        var during = overdue().stream().filter(before::contains).toList();
        var previous = failedProbe;
        failedProbe = null;
        if (health == Health.GREEN && !during.isEmpty()) {
            if (previous != null && during.contains(previous.outage)) {
                return new Sample(health, true, Optional.of(describe(previous)));
            }
            var oldest = during.getFirst();
            failedProbe =
                    node.probe(oldest).map(error -> new FailedProbe(oldest, error)).orElse(null);
        }
        return new Sample(health, !during.isEmpty(), Optional.empty());
    }

    private List<Outage> overdue() {
        return outages.longerThan(GRACE_PERIOD, clockNs.getAsLong());
    }

    private String describe(FailedProbe probe) {
        return "health is green although every %s of partition %d has failed for %d ms; probe: %s"
                .formatted(
                        probe.outage.operation(),
                        probe.outage.partition(),
                        TimeUnit.NANOSECONDS.toMillis(clockNs.getAsLong() - probe.outage.sinceNs()),
                        probe.error);
    }
}
