// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.HistoryEntry;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.time.Instant;

/// The `weir cluster history` command, which lists recent metadata changes, newest first.
@Command(
        name = "history",
        description = {
            "Lists changes to topics, configuration, leaders, nodes, users, ACLs and quotas, and"
                    + " who made them, newest first.",
            "The history is retained for metadata.history.ms."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster history",
            "  weir cluster history deleted --max 5",
            "  weir cluster metadata --at 1199     the cluster before the change at 1200"
        })
final class HistoryCommand extends ClientCommand {

    private static final int MAX_ENTRIES = 1_000;

    @Parameters(
            paramLabel = "TEXT",
            arity = "0..1",
            description =
                    "Show only changes that contain this text, such as a topic name or a node.")
    private String text = "";

    @Option(
            names = "--max",
            paramLabel = "N",
            defaultValue = "50",
            description =
                    "The maximum number of changes to show, up to 1000. Default: ${DEFAULT-VALUE}.")
    private int max;

    @Override
    protected void run(WeirClient client) {
        if (max < 1 || max > MAX_ENTRIES) {
            throw new CommandFailedException("--max " + max + ": use 1 to " + MAX_ENTRIES);
        }
        var changes = client.admin().listChanges(text, max).getChangesList();
        if (isJsonOutput()) {
            changes.forEach(change -> out().println(ProtoJsonConverter.of(change)));
            return;
        }
        changes.forEach(change -> out().println(line(change)));
        if (changes.isEmpty()) {
            err().println("no matching changes in the metadata history");
        }
    }

    private static String line(HistoryEntry change) {
        return "%s  %d  %s%s"
                .formatted(
                        Instant.ofEpochMilli(change.getTimeMs()),
                        change.getMetadataOffset(),
                        change.getText(),
                        change.getDetail().isEmpty() ? "" : " (" + change.getDetail() + ")");
    }
}
