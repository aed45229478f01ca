// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.Acks;
import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

/// `weir bench produce`: as fast as it goes; latency is from the call of `send` to the
/// acknowledgement.
@Command(
        name = "produce",
        description =
                "Produces as fast as it goes. Latency: from the call of send to the"
                        + " acknowledgement.",
        footer = {
            "",
            "Examples:",
            "  weir topic create bench --partitions 6",
            "  weir bench produce --topic bench --records 3000000 --record-size 1024 --acks all"
                    + " --pids 4711"
        })
final class BenchProduceCommand extends AbstractBenchCommand {

    private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(5);

    /// Progress is looked at once in 1,024 records.
    private static final long PROGRESS_MASK = 1023;

    @Option(
            names = "--acks",
            paramLabel = "all|leader|none",
            defaultValue = "all",
            description = "Default: ${DEFAULT-VALUE}.")
    private Acks acks = Acks.ALL;

    @Option(
            names = "--linger-ms",
            converter = UnitConverters.Millis.class,
            paramLabel = "MS",
            defaultValue = "5",
            description = "Default: ${DEFAULT-VALUE}.")
    private long lingerMs;

    @Option(
            names = "--batch-bytes",
            converter = UnitConverters.Bytes.class,
            paramLabel = "BYTES",
            defaultValue = "262144",
            description = "Default: ${DEFAULT-VALUE}.")
    private int batchBytes;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "Default: ${DEFAULT-VALUE}.")
    private Compression compression = Compression.NONE;

    @Option(
            names = "--partitions-spread",
            description =
                    "Each record goes to the next partition in turn. Default: the producer fills a"
                            + " batch for one partition, then goes to the next.")
    private boolean spread;

    @Option(
            names = "--warm-up-records",
            paramLabel = "N",
            defaultValue = "0",
            description = "Sent first and not counted. Default: ${DEFAULT-VALUE}.")
    private long warmUpRecords;

    private final AtomicReference<@Nullable ClientException> failure = new AtomicReference<>();

    @Override
    Measurement measure(WeirClient client, int partitions) {
        var config =
                ProducerConfig.DEFAULT
                        .withAcks(acks)
                        .withCompression(compression)
                        .withBatchBytes(batchBytes)
                        .withLinger(Duration.ofMillis(lingerMs));
        var records = prepare(partitions);
        var latency = new LatencyHistogram();
        double seconds;
        try (var producer = client.producer(config)) {
            if (warmUpRecords > 0) {
                sendAll(producer, records, warmUpRecords, new LatencyHistogram());
                endWarmUp();
            }
            seconds = sendAll(producer, records, records(), latency);
        }
        return new Measurement(records(), records() * recordSize(), seconds, latency);
    }

    /// Comes back when everything is acknowledged.
    ///
    /// @return how many seconds it took
    private double sendAll(
            Producer producer, ProducerRecord[] records, long count, LatencyHistogram latency) {
        var progress = new ProgressLine(err());
        var startNs = System.nanoTime();
        double seconds;
        try {
            for (var i = 0L; i < count && failure.get() == null; i++) {
                send(producer, records[(int) (i % records.length)], latency);
                if ((i & PROGRESS_MASK) == 0) {
                    var sent = i + 1;
                    progress.update(() -> progressLine(sent, count, startNs, latency));
                }
            }
            if (!producer.flush(FLUSH_TIMEOUT)) {
                throw new CommandFailedException(
                        "not everything was acknowledged: see the node's log");
            }
            seconds = (System.nanoTime() - startNs) / 1e9;
        } finally {
            progress.done();
        }
        var error = failure.get();
        if (error != null) {
            throw error;
        }
        return seconds;
    }

    /// The records that are sent again and again: each value once for each partition it goes to.
    private ProducerRecord[] prepare(int partitions) {
        var values = values();
        var targets = spread ? partitions : 1;
        var records = new ProducerRecord[values.length * targets];
        for (var i = 0; i < records.length; i++) {
            var record = ProducerRecord.of(topicName(), null, values[i / targets]);
            records[i] = spread ? record.withPartition(i % targets) : record;
        }
        return records;
    }

    private void send(Producer producer, ProducerRecord record, LatencyHistogram latency) {
        producer.send(record, new LatencyCallback(latency, failure, System.nanoTime()));
    }

    /// A class and no lambda: one is made for each record, and the compiler of commands does not
    /// see through what makes a lambda.
    private record LatencyCallback(
            LatencyHistogram latency,
            AtomicReference<@Nullable ClientException> failure,
            long sentNs)
            implements SendCallback {

        @Override
        public void onCompletion(@Nullable Receipt receipt, @Nullable ClientException error) {
            if (error == null) {
                latency.record(System.nanoTime() - sentNs);
            } else {
                failure.compareAndSet(null, error);
            }
        }
    }

    private String progressLine(long sent, long count, long startNs, LatencyHistogram latency) {
        var seconds = (System.nanoTime() - startNs) / 1e9;
        return "%d %% of %,d records, %.1f MB/s, p99 %.1f ms"
                .formatted(
                        sent * 100 / count,
                        count,
                        sent * recordSize() / 1e6 / seconds,
                        latency.percentileMs(0.99));
    }
}
