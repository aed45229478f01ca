// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.broker.cluster.controller.QuorumRoleClient;
import dev.weir.broker.cluster.peertls.PeerSecurity;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.tls.NodeTls;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.cli.server.NodeConfigOption;
import dev.weir.common.Endpoint;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumRecovery;
import dev.weir.metadata.quorum.QuorumRecovery.Plan;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/// The `weir recover-quorum` command, which makes a stopped voter the only voter after a majority
/// of the voters is lost for good (ADR 0032).
@Command(
        name = "recover-quorum",
        mixinStandardHelpOptions = true,
        description = {
            "Makes a stopped voter the only voter, after a majority of the voters is lost for"
                    + " good.",
            "Metadata changes and records that only the lost nodes had are lost. If those nodes can"
                    + " be started again, start them instead. Run this on one node only; see"
                    + " docs/guides/recovery.md.",
            "Without --execute it only shows how recent this node's metadata is and what may be"
                    + " lost. The replaced files are kept in a subdirectory before-recovery-TIME of"
                    + " the metadata directory. If the command is interrupted, run it again."
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:The preview was shown, or this node is the only voter.",
            "1:The node is running or has no metadata log, a majority is running, or another node"
                    + " has newer metadata, is suspended or has already been recovered.",
            "2:The arguments are invalid."
        },
        footer = {
            "",
            "Examples:",
            "  weir recover-quorum --config weir.properties",
            "  weir recover-quorum --config weir.properties --execute",
            "  weir recover-quorum --config weir.properties --after-rollback --execute"
        })
public final class RecoverQuorumCommand implements Callable<Integer> {
    @Mixin private NodeConfigOption configFile = new NodeConfigOption();

    @Option(names = "--execute", description = "Make this node the only voter.")
    private boolean isExecuted;

    @Option(
            names = "--after-rollback",
            description =
                    "Recover metadata that was restored from an older copy, even if this node is"
                        + " the only voter already, so that the other nodes can join it. Each"
                        + " partition then waits for all its replicas, and elects the longest log."
                        + " It is implied if the node has halted because of the rollback.")
    private boolean isAfterRollback;

    @Mixin private OutputOption output = new OutputOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        var config = configFile.load();
        var configured = new TreeMap<Integer, Endpoint>();
        config.quorumVoters()
                .forEach(voter -> configured.put(voter.nodeId(), voter.address().toEndpoint()));
        var address =
                configured.getOrDefault(
                        config.nodeId(), config.quorumAdvertisedAddress().toEndpoint());
        var backup = config.metadataDir().resolve("before-recovery-" + DirectoryTimestamp.now());
        Plan plan;
        try (var recovery = open(config)) {
            plan = plan(recovery, config, configured);
            if (isExecuted) {
                recovery.execute(plan, address, backup);
            }
        }
        var voter =
                new VoterConfig(
                        config.nodeId(),
                        new HostPort(address.host(), address.port()),
                        MetadataQuorum.identityOf(config.metadataDir())
                                .orElseThrow()
                                .directoryId());
        var out = spec.commandLine().getOut();
        if (output.isJson()) {
            out.println(json(plan, voter, backup));
        } else {
            print(out, plan, voter, backup);
        }
        out.flush();
        return 0;
    }

    private Plan plan(
            QuorumRecovery recovery, BrokerConfig config, Map<Integer, Endpoint> configured) {
        if (config.find(BrokerConfigKey.TLS_DIR) == null) {
            return plan(recovery, PeerSecurity.plaintext(), configured);
        }
        try (var metrics = new NodeMetrics()) {
            return plan(
                    recovery,
                    PeerSecurity.of(config, NodeTls.load(config), metrics, AuditLog.NONE),
                    configured);
        }
    }

    /// Refuses to treat a voter as lost if only TLS or a full disk keeps it from responding. It may
    /// be part of a working majority.
    private Plan plan(
            QuorumRecovery recovery, PeerSecurity peers, Map<Integer, Endpoint> configured) {
        var plan = recovery.plan(configured, peers.voters(), isAfterRollback);
        if (plan instanceof Plan.Recoverable recoverable) {
            for (var voter : recoverable.unreachable()) {
                Stream.of(
                                voter.endpoint(),
                                configured.getOrDefault(voter.nodeId(), voter.endpoint()))
                        .distinct()
                        .forEach(address -> requireNoTlsFailure(peers, voter.nodeId(), address));
            }
            requireNoneSuspended(peers, recoverable, recovery.clusterId());
        }
        return plan;
    }

    /// A suspended voter has closed its quorum port, but responds at its internal address. So does
    /// a new node with the id of a lost voter, which is no obstacle.
    private static void requireNoneSuspended(
            PeerSecurity peers, Plan.Recoverable plan, UUID clusterId) {
        try (var loops = EventLoops.start(1);
                var channels = new NodeChannels(loops, _ -> Optional.empty(), peers.encryption())) {
            for (var voter : plan.unreachable()) {
                var address =
                        plan.image()
                                .brokers()
                                .broker(voter.nodeId())
                                .map(broker -> broker.registration().internalEndpoint());
                boolean isSuspended =
                        new QuorumRoleClient(clusterId, address, channels::open)
                                .describe()
                                .thenApply(
                                        role ->
                                                role.nodeId() == voter.nodeId()
                                                        && role.isSuspended())
                                .exceptionally(_ -> false)
                                .join();
                if (isSuspended) {
                    throw new CommandFailedException(
                            "voter %d is not lost, but suspended because its metadata disk is full; free up space there and start this node instead. If a majority is lost even then, stop that voter and compare its preview with this node's"
                                    .formatted(voter.nodeId()));
                }
            }
        }
    }

    private static void requireNoTlsFailure(PeerSecurity peers, int voterId, Endpoint address) {
        var cause = peers.probe().check(address);
        if (cause.isPresent()) {
            throw new CommandFailedException(
                    "voter %d may be running, but TLS prevents connections to %s: %s; correct that or stop the process there, and run this again"
                            .formatted(voterId, address, cause.get()));
        }
    }

    private static QuorumRecovery open(BrokerConfig config) {
        try {
            return QuorumRecovery.open(config.metadataDir(), config.nodeId());
        } catch (QuorumException.DirectoryLocked _) {
            throw new CommandFailedException(
                    "%s is in use: stop node %d, and run this again"
                            .formatted(config.metadataDir(), config.nodeId()));
        } catch (QuorumException.NotFormatted _) {
            throw new CommandFailedException(
                    config.metadataDir()
                            + " has no metadata log: run this on a node that was a voter");
        }
    }

    private JsonBuilder json(Plan plan, VoterConfig voter, Path backup) {
        boolean isChanged = isExecuted && !(plan instanceof Plan.AlreadySoleVoter);
        var json =
                JsonBuilder.object()
                        .put("nodeId", voter.nodeId())
                        .put(
                                "state",
                                switch (plan) {
                                    case Plan.AlreadySoleVoter _ -> "soleVoter";
                                    case Plan.Interrupted _ -> "interrupted";
                                    case Plan.Recoverable _ -> "recoverable";
                                })
                        .put("executed", isChanged)
                        .put("voter", voter.toString())
                        .put("backup", isChanged ? backup.toString() : null);
        if (plan instanceof Plan.Recoverable recoverable) {
            new QuorumRecoveryPreview(voter.nodeId(), recoverable).addTo(json);
        }
        return json;
    }

    private void print(PrintWriter out, Plan plan, VoterConfig voter, Path backup) {
        switch (plan) {
            case Plan.AlreadySoleVoter _ -> {
                out.printf(
                        "Node %d is already the only voter, so nothing was changed. Start"
                                + " it.%nvoter %s%n",
                        voter.nodeId(), voter);
                return;
            }
            case Plan.Interrupted _ ->
                    out.println(
                            "An earlier recovery was interrupted. The node does not start until it"
                                    + " is completed.");
            case Plan.Recoverable recoverable ->
                    new QuorumRecoveryPreview(voter.nodeId(), recoverable).print(out);
        }
        out.println();
        if (isExecuted) {
            out.printf(
                    "Node %d is now the only voter. The replaced files are in %s.%nvoter %s%n",
                    voter.nodeId(), backup, voter);
        } else {
            out.printf(
                    "Nothing was changed. Add --execute to make node %d the only voter.%n",
                    voter.nodeId());
        }
        out.println();
        out.println("After the recovery (see docs/guides/recovery.md):");
        out.println(
                "  1. Start this node, and restart the surviving brokers that were not voters.");
        out.println(
                "  2. Format and start new nodes, with the ids of the lost nodes or with new ids.");
        out.println("  3. Choose three voters with 'weir cluster voters'.");
        out.println(
                "  4. Run 'weir cluster decommission ID' for each lost node whose id you did not"
                        + " reuse.");
    }
}
