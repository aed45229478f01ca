// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.api.v1.RecordFilter;
import dev.weir.cli.argument.FilterOptions;
import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.argument.TimestampParser;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProgressLine;
import dev.weir.cli.output.RecordJsonFormatter;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.IsolationLevel;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.text.DisplayText;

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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// The `weir consume` command, which writes a topic's records, and nothing else, to standard
/// output.
@Command(
        name = "consume",
        description = {
            "Writes a topic's records to standard output in the given --format, and keeps waiting"
                    + " for new records until Ctrl-C.",
            "By default it starts at the end of the topic.",
            "With --group it resumes from the group's committed offsets, or from the earliest"
                + " offset for a new group. It shares the partitions with the other members and"
                + " commits the records that it has written. It applies the group's filter, which"
                + " 'weir group config' sets."
        },
        footer = {
            "",
            "Examples:",
            "  weir consume orders --from-beginning --until-end > orders.txt",
            "  weir consume orders --partition 0 --offset 42 --max-records 1",
            "  weir consume orders --offset -10 --until-end",
            "  weir consume orders --from-beginning --until-end --filter 'value.total > 100'",
            "  weir consume orders --group billing",
            "  weir consume orders --from-beginning --isolation-level read_uncommitted",
            "  weir consume orders --timestamp -1h --format '%%p %%o %%t" + " %%k=%%v\\n" + "'",
            "",
            "Fields of --format: %%k key, %%v value, %%o offset, %%p partition, %%t timestamp (ms),"
                    + " %%h headers;",
            "escapes: \\n \\t \\r \\0 \\\\ \\xHH, and %%%% for a percent sign.",
            "On a terminal, the control characters of a record are shown as escapes."
        })
public final class ConsumeCommand extends ClientCommand {

    private static final int BUFFER_BYTES = 256 * 1024;

    /// How long shutdown waits for the written records to be committed.
    private static final long STOP_TIMEOUT_SECONDS = 5;

    @Parameters(paramLabel = "TOPIC")
    private String topic = "";

    @ArgGroup private @Nullable StartOptions start;

    @ArgGroup private @Nullable PartitionSelection selection;

    @ArgGroup private FilterOptions filterOptions = new FilterOptions();

    @Option(
            names = "--max-records",
            paramLabel = "N",
            description = "Exit after this many records.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = "--until-end",
            description =
                    "Exit at the high watermark that each partition had when the command started."
                            + " Waits for the transactions that are open below it.")
    private boolean untilEnd;

    @Option(
            names = "--isolation-level",
            paramLabel = "LEVEL",
            description =
                    "read_committed (default) leaves out the records of aborted transactions and"
                            + " waits for open ones. read_uncommitted writes all records.")
    private String isolationLevel = "read_committed";

    @Option(
            names = "--skip-corrupt",
            description =
                    "Skip corrupt batches instead of failing. Their records are not written, and a"
                            + " group moves past them.")
    private boolean skipCorrupt;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            defaultValue = "%v\\n",
            description = "The output format of each record. Default: ${DEFAULT-VALUE}")
    private String format = "%v\\n";

    @Option(names = "--decode", description = OutputDecoder.DESCRIPTION)
    private boolean decodes;

    private final FilterCompiler filters;
    private volatile @Nullable RecordPrintLoop activeLoop;

    public ConsumeCommand(FilterCompiler filters) {
        this.filters = filters;
    }

    /// The mutually exclusive options that select partitions.
    static final class PartitionSelection {
        @Option(
                names = "--partition",
                paramLabel = "P",
                description = "Consume only this partition. Default: all.")
        private @Nullable Integer partition;

        @Option(
                names = "--group",
                paramLabel = "G",
                description =
                        "Consume as a member of this consumer group. --from-beginning,"
                                + " --from-latest, --offset and --timestamp then apply only to"
                                + " partitions without a committed offset.")
        private @Nullable String group;
    }

    /// The mutually exclusive options that select the start position.
    static final class StartOptions {
        @Option(
                names = "--from-beginning",
                description = "Start at the earliest offset. This is the default with --group.")
        private boolean fromBeginning;

        @Option(
                names = "--from-latest",
                description =
                        "Start at the end and consume only new records. This is the default without"
                                + " --group.")
        private boolean fromLatest;

        @Option(
                names = "--offset",
                paramLabel = "N",
                description =
                        "Start at this offset in each partition. With -N, start with the last N"
                                + " records of each.")
        private @Nullable Long offset;

        @Option(
                names = "--timestamp",
                paramLabel = "T",
                description =
                        "Start at the first record of each partition at or after T: "
                                + TimestampParser.SYNTAX_HELP)
        private @Nullable String timestamp;
    }

    @Override
    protected void run(WeirClient client) throws IOException {
        try {
            consume(client, filterOptions.toProto());
        } catch (ClientException.Rejected e) {
            var group = group();
            var loop = activeLoop;
            if (group == null
                    || loop == null
                    || !e.reason().equals(ErrorReasons.GROUP_FILTER_MISMATCH)) {
                throw e;
            }
            if (filterOptions.isSet() || loop.hasWritten()) {
                throw new CommandFailedException(
                        "the filter of group %s has changed: run the command again"
                                .formatted(group),
                        e);
            }
            // The filter is looked up only now, so that other groups need no DESCRIBE_CONFIGS.
            consume(client, storedFilter(client, group));
        }
    }

    private static RecordFilter storedFilter(WeirClient client, String group) {
        var filter = RecordFilter.newBuilder();
        for (var config :
                client.admin().describeConfigs(new ConfigResource.Group(group)).getConfigsList()) {
            if (config.getName().equals(GroupConfigKeys.FILTER.name())
                    && !config.getValue().isBlank()) {
                filter.setExpression(config.getValue());
            }
        }
        return filter.build();
    }

    /// A member must not commit past records that its group expects. This check fails before the
    /// member joins, and names the command that changes the group's filter.
    private static void requireStoredFilter(WeirClient client, String group, RecordFilter filter) {
        if (!filter.equals(storedFilter(client, group))) {
            var expression = filter.hasExpression() ? filter.getExpression() : "EXPRESSION";
            throw new CommandFailedException(
                    "group %s does not have this filter, and all its members must use the same expression: omit the option, or run: %s"
                            .formatted(
                                    group,
                                    DisplayText.command(
                                            "weir group config",
                                            group,
                                            DisplayText.option(
                                                    "--config", "filter=" + expression))));
        }
    }

    private void consume(WeirClient client, RecordFilter filter) throws IOException {
        var position = position();
        var config = readerConfig();
        var lineFormat = RecordLineFormatter.parse(format);
        if (maxRecords < 1) {
            throw new CommandFailedException("--max-records " + maxRecords + ": use 1 or more");
        }
        var group = group();
        if (group != null && group.isBlank()) {
            throw new CommandFailedException(
                    "--group is empty: specify a new group name, or one from 'weir group list'");
        }
        boolean isUnfiltered = filter.getModeCase() == RecordFilter.ModeCase.MODE_NOT_SET;
        var outputFilter =
                new OutputFilter(
                        isUnfiltered
                                ? FilterCompiler.Compiled.MATCH_ALL
                                : filters.compile(filter, group != null),
                        client,
                        group == null ? null : topic,
                        err());
        if (group != null && filterOptions.isSet()) {
            requireStoredFilter(client, group, filter);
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

        var selected = endOffsets == null ? partitions : endOffsets.keySet();
        // Following a whole topic includes partitions that are added later.
        boolean isWholeTopic =
                endOffsets == null && (selection == null || selection.partition == null);
        ConsumeRecordSource source;
        if (group != null) {
            source =
                    new GroupRecordSource(
                            client,
                            config,
                            group,
                            filter.getExpression(),
                            partitions,
                            position,
                            out);
        } else if (startOffsets.isEmpty()) {
            source =
                    isWholeTopic
                            ? PartitionRecordSource.ofAll(client, config, topic, position)
                            : PartitionRecordSource.of(client, config, selected, position);
        } else {
            startOffsets.keySet().retainAll(selected);
            var reader = client.reader(config);
            if (isWholeTopic) {
                // This applies to partitions added later. The existing ones start at their own
                // offsets.
                reader.assign(topic, StartPosition.LATEST);
            }
            source = new StartOffsetRecordSource(new PartitionRecordSource(reader), startOffsets);
        }

        RecordPrintLoop.Formatter formatter =
                isJsonOutput() ? RecordJsonFormatter::write : lineFormat::write;
        var loop =
                new RecordPrintLoop(
                        source,
                        outputFilter,
                        new OutputDecoder(client, decodes, err()),
                        out,
                        formatter,
                        maxRecords,
                        endOffsets,
                        new ProgressLine(err()),
                        new OpenTransactionWatcher(client.admin()));
        activeLoop = loop;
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
                outputFilter.printCounts();
            } finally {
                ended.countDown();
            }
        }
    }

    private static CommandFailedException corruptBatchFailure(
            ClientException.CorruptBatch corrupt, @Nullable String group) {
        var partition = corrupt.partition();
        var cause =
                "%s: the batch at offset %d is corrupt: %s (%s)"
                        .formatted(partition, corrupt.offset(), corrupt.detail(), corrupt.reason());
        if (corrupt.nextOffset().isEmpty()) {
            return new CommandFailedException(
                    cause + ": check the files with 'weir log verify'", corrupt);
        }
        long next = corrupt.nextOffset().getAsLong();
        var remedy = cause + ": --skip-corrupt skips its records and resumes at offset " + next;
        return new CommandFailedException(
                group == null
                        ? remedy
                        : remedy
                                + ", and so does: "
                                + DisplayText.command(
                                        "weir group reset-offsets",
                                        group,
                                        DisplayText.option("--topic", partition.topic())
                                                + ":"
                                                + partition.partition(),
                                        "--to-offset " + next),
                corrupt);
    }

    private void reportSkipped(long batches) {
        if (batches > 0) {
            err().println(
                            "skipped "
                                    + batches
                                    + " corrupt batch(es): their records are missing from the"
                                    + " output");
            err().flush();
        }
    }

    /// Handles Ctrl-C: waits for the records already read to be written and, in a group, committed.
    private static void stop(RecordPrintLoop loop, CountDownLatch ended) {
        loop.stop();
        try {
            var _ = ended.await(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    protected Optional<WaitReasonPrinter.Cause> waitingFor() {
        var loop = activeLoop;
        return loop == null ? Optional.empty() : loop.waitingFor();
    }

    @Override
    protected String topicName() {
        return topic;
    }

    private ReaderConfig readerConfig() {
        var level =
                switch (isolationLevel.toLowerCase(Locale.ROOT).replace('-', '_')) {
                    case "read_committed" -> IsolationLevel.READ_COMMITTED;
                    case "read_uncommitted" -> IsolationLevel.READ_UNCOMMITTED;
                    default ->
                            throw new CommandFailedException(
                                    "--isolation-level "
                                            + isolationLevel
                                            + ": use read_committed or read_uncommitted");
                };
        return ReaderConfig.DEFAULT.withSkipCorrupt(skipCorrupt).withIsolationLevel(level);
    }

    private StartPosition position() {
        var chosen = start;
        if (chosen == null) {
            // A group must not miss records, consistent with the client's default for consumers.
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

    /// Returns the start offset of each partition for `--offset` without a group, otherwise an
    /// empty map.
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
                    "--offset %d is relative to the end, which is not supported with --group; run this command, and then run it with --shift-by %d instead of --to-latest: %s"
                            .formatted(
                                    offset,
                                    offset,
                                    DisplayText.command(
                                            "weir group reset-offsets",
                                            group,
                                            DisplayText.option("--topic", topic),
                                            "--to-latest")));
        }
        return Map.of();
    }

    /// Returns the high watermarks of the partitions that have records after the start position.
    /// Only the coordinator knows where a group starts, so for a group this includes every
    /// non-empty partition, and those whose records were all removed before the group read them.
    private Map<TopicPartition, Long> pendingEndOffsets(
            WeirClient client,
            List<TopicPartition> partitions,
            StartPosition position,
            Map<TopicPartition, Long> startOffsets) {
        var from = group() == null ? position : StartPosition.EARLIEST;
        var endOffsets = new HashMap<TopicPartition, Long>();
        var emptied = new HashMap<TopicPartition, Long>();
        try (var reader = client.reader(readerConfig())) {
            for (var each : partitions) {
                var startOffset = startOffsets.get(each);
                var first = startOffset == null ? reader.offsetFor(each, from) : startOffset;
                var end = reader.endOffset(each);
                if (first < end) {
                    endOffsets.put(each, end);
                } else if (end > 0) {
                    emptied.put(each, end);
                }
            }
        }
        var group = group();
        if (group != null && !emptied.isEmpty()) {
            var committed =
                    AdminResults.offsets(client.admin().listGroupOffsets(group, emptied.keySet()));
            emptied.forEach(
                    (partition, end) -> {
                        if (committed.getOrDefault(partition, end) < end) {
                            endOffsets.put(partition, end);
                        }
                    });
        }
        return endOffsets;
    }
}
