// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/// The node's meters. Gauges read what they show when they are asked; nothing is per partition.
///
/// **Threading:** any thread; counting never blocks.
public final class NodeMetrics implements RequestMeters, ReplicationLinkMeters, AutoCloseable {

    private static final Duration[] FLUSH_BUCKETS = {
        Duration.ofNanos(100_000),
        Duration.ofMillis(1),
        Duration.ofMillis(3),
        Duration.ofMillis(10),
        Duration.ofMillis(30),
        Duration.ofMillis(100),
        Duration.ofMillis(300),
        Duration.ofSeconds(1),
        Duration.ofSeconds(3)
    };

    private static final List<String> KAFKA_CAUSES = List.of("request", "idle", "internal_error");
    private static final List<String> STREAM_APIS = List.of("produce", "fetch", "group", "watch");

    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final Counter produceRequests = counter(NodeMetric.PRODUCE_REQUESTS);
    private final Counter produceBytes = counter(NodeMetric.PRODUCE_BYTES);
    private final Counter produceRecords = counter(NodeMetric.PRODUCE_RECORDS);
    private final Counter produceForwarded = counter(NodeMetric.PRODUCE_FORWARDED);
    private final Counter budgetWaits = counter(NodeMetric.PRODUCE_BUDGET_WAITS);
    private final Counter fetchResponses = counter(NodeMetric.FETCH_RESPONSES);
    private final Counter fetchBytes = counter(NodeMetric.FETCH_BYTES);
    private final Counter skippedBatches = counter(NodeMetric.CONSUME_SKIPPED);
    private final Counter fetchForwarded = counter(NodeMetric.FETCH_FORWARDED);
    private final Counter replicationSent = counter(NodeMetric.REPLICATION_SENT);
    private final Counter replicationReceived = counter(NodeMetric.REPLICATION_RECEIVED);
    private final Counter replicationBreaks = counter(NodeMetric.REPLICATION_BREAKS);
    private final AtomicInteger replicationLinks = new AtomicInteger();
    private final Counter connectionRejections = counter(NodeMetric.CONNECTION_REJECTIONS);
    private final Timer flushes =
            Timer.builder(NodeMetric.FLUSHES.meterName())
                    .description(NodeMetric.FLUSHES.description())
                    .serviceLevelObjectives(FLUSH_BUCKETS)
                    .register(registry);
    private final AtomicInteger connections = new AtomicInteger();
    private final AtomicInteger nodeConnections = new AtomicInteger();
    private final Map<String, AtomicInteger> streams = new ConcurrentHashMap<>();
    private final Map<String, Counter> requestErrors = new ConcurrentHashMap<>();
    private final AtomicInteger kafkaConnections = new AtomicInteger();
    private final Map<String, Counter> kafkaRequests = new ConcurrentHashMap<>();
    private final Map<String, Counter> kafkaClosed = new ConcurrentHashMap<>();

    private final List<Runnable> scrapeTasks = new CopyOnWriteArrayList<>();

    /// Meters of this process: its own, and the JVM's.
    public NodeMetrics() {
        gauge(NodeMetric.CONNECTIONS, connections::get);
        gauge(NodeMetric.NODE_CONNECTIONS, nodeConnections::get);
        gauge(NodeMetric.REPLICATION_LINKS, replicationLinks::get);
        gauge(NodeMetric.KAFKA_CONNECTIONS, kafkaConnections::get);
        for (var cause : KAFKA_CAUSES) {
            kafkaClosed.put(cause, counter(NodeMetric.KAFKA_CLOSED, "cause", cause));
        }
        for (var api : STREAM_APIS) {
            var open = new AtomicInteger();
            streams.put(api, open);
            Gauge.builder(NodeMetric.STREAMS.meterName(), open::get)
                    .description(NodeMetric.STREAMS.description())
                    .tag("api", api)
                    .register(registry);
        }
        new ClassLoaderMetrics().bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        gc.bindTo(registry);
    }

    /// Where libraries put theirs.
    public MeterRegistry registry() {
        return registry;
    }

    /// Shows a value that someone else keeps.
    ///
    /// @param value read at each scrape, on the scraping thread; must not block
    public void gauge(NodeMetric metric, DoubleSupplier value) {
        Gauge.builder(metric.meterName(), value::getAsDouble)
                .description(metric.description())
                .register(registry);
    }

    /// Shows a number that only rises and that someone else counts.
    ///
    /// @param value read at each scrape, on the scraping thread; must not block
    public void count(NodeMetric metric, LongSupplier value) {
        // The registry forgets an object that nobody else holds, and then shows its last number.
        FunctionCounter.builder(metric.meterName(), registry, _ -> (double) value.getAsLong())
                .description(metric.description())
                .register(registry);
    }

    /// Registers a gauge whose series come and go. Its rows are replaced by [#beforeScrape].
    public MultiGauge multiGauge(NodeMetric metric) {
        return MultiGauge.builder(metric.meterName())
                .description(metric.description())
                .register(registry);
    }

    /// Runs a task at the start of each scrape, on the scraping thread. It may block for a few
    /// seconds, and two scrapes may run it at the same time.
    public void beforeScrape(Runnable task) {
        scrapeTasks.add(task);
    }

    /// Returns the number of rejected requests of these APIs since the start, by reason.
    public Map<String, Long> errorsByReason(Set<String> apis) {
        var totals = new HashMap<String, Long>();
        for (var counter : requestErrors.values()) {
            if (apis.contains(counter.getId().getTag("api"))) {
                totals.merge(counter.getId().getTag("reason"), (long) counter.count(), Long::sum);
            }
        }
        return totals;
    }

    /// Returns the number of connections that were closed at the limit since the start.
    public long rejectedConnections() {
        return (long) connectionRejections.count();
    }

    /// All meters in Prometheus' text format.
    public String scrape() {
        scrapeTasks.forEach(Runnable::run);
        return registry.scrape();
    }

    /// All that clients have sent to be stored, in bytes.
    public long producedBytes() {
        return (long) produceBytes.count();
    }

    /// All that readers were given, in bytes.
    public long fetchedBytes() {
        return (long) (fetchBytes.count() + fetchForwarded.count());
    }

    @Override
    public void produceReceived(long bytes) {
        produceRequests.increment();
        produceBytes.increment((double) bytes);
    }

    @Override
    public void produced(long records) {
        produceRecords.increment((double) records);
    }

    @Override
    public void produceForwarded(long records) {
        produceForwarded.increment((double) records);
    }

    @Override
    public void budgetWait() {
        budgetWaits.increment();
    }

    @Override
    public void skipped(long batches) {
        skippedBatches.increment((double) batches);
    }

    @Override
    public void fetched(long bytes) {
        fetchResponses.increment();
        fetchBytes.increment((double) bytes);
    }

    @Override
    public void fetchForwarded(long bytes) {
        fetchForwarded.increment((double) bytes);
    }

    @Override
    public void rejected(String api, String reason) {
        requestErrors
                .computeIfAbsent(
                        api + "/" + reason,
                        _ ->
                                Counter.builder(NodeMetric.REQUEST_ERRORS.meterName())
                                        .description(NodeMetric.REQUEST_ERRORS.description())
                                        .tag("api", api)
                                        .tag("reason", reason)
                                        .register(registry))
                .increment();
    }

    @Override
    public void streams(String api, int change) {
        var open = streams.get(api);
        if (open == null) {
            throw new IllegalArgumentException("unknown stream api " + api);
        }
        open.addAndGet(change);
    }

    @Override
    public void pushed(long bytes) {
        replicationSent.increment((double) bytes);
    }

    @Override
    public void received(long bytes) {
        replicationReceived.increment((double) bytes);
    }

    @Override
    public void links(int change) {
        replicationLinks.addAndGet(change);
    }

    @Override
    public void linkBroken() {
        replicationBreaks.increment();
    }

    /// A client connection opened or closed.
    ///
    /// @return connections open now
    public int connections(int change) {
        return connections.addAndGet(change);
    }

    /// A connection of another node opened or closed.
    ///
    /// @return connections open now
    public int nodeConnections(int change) {
        return nodeConnections.addAndGet(change);
    }

    /// A flush of one log ended.
    ///
    /// @param durationNs nanoseconds
    public void flushed(long durationNs) {
        flushes.record(durationNs, TimeUnit.NANOSECONDS);
    }

    /// A connection was closed because there were too many.
    public void connectionRejected() {
        connectionRejections.increment();
    }

    /// A connection of one of Kafka's clients opened or closed.
    public void kafkaConnections(int change) {
        kafkaConnections.addAndGet(change);
    }

    /// Requests of Kafka's clients begin.
    ///
    /// @param name as the protocol's table has it, in capitals
    /// @param count 0: none yet, but there will be
    public void kafkaRequests(String name, int count) {
        kafkaRequests
                .computeIfAbsent(
                        name,
                        _ ->
                                counter(
                                        NodeMetric.KAFKA_REQUESTS,
                                        "request",
                                        name.toLowerCase(Locale.ROOT)))
                .increment(count);
    }

    /// The node closes a connection of one of Kafka's clients.
    ///
    /// @param cause as documented
    public void kafkaClosed(String cause) {
        var closed = kafkaClosed.get(cause);
        if (closed == null) {
            throw new IllegalArgumentException("unknown cause " + cause);
        }
        closed.increment();
    }

    @Override
    public void close() {
        gc.close();
        registry.close();
    }

    private Counter counter(NodeMetric metric, String tag, String value) {
        return Counter.builder(metric.meterName())
                .description(metric.description())
                .tag(tag, value)
                .register(registry);
    }

    private Counter counter(NodeMetric metric) {
        return Counter.builder(metric.meterName())
                .description(metric.description())
                .register(registry);
    }
}
