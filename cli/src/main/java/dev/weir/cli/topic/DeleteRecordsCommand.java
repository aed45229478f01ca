// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.cli.argument.OffsetConverter;
import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.argument.TimestampParser;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.AdminResults;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;

/// The `weir topic delete-records` command, which deletes the records before an offset or timestamp
/// by advancing the log start offset.
@Command(
        name = "delete-records",
        description = {
            "Deletes the oldest records of a topic. This cannot be undone.",
            "The records are unreadable when the command returns. A segment file is removed shortly"
                    + " after all of its records have been deleted.",
            "Shows the new log start offset and the number of deleted records for each partition."
                    + " On a terminal, it shows them first, and asks."
        },
        footer = {
            "",
            "Examples:",
            "  weir topic delete-records orders --partition 0 --before 1200",
            "  weir topic delete-records orders --before-timestamp -30d --dry-run",
            "  weir topic delete-records orders --before-timestamp 2026-01-31T12:00Z",
            "  weir topic delete-records orders --before -1"
        })
final class DeleteRecordsCommand extends ClientCommand {

    @Parameters(paramLabel = "TOPIC")
    private String topic = "";

    @ArgGroup(multiplicity = "1")
    private BeforeOptions before = new BeforeOptions();

    @Option(
            names = "--partition",
            paramLabel = "P",
            description = "Delete only from this partition. Default: all.")
    private @Nullable Integer partition;

    @Mixin private DeletionOptions options = new DeletionOptions();

    /// The mutually exclusive options that select the first record to keep.
    static final class BeforeOptions {
        @Option(
                names = "--before",
                converter = OffsetConverter.OrEnd.class,
                paramLabel = "OFFSET",
                description =
                        "Delete the records below this offset. -1 deletes all committed records.")
        private long offset = -1;

        @Option(
                names = "--before-timestamp",
                paramLabel = "T",
                description =
                        "Delete the records before the first one at or after T: "
                                + TimestampParser.SYNTAX_HELP)
        private @Nullable String timestamp;

        private StartPosition position() {
            if (timestamp != null) {
                return StartPosition.atTimestamp(
                        TimestampParser.parse(
                                "--before-timestamp", timestamp, System.currentTimeMillis()));
            }
            return StartPosition.at(offset);
        }
    }

    /// A completed or previewed deletion, with the first offset that remains.
    ///
    /// @param records the number of offsets, which for a compacted topic may exceed the number of
    ///   records; empty if an older node has not reported it
    private record Deletion(TopicPartition partition, long logStartOffset, OptionalLong records) {}

    @Override
    protected String topicName() {
        return topic;
    }

    @Override
    protected String missingTopicHint(String name) {
        return TOPIC_LIST_HINT;
    }

    @Override
    protected void run(WeirClient client) {
        var position = before.position();
        var admin = client.admin();
        var partitions = PartitionArgumentResolver.partitions(client, topic, partition);
        var logs = new HashMap<Integer, PartitionDescription>();
        var shown = admin.describeTopic(topic).getTopic();
        shown.getPartitionsList().forEach(log -> logs.put(log.getPartition(), log));
        if (options.isDryRun()) {
            report(preview(client, partitions, position, logs));
            err().println("dry run: nothing was deleted");
            return;
        }
        var positions = new LinkedHashMap<Integer, StartPosition>();
        partitions.forEach(each -> positions.put(each.partition(), position));
        if (options.mustAsk()) {
            var confirmed = confirm(client, partitions, position, logs);
            if (!(position instanceof StartPosition.AtOffset(var offset) && offset >= 0)) {
                // The records that arrive while the command waits for the response are kept.
                confirmed.forEach(
                        each ->
                                positions.put(
                                        each.partition().partition(),
                                        StartPosition.at(each.logStartOffset())));
            }
        }
        var results = admin.deleteRecords(shown, positions).getPartitionsList();
        var deleted =
                results.stream()
                        .filter(result -> AdminResults.failure(result) == null)
                        .map(
                                result ->
                                        new Deletion(
                                                AdminResults.topicPartition(result),
                                                result.getLogStartOffset(),
                                                result.hasDeletedRecords()
                                                        ? OptionalLong.of(
                                                                result.getDeletedRecords())
                                                        : OptionalLong.empty()))
                        .toList();
        report(deleted);
        results.stream()
                .map(AdminResults::failure)
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(
                        failure -> {
                            throw new CommandFailedException(
                                    "%s (%s): nothing was deleted in %d of %d partition(s)"
                                            .formatted(
                                                    failure.getMessage(),
                                                    failure.reason(),
                                                    results.size() - deleted.size(),
                                                    results.size()),
                                    failure);
                        });
    }

    /// Shows the effect on the terminal and asks for confirmation.
    ///
    /// @return the confirmed deletions of the partitions whose leaders responded
    private List<Deletion> confirm(
            WeirClient client,
            List<TopicPartition> partitions,
            StartPosition position,
            Map<Integer, PartitionDescription> logs) {
        var available =
                partitions.stream()
                        .filter(
                                each -> {
                                    var log = logs.get(each.partition());
                                    return log != null && log.hasHighWatermark();
                                })
                        .toList();
        var planned = preview(client, available, position, logs);
        table(planned, "RECORDS TO DELETE").print(err());
        if (available.size() < partitions.size()) {
            err().printf(
                            "%d partition(s) have no responding leader; any of their records may be"
                                    + " deleted.%n",
                            partitions.size() - available.size());
        }
        ConfirmationOptions.ask(this);
        return planned;
    }

    private static List<Deletion> preview(
            WeirClient client,
            List<TopicPartition> partitions,
            StartPosition position,
            Map<Integer, PartitionDescription> logs) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            return partitions.stream()
                    .map(
                            each -> {
                                // The lookup fails while the metadata lacks uploaded records, which
                                // an operator may want to delete.
                                var log = logs.get(each.partition());
                                var start =
                                        log != null && log.hasLogStartOffset()
                                                ? log.getLogStartOffset()
                                                : reader.offsetFor(each, StartPosition.EARLIEST);
                                var end = reader.offsetFor(each, StartPosition.LATEST);
                                var offset =
                                        switch (position) {
                                            case StartPosition.AtOffset(var at) when at < 0 -> end;
                                            case StartPosition.AtOffset(var at) -> at;
                                            default -> reader.offsetFor(each, position);
                                        };
                                long newStart = Math.clamp(offset, start, end);
                                return new Deletion(
                                        each, newStart, OptionalLong.of(newStart - start));
                            })
                    .toList();
        }
    }

    private void report(List<Deletion> deleted) {
        if (isJsonOutput()) {
            var each = deleted.stream().map(DeleteRecordsCommand::json).toList();
            out().println(
                            JsonBuilder.object()
                                    .put("topic", topic)
                                    .put("dryRun", options.isDryRun())
                                    .put("partitions", each));
            return;
        }
        table(deleted, "RECORDS DELETED").print(out());
    }

    private static TextTable table(List<Deletion> deleted, String countTitle) {
        var table = new TextTable("PARTITION", "LOG START", countTitle);
        deleted.forEach(
                result ->
                        table.add(
                                result.partition().partition(),
                                result.logStartOffset(),
                                result.records()));
        return table;
    }

    private static JsonBuilder json(Deletion deleted) {
        var records = deleted.records();
        return JsonBuilder.object()
                .put("partition", deleted.partition().partition())
                .put("logStartOffset", deleted.logStartOffset())
                .put("records", records.isPresent() ? records.getAsLong() : null);
    }
}
