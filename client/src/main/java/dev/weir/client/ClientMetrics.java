// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;

import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/// Figures of producers and consumers for a Micrometer registry. The only class here that needs
/// `micrometer-core`, which a program that wants it brings itself.
///
/// Meters read what is counted anyway, when they are asked. They end with their producer or
/// consumer, which the registry does not keep alive.
public final class ClientMetrics {

    private ClientMetrics() {}

    /// Meters of a producer.
    ///
    /// @param tags tell it from others in the same registry
    public static MeterBinder of(Producer producer, Tags tags) {
        return registry -> {
            var meters = new MeterFactory<>(registry, producer, tags);
            meters.counter(
                    "weir_producer_delivered_records",
                    "Records that were acknowledged.",
                    each -> each.stats().deliveredRecords.sum());
            meters.counter(
                    "weir_producer_delivered_bytes",
                    "Size of their batches, as sent.",
                    each -> each.stats().deliveredBytes.sum());
            meters.counter(
                    "weir_producer_failed_records",
                    "Records that were refused or ran out of time.",
                    each -> each.stats().failedRecords.sum());
            meters.gauge(
                    "weir_producer_used_memory_bytes",
                    "Buffers of records without an answer.",
                    Producer::usedMemoryBytes);
            FunctionTimer.builder(
                            "weir_producer_delivery",
                            producer,
                            each -> each.stats().deliveredBatches.sum(),
                            each -> each.stats().deliveryNs.sum(),
                            TimeUnit.NANOSECONDS)
                    .description("From the first record of a batch to its answer.")
                    .tags(tags)
                    .register(registry);
        };
    }

    /// Meters of a consumer.
    ///
    /// @param tags tell it from others in the same registry
    public static MeterBinder of(Consumer consumer, Tags tags) {
        return registry -> {
            var meters = new MeterFactory<>(registry, consumer, tags);
            meters.counter(
                    "weir_consumer_read_records",
                    "Records of the batches that polls returned.",
                    each -> each.stats().readRecords.sum());
            meters.counter(
                    "weir_consumer_read_bytes",
                    "Size of those batches, as stored.",
                    each -> each.stats().readBytes.sum());
            meters.counter(
                    "weir_consumer_lost_partitions",
                    "Partitions that went to others because the group took the consumer for dead.",
                    each -> each.stats().lostPartitions.sum());
            meters.counter(
                    "weir_consumer_skipped_batches",
                    "Damaged batches that were left out, as `skipCorrupt` says. Should stay 0.",
                    Consumer::skippedBatches);
            meters.gauge(
                    "weir_consumer_assigned_partitions",
                    "Partitions that the consumer reads.",
                    each -> each.stats().assignedPartitions);
            meters.gauge(
                    "weir_consumer_lag_records",
                    "Records that it has yet to read, at its last poll.",
                    each -> each.stats().lagRecords);
        };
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
