// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.cli.argument.OffsetResetTarget;
import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.copy.ShareGroupOffsets;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Collectors;

/// The `weir queue reset-offsets` command, which restarts a share group at other offsets.
@Command(
        name = "reset-offsets",
        description = {
            "Restarts a share group at other offsets, or creates it. Stop its workers first.",
            "Records below a new offset are skipped. All others are delivered, even accepted ones."
        },
        footer = {
            "",
            "Examples:",
            "  weir queue reset-offsets shipping --topic orders --to-earliest --dry-run",
            "  weir queue reset-offsets shipping --topic orders:0,2 --to-latest"
        })
final class QueueResetCommand extends AbstractQueueCommand {
    @Option(
            names = "--topic",
            paramLabel = "TOPIC[:P[,P..]]",
            required = true,
            description =
                    "The topic to reset, optionally limited to some partitions. May be repeated.")
    private List<String> topics = List.of();

    @ArgGroup(multiplicity = "1")
    @SuppressWarnings("NullAway.Init") // set by picocli
    private OffsetResetTarget target;

    @Option(names = "--dry-run", description = "Show the new offsets, and change nothing.")
    private boolean isDryRun;

    /// The change of one partition. `oldOffset` is null if the group has not started there.
    private record Reset(TopicPartition partition, @Nullable Long oldOffset, long newOffset) {}

    @Override
    protected void run(WeirClient client) {
        var resets = plan(client);
        if (!isDryRun) {
            var offsets =
                    resets.stream().collect(Collectors.toMap(Reset::partition, Reset::newOffset));
            client.admin().shareGroups().resetShareOffsets(group(), offsets);
        }
        print(resets);
        if (isDryRun) {
            err().println("dry run: nothing was changed");
        }
    }

    private List<Reset> plan(WeirClient client) {
        var position = target.position();
        var partitions = new LinkedHashSet<>(PartitionArgumentResolver.partitions(client, topics));
        var current = new ShareGroupOffsets(client.admin()).started(group());
        var resets = new ArrayList<Reset>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            for (var partition : partitions) {
                var old = current.get(partition);
                resets.add(new Reset(partition, old, newOffset(reader, partition, position, old)));
            }
        }
        return resets;
    }

    private long newOffset(
            Reader reader, TopicPartition partition, StartPosition position, @Nullable Long old) {
        long start = reader.offsetFor(partition, StartPosition.EARLIEST);
        long end = reader.endOffset(partition);
        var shift = target.shift();
        if (shift != null) {
            long from = old == null ? start : old;
            return from + Math.clamp(shift.longValue(), start - from, end - from);
        }
        return position instanceof StartPosition.AtOffset(long offset)
                ? Math.clamp(offset, start, end)
                : reader.offsetFor(partition, position);
    }

    private void print(List<Reset> resets) {
        if (isJsonOutput()) {
            var json = JsonBuilder.object().put("group", group()).put("dryRun", isDryRun);
            json.put("partitions", resets.stream().map(QueueResetCommand::json).toList());
            out().println(json);
            return;
        }
        var table = new TextTable("TOPIC", "PARTITION", "OLD OFFSET", "NEW OFFSET");
        for (var reset : resets) {
            var old = reset.oldOffset();
            table.add(
                    reset.partition().topic(),
                    reset.partition().partition(),
                    old == null ? "" : old,
                    reset.newOffset());
        }
        table.print(out());
    }

    private static JsonBuilder json(Reset reset) {
        return JsonBuilder.object()
                .put("topic", reset.partition().topic())
                .put("partition", reset.partition().partition())
                .put("oldOffset", reset.oldOffset())
                .put("newOffset", reset.newOffset());
    }
}
