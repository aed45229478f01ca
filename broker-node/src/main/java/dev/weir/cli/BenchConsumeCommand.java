// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.time.Duration;

/// `weir bench consume`: reads as fast as it goes; latency is the wait for a batch.
@Command(
        name = "consume",
        description =
                "Reads records from the beginning as fast as it goes, decoded. Latency: the wait"
                        + " for a batch. --record-size is not used.",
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
                    "Read first and not counted, up to the end of a batch. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long warmUpRecords;

    @Option(
            names = "--discard",
            description =
                    "Batches are checked (CRC) and dropped, records not decoded. MB and GB are"
                            + " stored bytes then.")
    private boolean isDiscarding;

    @Option(
            names = "--group",
            paramLabel = "G",
            defaultValue = "",
            description =
                    "Read as the only member of this consumer group, which commits by itself. A"
                            + " group goes on where it got: use a new name for each run.")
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

    /// @param end how many records to have read, warm-up included, when it comes back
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
                            "the topic has only %d records: give --records %d"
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
