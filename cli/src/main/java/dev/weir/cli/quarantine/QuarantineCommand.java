// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.quarantine;

import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.QuarantineEntry;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.RecordJsonFormatter;
import dev.weir.cli.output.TextTable;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// The `weir quarantine` command group, which manages quarantined records. When a replica must give
/// up records that may exist nowhere else, its node sets them aside in quarantine instead of
/// deleting them (ADR 0044).
@Command(
        name = "quarantine",
        mixinStandardHelpOptions = true,
        description =
                "Lists, exports, restores and discards records that nodes keep but do not serve.")
public final class QuarantineCommand extends Subcommand.Group {

    private static final String ID_HELP = "The entry's id, from 'weir quarantine list'.";
    private static final String UNCOMMITTED_HELP =
            "Include the records of transactions that were aborted, or whose outcome is not in the"
                    + " entry.";
    private static final String CORRUPTION_HELP =
            "Corrupt batches are skipped with a warning, and the exit code is then 1.";

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("list", ListEntries::new),
                new Subcommand("export", Export::new),
                new Subcommand("restore", Restore::new),
                new Subcommand("discard", Discard::new));
    }

    /// `weir quarantine list`.
    @Command(
            name = "list",
            description = {
                "Lists the quarantined records of all nodes, including orphaned partitions.",
                "Entries of topics that you may not describe are left out.",
                "The exit code is 1 if the list is incomplete, because a node did not respond."
            },
            footer = {
                "",
                "Examples:",
                "  weir quarantine list",
                "  weir quarantine list --all",
                "  weir quarantine list --node 2 --output json"
            })
    static final class ListEntries extends ClientCommand {
        @Option(names = "--node", paramLabel = "NODE", description = "List only this node.")
        private int nodeId;

        @Option(
                names = "--all",
                description =
                        "Include records that are presumed uncommitted. A power loss can leave"
                                + " them, and they are deleted after 7 days.")
        private boolean isAll;

        @Override
        protected void run(WeirClient client) {
            var listing = client.admin().listQuarantine(nodeId);
            var entries =
                    listing.getEntriesList().stream()
                            .filter(entry -> isAll || !isPresumedUncommitted(entry))
                            .toList();
            int hidden = listing.getEntriesCount() - entries.size();
            if (isJsonOutput()) {
                out().println(
                                json(entries)
                                        .put("hiddenEntries", hidden)
                                        .put("omittedEntries", listing.getOmittedEntries())
                                        .put(
                                                "unavailableNodes",
                                                listing.getUnavailableNodesList()));
            } else {
                table(entries).print(out());
                if (hidden > 0) {
                    err().printf(
                                    "note: %d log(s) with records that are presumed uncommitted"
                                            + " need no action; --all lists them%n",
                                    hidden);
                } else if (entries.isEmpty()) {
                    err().println(
                                    "note: only the entries of topics that you may describe are"
                                            + " listed");
                }
            }
            warnOfOmissions(listing, this);
            requireAllNodes(listing);
        }
    }

    /// `weir quarantine export`.
    @Command(
            name = "export",
            description = {
                "Prints the records of an entry as JSON, one on each line. The entry is not"
                        + " changed.",
                CORRUPTION_HELP
            },
            footer = {"", "Examples:", "  weir quarantine export 2-6b1f6b0a4d11 > records.jsonl"})
    static final class Export extends ClientCommand {
        @Parameters(paramLabel = "ID", description = ID_HELP)
        private String id = "";

        @Option(
                names = "--include-uncommitted",
                description = UNCOMMITTED_HELP + " They have the field \"committed\":false.")
        private boolean includesUncommitted;

        @Override
        protected void run(WeirClient client) {
            var scan = new QuarantineScan(client.admin(), id, includesUncommitted, err());
            var out = out();
            scan.run(
                    (record, _, isCommitted) -> {
                        var json = RecordJsonFormatter.of(record);
                        out.println(isCommitted ? json : json.put("committed", false));
                    });
            if (out.checkError()) {
                throw new CommandFailedException(
                        "cannot write to the standard output, so the export is incomplete");
            }
            err().printf("exported %d record(s)%n", scan.records());
            scan.requireIntact();
        }
    }

    /// `weir quarantine restore`.
    @Command(
            name = "restore",
            description = {
                "Appends the records of an entry to a topic. The entry is not changed.",
                "Keys, values, headers, timestamps and order are preserved; offsets are not."
                        + " Running it twice appends the records twice.",
                CORRUPTION_HELP
            },
            footer = {
                "",
                "Examples:",
                "  weir topic create recovered --partitions 6 --config retention.ms=-1",
                "  weir quarantine restore 2-6b1f6b0a4d11 --topic recovered",
                "  weir quarantine restore 2-6b1f6b0a4d11 --topic recovered --from-offset 594"
            })
    static final class Restore extends ClientCommand {
        @Parameters(paramLabel = "ID", description = ID_HELP)
        private String id = "";

        @Mixin private RestoreTargetOptions target = new RestoreTargetOptions();

        @Option(
                names = "--include-uncommitted",
                description = UNCOMMITTED_HELP + " They become ordinary records.")
        private boolean includesUncommitted;

        @Override
        protected String topicName() {
            return target.topic();
        }

        @Override
        protected void run(WeirClient client) {
            var scan = new QuarantineScan(client.admin(), id, includesUncommitted, err());
            var restorer =
                    target.open(
                            client,
                            () -> find(client.admin().listQuarantine(0), id).getPartition());
            restorer.restore(() -> scan.run((record, codec, _) -> restorer.add(record, codec)));
            out().println(
                            isJsonOutput()
                                    ? scan.addSkippedTo(restorer.toJson())
                                    : restorer.summary());
            scan.requireIntact();
        }
    }

    /// `weir quarantine discard`.
    @Command(
            name = "discard",
            description =
                    "Deletes entries, which may hold the last copy of their records. This cannot"
                            + " be undone.",
            footer = {
                "",
                "Examples:",
                "  weir quarantine discard 2-6b1f6b0a4d11",
                "  weir quarantine discard --all --node 2 --yes"
            })
    static final class Discard extends ClientCommand {

        /// The two ways to select entries.
        static final class Selection {
            @Parameters(paramLabel = "ID", arity = "1..*", description = ID_HELP)
            private List<String> ids = List.of();

            @Option(names = "--all", description = "Select every entry.")
            private boolean isAll;
        }

        @ArgGroup(multiplicity = "1")
        private Selection selection = new Selection();

        @Option(names = "--node", paramLabel = "NODE", description = "Select only on this node.")
        private int nodeId;

        @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        protected void run(WeirClient client) {
            var listing = client.admin().listQuarantine(nodeId);
            var entries =
                    selection.isAll
                            ? listing.getEntriesList()
                            : selection.ids.stream()
                                    .distinct()
                                    .map(id -> find(listing, id))
                                    .toList();
            if (isJsonOutput()) {
                out().println(json(entries).put("dryRun", !confirmation.isConfirmed()));
            } else {
                table(entries).print(out());
            }
            if (confirmation.isDryRun()) {
                err().println("dry run: nothing was deleted");
            } else {
                if (!confirmation.isConfirmed() && !entries.isEmpty()) {
                    ConfirmationOptions.prompt(this);
                }
                entries.forEach(entry -> client.admin().discardQuarantine(entry.getId()));
                err().printf("discarded %d quarantined log(s)%n", entries.size());
            }
            if (selection.isAll) {
                warnOfOmissions(listing, this);
                requireAllNodes(listing);
            }
        }
    }

    private static boolean isPresumedUncommitted(QuarantineEntry entry) {
        return entry.getReason().equals("presumed-uncommitted");
    }

    private static QuarantineEntry find(ListQuarantineResponse listing, String id) {
        var found = listing.getEntriesList().stream().filter(it -> it.getId().equals(id)).findAny();
        if (found.isEmpty()) {
            requireAllNodes(listing);
            throw new CommandFailedException(
                    "there is no quarantine entry %s: 'weir quarantine list' shows the ids"
                            .formatted(id));
        }
        return found.get();
    }

    private static void warnOfOmissions(ListQuarantineResponse listing, ClientCommand command) {
        if (listing.getOmittedEntries() > 0) {
            command.err()
                    .printf(
                            "warning: %d further entries were left out; select a node with"
                                    + " --node, or discard some entries%n",
                            listing.getOmittedEntries());
        }
    }

    private static void requireAllNodes(ListQuarantineResponse listing) {
        if (listing.getUnavailableNodesCount() > 0) {
            throw new CommandFailedException(
                    "the quarantine of node(s) %s is unknown: check that they are running this version and can read their disks"
                            .formatted(listing.getUnavailableNodesList()));
        }
    }

    private static TextTable table(List<QuarantineEntry> entries) {
        var table =
                new TextTable(
                        "ID",
                        "NODE",
                        "TOPIC",
                        "PARTITION",
                        "START",
                        "END",
                        "SIZE",
                        "REASON",
                        "SINCE");
        for (var entry : entries) {
            table.add(
                    entry.getId(),
                    entry.getNodeId(),
                    entry.getTopic().isEmpty() ? entry.getTopicId() : entry.getTopic(),
                    entry.getPartition(),
                    entry.getStartOffset(),
                    entry.getEndOffset(),
                    DisplayText.bytes(entry.getSizeBytes()),
                    entry.getReason(),
                    entry.hasTimeMs()
                            ? Instant.ofEpochMilli(entry.getTimeMs())
                                    .truncatedTo(ChronoUnit.SECONDS)
                                    .toString()
                            : "unknown");
        }
        return table;
    }

    private static JsonBuilder json(List<QuarantineEntry> entries) {
        return JsonBuilder.object()
                .put("entries", entries.stream().map(QuarantineCommand::entryJson).toList());
    }

    private static JsonBuilder entryJson(QuarantineEntry entry) {
        return JsonBuilder.object()
                .put("id", entry.getId())
                .put("node", entry.getNodeId())
                .put("topicId", entry.getTopicId())
                .put("topic", entry.getTopic().isEmpty() ? null : entry.getTopic())
                .put("partition", entry.getPartition())
                .put("reason", entry.getReason())
                .put("timeMs", entry.hasTimeMs() ? entry.getTimeMs() : null)
                .put("startOffset", entry.getStartOffset())
                .put("endOffset", entry.getEndOffset())
                .put("sizeBytes", entry.getSizeBytes())
                .put("path", entry.getPath());
    }
}
