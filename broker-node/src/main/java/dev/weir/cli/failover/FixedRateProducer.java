// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/// The load generator of the failover benchmark. It sends 200 numbered records of 1 KiB per second
/// to one partition with `acks=all`, without waiting for acknowledgements.
///
/// Not thread-safe: one thread controls it, and records are sent from an internal thread.
final class FixedRateProducer implements AutoCloseable {

    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1) / 200;
    private static final int VALUE_BYTES = 1024;

    private final TopicPartition partition;
    private final Producer producer;
    private final AckTimeline timeline = new AckTimeline();
    private final Map<Integer, Long> acknowledged = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable ClientException> failure = new AtomicReference<>();
    private final Thread sender = Thread.ofPlatform().name("steady-load").unstarted(this::sendAll);
    private volatile boolean isFinishing;
    private volatile long startedNs;

    FixedRateProducer(WeirClient client, TopicPartition partition) {
        this.partition = partition;
        this.producer = client.producer(ProducerConfig.DEFAULT.withLinger(Duration.ZERO));
    }

    /// Returns the sequence number stored in a record's value.
    static int numberOf(ConsumerRecord fetched) {
        var value = fetched.record().value();
        if (value == null || value.remaining() != VALUE_BYTES) {
            throw new CommandFailedException(
                    "found a record that the benchmark did not send at offset " + fetched.offset());
        }
        return value.getInt(value.position());
    }

    void start() {
        startedNs = System.nanoTime();
        sender.start();
    }

    /// Returns whether the load has run for more than `minDurationNs` and an acknowledgement
    /// arrived within the last 100 ms.
    ///
    /// @throws CommandFailedException if a record was rejected
    boolean isFlowing(long minDurationNs) {
        var failed = failure.get();
        if (failed != null) {
            throw new CommandFailedException(
                    "a record was not acknowledged: " + failed.getMessage(), failed);
        }
        var nowNs = System.nanoTime();
        var last = timeline.lastNs();
        return nowNs - startedNs > minDurationNs
                && last.isPresent()
                && nowNs - last.getAsLong() < TimeUnit.MILLISECONDS.toNanos(100);
    }

    /// Stops sending and waits for all outstanding acknowledgements.
    ///
    /// @throws CommandFailedException if a record was rejected or timed out
    void finish(Duration timeout) {
        isFinishing = true;
        try {
            sender.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailedException("interrupted", e);
        }
        var isDone = producer.flush(timeout);
        var failed = failure.get();
        if (!isDone || failed != null) {
            throw new CommandFailedException(
                    "a record was not acknowledged: "
                            + (failed == null ? "timed out" : failed.getMessage()),
                    failed);
        }
    }

    AckTimeline timeline() {
        return timeline;
    }

    /// Returns the offset of each acknowledged record, by record number.
    Map<Integer, Long> acknowledged() {
        return Map.copyOf(acknowledged);
    }

    private void sendAll() {
        var value = new byte[VALUE_BYTES];
        new Random(1).nextBytes(value);
        for (var number = 0; !isFinishing && failure.get() == null; number++) {
            var dueNs = startedNs + number * INTERVAL_NS;
            for (var remainingNs = dueNs - System.nanoTime();
                    remainingNs > 0;
                    remainingNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(remainingNs);
            }
            ByteBuffer.wrap(value).putInt(0, number);
            var sent = number;
            try {
                producer.send(
                        ProducerRecord.of(partition.topic(), null, value)
                                .withPartition(partition.partition()),
                        (receipt, failed) -> {
                            if (receipt != null) {
                                timeline.add(System.nanoTime());
                                acknowledged.put(sent, receipt.offset());
                            } else {
                                failure.compareAndSet(null, failed);
                            }
                        });
            } catch (ClientException e) {
                failure.compareAndSet(null, e);
            }
        }
    }

    @Override
    public void close() {
        isFinishing = true;
        producer.close(Duration.ofSeconds(1));
    }
}
