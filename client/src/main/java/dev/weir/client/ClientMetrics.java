// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.internal.stats.ConsumerStats;
import dev.weir.client.internal.stats.ProducerStats;
import dev.weir.client.internal.stats.TransactionStats;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;

import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/// Exports producer and consumer metrics to a Micrometer registry. This is the only class that
/// needs `micrometer-core`, which the application must add as a dependency.
///
/// ```java
/// ClientMetrics.of(producer, Tags.of("name", "orders")).bindTo(registry);
/// ```
///
/// The meters read counters that the client maintains anyway. They hold only weak references, so
/// the registry does not keep a producer or consumer alive.
///
/// In Prometheus, the names of counters have the suffix `_total`. The meters are:
///
/// - `weir_producer_delivered_records` (counter): Records that were acknowledged.
/// - `weir_producer_delivered_bytes` (counter): Total size of the acknowledged batches, as sent.
/// - `weir_producer_failed_records` (counter): Records that were rejected or timed out.
/// - `weir_producer_used_memory_bytes` (gauge): Buffer memory held by records that are not yet
///   acknowledged.
/// - `weir_producer_delivery` (timer): Time from adding the first record of a batch to its
///   acknowledgement, as a count and a sum.
/// - `weir_producer_committed_transactions` (counter): Transactions that were committed.
/// - `weir_producer_aborted_transactions` (counter): Transactions that were aborted, including
///   those that were then repeated.
/// - `weir_consumer_read_records` (counter): Records in the batches returned by polls.
/// - `weir_consumer_read_bytes` (counter): Total stored size of the batches returned by polls.
/// - `weir_consumer_lost_partitions` (counter): Partitions lost because the consumer was removed
///   from its group. Should stay 0.
/// - `weir_consumer_skipped_batches` (counter): Corrupt batches skipped because `skipCorrupt` is
///   enabled. Should stay 0.
/// - `weir_consumer_assigned_partitions` (gauge): Partitions assigned to the consumer.
/// - `weir_consumer_lag_records` (gauge): Total lag of the assigned partitions in records, as of
///   the last poll.
public final class ClientMetrics {

    private ClientMetrics() {}

    /// Returns a binder for a producer's `weir_producer_*` meters.
    ///
    /// @param tags distinguish this producer from others in the same registry
    /// @throws IllegalArgumentException if `producer` was not created by a [WeirClient]
    public static MeterBinder of(Producer producer, Tags tags) {
        return producerMeters(source(producer, ProducerStats.Source.class), tags);
    }

    /// Returns a binder for the `weir_producer_*` meters of transactions and their records.
    ///
    /// @param tags distinguish these transactions from other producers in the same registry
    /// @throws IllegalArgumentException if `transactions` was not created by a [WeirClient]
    public static MeterBinder of(Transactions transactions, Tags tags) {
        var source = source(transactions, TransactionStats.class);
        return registry -> {
            producerMeters(source.producer(), tags).bindTo(registry);
            var meters = new MeterFactory<>(registry, source, tags);
            meters.counter(
                    "weir_producer_committed_transactions",
                    "Transactions that were committed.",
                    TransactionStats::committedCount);
            meters.counter(
                    "weir_producer_aborted_transactions",
                    "Transactions that were aborted, including those that were then repeated.",
                    TransactionStats::abortedCount);
        };
    }

    /// Returns a binder for a consumer's `weir_consumer_*` meters.
    ///
    /// @param tags distinguish this consumer from others in the same registry
    /// @throws IllegalArgumentException if `consumer` was not created by a [WeirClient]
    public static MeterBinder of(Consumer consumer, Tags tags) {
        var source = source(consumer, ConsumerStats.Source.class);
        return registry -> {
            var meters = new MeterFactory<>(registry, source, tags);
            meters.counter(
                    "weir_consumer_read_records",
                    "Records in the batches returned by polls.",
                    each -> each.stats().readRecords.sum());
            meters.counter(
                    "weir_consumer_read_bytes",
                    "Total stored size of the batches returned by polls.",
                    each -> each.stats().readBytes.sum());
            meters.counter(
                    "weir_consumer_lost_partitions",
                    "Partitions lost because the consumer was removed from its group.",
                    each -> each.stats().lostPartitions.sum());
            meters.counter(
                    "weir_consumer_skipped_batches",
                    "Corrupt batches skipped because skipCorrupt is enabled. Should stay 0.",
                    ConsumerStats.Source::skippedBatches);
            meters.gauge(
                    "weir_consumer_assigned_partitions",
                    "Partitions assigned to the consumer.",
                    each -> each.stats().assignedPartitions);
            meters.gauge(
                    "weir_consumer_lag_records",
                    "Total lag of the assigned partitions in records, as of the last poll.",
                    each -> each.stats().lagRecords);
        };
    }

    private static MeterBinder producerMeters(ProducerStats.Source producer, Tags tags) {
        return registry -> {
            var meters = new MeterFactory<>(registry, producer, tags);
            meters.counter(
                    "weir_producer_delivered_records",
                    "Records that were acknowledged.",
                    each -> each.stats().deliveredRecords.sum());
            meters.counter(
                    "weir_producer_delivered_bytes",
                    "Total size of the acknowledged batches, as sent.",
                    each -> each.stats().deliveredBytes.sum());
            meters.counter(
                    "weir_producer_failed_records",
                    "Records that were rejected or timed out.",
                    each -> each.stats().failedRecords.sum());
            meters.gauge(
                    "weir_producer_used_memory_bytes",
                    "Buffer memory held by records that are not yet acknowledged.",
                    ProducerStats.Source::usedMemoryBytes);
            FunctionTimer.builder(
                            "weir_producer_delivery",
                            producer,
                            each -> each.stats().deliveredBatches.sum(),
                            each -> each.stats().deliveryNs.sum(),
                            TimeUnit.NANOSECONDS)
                    .description(
                            "Time from adding the first record of a batch to its acknowledgement.")
                    .tags(tags)
                    .register(registry);
        };
    }

    private static <T> T source(Object instance, Class<T> type) {
        if (!type.isInstance(instance)) {
            throw new IllegalArgumentException(
                    instance.getClass().getName()
                            + " has no metrics: pass the object that WeirClient returned");
        }
        return type.cast(instance);
    }

    private record MeterFactory<T>(MeterRegistry registry, T source, Tags tags) {

        void counter(String name, String description, ToDoubleFunction<T> value) {
            FunctionCounter.builder(name, source, value)
                    .description(description)
                    .tags(tags)
                    .register(registry);
        }

        void gauge(String name, String description, ToDoubleFunction<T> value) {
            Gauge.builder(name, source, value)
                    .description(description)
                    .tags(tags)
                    .register(registry);
        }
    }
}
