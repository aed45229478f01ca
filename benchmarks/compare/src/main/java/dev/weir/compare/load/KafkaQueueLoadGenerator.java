// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;
import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Works through the records of a topic with a new share group, and measures the rate at which
/// their acceptance is confirmed. Runs as a separate process, with one `KafkaShareConsumer` per
/// worker.
///
/// Arguments: bootstrap servers, topic, number of records in it, number of workers, records per
/// poll, warm-up seconds and measured seconds. Prints one JSON line.
public final class KafkaQueueLoadGenerator {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final long START_TIMEOUT_SECONDS = 60;

    /// The warm-up ends early when this fraction of the records is accepted.
    private static final double WARM_UP_FRACTION = 0.4;

    /// The measurement ends early at this fraction, because partitions then start to run empty.
    private static final double END_FRACTION = 0.85;

    private final String bootstrap;
    private final String topic;
    private final int recordsPerPoll;
    private final String group = "queue-" + UUID.randomUUID();
    private final Map<TopicIdPartition, BitSet> acceptedOffsets = new HashMap<>();
    private final AtomicLong accepted = new AtomicLong();
    private final AtomicLong unconfirmed = new AtomicLong();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    private volatile boolean isStopping;

    private KafkaQueueLoadGenerator(String bootstrap, String topic, int recordsPerPoll) {
        this.bootstrap = bootstrap;
        this.topic = topic;
        this.recordsPerPoll = recordsPerPoll;
    }

    /// Runs the workload. Fails if a worker fails, or if a record is accepted twice.
    public static void main(String[] arguments) throws ExecutionException, InterruptedException {
        var generator =
                new KafkaQueueLoadGenerator(
                        arguments[0], arguments[1], Integer.parseInt(arguments[4]));
        generator.configureGroup();
        var workers = new ArrayList<Thread>();
        for (int i = 0; i < Integer.parseInt(arguments[3]); i++) {
            workers.add(Thread.ofPlatform().daemon().start(generator::work));
        }
        var result =
                generator.measure(
                        Long.parseLong(arguments[2]),
                        Long.parseLong(arguments[5]),
                        Long.parseLong(arguments[6]));
        generator.isStopping = true;
        for (var worker : workers) {
            worker.join();
        }
        generator.failure.getNow(null);
        System.out.println(result);
    }

    private void configureGroup() throws ExecutionException, InterruptedException {
        var change =
                new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"),
                        AlterConfigOp.OpType.SET);
        try (var admin =
                Admin.create(
                        KafkaClientSecurity.addTo(
                                Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap)))) {
            admin.incrementalAlterConfigs(
                            Map.of(
                                    new ConfigResource(ConfigResource.Type.GROUP, group),
                                    List.of(change)))
                    .all()
                    .get();
        }
    }

    private String measure(long records, long warmUpSeconds, long seconds)
            throws InterruptedException {
        if (awaitAccepted(1, START_TIMEOUT_SECONDS) == 0) {
            throw new IllegalStateException(
                    "no record was accepted within " + START_TIMEOUT_SECONDS + " s");
        }
        long before = awaitAccepted(Math.round(records * WARM_UP_FRACTION), warmUpSeconds);
        long startNs = System.nanoTime();
        long after = awaitAccepted(Math.round(records * END_FRACTION), seconds);
        return String.format(
                Locale.ROOT,
                "{\"records\":%d,\"seconds\":%.6f,\"unconfirmed\":%d}",
                after - before,
                (System.nanoTime() - startNs) / 1e9,
                unconfirmed.get());
    }

    /// Returns the number of accepted records when it reaches `target`, or when the time is over.
    private long awaitAccepted(long target, long seconds) throws InterruptedException {
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        while (accepted.get() < target && System.nanoTime() - endNs < 0) {
            failure.getNow(null);
            Thread.sleep(20);
        }
        return accepted.get();
    }

    private void work() {
        var config =
                KafkaClientSecurity.addTo(
                        Map.of(
                                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
                                bootstrap,
                                ConsumerConfig.GROUP_ID_CONFIG,
                                group,
                                ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
                                recordsPerPoll,
                                // Otherwise a poll acquires whole batches, whatever the limit.
                                ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG,
                                "record_limit"));
        try (var consumer =
                new KafkaShareConsumer<>(
                        config, new ByteBufferDeserializer(), new ByteBufferDeserializer())) {
            consumer.setAcknowledgementCommitCallback(this::onAcknowledged);
            consumer.subscribe(List.of(topic));
            while (!isStopping) {
                // Each poll accepts the records of the previous one.
                consumer.poll(POLL_TIMEOUT);
            }
        } catch (RuntimeException e) {
            failure.completeExceptionally(e);
        }
    }

    private synchronized void onAcknowledged(
            Map<TopicIdPartition, Set<Long>> offsets, @Nullable Exception error) {
        for (var entry : offsets.entrySet()) {
            if (error != null) {
                unconfirmed.addAndGet(entry.getValue().size());
                continue;
            }
            var known = acceptedOffsets.computeIfAbsent(entry.getKey(), _ -> new BitSet());
            for (long offset : entry.getValue()) {
                if (known.get(Math.toIntExact(offset))) {
                    failure.completeExceptionally(
                            new IllegalStateException(
                                    "offset %d of %s was accepted twice"
                                            .formatted(offset, entry.getKey())));
                }
                known.set(Math.toIntExact(offset));
            }
            accepted.addAndGet(entry.getValue().size());
        }
    }
}
