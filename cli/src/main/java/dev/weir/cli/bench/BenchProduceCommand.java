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
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;
import dev.weir.client.TransactionConfig;
import dev.weir.client.Transactions;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

/// The `weir bench produce` command, which measures maximum produce throughput. Latency is the time
/// from `send` to the acknowledgement.
@Command(
        name = "produce",
        description =
                "Produces records as fast as possible. Latency is the time from the send call to"
                        + " the acknowledgement.",
        footer = {
            "",
            "Examples:",
            "  weir topic create bench --partitions 6",
            "  weir bench produce --topic bench --records 3000000 --record-size 1024 --acks all"
                    + " --pids 4711",
            "  weir bench produce --topic bench --transaction-ms 100"
        })
final class BenchProduceCommand extends AbstractBenchCommand {

    private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(5);

    /// Half of the default transaction timeout.
    private static final long MAX_TRANSACTION_MS = 30_000;

    /// Limits progress updates to one per 1,024 records.
    private static final long PROGRESS_MASK = 1023;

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
            defaultValue = "5",
            description = "How long the producer waits to fill a batch. Default: ${DEFAULT-VALUE}.")
    private long lingerMs;

    @Option(
            names = "--batch-bytes",
            converter = UnitConverters.Bytes.class,
            paramLabel = "BYTES",
            defaultValue = "262144",
            description = "The producer's batch size. Default: ${DEFAULT-VALUE}.")
    private int batchBytes;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "The compression codec. Default: ${DEFAULT-VALUE}.")
    private Compression compression = Compression.NONE;

    @Option(
            names = "--partitions-spread",
            description =
                    "Send records round-robin over the partitions. By default the producer fills a"
                            + " batch for one partition before moving to the next.")
    private boolean spread;

    @Option(
            names = "--warm-up-records",
            paramLabel = "N",
            defaultValue = "0",
            description =
                    "The number of records to send before measuring. Default: ${DEFAULT-VALUE}.")
    private long warmUpRecords;

    @Option(
            names = "--transaction-ms",
            converter = UnitConverters.Millis.class,
            paramLabel = "MS",
            description =
                    "Send in transactions, and commit each after this time. Also reports the commit"
                            + " latency, which includes the wait for the last acknowledgements.")
    private @Nullable Long transactionMs;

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
        if (transactionMs != null) {
            return measureTransactions(client, config, records, transactionMs);
        }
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

    private Measurement measureTransactions(
            WeirClient client, ProducerConfig producer, ProducerRecord[] records, long durationMs) {
        if (durationMs < 1 || durationMs > MAX_TRANSACTION_MS || acks != Acks.ALL) {
            throw new CommandFailedException(
                    "--transaction-ms must be from 1 to %d, and requires --acks all"
                            .formatted(MAX_TRANSACTION_MS));
        }
        var config = TransactionConfig.of("weir-bench-" + UUID.randomUUID()).withProducer(producer);
        try (var transactions = client.transactions(config)) {
            if (warmUpRecords > 0) {
                commitAll(
                        transactions, new BenchTransactionBody(records, warmUpRecords, durationMs));
                endWarmUp();
            }
            var body = new BenchTransactionBody(records, records(), durationMs);
            double seconds = commitAll(transactions, body);
            return new Measurement(
                    records(),
                    records() * recordSize(),
                    seconds,
                    body.latency(),
                    body.commitLatency());
        }
    }

    /// Runs transactions until all records of `body` are committed.
    ///
    /// @return the elapsed time in seconds
    private double commitAll(Transactions transactions, BenchTransactionBody body) {
        var progress = new ProgressLine(err());
        var startNs = System.nanoTime();
        try {
            while (body.committed() < body.count()) {
                transactions.run(body);
                body.onCommitted();
                progress.update(
                        () ->
                                progressLine(
                                        body.committed(), body.count(), startNs, body.latency()));
            }
            return (System.nanoTime() - startNs) / 1e9;
        } finally {
            progress.done();
        }
    }

    /// Sends `count` records and waits until all are acknowledged.
    ///
    /// @return the elapsed time in seconds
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
                        "timed out waiting for acknowledgements: see the node's log");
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

    /// Builds the records that are sent repeatedly, one for each combination of value and target
    /// partition.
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

    /// Records the latency of one send. It is not a lambda because one is allocated per record, and
    /// the JIT compiler that CLI commands use does not inline the creation of lambdas.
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
