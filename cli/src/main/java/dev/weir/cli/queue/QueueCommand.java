// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;

/// The `weir queue` command group, which manages share groups. A share group uses topics as a work
/// queue: its workers lock and acknowledge individual records instead of owning partitions.
@Command(
        name = "queue",
        mixinStandardHelpOptions = true,
        description = {
            "Manages share groups, which use topics as work queues.",
            "'weir group config' sets their retries, dead letters and order per key."
        })
public final class QueueCommand extends Subcommand.Group {

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("list", ListGroups::new),
                new Subcommand("describe", QueueDescribeCommand::new),
                new Subcommand("receive", QueueReceiveCommand::new),
                new Subcommand("give-up", QueueGiveUpCommand::new),
                new Subcommand("resend", QueueResendCommand::new),
                new Subcommand("reset-offsets", QueueResetCommand::new),
                new Subcommand("delete-offsets", DeleteOffsets::new),
                new Subcommand("delete", Delete::new));
    }

    /// `weir queue list`.
    @Command(
            name = "list",
            description = "Lists all share groups, including those without members.",
            footer = {"", "Examples:", "  weir queue list", "  weir queue list --output json"})
    static final class ListGroups extends ClientCommand {
        @Override
        protected void run(WeirClient client) {
            var listed = client.admin().shareGroups().list();
            if (isJsonOutput()) {
                out().println(ProtoJsonConverter.of(listed));
                return;
            }
            var table = new TextTable("GROUP", "MEMBERS");
            listed.getGroupsList().forEach(each -> table.add(each.getGroup(), each.getMembers()));
            table.print(out());
        }
    }

    /// `weir queue delete-offsets`.
    @Command(
            name = "delete-offsets",
            description = {
                "Deletes a share group's progress in topics. Stop its workers first.",
                "If the group reads such a topic again, it starts at share.auto.offset.reset."
            },
            footer = {"", "Examples:", "  weir queue delete-offsets shipping --topic orders"})
    static final class DeleteOffsets extends AbstractQueueCommand {
        @Option(
                names = "--topic",
                paramLabel = "TOPIC",
                required = true,
                description = "The topic whose progress to delete. May be repeated.")
        private List<String> topics = List.of();

        @Override
        protected void run(WeirClient client) {
            client.admin().shareGroups().deleteShareOffsets(group(), topics);
            if (isJsonOutput()) {
                out().println(JsonBuilder.object().put("group", group()).put("deleted", topics));
            } else {
                out().println("offsets deleted in " + String.join(", ", topics));
            }
        }
    }

    /// `weir queue delete`.
    @Command(
            name = "delete",
            description = "Deletes a share group that has no members. No records are deleted.",
            footer = {"", "Examples:", "  weir queue delete shipping"})
    static final class Delete extends AbstractQueueCommand {
        @Override
        protected void run(WeirClient client) {
            // This fails for a consumer group, which the next call would delete as well.
            var _ = client.admin().shareGroups().describeWithoutBacklog(group());
            client.admin().deleteGroup(group());
            if (isJsonOutput()) {
                out().println(JsonBuilder.object().put("deleted", group()));
            } else {
                out().println("share group " + group() + " deleted");
            }
        }
    }
}
