// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.RealDisk;
import dev.weir.metadata.quorum.MetadataQuorum;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/// `weir format`: gives a node its identity.
@Command(
        name = "format",
        mixinStandardHelpOptions = true,
        description = {
            "Writes a node's identity (cluster, node and directory ids) into its empty directories."
                    + " Once in a node's life.",
            "A node never does this by itself: a directory that lost its disk must not pass for a"
                    + " new one.",
            "Prints the cluster's id and the node's entry for quorum.voters. Format all voters"
                    + " first, then put all entries into every node's file, then start the nodes. A"
                    + " node with cluster.bootstrap does not vote, and has no entry."
        },
        footer = {
            "",
            "Examples:",
            "  weir format --config weir.properties --new-cluster        the first node",
            "  weir format --config weir.properties --cluster-id UUID    every other node"
        })
final class FormatCommand implements Callable<Integer> {

    @Option(names = "--config", required = true, paramLabel = "FILE")
    private Path file = Path.of("");

    @ArgGroup private @Nullable ClusterOptions cluster;

    @Option(
            names = "--output",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Form of the answer. Default: ${DEFAULT-VALUE}.")
    private ClientCommand.OutputFormat output = ClientCommand.OutputFormat.TEXT;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// One or the other.
    static final class ClusterOptions {
        /// Exclusive with the id: picocli refuses both, so that a missing id says it.
        @SuppressWarnings("UnusedVariable")
        @Option(names = "--new-cluster", description = "The first node of a new cluster.")
        private boolean isNew;

        @Option(
                names = "--cluster-id",
                paramLabel = "UUID",
                description = "A further node of the cluster that the first one's format named.")
        private @Nullable UUID id;
    }

    @Override
    public Integer call() {
        var config = BrokerConfig.load(file);
        config.warnings().forEach(line -> spec.commandLine().getErr().println("warning: " + line));
        var clusterId = clusterId(config.find(BrokerConfigKey.CLUSTER_ID));
        boolean isMetadataNew = MetadataQuorum.identityOf(config.metadataDir()).isEmpty();
        var voter = NodeStorageFormatter.format(config, clusterId);
        if (isMetadataNew) {
            warnAboutRecords(config);
        }
        var out = spec.commandLine().getOut();
        // A broker outside of the quorum has no entry: in quorum.voters it would be waited for.
        var isVoter = !config.isObserver();
        if (output == ClientCommand.OutputFormat.JSON) {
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
                .printf("formatted %s for node %d%n", config.dataDir(), config.nodeId());
        return 0;
    }

    /// Replacing one voter's metadata disk is routine, and cannot be told from reformatting all of
    /// them.
    private void warnAboutRecords(BrokerConfig config) {
        var disk = new RealDisk();
        long partitions =
                Stream.concat(Stream.of(config.dataDir()), config.extraDataDirs().stream())
                        .filter(disk::isDirectory)
                        .flatMap(directory -> disk.list(directory).stream())
                        .filter(
                                entry ->
                                        TopicIdPartition.ofDirectoryName(
                                                        String.valueOf(entry.getFileName()))
                                                .isPresent())
                        .count();
        if (partitions > 0) {
            spec.commandLine()
                    .getErr()
                    .printf(
                            "warning: this node holds the records of %d partition(s), but its"
                                + " metadata is now empty. They are served only if it joins a"
                                + " quorum that still has the cluster's metadata. Otherwise they"
                                + " are kept as orphaned partitions; see docs/runbook.md%n",
                            partitions);
        }
    }

    private UUID clusterId(@Nullable UUID configured) {
        if (cluster == null) {
            if (configured != null) {
                return configured;
            }
            throw new CommandFailedException(
                    "which cluster? --new-cluster for the first node, --cluster-id UUID for every"
                            + " other: the first one's format printed it");
        }
        var requested = cluster.id;
        if (configured == null) {
            return requested == null ? UUID.randomUUID() : requested;
        }
        if (requested == null || !requested.equals(configured)) {
            throw new CommandFailedException(
                    "%s says cluster.id=%s: remove that line, or leave out %s"
                            .formatted(
                                    file,
                                    configured,
                                    requested == null ? "--new-cluster" : "--cluster-id"));
        }
        return requested;
    }
}
