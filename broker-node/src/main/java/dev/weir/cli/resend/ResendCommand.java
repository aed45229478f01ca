// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.resend;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.RecordSearchFilter;
import dev.weir.broker.service.resend.RecordResender;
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
            "  weir topic resend orders-dlq orders --filter timeout --dry-run",
            "  weir topic resend orders-dlq orders --partition 0 --from 1200"
        })
public final class ResendCommand extends ClientCommand {

    private static final int MAX_LISTED_OFFSETS = 20;

    @Parameters(index = "0", paramLabel = "SOURCE")
    private String source = "";

    @Parameters(index = "1", paramLabel = "TARGET")
    private String target = "";

    @Option(
            names = "--filter",
            paramLabel = "FILTER",
            description =
                    "Words, a /regular expression/ or a comparison such as 'value.total > 100', as"
                            + " in the console. Default: all records.")
    private String filter = "";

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
            names = "--before-timestamp",
            paramLabel = "T",
            description =
                    "Stop before the first record at or after T: " + TimestampParser.SYNTAX_HELP)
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
        long skipped;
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
        List<Task> tasks;
        try (var resender = new RecordResender(client)) {
            var parsed = RecordSearchFilter.of(filter);
            RecordResender.checkTarget(source, target);
            isCheckingTarget = true;
            var _ = client.admin().partitionsFor(target);
            isCheckingTarget = false;
            tasks = plan(client);
            tasks.forEach(task -> send(resender, parsed, task));
        } catch (ApiException e) {
            throw new CommandFailedException(e.error().message());
        }
        report(tasks);
        var problems = tasks.stream().flatMap(task -> problems(task).stream()).toList();
        problems.forEach(err()::println);
        if (!problems.isEmpty()) {
            throw new CommandFailedException("not all records of " + source + " were processed");
        }
        if (dryRun) {
            err().println("dry run: nothing was sent");
        }
    }

    /// Determines all offset ranges up front, so that records that come back to the source topic
    /// are not sent again.
    private List<Task> plan(WeirClient client) {
        var end =
                beforeTimestamp == null
                        ? StartPosition.LATEST
                        : StartPosition.atTimestamp(
                                TimestampParser.parse(
                                        "--before-timestamp",
                                        beforeTimestamp,
                                        System.currentTimeMillis()));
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
                    task.nextOffset =
                            Math.max(
                                    fromOffset,
                                    reader.offsetFor(task.source, StartPosition.EARLIEST));
                    task.endOffset = Math.min(beforeOffset, reader.offsetFor(task.source, end));
                } catch (ClientException e) {
                    task.failure = e.getMessage();
                }
            }
        }
        return tasks;
    }

    private void send(RecordResender resender, RecordSearchFilter parsed, Task task) {
        while (task.failure == null && task.nextOffset < task.endOffset) {
            var result =
                    resender.step(
                            new RecordResender.Request(
                                    task.source,
                                    task.nextOffset,
                                    task.endOffset,
                                    parsed,
                                    dryRun ? null : target));
            task.nextOffset = result.nextOffset();
            task.matched += result.matched();
            task.sent += result.sent();
            task.skipped += result.skipped();
            task.failedOffsets = result.failedOffsets();
            task.failure = result.failure().orElse(null);
        }
    }

    private static List<String> problems(Task task) {
        var problems = new ArrayList<String>();
        var name = "partition " + task.source.partition();
        if (task.skipped > 0) {
            problems.add(
                    name
                            + ": "
                            + task.skipped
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
                .put("skipped", task.skipped)
                .put("nextOffset", task.nextOffset)
                .put("failedOffsets", task.failedOffsets)
                .put("failure", task.failure);
    }
}
