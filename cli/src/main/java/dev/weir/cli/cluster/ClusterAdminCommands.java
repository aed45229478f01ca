// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.address.VoterConfig;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.config.BrokerCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The `weir cluster` subcommands that change the cluster: `add-voter`, `remove-voter`, `drain` and
/// `remove-broker`.
final class ClusterAdminCommands {

    private static final String NODES_HINT = "'weir cluster describe' lists the nodes";

    private static final long RETRY_MS = 500;

    private ClusterAdminCommands() {}

    /// `weir cluster add-voter`.
    @Command(
            name = "add-voter",
            description = {
                "Adds one voter by its address and directory id. Prefer 'weir cluster voters'."
                        + " Start the node first,"
                        + " without cluster.bootstrap and without its own entry in quorum.voters.",
                "Returns when the voter has caught up and joined the quorum. Its node may still be"
                        + " starting."
            },
            footer = {
                "",
                "Examples:",
                "  weir cluster add-voter 3@10.0.0.3:9401:6f1c8a52-0f4c-4bb5-9d51-0123456789ab"
            })
    static final class AddVoter extends ClientCommand {
        @Parameters(
                paramLabel = "ID@HOST:PORT:DIRECTORY_ID",
                description = "The voter entry that 'weir format' printed on that node.")
        private String voter = "";

        @Option(
                names = "--timeout",
                converter = UnitConverters.Seconds.class,
                paramLabel = "SECONDS",
                defaultValue = "60",
                description =
                        "How long to wait for the new voter's node to respond. Default:"
                                + " ${DEFAULT-VALUE}.")
        private int timeoutS;

        private volatile ClientException.@Nullable Rejected notReady;

        @Override
        protected Optional<WaitReasonPrinter.Cause> waitingFor() {
            return Optional.ofNullable(notReady).map(this::cause);
        }

        @Override
        protected void run(WeirClient client) throws InterruptedException {
            var added = parse();
            var directoryId = added.directoryId();
            if (directoryId == null) {
                throw new CommandFailedException(
                        voter
                                + " has no directory id: pass ID@HOST:PORT:DIRECTORY_ID, as 'weir"
                                + " format' printed it");
            }
            var voters =
                    retryUntilReady(
                            () ->
                                    client.admin()
                                            .addVoter(
                                                    added.nodeId(),
                                                    directoryId.toString(),
                                                    added.address().host(),
                                                    added.address().port())
                                            .getVotersList(),
                            TimeUnit.SECONDS.toNanos(timeoutS));
            print(this, voters, "added node %d as a voter".formatted(added.nodeId()));
        }

        /// Retries while the new voter is not ready, because its node has usually only just been
        /// started.
        <T> T retryUntilReady(Supplier<T> operation, long timeoutNs) throws InterruptedException {
            long startNs = System.nanoTime();
            while (true) {
                try {
                    return operation.get();
                } catch (ClientException.Rejected e) {
                    if (!e.reason().equals(ErrorReasons.VOTER_NOT_READY)
                            || System.nanoTime() - startNs >= timeoutNs) {
                        throw e;
                    }
                    notReady = e;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_MS);
            }
        }

        private VoterConfig parse() {
            try {
                return VoterConfig.parse(voter);
            } catch (IllegalArgumentException e) {
                throw new CommandFailedException(voter + ": " + e.getMessage(), e);
            }
        }
    }

    /// `weir cluster remove-voter`.
    @Command(
            name = "remove-voter",
            description = {
                "Removes one voter. Prefer 'weir cluster voters'."
                        + " A running node continues as an observer.",
                "The request is rejected if the remaining live voters would not form a majority."
            },
            footer = {
                "",
                "Examples:",
                "  weir cluster remove-voter 3",
                "  weir cluster remove-voter 3 --directory-id 6f1c8a52-0f4c-4bb5-9d51-0123456789ab"
            })
    static final class RemoveVoter extends ClientCommand {
        @Parameters(paramLabel = "ID", description = "The node's id.")
        private int nodeId;

        @Option(
                names = "--directory-id",
                paramLabel = "UUID",
                description =
                        "The id of the voter's metadata directory. Default: the id that the quorum"
                                + " has for this node.")
        private @Nullable String directoryId;

        @Override
        protected void run(WeirClient client) {
            var directory = directoryId == null ? directoryOf(client) : directoryId;
            var voters = client.admin().removeVoter(nodeId, directory).getVotersList();
            print(this, voters, "removed voter %d".formatted(nodeId));
        }

        private String directoryOf(WeirClient client) {
            return client.admin().describeQuorum().getVotersList().stream()
                    .filter(voter -> voter.getNodeId() == nodeId)
                    .map(AdminResults::directoryId)
                    .findFirst()
                    .orElseThrow(
                            () ->
                                    new CommandFailedException(
                                            "node %d is not a voter: 'weir cluster quorum' lists the voters"
                                                    .formatted(nodeId)));
        }
    }

    private static void print(ClientCommand command, List<QuorumVoter> voters, String summary) {
        if (command.isJsonOutput()) {
            command.out()
                    .println(
                            JsonBuilder.object()
                                    .put(
                                            "voters",
                                            voters.stream()
                                                    .map(ClusterAdminCommands::json)
                                                    .toList()));
            return;
        }
        command.out().println(summary);
        for (var voter : voters) {
            command.out().println(line(voter));
        }
    }

    /// Returns a voter as JSON.
    static JsonBuilder json(QuorumVoter voter) {
        return JsonBuilder.object()
                .put("id", voter.getNodeId())
                .put("peerId", voter.getPeerId())
                .put("directoryId", AdminResults.directoryId(voter))
                .put("address", voter.getAddress())
                .put("matchIndex", voter.hasMatchIndex() ? voter.getMatchIndex() : null);
    }

    /// Formats a voter in the syntax of `quorum.voters`.
    static String line(QuorumVoter voter) {
        return "voter %d@%s:%s"
                .formatted(voter.getNodeId(), voter.getAddress(), AdminResults.directoryId(voter));
    }

    /// `weir cluster drain`.
    @Command(
            name = "drain",
            description = {
                "Moves partition leadership off a node and keeps it off until --undo. Use it before"
                        + " a long shutdown or while investigating the node. Its replicas are not"
                        + " moved.",
                "The same as: weir broker alter NODE --config leader.drain=true"
            },
            footer = {"", "Examples:", "  weir cluster drain 2", "  weir cluster drain 2 --undo"})
    static final class Drain extends ClientCommand {
        @Parameters(paramLabel = "NODE", description = "The node's id.")
        private int nodeId;

        @Option(names = "--undo", description = "Allow the node to lead partitions again.")
        private boolean undo;

        @Override
        protected void run(WeirClient client) {
            var scope = new ConfigResource.Broker(nodeId);
            var offset =
                    undo
                            ? client.admin()
                                    .alterConfigs(scope, Map.of(), List.of(BrokerCommand.DRAIN))
                                    .getMetadataOffset()
                            : client.admin()
                                    .alterConfigs(
                                            scope, Map.of(BrokerCommand.DRAIN, "true"), List.of())
                                    .getMetadataOffset();
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("node", nodeId)
                                        .put("drained", !undo)
                                        .put("metadataOffset", offset));
            } else {
                out().printf(
                                undo
                                        ? "node %d may lead again%n"
                                        : "moving partition leadership off node %d%n",
                                nodeId);
            }
        }
    }

    /// `weir cluster remove-broker`.
    @Command(
            name = "remove-broker",
            description =
                    "Unregisters a node that is permanently down. The request is rejected while the"
                            + " node is live, is a voter or hosts replicas; see 'weir cluster"
                            + " decommission'.",
            footer = {"", "Examples:", "  weir cluster remove-broker 4"})
    static final class RemoveBroker extends ClientCommand {
        @Parameters(paramLabel = "NODE", description = "The node's id; " + NODES_HINT + ".")
        private int nodeId;

        @Override
        protected void run(WeirClient client) {
            var offset = client.admin().removeBroker(nodeId).getMetadataOffset();
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("removed", nodeId)
                                        .put("metadataOffset", offset));
            } else {
                out().printf("removed node %d%n", nodeId);
            }
        }
    }
}
