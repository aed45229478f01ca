// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import dev.weir.broker.cluster.formation.InitialVotersFile;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.cli.server.NodeConfigOption;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.VoterDirectory;
import dev.weir.replica.storage.DataDirectory;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;

/// The `weir discard-history` command, which repairs a node whose metadata log has diverged from
/// the rest of the cluster. It moves the stopped node's metadata log and replicas aside, so that
/// the node copies both from the other nodes when it restarts (ADR 0024).
///
/// The replicas cannot be kept, because the two histories may have used the same leader epochs for
/// different records.
@Command(
        name = "discard-history",
        mixinStandardHelpOptions = true,
        description = {
            "Quarantines a stopped node's metadata log and replicas, so that it copies both from"
                    + " the other nodes. Use it when the cluster's metadata logs have diverged.",
            "Run it on every node whose history is to be discarded; see"
                + " docs/guides/recovery.md#metadata-has-diverged. The files are moved to a"
                + " subdirectory discarded-TIME of each directory, and nothing is deleted. Records"
                + " that no other node has are no longer served.",
            "At least one voter must keep its history. Otherwise the cluster does not start until"
                    + " the files of one voter are moved back.",
            "Without --execute it only shows what it would move."
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:The files were listed or moved.",
            "1:The node is running, a directory is missing or belongs to another node, or"
                    + " quorum.voters does not list this node and at least one other.",
            "2:The arguments are invalid."
        },
        footer = {
            "",
            "Examples:",
            "  weir discard-history --config weir.properties",
            "  weir discard-history --config weir.properties --execute"
        })
public final class DiscardHistoryCommand implements Callable<Integer> {

    @Mixin private NodeConfigOption configFile = new NodeConfigOption();

    @Option(names = "--execute", description = "Move the files.")
    private boolean isExecuted;

    @Mixin private OutputOption output = new OutputOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        var config = configFile.load();
        var metadata = config.metadataDir();
        var identity =
                MetadataQuorum.identityOf(metadata)
                        .orElseThrow(
                                () -> new CommandFailedException(metadata + " is not formatted"));
        var clusterId = identity.clusterId();
        requireListedVoters(config, identity.directoryId());
        var directories = new ArrayList<>(List.of(config.dataDir()));
        directories.addAll(config.extraDataDirs());
        directories.forEach(directory -> requireOwnedByNode(directory, clusterId, config.nodeId()));
        long replicas = directories.stream().mapToLong(ReplicaQuarantiner::count).sum();
        var name = ReplicaQuarantiner.PREFIX + DirectoryTimestamp.now();
        if (isExecuted) {
            MetadataQuorum.discardLog(
                    metadata,
                    config.nodeId(),
                    name,
                    () -> {
                        new InitialVotersFile(config.dataDir())
                                .replaceIfPresent(config.quorumVoters());
                        ReplicaQuarantiner.discard(directories, name, clusterId, config.nodeId());
                    });
        }
        print(config, directories, replicas, name);
        return 0;
    }

    /// Checks `quorum.voters`, which is the only source of the quorum for a voter without a log. If
    /// listed alone, the node would elect itself and start an empty cluster. If not listed, it
    /// could not vote.
    private static void requireListedVoters(BrokerConfig config, UUID directoryId) {
        var voters = config.quorumVoters();
        boolean isListed =
                voters.stream().anyMatch(voter -> directoryId.equals(voter.directoryId()));
        var directory = new VoterDirectory(config.metadataDir());
        boolean isVoter = directory.runsMember(!config.isObserver());
        if (isVoter && (voters.size() < 2 || !isListed)) {
            throw new CommandFailedException(
                    ("quorum.voters must list this node (directory id %s) and the other voters,"
                         + " because a node without a metadata log uses this setting to find the"
                         + " quorum. List all current voters, and run this again. The history of a"
                         + " sole voter cannot be discarded, because no other voter has a copy")
                            .formatted(directoryId));
        }
    }

    private static void requireOwnedByNode(Path directory, UUID clusterId, int nodeId) {
        if (!Files.isDirectory(directory)) {
            throw new CommandFailedException(
                    directory + " is missing: mount it, and run this again");
        }
        var owner = DataDirectory.identityOf(directory).orElse(null);
        if (owner != null && (owner.nodeId() != nodeId || !owner.clusterId().equals(clusterId))) {
            throw new CommandFailedException(
                    "%s belongs to node %d of cluster %s: check the configuration file"
                            .formatted(directory, owner.nodeId(), owner.clusterId()));
        }
    }

    private void print(BrokerConfig config, List<Path> directories, long replicas, String name) {
        var out = spec.commandLine().getOut();
        if (output.isJson()) {
            out.println(
                    JsonBuilder.object()
                            .put("nodeId", config.nodeId())
                            .put("executed", isExecuted)
                            .put("replicas", replicas)
                            .put("subdirectory", name));
        } else {
            out.printf(
                    "%s the metadata log and %d replica(s) of node %d to:%n",
                    isExecuted ? "Moved" : "Would move", replicas, config.nodeId());
            out.println("  " + config.metadataDir().resolve(name));
            directories.forEach(directory -> out.println("  " + directory.resolve(name)));
            out.println(
                    isExecuted
                            ? "Start the node. Keep these directories at least until the cluster is"
                                    + " healthy."
                            : "Nothing was changed. Add --execute to move them.");
        }
        out.flush();
    }
}
