// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProgressLine;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.time.Duration;

/// The `weir bench consume` command, which measures maximum consume throughput. Latency is the time
/// spent waiting for each batch.
@Command(
        name = "consume",
        description =
                "Consumes and decodes records from the beginning of a topic as fast as possible."
                        + " Latency is the time spent waiting for each batch. --record-size is"
                        + " ignored.",
        footer = {
            "",
            "Examples:",
            "  weir bench consume --topic bench --records 3000000",
            "  weir bench consume --topic bench --warm-up-records 1000000 --records 2000000"
                    + " --discard"
        })
final class BenchConsumeCommand extends AbstractBenchCommand {

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(10);

    @Option(
            names = "--warm-up-records",
            paramLabel = "N",
            defaultValue = "0",
            description =
                    "The number of records to read before measuring, rounded up to a whole batch."
                            + " Default: ${DEFAULT-VALUE}.")
    private long warmUpRecords;

    @Option(
            names = "--discard",
            description =
                    "Verify each batch's CRC and discard it without decoding its records. MB and GB"
                            + " then refer to stored bytes.")
    private boolean isDiscarding;

    @Option(
            names = "--group",
            paramLabel = "G",
            defaultValue = "",
            description =
                    "Consume as the only member of this consumer group, with auto-commit. A group"
                        + " resumes from its committed offsets, so use a new name for each run.")
    private String group = "";

    private long count;
    private long bytes;

    @Override
    Measurement measure(WeirClient client, int partitions) {
        var latency = new LatencyHistogram();
        var warmUpCount = 0L;
        var warmUpBytes = 0L;
        try (var reader =
                BenchRecordSource.open(
                        client, topicName(), partitions, group, StartPosition.EARLIEST)) {
            var startNs = System.nanoTime();
            if (warmUpRecords > 0) {
                readTo(reader, warmUpRecords, new LatencyHistogram());
                warmUpCount = count;
                warmUpBytes = bytes;
                endWarmUp();
                startNs = System.nanoTime();
            }
            readTo(reader, warmUpRecords + records(), latency);
            return new Measurement(
                    count - warmUpCount,
                    bytes - warmUpBytes,
                    (System.nanoTime() - startNs) / 1e9,
                    latency);
        }
    }

    /// Reads until the total number of records read, including the warm-up, reaches `end`.
    private void readTo(BenchRecordSource reader, long end, LatencyHistogram latency) {
        var progress = new ProgressLine(err());
        try {
            while (count < end) {
                var before = count;
                if (isDiscarding) {
                    discardBatch(reader, latency);
                } else {
                    decodeBatch(reader, latency);
                }
                if (count == before) {
                    throw new CommandFailedException(
                            "the topic has only %d records: use --records %d"
                                    .formatted(count, Math.max(0, count - warmUpRecords)));
                }
                var read = count;
                progress.update(() -> "consumed %,d of %,d records".formatted(read, end));
            }
        } finally {
            progress.done();
        }
    }

    private void decodeBatch(BenchRecordSource reader, LatencyHistogram latency) {
        var pollStartNs = System.nanoTime();
        var batch = reader.poll(POLL_TIMEOUT);
        latency.record(System.nanoTime() - pollStartNs);
        for (var fetched : batch) {
            var value = fetched.record().value();
            bytes += value == null ? 0 : value.remaining();
            count++;
        }
    }

    private void discardBatch(BenchRecordSource reader, LatencyHistogram latency) {
        var pollStartNs = System.nanoTime();
        var fetched = reader.pollBatch(POLL_TIMEOUT);
        latency.record(System.nanoTime() - pollStartNs);
        if (fetched.isPresent()) {
            bytes += fetched.get().batch().sizeBytes();
            count += fetched.get().batch().recordCount();
        }
    }
}
