// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProgressLine;
import dev.weir.client.Acks;
import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/// The `weir bench latency` command, which measures end-to-end latency by producing at a fixed rate
/// and consuming in the same process, with one clock.
///
/// Latency is measured from a record's scheduled send time, not the actual one, so that a stalled
/// producer cannot hide its own delay (coordinated omission).
@Command(
        name = "latency",
        description = {
            "Measures end-to-end latency. Produces at a fixed rate, round-robin over the"
                    + " partitions, and consumes in the same process. Latency runs from a record's"
                    + " scheduled send time until it is consumed."
        },
        footer = {
            "",
            "Examples:",
            "  weir bench latency --topic bench --records 20000 --rate 1000",
            "  weir bench latency --topic bench --one-in-flight --warm-up-seconds 25 --seconds 12"
        })
final class BenchLatencyCommand extends AbstractBenchCommand {

    private static final Duration RECEIVE_TIMEOUT = Duration.ofSeconds(30);

    /// The timeout of one poll. It is short so that the receiver soon notices that the sender has
    /// finished.
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    private static final long UNKNOWN = -1;

    @Option(
            names = "--rate",
            paramLabel = "PER_SECOND",
            defaultValue = "1000",
            description = "The number of records to send per second. Default: ${DEFAULT-VALUE}.")
    private long rate;

    @Option(
            names = "--one-in-flight",
            description =
                    "Send each record when the previous one has been consumed, instead of at"
                            + " --rate.")
    private boolean isOneInFlight;

    @Option(
            names = "--seconds",
            converter = UnitConverters.Seconds.class,
            paramLabel = "S",
            defaultValue = "0",
            description =
                    "Measure for this long after the warm-up, instead of sending a fixed number of"
                            + " --records.")
    private long seconds;

    @Option(
            names = "--warm-up-seconds",
            converter = UnitConverters.Seconds.class,
            paramLabel = "S",
            defaultValue = "0",
            description =
                    "The initial period whose records are not measured. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--acks",
            paramLabel = "all|leader|none",
            defaultValue = "all",
            description =
                    "The acknowledgements that the producer waits for. Default: ${DEFAULT-VALUE}.")
    private Acks acks = Acks.ALL;

    @Option(
            names = "--linger-ms",
            converter = UnitConverters.Millis.class,
            paramLabel = "MS",
            defaultValue = "0",
            description = "How long the producer waits to fill a batch. Default: ${DEFAULT-VALUE}.")
    private long lingerMs;

    @Option(
            names = "--group",
            paramLabel = "G",
            defaultValue = "",
            description = "Consume as the only member of this consumer group, with auto-commit.")
    private String group = "";

    private final AtomicReference<@Nullable ClientException> failure = new AtomicReference<>();
    private final Semaphore consumed = new Semaphore(0);

    /// The total number of records sent, or `UNKNOWN` until the sender has finished.
    private final AtomicLong sent = new AtomicLong(UNKNOWN);

    @Override
    Measurement measure(WeirClient client, int partitions) throws InterruptedException {
        if (recordSize() < Long.BYTES || rate < 1) {
            throw new CommandFailedException("use --record-size 8 or more, and --rate 1 or more");
        }
        var config = ProducerConfig.DEFAULT.withAcks(acks).withLinger(Duration.ofMillis(lingerMs));
        var latency = new LatencyHistogram();
        try (var reader =
                        BenchRecordSource.open(
                                client, topicName(), partitions, group, StartPosition.LATEST);
                var producer = client.producer(config)) {
            var startNs = System.nanoTime();
            var measuredFromNs = startNs + TimeUnit.SECONDS.toNanos(warmUpSeconds);
            var sender =
                    Thread.ofPlatform()
                            .name("bench-send")
                            .start(() -> sendAll(producer, partitions, startNs, measuredFromNs));
            long endNs;
            try {
                endNs = receiveAll(reader, latency, measuredFromNs);
            } finally {
                sender.interrupt();
                sender.join();
            }
            if (latency.count() == 0) {
                throw new CommandFailedException(
                        "no records were sent after the warm-up: set --seconds, or increase"
                                + " --records");
            }
            return new Measurement(
                    latency.count(),
                    latency.count() * recordSize(),
                    (endNs - measuredFromNs) / 1e9,
                    latency);
        }
    }

    private void sendAll(Producer producer, int partitions, long startNs, long measuredFromNs) {
        var values = values();
        var endNs = measuredFromNs + TimeUnit.SECONDS.toNanos(seconds);
        var isWarm = warmUpSeconds == 0;
        var count = 0L;
        while (failure.get() == null
                && !Thread.currentThread().isInterrupted()
                && (seconds > 0 || count < records())) {
            var dueNs =
                    isOneInFlight
                            ? System.nanoTime()
                            : startNs + TimeUnit.SECONDS.toNanos(1) * count / rate;
            if (seconds > 0 && dueNs - endNs >= 0) {
                break;
            }
            if (!isWarm && dueNs - measuredFromNs >= 0) {
                endWarmUp();
                isWarm = true;
            }
            for (var remainingNs = dueNs - System.nanoTime();
                    remainingNs > 0;
                    remainingNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(remainingNs);
            }
            var value = values[(int) (count % values.length)];
            ByteBuffer.wrap(value).putLong(0, dueNs);
            send(producer, (int) (count % partitions), value);
            count++;
            if (isOneInFlight && !awaitConsumed()) {
                break;
            }
        }
        sent.set(count);
    }

    /// Waits until the last record has been consumed. Returns false if the receiver gave up.
    private boolean awaitConsumed() {
        try {
            consumed.acquire();
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    private void send(Producer producer, int partition, byte[] value) {
        try {
            producer.send(
                    ProducerRecord.of(topicName(), null, value).withPartition(partition),
                    (receipt, error) -> {
                        if (error != null) {
                            failure.compareAndSet(null, error);
                        }
                    });
        } catch (ClientException e) {
            failure.compareAndSet(null, e);
        }
    }

    /// Consumes all records and returns the time at which the last one arrived.
    private long receiveAll(
            BenchRecordSource reader, LatencyHistogram latency, long measuredFromNs) {
        var progress = new ProgressLine(err());
        var received = 0L;
        var lastReceivedNs = System.nanoTime();
        try {
            while (received != sent.get()) {
                var batch = reader.poll(POLL_TIMEOUT);
                var nowNs = System.nanoTime();
                var error = failure.get();
                if (error != null) {
                    throw error;
                }
                if (!batch.isEmpty()) {
                    lastReceivedNs = nowNs;
                } else if (nowNs - lastReceivedNs > RECEIVE_TIMEOUT.toNanos()) {
                    throw new CommandFailedException(
                            "no record arrived for %d s after %d were received: check that no other client is using the topic"
                                    .formatted(RECEIVE_TIMEOUT.toSeconds(), received));
                }
                for (var fetched : batch) {
                    var value = fetched.record().value();
                    if (value == null || value.remaining() < Long.BYTES) {
                        continue;
                    }
                    var dueNs = value.getLong(value.position());
                    if (dueNs - measuredFromNs >= 0) {
                        latency.record(nowNs - dueNs);
                    }
                    received++;
                    consumed.release();
                }
                var count = received;
                progress.update(() -> "%,d records".formatted(count));
            }
            return lastReceivedNs;
        } finally {
            progress.done();
        }
    }
}
