// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import io.micrometer.core.instrument.Counter;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Counts and logs the connections that one listener refuses or closes. Each cause is logged at
/// most once in ten seconds, with the total so far.
///
/// Thread-safe; never blocks.
public final class ConnectionRefusals {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionRefusals.class);
    private static final long LOG_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    private static final int MAX_DETAIL_CHARS = 300;

    private final NodeMetrics metrics;
    private final String listener;
    private final Map<RefusalCause, Series> series = new ConcurrentHashMap<>();

    private record Series(Counter counter, AtomicLong nextLogNs) {}

    /// @param listener the value of the `listener` label
    public ConnectionRefusals(NodeMetrics metrics, String listener) {
        this.metrics = metrics;
        this.listener = listener;
    }

    /// Exports these causes with a count of 0, so that `increase()` sees their first occurrence.
    public void register(RefusalCause... causes) {
        for (var cause : causes) {
            var _ = seriesOf(cause);
        }
    }

    /// Records a refusal without further detail.
    public void record(RefusalCause cause, @Nullable SocketAddress peer) {
        record(cause, peer, "");
    }

    /// Records a refusal.
    ///
    /// @param detail for the log, or empty; may come from the peer, but must not contain a secret
    public void record(RefusalCause cause, @Nullable SocketAddress peer, String detail) {
        var found = seriesOf(cause);
        found.counter().increment();
        long nowNs = System.nanoTime();
        long dueNs = found.nextLogNs().get();
        if (cause == RefusalCause.CLOSED_BY_PEER
                || cause == RefusalCause.LOGIN_TIMEOUT
                || nowNs - dueNs < 0
                || !found.nextLogNs().compareAndSet(dueNs, nowNs + LOG_INTERVAL_NS)) {
            return;
        }
        var event =
                LOG.atWarn()
                        .addKeyValue("listener", listener)
                        .addKeyValue(
                                "peer",
                                peer instanceof InetSocketAddress socket
                                        ? socket.getHostString()
                                        : peer)
                        .addKeyValue("cause", cause.label())
                        .addKeyValue("total", (long) found.counter().count());
        if (!detail.isEmpty()) {
            var shown = detail.substring(0, Math.min(detail.length(), MAX_DETAIL_CHARS));
            event = event.addKeyValue("detail", shown.replaceAll("\\p{Cntrl}", "?"));
        }
        event.log("Refused a connection because " + cause.description());
    }

    private Series seriesOf(RefusalCause cause) {
        return series.computeIfAbsent(
                cause,
                _ ->
                        new Series(
                                Counter.builder(NodeMetric.CONNECTIONS_REFUSED.meterName())
                                        .description(NodeMetric.CONNECTIONS_REFUSED.description())
                                        .tag("listener", listener)
                                        .tag("cause", cause.label())
                                        .register(metrics.registry()),
                                new AtomicLong(System.nanoTime())));
    }
}
