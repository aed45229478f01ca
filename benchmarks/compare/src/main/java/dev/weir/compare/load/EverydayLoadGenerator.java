// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.weir.compare.clients.ClientLibrary;

import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Produces and consumes the records of one benchmark workload ([EverydayLoad]). The clients run in
/// the benchmark's own process, so the JIT compiles them only once and does not compete with the
/// nodes for CPU in every run.
///
/// Latency is measured from a record's scheduled send time until a consumer receives it. Not
/// thread-safe.
public final class EverydayLoadGenerator implements AutoCloseable {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final long RECEIVE_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(2);

    /// Records that are due within this time are sent together, to limit the sender's wake-ups.
    private static final long PACING_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final int KEYS = 1_000_000;

    /// The source of all values: JSON, which compresses as application data does.
    private static final byte[] TEXT = jsonText();

    private final EverydayLoad load;
    private final List<ClientLibrary.TopicProducer> producers = new ArrayList<>();
    private final List<CompletableFuture<Void>> consumers = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final Histogram latencyMicros =
            new ConcurrentHistogram(TimeUnit.MINUTES.toMicros(10), 3);
    private final AtomicLong received = new AtomicLong();
    private volatile long measuredFromNs = System.nanoTime() + TimeUnit.DAYS.toNanos(1);
    private volatile boolean isStopping;
    private long sent;

    /// Connects the clients to a new topic, and waits until every group has read from every
    /// partition.
    public EverydayLoadGenerator(
            ClientLibrary clients, String bootstrap, String topic, EverydayLoad load) {
        this.load = load;
        for (int i = 0; i < load.producers(); i++) {
            producers.add(clients.producer(bootstrap, topic, load.compression()));
        }
        for (; sent < load.partitions(); sent++) {
            producers.getFirst().sendToPartition((int) sent, value(System.nanoTime()));
        }
        boolean autoCommits = !load.commitsAfterEachPoll();
        for (int i = 0; i < load.groups(); i++) {
            var group = topic + "-" + i;
            consumers.add(
                    CompletableFuture.runAsync(
                            () -> consume(clients.consumer(bootstrap, topic, group, autoCommits)),
                            Thread.ofPlatform().daemon()::start));
        }
        awaitReceived();
    }

    /// Produces without measuring latency. The consumers may be behind afterwards.
    public void warmUp(Duration duration) {
        produce(duration, load.recordsPerSecond());
    }

    /// Produces, and returns the number of records that each group has received meanwhile.
    public long measure(Duration duration) {
        long before = received.get();
        measuredFromNs = System.nanoTime();
        produce(duration, load.recordsPerSecond());
        return (received.get() - before) / load.groups();
    }

    /// Produces at another rate than the load's, once the consumers have caught up, and returns the
    /// 99th percentile of the latency of these records.
    public double p99MsAt(int recordsPerSecond, Duration duration) {
        awaitReceived();
        latencyMicros.reset();
        measuredFromNs = System.nanoTime();
        produce(duration, recordsPerSecond);
        awaitReceived();
        return latencyMs(99);
    }

    /// Returns the number of records that have been sent.
    public long sentRecords() {
        return sent;
    }

    /// Waits until every group has received every record.
    ///
    /// @throws IllegalStateException if that takes two minutes, because a record is lost or failed
    public void awaitReceived() {
        long deadlineNs = System.nanoTime() + RECEIVE_TIMEOUT_NS;
        while (received.get() < sent * load.groups()) {
            consumers.forEach(consumer -> consumer.getNow(null));
            if (System.nanoTime() - deadlineNs > 0) {
                throw new IllegalStateException(
                        "only %d of %d records were received"
                                .formatted(received.get(), sent * load.groups()));
            }
            LockSupport.parkNanos(10 * PACING_NS);
        }
    }

    /// Returns a percentile, from 0 to 100, of the measured records that have been received.
    public double latencyMs(double percentile) {
        return latencyMicros.getValueAtPercentile(percentile) / 1e3;
    }

    private void produce(Duration duration, int recordsPerSecond) {
        long startNs = System.nanoTime();
        long count = 0;
        for (long nowNs = startNs;
                nowNs - startNs < duration.toNanos();
                nowNs = System.nanoTime()) {
            long dueNs =
                    recordsPerSecond == EverydayLoad.UNLIMITED
                            ? nowNs
                            : startNs + TimeUnit.SECONDS.toNanos(count) / recordsPerSecond;
            if (dueNs - nowNs > 0) {
                LockSupport.parkNanos(Math.max(dueNs - nowNs, PACING_NS));
            } else {
                var key = ("customer-" + random.nextInt(KEYS)).getBytes(US_ASCII);
                producers.get((int) (count++ % producers.size())).send(key, value(dueNs));
            }
        }
        sent += count;
    }

    private byte[] value(long dueNs) {
        int from = random.nextInt(TEXT.length - load.recordBytes());
        return ByteBuffer.wrap(Arrays.copyOfRange(TEXT, from, from + load.recordBytes()))
                .putLong(dueNs)
                .array();
    }

    private void consume(ClientLibrary.GroupConsumer consumer) {
        try {
            while (!isStopping) {
                int count = consumer.poll(POLL_TIMEOUT, this::recordLatency);
                received.addAndGet(count);
                if (load.commitsAfterEachPoll() && count > 0) {
                    consumer.commit();
                }
            }
        } finally {
            consumer.close();
        }
    }

    private void recordLatency(ByteBuffer value) {
        long dueNs = value.getLong(value.position());
        if (dueNs - measuredFromNs >= 0) {
            latencyMicros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - dueNs));
        }
    }

    private static byte[] jsonText() {
        var random = new SplittableRandom(2);
        var text = new StringBuilder();
        while (text.length() < 4_000_000) {
            text.append(
                    "{\"order\":%d,\"sku\":\"A-%x\",\"state\":\"paid\",\"cents\":%d}"
                            .formatted(
                                    random.nextInt(1 << 24),
                                    random.nextInt(4_096),
                                    random.nextInt(9_999)));
        }
        return text.toString().getBytes(US_ASCII);
    }

    @Override
    public void close() {
        producers.forEach(ClientLibrary.TopicProducer::close);
        isStopping = true;
        consumers.forEach(CompletableFuture::join);
    }
}
