// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.api.v1.OrphanedPartition;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.List;

/// The `weir broker delete-orphans` command, which lists and deletes a node's orphaned partitions:
/// directories left over from cluster metadata that was reformatted or rolled back.
@Command(
        name = "delete-orphans",
        description = {
            "Deletes a running node's orphaned partition directories, which are left over from"
                    + " metadata that was reformatted or rolled back. This cannot be undone.",
            "To keep the records, copy them into a topic with 'weir log restore' first."
        },
        footer = {
            "",
            "Examples:",
            "  weir broker delete-orphans 1 --dry-run",
            "  weir broker delete-orphans 1 --topic-id 5f0c2a4e-7a30-4b8e-9f2b-6b1f6b0a4d11 --yes"
        })
final class DeleteOrphansCommand extends ClientCommand {

    @Parameters(paramLabel = "NODE", description = "The node's id.")
    private int nodeId;

    @Option(
            names = "--topic-id",
            paramLabel = "UUID",
            description =
                    "Select only the partitions of this topic; may be repeated. Default: all.")
    private List<String> topicIds = List.of();

    @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    void run(WeirClient client) {
        var admin = client.admin();
        var orphans = admin.deleteOrphanedPartitions(nodeId, topicIds, confirmation.isConfirmed());
        print(orphans);
        if (confirmation.isDryRun()) {
            err().println("dry run: nothing was deleted");
            return;
        }
        if (!confirmation.isConfirmed() && !orphans.isEmpty()) {
            ConfirmationOptions.prompt(this);
            var shown = orphans.stream().map(OrphanedPartition::getTopicId).distinct().toList();
            orphans = admin.deleteOrphanedPartitions(nodeId, shown, true);
        }
        err().printf("deleted %d orphaned partition(s) on node %d%n", orphans.size(), nodeId);
    }

    private void print(List<OrphanedPartition> orphans) {
        if (isJsonOutput()) {
            var partitions =
                    orphans.stream()
                            .map(
                                    orphan ->
                                            JsonBuilder.object()
                                                    .put("topicId", orphan.getTopicId())
                                                    .put("partition", orphan.getPartition())
                                                    .put("path", orphan.getPath()))
                            .toList();
            out().println(
                            JsonBuilder.object()
                                    .put("node", nodeId)
                                    .put("dryRun", !confirmation.isConfirmed())
                                    .put("partitions", partitions));
            return;
        }
        var table = new TextTable("TOPIC ID", "PARTITION", "PATH");
        orphans.forEach(
                orphan -> table.add(orphan.getTopicId(), orphan.getPartition(), orphan.getPath()));
        table.print(out());
    }
}
