// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.init;

import dev.weir.broker.service.admin.voters.core.RackMap;
import dev.weir.cli.cert.ClusterDirectory;
import dev.weir.cli.cert.ClusterManifest;
import dev.weir.cli.cert.NodeHost;
import dev.weir.cli.cert.ValidityOption;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.dev.DevClusterDirectory;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;

/// The `weir cluster init` command, which creates the files for a new secure cluster without
/// contacting any node. It creates a certificate authority, an administrator's connection settings,
/// and each node's configuration, certificate and data directory.
@Command(
        name = "init",
        mixinStandardHelpOptions = true,
        description = {
            "Creates a secure cluster offline: a certificate authority, one directory to copy to"
                    + " each host, and the profile of an administrator.",
            "Each node's directory has its configuration, its certificate and its formatted data"
                    + " directory. The first three nodes are the voters or, with --racks, the first"
                    + " three in distinct racks. A node uses its port and the four following ones."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster init --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --out prod",
            "  weir cluster init --hosts n1,n2,n3,n4,n5,n6 --racks a,a,b,b,c,c --out prod",
            "  weir cluster init --add-host 10.0.0.4 --out prod",
            "  weir cluster init --hosts 1=a.example,2=b.example,5=c.example --out prod"
                    + " --certificates-only"
        })
public final class ClusterInitCommand implements Callable<Integer> {

    private static final Pattern RACK = Pattern.compile("[A-Za-z0-9._/-]{1,255}");

    @ArgGroup(multiplicity = "1")
    private Hosts hosts = new Hosts();

    @Option(
            names = "--out",
            required = true,
            paramLabel = "DIR",
            description =
                    "The directory to create. Keep it safe: it contains the key that signs all"
                            + " certificates.")
    private Path root = Path.of("");

    @Option(
            names = "--racks",
            split = ",",
            paramLabel = "RACK",
            description =
                    "The rack or availability zone of each host, in the same order. Sets"
                            + " broker.rack, and spreads the voters over the racks.")
    private List<String> rackNames = new ArrayList<>();

    @Option(
            names = "--extra-names",
            split = ",",
            paramLabel = "HOST",
            description =
                    "Further names under which clients reach the nodes, such as that of a load"
                            + " balancer.")
    private List<String> extraNames = new ArrayList<>();

    @Option(
            names = "--certificates-only",
            description =
                    "Write no configuration and no data directories. Use this to secure an existing"
                            + " cluster.")
    private boolean isCertificatesOnly;

    @Mixin private ValidityOption validity = new ValidityOption();
    @Mixin private OutputOption output = new OutputOption();

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// The mutually exclusive options that name the nodes.
    static final class Hosts {
        @Option(
                names = "--hosts",
                split = ",",
                paramLabel = "[ID=]HOST[:PORT]",
                description =
                        "The nodes, by the addresses under which clients and other nodes reach"
                                + " them. Ids count from 1, and the default port is 9400.")
        private List<String> initial = new ArrayList<>();

        @Option(
                names = "--add-host",
                split = ",",
                paramLabel = "[ID=]HOST[:PORT]",
                description = "Add a node to a directory that this command created earlier.")
        private List<String> added = new ArrayList<>();
    }

    @Override
    public Integer call() throws IOException {
        if (hosts.added.isEmpty()) {
            create();
        } else {
            addNodes();
        }
        return 0;
    }

    private void create() throws IOException {
        var clusterId = isCertificatesOnly ? null : UUID.randomUUID();
        var nodes = parse("--hosts", hosts.initial, List.of());
        var racks = racksOf(nodes, clusterId);
        ClusterManifest manifest;
        try {
            manifest =
                    new ClusterManifest(
                            clusterId, NodeConfigWriter.votersFirst(nodes, racks), extraNames);
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException("--extra-names: " + e.getMessage(), e);
        }
        var duration = validity.get();
        if (!children().isEmpty()) {
            throw new CommandFailedException(
                    root
                            + " is not empty: choose a new directory, or use --add-host or 'weir"
                            + " cert renew' for an existing cluster");
        }
        try {
            var directory = ClusterDirectory.create(root, manifest, duration);
            if (clusterId != null) {
                NodeConfigWriter.writeCluster(directory, clusterId, racks);
            }
            report(directory, nodes);
        } catch (IOException | RuntimeException e) {
            children().forEach(DevClusterDirectory::delete);
            throw e;
        }
    }

    private void addNodes() throws IOException {
        if (isCertificatesOnly || !extraNames.isEmpty()) {
            throw new CommandFailedException(
                    "--add-host uses the settings of the existing cluster: omit --certificates-only"
                            + " and --extra-names");
        }
        var directory = ClusterDirectory.open(root);
        var nodes = parse("--add-host", hosts.added, directory.manifest().nodes());
        var racks = racksOf(nodes, directory.manifest().clusterId());
        for (var node : nodes) {
            if (Files.exists(directory.nodeDirectory(node))) {
                throw new CommandFailedException(
                        directory.nodeDirectory(node)
                                + " already exists: delete it, or choose another id with ID=HOST");
            }
        }
        directory.addNodes(nodes, validity.get());
        var clusterId = directory.manifest().clusterId();
        if (clusterId != null) {
            for (var node : nodes) {
                NodeConfigWriter.writeObserver(directory, node, clusterId, racks);
            }
        }
        report(directory, nodes);
    }

    /// @param clusterId null if only certificates are written
    private RackMap racksOf(List<NodeHost> nodes, @Nullable UUID clusterId) {
        if (rackNames.isEmpty()) {
            return new RackMap(Map.of());
        }
        if (clusterId == null) {
            throw new CommandFailedException(
                    "--racks has no effect on certificates: set broker.rack in each node's"
                            + " configuration instead");
        }
        if (rackNames.size() != nodes.size()) {
            throw new CommandFailedException(
                    "--racks has %d entries for %d hosts: name the rack of each host"
                            .formatted(rackNames.size(), nodes.size()));
        }
        var byNode = new HashMap<Integer, String>();
        for (int i = 0; i < nodes.size(); i++) {
            var name = rackNames.get(i);
            if (!RACK.matcher(name).matches()) {
                throw new CommandFailedException(
                        "--racks: '%s' is not 1 to 255 letters, digits, '.', '_', '/' or '-'"
                                .formatted(name));
            }
            byNode.put(nodes.get(i).nodeId(), name);
        }
        return new RackMap(byNode);
    }

    private static List<NodeHost> parse(
            String option, List<String> entries, List<NodeHost> existing) {
        try {
            if (entries.isEmpty()) {
                throw new IllegalArgumentException("name at least one host");
            }
            return NodeHost.parse(entries, existing);
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(option + ": " + e.getMessage(), e);
        }
    }

    private List<Path> children() throws IOException {
        if (!Files.exists(root)) {
            return List.of();
        }
        try (var children = Files.list(root)) {
            return children.toList();
        }
    }

    private void report(ClusterDirectory directory, List<NodeHost> nodes) {
        var clusterId = directory.manifest().clusterId();
        var out = spec.commandLine().getOut();
        if (output.isJson()) {
            out.println(
                    JsonBuilder.object()
                            .put("clusterId", clusterId == null ? null : clusterId.toString())
                            .put("adminProfile", directory.adminProfile().toString())
                            .put(
                                    "nodes",
                                    nodes.stream()
                                            .map(
                                                    node ->
                                                            JsonBuilder.object()
                                                                    .put("id", node.nodeId())
                                                                    .put(
                                                                            "address",
                                                                            node.address()
                                                                                    .toString())
                                                                    .put(
                                                                            "directory",
                                                                            directory
                                                                                    .nodeDirectory(
                                                                                            node)
                                                                                    .toString()))
                                            .toList()));
            return;
        }
        for (var node : nodes) {
            out.printf(
                    "node %d at %s: %s%n",
                    node.nodeId(), node.address(), directory.nodeDirectory(node));
        }
        out.println("administrator: " + directory.adminProfile());
        spec.commandLine()
                .getErr()
                .printf(
                        """

                        Next:
                          1. %s
                          2. export WEIR_PROFILE=%s, and run: weir cluster health
                          3. Keep %s private and backed up. 'weir cert renew' needs it.
                        """,
                        firstStep(clusterId != null),
                        directory.adminProfile().toAbsolutePath(),
                        root);
    }

    private String firstStep(boolean hasConfiguration) {
        if (hasConfiguration) {
            return "Copy each node's directory to its host, and run there: weir server --config"
                    + " node-ID/weir.properties";
        }
        return "Copy each node's tls directory to its host, and follow "
                + (hosts.added.isEmpty()
                        ? "docs/guides/containers.md for a new cluster, or"
                                + " docs/guides/security.md#secure-a-running-cluster"
                        : "docs/guides/operations.md#add-a-node");
    }
}
