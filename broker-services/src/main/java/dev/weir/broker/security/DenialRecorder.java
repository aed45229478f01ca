// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/// Counts denials and passes them to the audit log. A denial that repeats the previous one within a
/// second is only counted, because a request is denied once for each of its partitions.
/// Thread-safe.
public final class DenialRecorder implements AuditLog {
    private static final long REPEAT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private record Recorded(AuditEvent event, long timeNs) {}

    private final AuditLog log;
    private final LongSupplier clockNs;
    private final LongAdder count = new LongAdder();
    private final AtomicReference<@Nullable Recorded> last = new AtomicReference<>();

    /// @param clockNs monotonic time
    public DenialRecorder(AuditLog log, LongSupplier clockNs) {
        this.log = log;
        this.clockNs = clockNs;
    }

    @Override
    public void record(AuditEvent event) {
        count.increment();
        long nowNs = clockNs.getAsLong();
        var previous = last.get();
        if (previous == null
                || !previous.event.equals(event)
                || nowNs - previous.timeNs >= REPEAT_INTERVAL_NS) {
            last.set(new Recorded(event, nowNs));
            log.record(event);
        }
    }

    /// Returns the number of denials so far.
    public long count() {
        return count.sum();
    }
}
