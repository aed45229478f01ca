// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.ClientException;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// `weir consume`: records to standard output, and nothing else.
@Command(
        name = "consume",
        description = {
            "Writes records to standard output, each as --format says. Follows the topic until"
                    + " Ctrl-C.",
            "Begins with records that come from now on, unless told otherwise.",
            "With --group it goes on where the group got, a new group with the first record there"
                    + " is. It shares the partitions with the group's other members, and commits"
                    + " what it has written."
        },
        footer = {
            "",
            "Examples:",
            "  weir consume orders --from-beginning --until-end > orders.txt",
            "  weir consume orders --partition 0 --offset 42 --max-records 1",
            "  weir consume orders --offset -10 --until-end",
            "  weir consume orders --group billing",
            "  weir consume orders --timestamp -1h --format '%%p %%o %%t" + " %%k=%%v\\n" + "'",
            "",
            "Fields of --format: %%k key, %%v value, %%o offset, %%p partition, %%t timestamp (ms),"
                    + " %%h headers;",
            "escapes: \\n \\t \\r \\0 \\\\ \\xHH, and %%%% for a percent sign."
        })
final class ConsumeCommand extends ClientCommand {

    private static final int BUFFER_BYTES = 256 * 1024;

    /// How long Ctrl-C waits for what was written to be committed.
    private static final long STOP_TIMEOUT_SECONDS = 5;

    @Parameters(paramLabel = "TOPIC")
    private String topic = "";

    @ArgGroup private @Nullable StartOptions start;

    @ArgGroup private @Nullable PartitionSelection selection;

    @Option(names = "--max-records", paramLabel = "N", description = "Ends after so many records.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = "--until-end",
            description =
                    "Ends at the high watermark that each partition has when the command starts.")
    private boolean untilEnd;

    @Option(
            names = "--skip-corrupt",
            description =
                    "Goes past stored batches that are damaged: their records are not written, and"
                            + " a group never gets them. Else the command ends there.")
    private boolean skipCorrupt;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            defaultValue = "%v\\n",
            description = "How a record is written. Default: ${DEFAULT-VALUE}")
    private String format = "%v\\n";

    private volatile @Nullable ConsumeRecordSource activeSource;

    /// Which partitions; one of them.
    static final class PartitionSelection {
        @Option(names = "--partition", paramLabel = "P", description = "Default: all.")
        private @Nullable Integer partition;

        @Option(
                names = "--group",
                paramLabel = "G",
                description =
                        "As a member of this consumer group. --from-beginning, --from-latest,"
                                + " --offset and --timestamp then are for partitions in which the"
                                + " group has committed nothing.")
        private @Nullable String group;
    }

    /// Where to begin; one of them.
    static final class StartOptions {
        @Option(
                names = "--from-beginning",
                description = "With the first record there is. Default with --group.")
        private boolean fromBeginning;

        @Option(
                names = "--from-latest",
                description = "With what comes from now on. Default without --group.")
        private boolean fromLatest;

        @Option(
                names = "--offset",
                paramLabel = "N",
                description =
                        "At this offset of each partition; -N: with the last N records of each.")
        private @Nullable Long offset;

        @Option(
                names = "--timestamp",
                paramLabel = "T",
                description =
                        "With the first record of each partition at or after T: "
                                + TimestampParser.SYNTAX_HELP)
        private @Nullable String timestamp;
    }

    @Override
    void run(WeirClient client) throws IOException {
        var position = position();
        var lineFormat = RecordLineFormatter.parse(format);
        if (maxRecords < 1) {
            throw new CommandFailedException("--max-records " + maxRecords + ": use 1 or more");
        }
        var group = group();
        if (group != null && group.isBlank()) {
            throw new CommandFailedException(
                    "--group has no name: give one, new or from 'weir group list'");
        }
        var partitions =
                PartitionArgumentResolver.partitions(
                        client, topic, selection == null ? null : selection.partition);
        var startOffsets = startOffsets(client, partitions, position);
        var endOffsets =
                untilEnd ? pendingEndOffsets(client, partitions, position, startOffsets) : null;
        if (endOffsets != null && endOffsets.isEmpty()) {
            return;
        }
        var out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES);
        var config = ReaderConfig.DEFAULT.withSkipCorrupt(skipCorrupt);
        var selected = endOffsets == null ? partitions : endOffsets.keySet();
        // Whoever follows a topic follows the partitions that it gets, too.
        boolean isWholeTopic =
                endOffsets == null && (selection == null || selection.partition == null);
        ConsumeRecordSource source;
        if (group != null) {
            source = new GroupRecordSource(client, config, group, partitions, position, out);
        } else if (startOffsets.isEmpty()) {
            source =
                    isWholeTopic
                            ? PartitionRecordSource.ofAll(client, config, topic, position)
                            : PartitionRecordSource.of(client, config, selected, position);
        } else {
            startOffsets.keySet().retainAll(selected);
            var reader = client.reader(config);
            if (isWholeTopic) {
                // For the partitions that the topic gets: the others begin at their offsets.
                reader.assign(topic, StartPosition.LATEST);
            }
            source = new StartOffsetRecordSource(new PartitionRecordSource(reader), startOffsets);
        }
        activeSource = source;
        RecordPrintLoop.Formatter formatter =
                isJsonOutput() ? RecordJsonFormatter::write : lineFormat::write;
        var loop =
                new RecordPrintLoop(
                        source, out, formatter, maxRecords, endOffsets, new ProgressLine(err()));
        var ended = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(loop, ended), "stop-consuming"));
        try (source) {
            loop.run();
        } catch (ClientException.CorruptBatch e) {
            throw corruptBatchFailure(e, group);
        } finally {
            try {
                out.flush();
                reportSkipped(source.skippedBatches());
            } finally {
                ended.countDown();
            }
        }
    }

    private static CommandFailedException corruptBatchFailure(
            ClientException.CorruptBatch corrupt, @Nullable String group) {
        var partition = corrupt.partition();
        var cause =
                "%s: the batch at offset %d is damaged: %s (%s)"
                        .formatted(partition, corrupt.offset(), corrupt.detail(), corrupt.reason());
        if (corrupt.nextOffset().isEmpty()) {
            return new CommandFailedException(
                    cause + ": look at the disk with 'weir log verify'", corrupt);
        }
        long next = corrupt.nextOffset().getAsLong();
        var remedy = cause + ": --skip-corrupt goes on at " + next + " without its records";
        return new CommandFailedException(
                group == null
                        ? remedy
                        : remedy
                                + ", and so does 'weir group reset-offsets %s --topic %s:%d --to-offset %d'"
                                        .formatted(
                                                group,
                                                partition.topic(),
                                                partition.partition(),
                                                next),
                corrupt);
    }

    private void reportSkipped(long batches) {
        if (batches > 0) {
            err().println("left out " + batches + " damaged batch(es): their records are missing");
            err().flush();
        }
    }

    /// Ctrl-C: the records that were read are written still, and a group hears of them.
    private static void stop(RecordPrintLoop loop, CountDownLatch ended) {
        loop.stop();
        try {
            var _ = ended.await(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    Optional<WaitReporter.Cause> waitingFor() {
        var source = activeSource;
        return source == null ? Optional.empty() : source.waitingFor();
    }

    @Override
    String topicName() {
        return topic;
    }

    private StartPosition position() {
        var chosen = start;
        if (chosen == null) {
            // A group is to miss nothing, like a consumer of any other client.
            return group() == null ? StartPosition.LATEST : StartPosition.EARLIEST;
        }
        if (chosen.offset != null) {
            return StartPosition.at(chosen.offset);
        }
        if (chosen.timestamp != null) {
            return StartPosition.atTimestamp(
                    TimestampParser.parse(
                            "--timestamp", chosen.timestamp, System.currentTimeMillis()));
        }
        return chosen.fromBeginning && !chosen.fromLatest
                ? StartPosition.EARLIEST
                : StartPosition.LATEST;
    }

    private @Nullable String group() {
        return selection == null ? null : selection.group;
    }

    /// The first offset wanted of each partition; empty if that is for others to find out.
    private Map<TopicPartition, Long> startOffsets(
            WeirClient client, List<TopicPartition> partitions, StartPosition position) {
        if (!(position instanceof StartPosition.AtOffset(var offset))) {
            return Map.of();
        }
        var group = group();
        if (group == null) {
            try (var reader = client.reader(ReaderConfig.DEFAULT)) {
                return StartOffsetRecordSource.startOffsets(reader, partitions, offset);
            }
        }
        if (offset < 0) {
            throw new CommandFailedException(
                    "--offset %d counts from the end, which a group remembers no place by: 'weir group reset-offsets %s --topic %s --to-latest', and then --shift-by %d"
                            .formatted(offset, group, topic, offset));
        }
        return Map.of();
    }

    /// High watermarks of the partitions that have records from the start position to there. Where
    /// a group begins only its coordinator knows: then of all that have records.
    private Map<TopicPartition, Long> pendingEndOffsets(
            WeirClient client,
            List<TopicPartition> partitions,
            StartPosition position,
            Map<TopicPartition, Long> startOffsets) {
        var from = group() == null ? position : StartPosition.EARLIEST;
        var endOffsets = new HashMap<TopicPartition, Long>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            for (var each : partitions) {
                var startOffset = startOffsets.get(each);
                var first = startOffset == null ? reader.offsetFor(each, from) : startOffset;
                var end = reader.offsetFor(each, StartPosition.LATEST);
                if (first < end) {
                    endOffsets.put(each, end);
                }
            }
        }
        return endOffsets;
    }
}
