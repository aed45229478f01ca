// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.group;

import dev.weir.api.v1.Assignor;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupKind;
import dev.weir.api.v1.GroupMember;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.GroupState;
import dev.weir.cli.argument.OffsetResetTarget;
import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.AdminResults;
import dev.weir.client.OffsetReset;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.List;
import java.util.OptionalLong;

/// The `weir group` command group, which lists, describes, configures and deletes consumer groups
/// and resets their offsets.
@Command(
        name = "group",
        mixinStandardHelpOptions = true,
        description = "Shows, configures and deletes consumer groups, and resets their offsets.")
public final class GroupCommand extends Subcommand.Group {

    @Override
    protected List<Subcommand> subcommands() {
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
        protected void run(WeirClient client) {
            var groups = client.admin().listGroups().getGroupsList();
            if (isJsonOutput()) {
                var listed =
                        groups.stream()
                                .map(
                                        group ->
                                                JsonBuilder.object()
                                                        .put("group", group.getGroup())
                                                        .put("state", stateName(group.getState()))
                                                        .put("members", group.getMembers())
                                                        .put("kind", kind(group.getKind())))
                                .toList();
                out().println(JsonBuilder.object().put("groups", listed));
                return;
            }
            var table = new TextTable("GROUP", "KIND", "STATE", "MEMBERS");
            groups.forEach(
                    group ->
                            table.add(
                                    group.getGroup(),
                                    kind(group.getKind()),
                                    stateName(group.getState()),
                                    group.getMembers()));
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
        protected void run(WeirClient client) {
            var group = client.admin().describeGroup(name);
            if (isJsonOutput()) {
                out().println(json(group));
                return;
            }
            out().printf(
                            "group %s: %s, %d member(s), %s, coordinator %d%n",
                            group.getGroup(),
                            stateName(group.getState()),
                            group.getMembersCount(),
                            assignmentText(group),
                            group.getCoordinator());
            if (group.hasFilter()) {
                out().println("filter: " + filterText(group));
            }
            if (!group.getMembersList().isEmpty()) {
                members(group).print(out());
            }
            if (!group.getPartitionsList().isEmpty()) {
                partitions(group).print(out());
            }
        }

        private static String filterText(DescribeGroupResponse group) {
            // Another user wrote the expression, which must not control the terminal.
            return group.getFilter().isEmpty()
                    ? "hidden (requires DESCRIBE_CONFIGS on the group)"
                    : group.getFilter().replaceAll("\\p{Cc}", " ");
        }

        private static String assignmentText(DescribeGroupResponse group) {
            if (group.getKind() != GroupKind.GROUP_KIND_CLASSIC) {
                return "assignor " + assignorName(group.getAssignor());
            }
            return group.getProtocol().isEmpty()
                    ? "classic"
                    : "classic " + group.getProtocolType() + " using " + group.getProtocol();
        }

        private static TextTable members(DescribeGroupResponse group) {
            var table =
                    new TextTable("MEMBER", "CLIENT", "HOST", "INSTANCE", "STATE", "PARTITIONS");
            for (var member : group.getMembersList()) {
                table.add(
                        member.getMemberId(),
                        member.getClientId(),
                        member.getHost(),
                        member.getInstanceId(),
                        state(member),
                        group.getPartitionsList().stream()
                                .filter(
                                        partition ->
                                                partition.getOwner().equals(member.getMemberId()))
                                .count());
            }
            return table;
        }

        private static String state(GroupMember member) {
            if (!member.getConnected()) {
                return "disconnected";
            }
            return member.getStandby() ? "standby" : "reading";
        }

        private static TextTable partitions(DescribeGroupResponse group) {
            var table =
                    new TextTable(
                            "TOPIC", "PARTITION", "COMMITTED", "HIGH WATERMARK", "LAG", "OWNER");
            for (var partition : group.getPartitionsList()) {
                table.add(
                        partition.getTopic(),
                        partition.getPartition(),
                        AdminResults.committedOffset(partition),
                        AdminResults.highWatermark(partition),
                        AdminResults.lag(partition),
                        partition.getOwner());
            }
            return table;
        }

        private static JsonBuilder json(DescribeGroupResponse group) {
            return JsonBuilder.object()
                    .put("group", group.getGroup())
                    .put("state", stateName(group.getState()))
                    .put("coordinator", group.getCoordinator())
                    .put("kind", kind(group.getKind()))
                    .put(
                            "assignor",
                            group.getKind() == GroupKind.GROUP_KIND_CLASSIC
                                    ? null
                                    : assignorName(group.getAssignor()))
                    .put("protocolType", orNull(group.getProtocolType()))
                    .put("protocol", orNull(group.getProtocol()))
                    .put("filtered", group.hasFilter())
                    .put("filter", orNull(group.getFilter()))
                    .put("members", group.getMembersList().stream().map(Describe::json).toList())
                    .put(
                            "partitions",
                            group.getPartitionsList().stream().map(Describe::json).toList());
        }

        private static JsonBuilder json(GroupMember member) {
            return JsonBuilder.object()
                    .put("id", member.getMemberId())
                    .put("clientId", member.getClientId())
                    .put("host", orNull(member.getHost()))
                    .put("instanceId", orNull(member.getInstanceId()))
                    .put("epoch", member.getMemberEpoch())
                    .put("state", state(member))
                    .put("topics", member.getSubscription().getTopicsList())
                    .put("topicPattern", orNull(member.getSubscription().getTopicPattern()));
        }

        private static JsonBuilder json(GroupPartition partition) {
            return JsonBuilder.object()
                    .put("topic", partition.getTopic())
                    .put("partition", partition.getPartition())
                    .put("owner", orNull(partition.getOwner()))
                    .put("committed", orNull(AdminResults.committedOffset(partition)))
                    .put("highWatermark", orNull(AdminResults.highWatermark(partition)))
                    .put("lag", orNull(AdminResults.lag(partition)));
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
        private OffsetResetTarget target;

        @Option(names = "--dry-run", description = "Show the new offsets, and change nothing.")
        private boolean dryRun;

        @Override
        protected void run(WeirClient client) {
            var position = target.position();
            var admin = client.admin();
            var partitions = PartitionArgumentResolver.partitions(client, topics);
            var shift = target.shift();
            var resets =
                    shift != null
                            ? admin.shiftOffsets(group, partitions, shift, dryRun)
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

        private void explainDryRun(List<OffsetReset> resets) {
            var owned = resets.stream().filter(reset -> !reset.owner().isEmpty()).count();
            err().println("dry run: nothing was changed");
            if (owned > 0) {
                err().printf(
                                "warning: members own %d of these partitions, so the reset would be"
                                        + " rejected: stop them first; to list them, run: %s%n",
                                owned, DisplayText.command("weir group describe", group));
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
        protected void run(WeirClient client) {
            client.admin().deleteGroup(group);
            out().println(
                            isJsonOutput()
                                    ? JsonBuilder.object().put("deleted", group)
                                    : "group " + group + " deleted");
        }
    }

    private static String kind(GroupKind kind) {
        return kind == GroupKind.GROUP_KIND_CLASSIC ? "classic" : "consumer";
    }

    private static String stateName(GroupState state) {
        return switch (state) {
            case GROUP_STATE_EMPTY -> "empty";
            case GROUP_STATE_RECONCILING -> "reconciling";
            case GROUP_STATE_STABLE -> "stable";
            case GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }

    static String assignorName(Assignor assignor) {
        return switch (assignor) {
            case ASSIGNOR_UNIFORM -> "uniform";
            case ASSIGNOR_RANGE -> "range";
            case ASSIGNOR_RACK -> "rack";
            case ASSIGNOR_STICKY, ASSIGNOR_UNSPECIFIED -> "sticky";
            case UNRECOGNIZED -> "unknown";
        };
    }

    private static @Nullable Long orNull(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : null;
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
