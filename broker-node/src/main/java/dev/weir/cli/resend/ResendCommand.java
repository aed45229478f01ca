// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.resend;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.FilterCounts;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.fetch.wire.FilterProtos;
import dev.weir.broker.service.resend.RecordResender;
import dev.weir.cli.argument.FilterOptions;
import dev.weir.cli.argument.OffsetConverter;
import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.argument.TimestampParser;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.ClientException;
import dev.weir.client.IsolationLevel;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The `weir topic resend` command, which copies the records that match a filter to another topic,
/// for example to replay a dead-letter topic.
@Command(
        name = "resend",
        description = {
            "Sends the records of a topic that match a filter to another topic.",
            "Keys, values and headers are copied unchanged, in the order of each partition, with"
                    + " new timestamps. The key selects the target partition. The source is not"
                    + " changed.",
            "A partition stops at its first failure; the others continue."
        },
        footer = {
            "",
            "Examples:",
            "  weir topic resend orders-dlq orders --words timeout --dry-run",
            "  weir topic resend orders-dlq orders --partition 0 --from 1200"
        })
public final class ResendCommand extends ClientCommand {

    private static final int MAX_LISTED_OFFSETS = 20;

    @Parameters(index = "0", paramLabel = "SOURCE")
    private String source = "";

    @Parameters(index = "1", paramLabel = "TARGET")
    private String target = "";

    @ArgGroup private FilterOptions filter = new FilterOptions();

    @Option(
            names = "--partition",
            paramLabel = "P",
            description = "Read only this source partition. Default: all.")
    private @Nullable Integer partition;

    @Option(
            names = "--from",
            converter = OffsetConverter.class,
            paramLabel = "OFFSET",
            description = "Start at this offset. Default: the earliest.")
    private long fromOffset;

    @Option(
            names = "--before",
            converter = OffsetConverter.class,
            paramLabel = "OFFSET",
            description = "Stop before this offset. Default: the end when the command starts.")
    private long beforeOffset = Long.MAX_VALUE;

    @Option(
            names = "--from-timestamp",
            paramLabel = "T",
            description =
                    "Select the records with a timestamp at or after T: "
                            + TimestampParser.SYNTAX_HELP)
    private @Nullable String fromTimestamp;

    @Option(
            names = "--before-timestamp",
            paramLabel = "T",
            description = "Select the records with a timestamp before T.")
    private @Nullable String beforeTimestamp;

    @Option(names = "--dry-run", description = "Count the matching records, and send nothing.")
    private boolean dryRun;

    /// Whether an unknown-topic error refers to the target rather than the source.
    private boolean isCheckingTarget;

    /// The offset range and counters of one source partition.
    private static final class Task {
        final TopicPartition source;
        long nextOffset;
        long endOffset;
        long matched;
        long sent;
        FilterCounts counts = FilterCounts.ZERO;
        List<Long> failedOffsets = List.of();
        @Nullable String failure;

        Task(TopicPartition source) {
            this.source = source;
        }
    }

    @Override
    protected String topicName() {
        return isCheckingTarget ? target : source;
    }

    @Override
    protected String missingTopicHint(String name) {
        return TOPIC_LIST_HINT;
    }

    @Override
    protected void run(WeirClient client) {
        if (beforeOffset < fromOffset) {
            throw new CommandFailedException(
                    "--before is %d: use an offset of %d or more"
                            .formatted(beforeOffset, fromOffset));
        }
        var times = timeRange();
        List<Task> tasks;
        try (var resender = new RecordResender(client)) {
            var parsed = RecordMatcher.compile(FilterProtos.fromProto(filter.toProto()));
            RecordResender.checkTarget(source, target);
            isCheckingTarget = true;
            var _ = client.admin().partitionsFor(target);
            isCheckingTarget = false;
            tasks = plan(client, times);
            tasks.forEach(task -> send(resender, times, parsed, task));
        } catch (ApiException e) {
            throw new CommandFailedException(e.error().message());
        }
        report(tasks);
        tasks.forEach(this::reportUnevaluated);
        var problems = tasks.stream().flatMap(task -> problems(task).stream()).toList();
        problems.forEach(err()::println);
        if (!problems.isEmpty()) {
            throw new CommandFailedException("not all records of " + source + " were processed");
        }
        if (dryRun) {
            err().println("dry run: nothing was sent");
        }
    }

    private TimeRange timeRange() {
        long nowMs = System.currentTimeMillis();
        long sinceMs =
                fromTimestamp == null
                        ? Long.MIN_VALUE
                        : TimestampParser.parse("--from-timestamp", fromTimestamp, nowMs);
        long untilMs =
                beforeTimestamp == null
                        ? Long.MAX_VALUE
                        : TimestampParser.parse("--before-timestamp", beforeTimestamp, nowMs) - 1;
        if (untilMs < sinceMs) {
            throw new CommandFailedException(
                    "--before-timestamp is %s: use a time after %s"
                            .formatted(beforeTimestamp, fromTimestamp));
        }
        return new TimeRange(sinceMs, untilMs);
    }

    /// Determines all offset ranges up front, so that records that come back to the source topic
    /// are not sent again.
    private List<Task> plan(WeirClient client, TimeRange times) {
        var start =
                times.sinceMs() > 0
                        ? StartPosition.atTimestamp(times.sinceMs())
                        : StartPosition.EARLIEST;
        var tasks =
                PartitionArgumentResolver.partitions(client, source, partition).stream()
                        .map(Task::new)
                        .toList();
        // The ranges extend to the high watermark, because committed records can lie behind an open
        // transaction. The resender reads only committed records, and waits for that transaction.
        var config = ReaderConfig.DEFAULT.withIsolationLevel(IsolationLevel.READ_UNCOMMITTED);
        try (var reader = client.reader(config)) {
            for (var task : tasks) {
                try {
                    task.nextOffset = Math.max(fromOffset, reader.offsetFor(task.source, start));
                    task.endOffset =
                            Math.min(
                                    beforeOffset,
                                    reader.offsetFor(task.source, StartPosition.LATEST));
                } catch (ClientException e) {
                    task.failure = e.getMessage();
                }
            }
        }
        return tasks;
    }

    private void send(RecordResender resender, TimeRange times, RecordMatcher parsed, Task task) {
        while (task.failure == null && task.nextOffset < task.endOffset) {
            var result =
                    resender.step(
                            new RecordResender.Request(
                                    task.source,
                                    task.nextOffset,
                                    task.endOffset,
                                    times,
                                    parsed,
                                    dryRun ? null : target));
            task.nextOffset = result.nextOffset();
            task.matched += result.matched();
            task.sent += result.sent();
            task.counts = task.counts.plus(result.counts());
            task.failedOffsets = result.failedOffsets();
            task.failure = result.failure().orElse(null);
        }
    }

    /// A topic may mix several formats, so these records do not fail the command.
    private void reportUnevaluated(Task task) {
        var format = "partition %d: left out %d record(s) %s%n";
        int number = task.source.partition();
        if (task.counts.inapplicableRecords() > 0) {
            err().printf(
                            format,
                            number,
                            task.counts.inapplicableRecords(),
                            "in which a field of the filter is missing or has another type");
        }
        if (task.counts.undecodableRecords() > 0) {
            err().printf(
                            format,
                            number,
                            task.counts.undecodableRecords(),
                            "that the filter cannot decode as JSON or UTF-8");
        }
    }

    private static List<String> problems(Task task) {
        var problems = new ArrayList<String>();
        var name = "partition " + task.source.partition();
        if (task.counts.tooExpensiveRecords() > 0) {
            problems.add(
                    name
                            + ": "
                            + task.counts.tooExpensiveRecords()
                            + " record(s) are too large for this filter; use a simpler one");
        }
        if (task.failure == null) {
            return problems;
        }
        problems.add(name + ": " + task.failure);
        var resume = "--partition " + task.source.partition() + " --from ";
        if (task.failedOffsets.isEmpty()) {
            problems.add(name + ": to continue, run again with " + resume + task.nextOffset);
            return problems;
        }
        var listed =
                task.failedOffsets.stream()
                        .limit(MAX_LISTED_OFFSETS)
                        .map(String::valueOf)
                        .collect(Collectors.joining(", "));
        problems.add(
                "%s: %d record(s) failed, beginning with offset %s"
                        .formatted(name, task.failedOffsets.size(), listed));
        problems.add(
                "%s: to retry, run again with %s%d (later records that were sent are sent again)"
                        .formatted(name, resume, task.failedOffsets.getFirst()));
        problems.add(
                "%s: to skip the failed records, run again with %s%d"
                        .formatted(name, resume, task.nextOffset));
        return problems;
    }

    private void report(List<Task> tasks) {
        if (isJsonOutput()) {
            var partitions = tasks.stream().map(ResendCommand::json).toList();
            out().println(
                            JsonBuilder.object()
                                    .put("source", source)
                                    .put("target", target)
                                    .put("dryRun", dryRun)
                                    .put("partitions", partitions));
            return;
        }
        var table = new TextTable("PARTITION", "MATCHED", "SENT", "NEXT OFFSET");
        tasks.forEach(
                task ->
                        table.add(
                                task.source.partition(), task.matched, task.sent, task.nextOffset));
        table.print(out());
    }

    private static JsonBuilder json(Task task) {
        return JsonBuilder.object()
                .put("partition", task.source.partition())
                .put("matched", task.matched)
                .put("sent", task.sent)
                .put("inapplicableRecords", task.counts.inapplicableRecords())
                .put("undecodableRecords", task.counts.undecodableRecords())
                .put("tooExpensiveRecords", task.counts.tooExpensiveRecords())
                .put("nextOffset", task.nextOffset)
                .put("failedOffsets", task.failedOffsets)
                .put("failure", task.failure);
    }
}
