// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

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
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Holds the node's Micrometer registry and records its metrics. Gauges read their values at scrape
/// time.
///
/// Thread-safe; recording never blocks.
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

    private static final List<String> KAFKA_CAUSES =
            List.of(
                    "request",
                    "idle",
                    "slow_request",
                    "authentication",
                    "credentials_expired",
                    "internal_error");
    private static final List<String> QUOTAS =
            List.of(
                    "producer_byte_rate",
                    "consumer_byte_rate",
                    "request_percentage",
                    "controller_mutation_rate");
    private static final List<String> STREAM_APIS =
            List.of("produce", "fetch", "group", "transaction", "watch");

    /// The additional series of the scrape that the current thread is rendering.
    private static final ScopedValue<MetricSnapshots> ADDITIONAL_SERIES = ScopedValue.newInstance();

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
    private final TopicErrorCounts topicErrors = new TopicErrorCounts();
    private final AtomicInteger kafkaConnections = new AtomicInteger();
    private final Map<String, Counter> kafkaRequests = new ConcurrentHashMap<>();
    private final Map<String, Counter> kafkaClosed = new ConcurrentHashMap<>();

    private final Map<String, Counter> throttledRequests = new HashMap<>();
    private final Map<String, Counter> throttleTime = new HashMap<>();
    private final List<Runnable> scrapeTasks = new CopyOnWriteArrayList<>();
    private volatile Function<ScrapeRequest, ScrapeSeries> seriesSource = _ -> new ScrapeSeries(0);

    /// Creates the registry with the node's own metrics and those of the JVM.
    public NodeMetrics() {
        gauge(NodeMetric.CONNECTIONS, connections::get);
        gauge(NodeMetric.NODE_CONNECTIONS, nodeConnections::get);
        gauge(NodeMetric.REPLICATION_LINKS, replicationLinks::get);
        gauge(NodeMetric.KAFKA_CONNECTIONS, kafkaConnections::get);
        counter(NodeMetric.LOGINS, "mechanism", "certificate");
        loginFailures("none", "no_credentials");
        for (var cause : KAFKA_CAUSES) {
            kafkaClosed.put(cause, counter(NodeMetric.KAFKA_CLOSED, "cause", cause));
        }
        for (var quota : QUOTAS) {
            throttledRequests.put(
                    quota, counter(NodeMetric.QUOTA_THROTTLED_REQUESTS, "quota", quota));
            throttleTime.put(quota, counter(NodeMetric.QUOTA_THROTTLE_TIME, "quota", quota));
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
        MultiCollector additional = () -> ADDITIONAL_SERIES.orElse(MetricSnapshots.of());
        registry.getPrometheusRegistry().register(additional);
    }

    /// Returns the registry, for libraries that register their own meters.
    public MeterRegistry registry() {
        return registry;
    }

    /// Registers a gauge for a value that another component maintains.
    ///
    /// @param value read at each scrape, on the scraping thread; must not block
    public void gauge(NodeMetric metric, DoubleSupplier value) {
        Gauge.builder(metric.meterName(), value::getAsDouble)
                .description(metric.description())
                .register(registry);
    }

    /// Like [#gauge(NodeMetric, DoubleSupplier)], for the series with one label.
    public void gauge(NodeMetric metric, String label, String labelValue, DoubleSupplier value) {
        Gauge.builder(metric.meterName(), value::getAsDouble)
                .description(metric.description())
                .tag(label, labelValue)
                .register(registry);
    }

    /// Registers a counter for a monotonically increasing value that another component maintains.
    ///
    /// @param value read at each scrape, on the scraping thread; must not block
    public void count(NodeMetric metric, LongSupplier value) {
        // Micrometer holds the state object weakly and freezes the value once it is collected, so
        // pass the registry itself.
        FunctionCounter.builder(metric.meterName(), registry, _ -> (double) value.getAsLong())
                .description(metric.description())
                .register(registry);
    }

    /// Like [#count(NodeMetric, LongSupplier)], for the series with one label.
    public void count(NodeMetric metric, String label, String labelValue, LongSupplier value) {
        FunctionCounter.builder(metric.meterName(), registry, _ -> (double) value.getAsLong())
                .description(metric.description())
                .tag(label, labelValue)
                .register(registry);
    }

    /// Registers a gauge whose set of series changes. Its rows are replaced in a [#beforeScrape]
    /// task.
    public MultiGauge multiGauge(NodeMetric metric) {
        return MultiGauge.builder(metric.meterName())
                .description(metric.description())
                .register(registry);
    }

    /// Runs a task at the start of each scrape, on the scraping thread. Two scrapes may run it at
    /// the same time.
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

    public TopicErrorCounts topicErrors() {
        return topicErrors;
    }

    /// Sets the function that computes the series of each scrape that are not meters. It runs on
    /// the scraping threads, and may block for a few seconds.
    public void setSeriesSource(Function<ScrapeRequest, ScrapeSeries> source) {
        seriesSource = source;
    }

    /// Returns all metrics in the Prometheus text format.
    public String scrape() {
        return scrape(ScrapeRequest.ALL);
    }

    /// Returns the metrics for one scraper in the Prometheus text format.
    public String scrape(ScrapeRequest request) {
        var additional = seriesSource.apply(request).snapshots();
        scrapeTasks.forEach(Runnable::run);
        return ScopedValue.where(ADDITIONAL_SERIES, additional).call(registry::scrape);
    }

    /// Returns the total size of the produce requests received from clients, in bytes.
    public long producedBytes() {
        return (long) produceBytes.count();
    }

    /// Returns the total size of the record batches sent to consumers, including relayed ones, in
    /// bytes.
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
    public void throttled(String quota, long delayMs) {
        Objects.requireNonNull(throttledRequests.get(quota)).increment();
        Objects.requireNonNull(throttleTime.get(quota)).increment((double) delayMs / 1_000);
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
    public void topicFailed(UUID topicId, String api, String reason) {
        topicErrors.increment(topicId, new TopicErrorCounts.Kind(api, reason));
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

    /// Adjusts the number of open client connections by `change`.
    ///
    /// @return the new number
    public int connections(int change) {
        return connections.addAndGet(change);
    }

    /// Adjusts the number of open connections from other nodes by `change`.
    ///
    /// @return the new number
    public int nodeConnections(int change) {
        return nodeConnections.addAndGet(change);
    }

    /// Records the duration of one log flush.
    public void flushed(long durationNs) {
        flushes.record(durationNs, TimeUnit.NANOSECONDS);
    }

    /// Counts a connection that was closed because of the connection limit.
    public void connectionRejected() {
        connectionRejections.increment();
    }

    /// Adjusts the number of open Kafka protocol connections by `change`.
    public void kafkaConnections(int change) {
        kafkaConnections.addAndGet(change);
    }

    /// Counts Kafka protocol requests.
    ///
    /// @param name the Kafka API name, in upper case
    /// @param count the number of requests; 0 only registers the series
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

    /// Counts a successful login.
    public void login(String mechanism) {
        counter(NodeMetric.LOGINS, "mechanism", mechanism).increment();
    }

    /// Counts a refused login. Both labels must come from a fixed set.
    public void loginFailed(String mechanism, String cause) {
        loginFailures(mechanism, cause).increment();
    }

    private Counter loginFailures(String mechanism, String cause) {
        return Counter.builder(NodeMetric.LOGIN_FAILURES.meterName())
                .description(NodeMetric.LOGIN_FAILURES.description())
                .tags("mechanism", mechanism, "cause", cause)
                .register(registry);
    }

    /// Counts a Kafka protocol connection that the node closed.
    ///
    /// @param cause one of the causes of [NodeMetric#KAFKA_CLOSED]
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
