// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.TrafficSample;
import dev.weir.time.Scheduler;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/// Samples this node's produce and fetch byte rates every 30 seconds and keeps the last hour of
/// samples.
///
/// Thread-safe.
public final class TrafficSampler {

    private static final long SAMPLE_INTERVAL_MS = 30_000;
    private static final int MAX_SAMPLES = 120;

    private final LongSupplier writtenBytes;
    private final LongSupplier readBytes;
    private final Scheduler timers;
    private final ArrayDeque<TrafficSample> samples = new ArrayDeque<>();
    private long lastWritten;
    private long lastRead;

    /// Creates a sampler.
    ///
    /// @param writtenBytes a counter of all bytes produced by clients
    /// @param readBytes a counter of all bytes fetched by clients
    public TrafficSampler(LongSupplier writtenBytes, LongSupplier readBytes, Scheduler timers) {
        this.writtenBytes = writtenBytes;
        this.readBytes = readBytes;
        this.timers = timers;
    }

    /// Starts sampling, which continues until the timers are closed.
    public void start() {
        var _ = timers.schedule(SAMPLE_INTERVAL_MS, this::sample);
    }

    private void sample() {
        var _ = timers.schedule(SAMPLE_INTERVAL_MS, this::sample);
        long written = writtenBytes.getAsLong();
        long read = readBytes.getAsLong();
        synchronized (samples) {
            if (samples.size() == MAX_SAMPLES) {
                samples.remove();
            }
            samples.add(
                    new TrafficSample(
                            System.currentTimeMillis(),
                            (written - lastWritten) * 1_000 / SAMPLE_INTERVAL_MS,
                            (read - lastRead) * 1_000 / SAMPLE_INTERVAL_MS));
            lastWritten = written;
            lastRead = read;
        }
    }

    /// Returns the samples, oldest first.
    List<TrafficSample> samples() {
        synchronized (samples) {
            return List.copyOf(samples);
        }
    }
}
