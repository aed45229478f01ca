// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.metadata.quorum.MetadataQuorum;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.util.UUID;
import java.util.concurrent.Callable;

/// The `weir format` command, which initializes a node's directories with its cluster, node and
/// directory ids, like `kafka-storage.sh format`.
@Command(
        name = "format",
        mixinStandardHelpOptions = true,
        description = {
            "Writes a node's identity (cluster, node and directory ids) into its empty directories."
                    + " Run it once, before the node's first start.",
            "A node formats itself only if cluster.initial.nodes is set; see"
                    + " docs/guides/containers.md.",
            "Prints the cluster id and the node's entry for quorum.voters. For a new cluster,"
                + " format all voters, add all entries to every node's configuration file, and"
                + " start the nodes. Never add an entry to the file of a cluster that has run. A"
                + " node with cluster.bootstrap starts as an observer and has no entry."
        },
        footer = {
            "",
            "Examples:",
            "  weir format --config weir.properties --new-cluster        the first node",
            "  weir format --config weir.properties --cluster-id UUID    every other node"
        })
public final class FormatCommand implements Callable<Integer> {

    @Mixin private NodeConfigOption configFile = new NodeConfigOption();

    @ArgGroup private @Nullable ClusterOptions cluster;

    @Option(
            names = "--ignore-formatted",
            description =
                    "Succeed without changes if the directories are already formatted for this node"
                            + " and cluster.")
    private boolean ignoresFormatted;

    @Mixin private OutputOption output = new OutputOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// The mutually exclusive options that determine the cluster id.
    static final class ClusterOptions {
        /// Never read: picocli rejects it together with `--cluster-id`, so a missing id implies it.
        @SuppressWarnings("UnusedVariable")
        @Option(
                names = "--new-cluster",
                description = "Generate a new cluster id. Use this for the first node.")
        private boolean isNew;

        @Option(
                names = "--cluster-id",
                paramLabel = "UUID",
                description = "Use the cluster id that 'weir format' printed for the first node.")
        private @Nullable UUID id;
    }

    @Override
    public Integer call() {
        var config = configFile.load();
        var metadata = MetadataQuorum.identityOf(config.metadataDir());
        boolean isMetadataNew = metadata.isEmpty();
        var directories = new NodeDirectories(config);
        boolean wasFormatted = !isMetadataNew && directories.isFormatted();
        boolean isSkipped = ignoresFormatted && wasFormatted;
        var clusterId =
                clusterId(
                        config.find(BrokerConfigKey.CLUSTER_ID),
                        isSkipped ? metadata.orElseThrow().clusterId() : UUID.randomUUID());
        if (isMetadataNew && cluster != null && cluster.id != null && config.startsOwnQuorum()) {
            throw new CommandFailedException(
                    "%s names no other node and has no directory id, so this node would start a second quorum with the id of an existing cluster: set cluster.bootstrap to join that cluster, or use --new-cluster"
                            .formatted(configFile.describe()));
        }
        var voter = directories.format(clusterId);
        if (wasFormatted && !ignoresFormatted) {
            throw new CommandFailedException(
                    config.dataDir()
                            + " is already formatted: start the node with 'weir server', or use an"
                            + " empty directory");
        }
        if (isMetadataNew) {
            warnAboutRecords(config);
        }
        var out = spec.commandLine().getOut();
        // An observer has no entry. If it were in quorum.voters, the voters would wait for it.
        var isVoter = !config.isObserver();
        if (output.isJson()) {
            out.println(
                    JsonBuilder.object()
                            .put("clusterId", clusterId.toString())
                            .put("nodeId", config.nodeId())
                            .put("voter", isVoter ? voter.toString() : null)
                            .put("dataDir", config.dataDir().toString())
                            .put("metadataDir", config.metadataDir().toString()));
        } else {
            out.println("cluster " + clusterId);
            if (isVoter) {
                out.println("voter " + voter);
            }
        }
        out.flush();
        spec.commandLine()
                .getErr()
                .printf(
                        isSkipped
                                ? "%s is already formatted for node %d%n"
                                : "formatted %s for node %d%n",
                        config.dataDir(),
                        config.nodeId());
        boolean isNewCluster = cluster != null && cluster.id == null;
        if (isVoter && !isNewCluster && !isSkipped) {
            warnAboutEntry(config.nodeId());
        }
        return 0;
    }

    /// The second node of a new cluster can have the same file and options as the replacement of a
    /// lost one, and `weir cluster add-voter` needs the entry, so it cannot be left out.
    private void warnAboutEntry(int nodeId) {
        spec.commandLine()
                .getErr()
                .printf(
                        "warning: do not put the voter entry into quorum.voters if the cluster has"
                            + " ever run: newly formatted voters could start a second quorum with"
                            + " empty metadata. If this node replaces a voter, start it and run"
                            + " 'weir cluster replace-voter %d'%n",
                        nodeId);
    }

    /// Warns if the node has partition data but new metadata. This is not an error, because the
    /// routine replacement of one voter's metadata disk looks the same as reformatting all of them.
    private void warnAboutRecords(BrokerConfig config) {
        long partitions = new NodeDirectories(config).countPartitions();
        if (partitions > 0) {
            spec.commandLine()
                    .getErr()
                    .printf(
                            "warning: this node holds the records of %d partition(s), but its"
                                + " metadata is now empty. They are served only if it joins a"
                                + " quorum that still has the cluster's metadata. Otherwise they"
                                + " are kept as orphaned partitions; see docs/guides/recovery.md%n",
                            partitions);
        }
    }

    /// @param newClusterId the result of `--new-cluster`
    private UUID clusterId(@Nullable UUID configured, UUID newClusterId) {
        if (cluster == null) {
            if (configured != null) {
                return configured;
            }
            throw new CommandFailedException(
                    "no cluster id: use --new-cluster for the first node, and --cluster-id UUID,"
                            + " with the id that it printed, for every other node");
        }
        var requested = cluster.id;
        if (configured == null) {
            return requested == null ? newClusterId : requested;
        }
        if (requested == null || !requested.equals(configured)) {
            throw new CommandFailedException(
                    "%s sets cluster.id=%s: remove that line, or omit %s"
                            .formatted(
                                    configFile.describe(),
                                    configured,
                                    requested == null ? "--new-cluster" : "--cluster-id"));
        }
        return requested;
    }
}
