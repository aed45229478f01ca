// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.ElectedPartition;
import dev.weir.api.v1.UncleanElectionPreview;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.explain.ElectionPreviewText;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.Admin;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.List;

/// The `weir cluster elect-leaders` command, which runs preferred or unclean leader elections. It
/// shows a preview before it runs an unclean election.
@Command(
        name = "elect-leaders",
        description = {
            "Moves the leadership of each partition to its preferred leader (the first replica), if"
                    + " that replica is live and in sync.",
            "With --unclean, a partition without an eligible leader elects the live replica with"
                + " the longest log, and acknowledged records that only other replicas have are"
                + " lost. If the partition already has a leader, --unclean makes its followers"
                + " quarantine any committed records that the leader lacks. The command first shows"
                + " the end of each replica's log and the expected loss, and asks for a"
                + " confirmation."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster elect-leaders",
            "  weir cluster elect-leaders --topic orders --unclean --dry-run",
            "  weir cluster elect-leaders --topic orders --partition 3 --unclean --yes"
        })
final class ElectLeadersCommand extends ClientCommand {

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Elect leaders only for this topic. Default: all topics.")
    private @Nullable String topic;

    @Option(
            names = "--partition",
            paramLabel = "P",
            split = ",",
            description = "Elect leaders only for these partitions of the topic. Default: all.")
    private List<Integer> partitions = List.of();

    @Option(
            names = "--unclean",
            description =
                    "Run an unclean election, which can lose acknowledged records. Requires"
                            + " --topic.")
    private boolean unclean;

    @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    protected @Nullable String topicName() {
        return topic;
    }

    @Override
    protected void run(WeirClient client) {
        if (topic == null && !partitions.isEmpty()) {
            throw new CommandFailedException("--partition requires --topic");
        }
        if (!unclean) {
            if (confirmation.isDryRun()) {
                throw new CommandFailedException("--dry-run requires --unclean");
            }
            print(
                    client.admin().electLeaders(topic, partitions, false).getElectedList(),
                    List.of());
        } else if (topic == null) {
            throw new CommandFailedException(
                    "--unclean requires --topic because it can lose records; preferably specify"
                            + " --partition too");
        } else {
            electUnclean(client.admin(), topic);
        }
    }

    private void electUnclean(Admin admin, String name) {
        var previews = admin.previewUncleanElection(name, partitions).getPreviewsList();
        if (!isJsonOutput()) {
            for (var preview : previews) {
                out().println(preview.getTopic() + "-" + preview.getPartition() + ":");
                ElectionPreviewText.lines(preview).forEach(out()::println);
                out().println();
            }
        }
        if (confirmation.isDryRun() || previews.isEmpty()) {
            print(List.of(), previews);
            err().println(
                            previews.isEmpty()
                                    ? "no partition needs an unclean election"
                                    : "dry run: nothing was changed");
            return;
        }
        var shown = previews.stream().map(UncleanElectionPreview::getPartition).toList();
        if (!confirmation.isConfirmed()) {
            if (isJsonOutput()) {
                print(List.of(), previews);
            }
            ConfirmationOptions.prompt(this, "an unclean election can lose acknowledged records");
            if (!leaders(admin.previewUncleanElection(name, shown).getPreviewsList())
                    .equals(leaders(previews))) {
                throw new CommandFailedException(
                        "the replicas have changed since the preview, so nothing was changed: run"
                                + " the command again");
            }
        }
        var elected = admin.electLeaders(name, shown, true).getElectedList();
        print(elected, previews);
        if (!elected.isEmpty()) {
            err().println(
                            "health reports the possible loss until you run 'weir cluster"
                                    + " acknowledge-loss'");
        }
    }

    private static List<Integer> leaders(List<UncleanElectionPreview> previews) {
        return previews.stream().map(UncleanElectionPreview::getLeader).toList();
    }

    private void print(List<ElectedPartition> elected, List<UncleanElectionPreview> previews) {
        if (!isJsonOutput()) {
            elected.forEach(
                    partition ->
                            out().println(
                                            "elected "
                                                    + partition.getTopic()
                                                    + "-"
                                                    + partition.getPartition()));
            out().printf("changed the leader of %d partition(s)%n", elected.size());
            return;
        }
        var json =
                JsonBuilder.object()
                        .put("elected", elected.stream().map(ElectLeadersCommand::json).toList());
        if (unclean) {
            json.put("previews", previews.stream().map(ProtoJsonConverter::of).toList());
        }
        out().println(json);
    }

    private static JsonBuilder json(ElectedPartition partition) {
        return JsonBuilder.object()
                .put("topic", partition.getTopic())
                .put("partition", partition.getPartition());
    }
}
