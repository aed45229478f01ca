// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.VoterConfig;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.QuorumDescription;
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

/// The commands of `weir cluster` that change something.
final class ClusterAdminCommands {

    private static final String NODES_HINT = "'weir cluster describe' shows those there are";

    private static final long RETRY_MS = 500;

    private ClusterAdminCommands() {}

    /// `weir cluster add-voter`.
    @Command(
            name = "add-voter",
            description = {
                "Adds a voter to the metadata quorum. Its node runs and waits for that; the line it"
                        + " logs meanwhile has the words to pass here.",
                "Answers when the voter has caught up and votes; its node may still be starting."
            },
            footer = {
                "",
                "Examples:",
                "  weir cluster add-voter 3@10.0.0.3:9401:6f1c8a52-0f4c-4bb5-9d51-0123456789ab"
            })
    static final class AddVoter extends ClientCommand {
        @Parameters(
                paramLabel = "ID@HOST:PORT:DIRECTORY_ID",
                description = "As 'weir format' printed it on that node.")
        private String voter = "";

        @Option(
                names = "--timeout",
                converter = UnitConverters.Seconds.class,
                paramLabel = "SECONDS",
                defaultValue = "60",
                description = "How long its node may take to answer. Default: ${DEFAULT-VALUE}.")
        private int timeoutS;

        private volatile ClientException.@Nullable Rejected notReady;

        @Override
        Optional<WaitReporter.Cause> waitingFor() {
            return Optional.ofNullable(notReady).map(this::cause);
        }

        @Override
        void run(WeirClient client) throws InterruptedException {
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
                                                    added.address().port()),
                            TimeUnit.SECONDS.toNanos(timeoutS));
            print(this, voters, "node %d votes".formatted(added.nodeId()));
        }

        /// Asks again while the voter does not answer: most people start its node just before.
        <T> T retryUntilReady(Supplier<T> operation, long timeoutNs) throws InterruptedException {
            long startNs = System.nanoTime();
            while (true) {
                try {
                    return operation.get();
                } catch (ClientException.Rejected e) {
                    if (!e.reason().equals("VOTER_NOT_READY")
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
                "Removes a voter from the metadata quorum: one whose disk or machine is lost, or"
                    + " one that was stopped for good. A node that runs ends when it is removed.",
                "Refused when the voters that live would be no majority afterwards."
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
                description = "Its metadata directory. Default: the one with which it votes.")
        private @Nullable String directoryId;

        @Override
        void run(WeirClient client) {
            var directory = directoryId == null ? directoryOf(client) : directoryId;
            var voters = client.admin().removeVoter(nodeId, directory);
            print(this, voters, "node %d votes no more".formatted(nodeId));
        }

        private String directoryOf(WeirClient client) {
            return client.admin().describeQuorum().voters().stream()
                    .filter(voter -> voter.nodeId() == nodeId)
                    .map(QuorumDescription.Voter::directoryId)
                    .findFirst()
                    .orElseThrow(
                            () ->
                                    new CommandFailedException(
                                            "node %d is no voter: 'weir cluster quorum' shows those there are"
                                                    .formatted(nodeId)));
        }
    }

    private static void print(
            ClientCommand command, List<QuorumDescription.Voter> voters, String summary) {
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

    /// A voter for scripts.
    static JsonBuilder json(QuorumDescription.Voter voter) {
        return JsonBuilder.object()
                .put("id", voter.nodeId())
                .put("peerId", voter.peerId())
                .put("directoryId", voter.directoryId())
                .put("address", voter.address())
                .put(
                        "matchIndex",
                        voter.matchIndex().isPresent() ? voter.matchIndex().getAsLong() : null);
    }

    /// A voter for people, as configuration names it.
    static String line(QuorumDescription.Voter voter) {
        return "voter %d@%s:%s".formatted(voter.nodeId(), voter.address(), voter.directoryId());
    }

    /// `weir cluster elect-leaders`.
    @Command(
            name = "elect-leaders",
            description = {
                "Gives partitions back to their preferred leaders: the first replica of each, where"
                        + " it is in sync and live.",
                "With --unclean: where nobody may lead, any live replica does. Acknowledged records"
                        + " that only the others have are lost. Where one leads, its followers give"
                        + " up what they kept because it lacks it."
            },
            footer = {
                "",
                "Examples:",
                "  weir cluster elect-leaders",
                "  weir cluster elect-leaders --topic orders --partition 3 --unclean"
            })
    static final class ElectLeaders extends ClientCommand {
        @Option(names = "--topic", paramLabel = "TOPIC", description = "Default: all topics.")
        private @Nullable String topic;

        @Option(
                names = "--partition",
                paramLabel = "P",
                split = ",",
                description = "Of the topic. Default: all of them.")
        private List<Integer> partitions = List.of();

        @Option(names = "--unclean", description = "Loses records. Needs --topic.")
        private boolean unclean;

        @Override
        @Nullable String topicName() {
            return topic;
        }

        @Override
        void run(WeirClient client) {
            if (topic == null && !partitions.isEmpty()) {
                throw new CommandFailedException("--partition needs --topic: add it");
            }
            if (topic == null && unclean) {
                throw new CommandFailedException(
                        "--unclean needs --topic: name what may lose records, best with"
                                + " --partition");
            }
            var elected = client.admin().electLeaders(topic, partitions, unclean);
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put(
                                                "elected",
                                                elected.stream()
                                                        .map(
                                                                p ->
                                                                        JsonBuilder.object()
                                                                                .put(
                                                                                        "topic",
                                                                                        p.topic())
                                                                                .put(
                                                                                        "partition",
                                                                                        p
                                                                                                .partition()))
                                                        .toList()));
                return;
            }
            elected.forEach(p -> out().println("elected " + p));
            out().printf("%d partitions have another leader%n", elected.size());
        }
    }

    /// `weir cluster drain`.
    @Command(
            name = "drain",
            description = {
                "Moves leaderships off a node, and keeps them off until --undo: for the time before"
                        + " it is stopped for long, or is looked at. Its replicas stay.",
                "The same as: weir broker alter NODE --config leader.drain=true"
            },
            footer = {"", "Examples:", "  weir cluster drain 2", "  weir cluster drain 2 --undo"})
    static final class Drain extends ClientCommand {
        @Parameters(paramLabel = "NODE", description = "The node's id.")
        private int nodeId;

        @Option(names = "--undo", description = "The node may lead again.")
        private boolean undo;

        @Override
        void run(WeirClient client) {
            var scope = new ConfigResource.Broker(nodeId);
            var offset =
                    undo
                            ? client.admin()
                                    .alterConfigs(scope, Map.of(), List.of(BrokerCommand.DRAIN))
                            : client.admin()
                                    .alterConfigs(
                                            scope, Map.of(BrokerCommand.DRAIN, "true"), List.of());
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("node", nodeId)
                                        .put("drained", !undo)
                                        .put("metadataOffset", offset));
            } else {
                out().printf(
                                undo ? "node %d may lead again%n" : "leaderships leave node %d%n",
                                nodeId);
            }
        }
    }

    /// `weir cluster remove-broker`.
    @Command(
            name = "remove-broker",
            description =
                    "Forgets a node that is down for good. Refused while it lives or holds"
                            + " replicas, which cannot be moved yet.",
            footer = {"", "Examples:", "  weir cluster remove-broker 4"})
    static final class RemoveBroker extends ClientCommand {
        @Parameters(paramLabel = "NODE", description = "The node's id; " + NODES_HINT + ".")
        private int nodeId;

        @Override
        void run(WeirClient client) {
            var offset = client.admin().removeBroker(nodeId);
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("removed", nodeId)
                                        .put("metadataOffset", offset));
            } else {
                out().printf("node %d is forgotten%n", nodeId);
            }
        }
    }
}
