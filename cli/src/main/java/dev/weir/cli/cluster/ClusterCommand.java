// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.Membership;
import dev.weir.api.v1.QuorumObserver;
import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.cli.cluster.reassignment.BalanceCommand;
import dev.weir.cli.cluster.reassignment.DecommissionCommand;
import dev.weir.cli.cluster.reassignment.ReassignCommand;
import dev.weir.cli.cluster.reassignment.ReassignmentText;
import dev.weir.cli.cluster.reassignment.ReassignmentsCommand;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.config.ClusterConfigCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.AdminResults;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// The `weir cluster` command group, which inspects and manages the nodes, the metadata quorum and
/// the cluster metadata.
@Command(
        name = "cluster",
        mixinStandardHelpOptions = true,
        description = "Shows and manages the nodes, the metadata quorum and the cluster metadata.")
public final class ClusterCommand extends Subcommand.Group {

    private final Supplier<Object> init;
    private final String version;
    private final String commit;

    /// Creates the command group.
    ///
    /// @param init creates `weir cluster init`, which formats data directories and therefore needs
    ///   the server's code
    /// @param version the version of this binary, which `weir cluster upgrade` compares with the
    ///   nodes
    /// @param commit the git commit of this binary
    public ClusterCommand(Supplier<Object> init, String version, String commit) {
        this.init = init;
        this.version = version;
        this.commit = commit;
    }

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("init", init),
                new Subcommand("describe", Describe::new),
                new Subcommand("health", HealthCommand::new),
                new Subcommand("limits", LimitsCommand::new),
                new Subcommand("usage", UsageCommand::new),
                new Subcommand("connections", ConnectionsCommand::new),
                new Subcommand("upgrade", () -> new UpgradeCommand(version, commit)),
                new Subcommand("config", ClusterConfigCommand::new),
                new Subcommand("quorum", Quorum::new),
                new Subcommand("metadata", Metadata::new),
                new Subcommand("history", HistoryCommand::new),
                new Subcommand("audit", AuditCommand::new),
                new Subcommand("voters", VoterCommands.Voters::new),
                new Subcommand("replace-voter", VoterCommands.ReplaceVoter::new),
                new Subcommand("add-voter", ClusterAdminCommands.AddVoter::new),
                new Subcommand("remove-voter", ClusterAdminCommands.RemoveVoter::new),
                new Subcommand("elect-leaders", ElectLeadersCommand::new),
                new Subcommand("acknowledge-loss", AcknowledgeLossCommand::new),
                new Subcommand("reassign", ReassignCommand::new),
                new Subcommand("reassignments", ReassignmentsCommand::new),
                new Subcommand("balance", BalanceCommand::new),
                new Subcommand("drain", ClusterAdminCommands.Drain::new),
                new Subcommand("decommission", DecommissionCommand::new),
                new Subcommand("remove-broker", ClusterAdminCommands.RemoveBroker::new));
    }

    /// `weir cluster describe`.
    @Command(
            name = "describe",
            description = {
                "Shows the cluster id, the active controller and the nodes, with each node's state,"
                        + " Weir version and any clock warning."
            },
            footer = {"", "Examples:", "  weir cluster describe --output json"})
    static final class Describe extends ClientCommand {
        @Override
        protected void run(WeirClient client) {
            var cluster = client.admin().describeCluster(true);
            var controller = cluster.hasControllerId() ? cluster.getControllerId() : null;
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("clusterId", cluster.getClusterId())
                                        .put("controllerId", controller)
                                        .put("featureLevel", cluster.getFeatureLevel())
                                        .put("metadataOffset", cluster.getMetadataOffset())
                                        .put(
                                                "nodes",
                                                cluster.getBrokersList().stream()
                                                        .map(Describe::json)
                                                        .toList()));
                return;
            }
            out().printf(
                            "cluster %s, controller %s, feature level %d, metadata offset %d%n",
                            cluster.getClusterId(),
                            controller == null ? "none" : controller,
                            cluster.getFeatureLevel(),
                            cluster.getMetadataOffset());
            for (var node : cluster.getBrokersList()) {
                out().printf(
                                "node %d at %s: %s%s%s%n",
                                node.getNodeId(),
                                node.getAddress(),
                                controller == null
                                        ? "state unknown (no active controller)"
                                        : node.getFenced() ? "fenced" : "serving",
                                membershipText(node.getMembership()),
                                versionText(node));
            }
            for (var node : cluster.getBrokersList()) {
                var warning = node.getInfo().getClockWarning();
                if (!warning.isEmpty()) {
                    out().println("node " + node.getNodeId() + ": " + warning);
                }
            }
        }

        private static String membershipText(Membership membership) {
            var name = ReassignmentText.membership(membership);
            return name.equals("active") ? "" : ", " + name;
        }

        private static String versionText(BrokerDescription node) {
            if (!node.hasInfo()) {
                return node.getFenced() ? "" : ", but does not respond";
            }
            var info = node.getInfo();
            var commit = info.getCommit().isEmpty() ? "" : " (" + info.getCommit() + ")";
            return ", weir " + info.getVersion() + commit;
        }

        private static JsonBuilder json(BrokerDescription node) {
            var json =
                    JsonBuilder.object()
                            .put("id", node.getNodeId())
                            .put("address", node.getAddress())
                            .put("rack", node.getRack())
                            .put("fenced", node.getFenced())
                            .put("membership", ReassignmentText.membership(node.getMembership()))
                            .put("incarnation", AdminResults.hex(node.getIncarnation()))
                            .put("responsive", node.hasInfo());
            if (node.hasInfo()) {
                var info = node.getInfo();
                json.put("version", info.getVersion())
                        .put("commit", info.getCommit())
                        .put("clockAheadMs", info.getClockAheadMs())
                        .put("clockWarning", info.getClockWarning());
            }
            return json;
        }
    }

    /// `weir cluster quorum`.
    @Command(
            name = "quorum",
            description =
                    "Shows the voters and observers of the metadata quorum with their last log"
                            + " index, which voters are not in contact with the controller, and how"
                            + " many more voters may fail.",
            footer = {"", "Examples:", "  weir cluster quorum"})
    static final class Quorum extends ClientCommand {
        @Override
        protected void run(WeirClient client) {
            var quorum = client.admin().describeQuorum();
            var leader = quorum.hasLeaderId() ? quorum.getLeaderId() : null;
            var health = client.admin().explainCluster();
            var margin = health.hasQuorum() ? health.getQuorum() : null;
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("leaderId", leader)
                                        .put("term", quorum.getTerm())
                                        .put("committedIndex", quorum.getCommittedIndex())
                                        .put("appliedIndex", quorum.getAppliedIndex())
                                        .put(
                                                "margin",
                                                margin == null
                                                        ? null
                                                        : ProtoJsonConverter.of(margin))
                                        .put(
                                                "voters",
                                                quorum.getVotersList().stream()
                                                        .map(ClusterAdminCommands::json)
                                                        .toList())
                                        .put(
                                                "observers",
                                                quorum.getObserversList().stream()
                                                        .map(Quorum::json)
                                                        .toList()));
                return;
            }
            out().printf(
                            "leader %s, term %d, committed %d, applied %d%n",
                            leader == null ? "none" : leader,
                            quorum.getTerm(),
                            quorum.getCommittedIndex(),
                            quorum.getAppliedIndex());
            quorum.getVotersList()
                    .forEach(voter -> out().println(ClusterAdminCommands.line(voter)));
            for (var voter : quorum.getVotersList()) {
                boolean isUnavailable =
                        health.getQuorum().getUnavailableVotersList().contains(voter.getNodeId());
                out().printf(
                                "node %d (voter): %s%s%n",
                                voter.getNodeId(),
                                progress(voter.hasMatchIndex(), voter.getMatchIndex()),
                                isUnavailable ? ", NOT IN CONTACT with the controller" : "");
            }
            for (var observer : quorum.getObserversList()) {
                out().printf(
                                "node %d (observer): %s%n",
                                observer.getNodeId(),
                                progress(observer.hasMatchIndex(), observer.getMatchIndex()));
            }
            out().println(
                            "voters that may still fail: "
                                    + (margin == null
                                            ? "unknown, no active controller responds"
                                            : margin.getSpareVoters()));
        }

        private static String progress(boolean isKnown, long matchIndex) {
            return "last index " + (isKnown ? matchIndex : "unknown");
        }

        private static JsonBuilder json(QuorumObserver observer) {
            return JsonBuilder.object()
                    .put("id", observer.getNodeId())
                    .put("matchIndex", observer.hasMatchIndex() ? observer.getMatchIndex() : null);
        }
    }

    /// `weir cluster metadata`.
    @Command(
            name = "metadata",
            description = {
                "Shows the complete metadata image, either current or at an earlier offset within"
                        + " metadata.history.ms.",
                "With --watch every change is printed as it is applied, until Ctrl-C."
            },
            footer = {
                "",
                "Examples:",
                "  weir cluster metadata",
                "  weir cluster metadata --at 12 --output json",
                "  weir cluster metadata --watch"
            })
    static final class Metadata extends ClientCommand {

        private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

        @Option(
                names = "--at",
                paramLabel = "OFFSET",
                description =
                        "Show the image at this metadata offset. An offset between two batches"
                                + " selects the earlier one.")
        private @Nullable Long at;

        @Option(names = "--watch", description = "Show the current image, then each change.")
        private boolean watch;

        @Override
        protected void run(WeirClient client) {
            if (watch && at != null) {
                throw new CommandFailedException(
                        "--at and --watch are mutually exclusive: omit one");
            }
            if (at != null && at < 0) {
                throw new CommandFailedException("--at " + at + ": use 0 or more");
            }
            if (watch) {
                watch(client);
                return;
            }
            var response =
                    client.admin()
                            .metadata(at == null ? OptionalLong.empty() : OptionalLong.of(at));
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("offset", response.getMetadataOffset())
                                        .put("image", ProtoJsonConverter.of(response.getImage())));
            } else {
                MetadataTextRenderer.image(response.getMetadataOffset(), response.getImage())
                        .forEach(out()::println);
            }
        }

        private void watch(WeirClient client) {
            try (var updates = client.admin().watchMetadata(OptionalLong.empty())) {
                while (!Thread.currentThread().isInterrupted()) {
                    var update = updates.next(POLL_TIMEOUT);
                    if (update.isPresent()) {
                        print(update.get());
                        out().flush();
                    }
                }
            }
        }

        private void print(WatchMetadataResponse update) {
            var offset = update.getMetadataOffset();
            if (isJsonOutput()) {
                var json = JsonBuilder.object().put("offset", offset);
                out().println(
                                update.hasDelta()
                                        ? json.put(
                                                "delta", ProtoJsonConverter.of(update.getDelta()))
                                        : json.put(
                                                "image",
                                                ProtoJsonConverter.of(update.getSnapshot())));
            } else if (update.hasDelta()) {
                for (var change : update.getDelta().getChangesList()) {
                    out().println("offset " + offset + ": " + MetadataTextRenderer.change(change));
                }
            } else {
                MetadataTextRenderer.image(offset, update.getSnapshot()).forEach(out()::println);
            }
        }
    }
}
