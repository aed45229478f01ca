// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.api.v1.DescribeShareGroupResponse;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import picocli.CommandLine.Command;

import java.util.List;

/// The `weir queue describe` command, which shows a share group's members and unfinished records.
@Command(
        name = "describe",
        description = {
            "Shows a share group's members, and its records in each partition.",
            "  START      All records below this offset are finished.",
            "  WAITING    Wait for a worker or for their key; - if unknown.",
            "  ACQUIRED   Are locked by a worker.",
            "  DELAYED    Wait for a retry.",
            "  ARCHIVING  Wait to be copied to the dead-letter topic.",
            "  DEAD       Were given up since the last reset.",
            "  OLDEST     The age of the oldest unfinished record."
        },
        footer = {
            "",
            "Examples:",
            "  weir queue describe shipping",
            "  weir queue describe shipping --output json"
        })
final class QueueDescribeCommand extends AbstractQueueCommand {

    @Override
    protected void run(WeirClient client) {
        var described = client.admin().shareGroups().describe(group());
        var partitions =
                described.getPartitionsList().stream().map(PartitionProgress::new).toList();
        if (isJsonOutput()) {
            var rows = partitions.stream().map(QueueDescribeCommand::json).toList();
            out().println(ProtoJsonConverter.of(described).put("partitions", rows));
        } else {
            print(described, partitions);
        }
        out().flush();
        partitions.forEach(each -> each.warnings(group()).forEach(this::warn));
        if (described.getMembersList().isEmpty()
                && partitions.stream().anyMatch(each -> each.waiting().orElse(0) > 0)) {
            warn("records are waiting, but the group has no members: start a worker");
        }
        if (described.getHasHiddenTopics()) {
            warn("the group has further topics, which this user may not describe");
        }
    }

    private void warn(String text) {
        err().println("warning: " + text);
    }

    private void print(DescribeShareGroupResponse described, List<PartitionProgress> partitions) {
        out().printf(
                        "share group %s: %d member(s), coordinator %d%n",
                        group(), described.getMembersCount(), described.getCoordinator());
        if (!described.getDeadLetterTopic().isEmpty()) {
            out().println("dead-letter topic: " + described.getDeadLetterTopic());
        }
        if (!described.getMembersList().isEmpty()) {
            memberTable(described).print(out());
        }
        if (!partitions.isEmpty()) {
            partitionTable(partitions, System.currentTimeMillis()).print(out());
        }
    }

    private static TextTable memberTable(DescribeShareGroupResponse described) {
        var table = new TextTable("MEMBER", "CLIENT", "HOST", "ACQUIRED", "TOPICS");
        for (var member : described.getMembersList()) {
            table.add(
                    member.getMemberId(),
                    member.getClientId(),
                    member.getHost(),
                    member.getAcquired(),
                    String.join(",", member.getTopicsList()));
        }
        return table;
    }

    private static TextTable partitionTable(List<PartitionProgress> partitions, long nowMs) {
        var table =
                new TextTable(
                        "TOPIC",
                        "PARTITION",
                        "START",
                        "WAITING",
                        "ACQUIRED",
                        "DELAYED",
                        "ARCHIVING",
                        "DEAD",
                        "OLDEST");
        for (var partition : partitions) {
            var state = partition.state();
            var ageMs = partition.oldestAgeMs(nowMs);
            table.add(
                    state.getTopic(),
                    state.getPartition(),
                    partition.startOffset(),
                    partition.waiting(),
                    state.getAcquired(),
                    state.getDelayed(),
                    state.getArchiving(),
                    partition.dead(),
                    ageMs.isPresent() ? DisplayText.duration(ageMs.getAsLong()) : "");
        }
        return table;
    }

    private static JsonBuilder json(PartitionProgress partition) {
        var waiting = partition.waiting();
        return ProtoJsonConverter.of(partition.state())
                .put("waiting", waiting.isPresent() ? waiting.getAsLong() : null)
                .put("dead", partition.dead())
                .put("removed", partition.removed());
    }
}
