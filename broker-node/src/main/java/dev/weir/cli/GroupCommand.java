// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.GroupDescription;
import dev.weir.client.OffsetReset;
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
import java.util.Locale;
import java.util.OptionalLong;

/// The `weir group` command group, which lists, describes, configures and deletes consumer groups
/// and resets their offsets.
@Command(
        name = "group",
        mixinStandardHelpOptions = true,
        description = "Shows, configures and deletes consumer groups, and resets their offsets.")
final class GroupCommand extends Subcommand.Group {

    @Override
    List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("list", ListGroups::new),
                new Subcommand("describe", Describe::new),
                new Subcommand("reset-offsets", ResetOffsets::new),
                new Subcommand("config", GroupConfigCommand::new),
                new Subcommand("delete", Delete::new));
    }

    /// `weir group list`.
    @Command(
            name = "list",
            description = "Lists all consumer groups, including empty ones.",
            footer = {"", "Examples:", "  weir group list", "  weir group list --output json"})
    static final class ListGroups extends ClientCommand {
        @Override
        void run(WeirClient client) {
            var groups = client.admin().listGroups();
            if (isJsonOutput()) {
                var listed =
                        groups.stream()
                                .map(
                                        group ->
                                                JsonBuilder.object()
                                                        .put("group", group.groupId())
                                                        .put("state", lowerCaseName(group.state()))
                                                        .put("members", group.memberCount())
                                                        .put("kind", kind(group.isClassic())))
                                .toList();
                out().println(JsonBuilder.object().put("groups", listed));
                return;
            }
            var table = new TextTable("GROUP", "KIND", "STATE", "MEMBERS");
            groups.forEach(
                    group ->
                            table.add(
                                    group.groupId(),
                                    kind(group.isClassic()),
                                    lowerCaseName(group.state()),
                                    group.memberCount()));
            table.print(out());
        }
    }

    /// `weir group describe`.
    @Command(
            name = "describe",
            description = {
                "Shows a group's members and each partition's owner, committed offset and lag."
                        + " Without a committed offset, LAG is unknown and shown as -."
            },
            footer = {
                "",
                "Examples:",
                "  weir group describe billing",
                "  weir group describe billing --output json"
            })
    static final class Describe extends ClientCommand {
        @Parameters(paramLabel = "GROUP")
        private String name = "";

        @Override
        void run(WeirClient client) {
            var group = client.admin().describeGroup(name);
            if (isJsonOutput()) {
                out().println(json(group));
                return;
            }
            out().printf(
                            "group %s: %s, %d member(s), %s, coordinator %d%n",
                            group.groupId(),
                            lowerCaseName(group.state()),
                            group.members().size(),
                            assignmentText(group),
                            group.coordinator());
            if (!group.members().isEmpty()) {
                members(group).print(out());
            }
            if (!group.partitions().isEmpty()) {
                partitions(group).print(out());
            }
        }

        private static String assignmentText(GroupDescription group) {
            if (!group.isClassic()) {
                return "assignor " + lowerCaseName(group.assignor());
            }
            return group.protocol().isEmpty()
                    ? "classic"
                    : "classic " + group.protocolType() + " using " + group.protocol();
        }

        private static TextTable members(GroupDescription group) {
            var table =
                    new TextTable("MEMBER", "CLIENT", "HOST", "INSTANCE", "STATE", "PARTITIONS");
            for (var member : group.members()) {
                table.add(
                        member.id(),
                        member.clientId(),
                        member.host(),
                        member.groupInstanceId(),
                        state(member),
                        group.partitions().stream()
                                .filter(partition -> partition.owner().equals(member.id()))
                                .count());
            }
            return table;
        }

        private static String state(GroupDescription.Member member) {
            if (!member.isConnected()) {
                return "disconnected";
            }
            return member.isStandby() ? "standby" : "reading";
        }

        private static TextTable partitions(GroupDescription group) {
            var table =
                    new TextTable(
                            "TOPIC", "PARTITION", "COMMITTED", "HIGH WATERMARK", "LAG", "OWNER");
            for (var partition : group.partitions()) {
                table.add(
                        partition.partition().topic(),
                        partition.partition().partition(),
                        partition.committedOffset(),
                        partition.highWatermark(),
                        partition.lag(),
                        partition.owner());
            }
            return table;
        }

        private static JsonBuilder json(GroupDescription group) {
            return JsonBuilder.object()
                    .put("group", group.groupId())
                    .put("state", lowerCaseName(group.state()))
                    .put("coordinator", group.coordinator())
                    .put("kind", kind(group.isClassic()))
                    .put("assignor", group.isClassic() ? null : lowerCaseName(group.assignor()))
                    .put("protocolType", orNull(group.protocolType()))
                    .put("protocol", orNull(group.protocol()))
                    .put("members", group.members().stream().map(Describe::json).toList())
                    .put("partitions", group.partitions().stream().map(Describe::json).toList());
        }

        private static JsonBuilder json(GroupDescription.Member member) {
            return JsonBuilder.object()
                    .put("id", member.id())
                    .put("clientId", member.clientId())
                    .put("host", orNull(member.host()))
                    .put("instanceId", orNull(member.groupInstanceId()))
                    .put("epoch", member.epoch())
                    .put("state", state(member))
                    .put("topics", member.topics())
                    .put("topicPattern", orNull(member.topicPattern()));
        }

        private static JsonBuilder json(GroupDescription.Partition partition) {
            return JsonBuilder.object()
                    .put("topic", partition.partition().topic())
                    .put("partition", partition.partition().partition())
                    .put("owner", orNull(partition.owner()))
                    .put("committed", orNull(partition.committedOffset()))
                    .put("highWatermark", orNull(partition.highWatermark()))
                    .put("lag", orNull(partition.lag()));
        }
    }

    /// `weir group reset-offsets`.
    @Command(
            name = "reset-offsets",
            description = {
                "Resets a group's committed offsets. No member may own the partitions, so stop the"
                        + " consumers first.",
                "Shows the old and the new offset of each partition."
            },
            footer = {
                "",
                "Examples:",
                "  weir group reset-offsets billing --topic orders --to-earliest --dry-run",
                "  weir group reset-offsets billing --topic orders:0,2 --to-timestamp"
                        + " 2026-01-31T12:00:00Z",
                "  weir group reset-offsets billing --topic orders --topic refunds --shift-by -100"
            })
    static final class ResetOffsets extends ClientCommand {
        @Parameters(
                paramLabel = "GROUP",
                description = "The group's name. The group need not exist.")
        private String group = "";

        @Option(
                names = "--topic",
                paramLabel = "TOPIC[:P[,P..]]",
                required = true,
                description =
                        "The topic to reset, optionally limited to some partitions. May be"
                                + " repeated.")
        private List<String> topics = List.of();

        @ArgGroup(multiplicity = "1")
        @SuppressWarnings("NullAway.Init") // set by picocli
        private Target target;

        @Option(names = "--dry-run", description = "Show the new offsets, and change nothing.")
        private boolean dryRun;

        /// The mutually exclusive options that select the new offset.
        static final class Target {
            @Option(names = "--to-earliest", description = "Reset to the earliest offset.")
            private boolean earliest;

            @Option(
                    names = "--to-latest",
                    description = "Reset to the end, so that only new records are consumed.")
            private boolean latest;

            @Option(
                    names = "--to-offset",
                    paramLabel = "N",
                    description = "Reset to this offset, or to the nearest valid one.")
            private long offset;

            @Option(
                    names = "--to-timestamp",
                    paramLabel = "T",
                    description =
                            "Reset to the first record at or after T, or to the end if there is"
                                    + " none: "
                                    + TimestampParser.SYNTAX_HELP)
            private @Nullable String timestamp;

            @Option(
                    names = "--shift-by",
                    paramLabel = "N",
                    description = "Move the offsets forward by N, or backward if N is negative.")
            private @Nullable Long records;

            private StartPosition position() {
                if (earliest) {
                    return StartPosition.EARLIEST;
                }
                if (latest) {
                    return StartPosition.LATEST;
                }
                return timestamp == null
                        ? StartPosition.at(offset)
                        : StartPosition.atTimestamp(
                                TimestampParser.parse(
                                        "--to-timestamp", timestamp, System.currentTimeMillis()));
            }
        }

        @Override
        void run(WeirClient client) {
            var position = target.position();
            var admin = client.admin();
            var partitions = new ArrayList<TopicPartition>();
            for (var each : topics) {
                var parts = each.split(":", 2);
                partitions.addAll(
                        parts.length == 1
                                ? admin.partitionsFor(each)
                                : partitions(parts[0], parts[1]));
            }
            var resets =
                    target.records != null
                            ? admin.shiftOffsets(group, partitions, target.records, dryRun)
                            : admin.resetOffsets(group, partitions, position, dryRun);
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("group", group)
                                        .put("dryRun", dryRun)
                                        .put(
                                                "partitions",
                                                resets.stream().map(ResetOffsets::json).toList()));
            } else {
                var table = new TextTable("TOPIC", "PARTITION", "OLD OFFSET", "NEW OFFSET");
                resets.forEach(
                        reset ->
                                table.add(
                                        reset.partition().topic(),
                                        reset.partition().partition(),
                                        reset.oldOffset(),
                                        reset.newOffset()));
                table.print(out());
            }
            if (dryRun) {
                explainDryRun(resets);
            }
        }

        private static List<TopicPartition> partitions(String topic, String numbers) {
            try {
                var partitions = new ArrayList<TopicPartition>();
                for (var number : numbers.split(",", -1)) {
                    partitions.add(new TopicPartition(topic, Integer.parseInt(number)));
                }
                return partitions;
            } catch (IllegalArgumentException e) {
                throw new CommandFailedException(
                        "--topic %s:%s: use TOPIC, or TOPIC:P[,P..] with partition numbers"
                                .formatted(topic, numbers),
                        e);
            }
        }

        private void explainDryRun(List<OffsetReset> resets) {
            var owned = resets.stream().filter(reset -> !reset.owner().isEmpty()).count();
            err().println("dry run: nothing was changed");
            if (owned > 0) {
                err().printf(
                                "warning: members own %d of these partitions, so the reset would be"
                                    + " rejected: stop them first; 'weir group describe %s' lists"
                                    + " them%n",
                                owned, group);
            }
        }

        private static JsonBuilder json(OffsetReset reset) {
            return JsonBuilder.object()
                    .put("topic", reset.partition().topic())
                    .put("partition", reset.partition().partition())
                    .put("oldOffset", orNull(reset.oldOffset()))
                    .put("newOffset", reset.newOffset())
                    .put("owner", orNull(reset.owner()));
        }
    }

    /// `weir group delete`.
    @Command(
            name = "delete",
            description =
                    "Deletes an empty group and its committed offsets. No records are deleted.",
            footer = {"", "Examples:", "  weir group delete billing"})
    static final class Delete extends ClientCommand {
        @Parameters(paramLabel = "GROUP")
        private String group = "";

        @Override
        void run(WeirClient client) {
            client.admin().deleteGroup(group);
            out().println(
                            isJsonOutput()
                                    ? JsonBuilder.object().put("deleted", group)
                                    : "group " + group + " deleted");
        }
    }

    private static String kind(boolean isClassic) {
        return isClassic ? "classic" : "consumer";
    }

    private static String lowerCaseName(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static @Nullable Long orNull(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : null;
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
