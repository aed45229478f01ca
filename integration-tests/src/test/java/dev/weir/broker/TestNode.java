// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.security.Authenticator;
import dev.weir.broker.security.Authorizer;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DirectoryOpener;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs a single-node cluster in the test's JVM, on loopback, and holds a gRPC channel to it.
public final class TestNode implements AutoCloseable {

    /// The next port to try, relative to the start of the range. It only advances, because a port
    /// that is free now may already be assigned to a node that has not bound it yet.
    private static final AtomicInteger NEXT_PORT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(10_000));

    private final Map<String, String> settings;
    private final DirectoryOpener opener;
    private final Set<Authorizer.Action> denied = ConcurrentHashMap.newKeySet();
    private final ConcurrentLinkedQueue<String> halts = new ConcurrentLinkedQueue<>();
    private BrokerNode node;
    private ManagedChannel channel;

    private TestNode(Map<String, String> settings, DirectoryOpener opener) {
        this.settings = settings;
        this.opener = opener;
        this.node = launch();
        this.channel = connect();
    }

    private BrokerNode launch() {
        Authorizer authorizer = (_, action) -> !denied.contains(action);
        var launched =
                BrokerNode.launch(
                        config(),
                        (reason, _) -> halts.add(reason),
                        Authenticator.NONE,
                        authorizer,
                        opener);
        launched.awaitReady();
        return launched;
    }

    /// Denies all users `READ` on a topic from now on.
    public void denyReads(String topic) {
        denied.add(
                new Authorizer.Action(
                        Authorizer.Operation.READ, new Authorizer.Resource.Topic(topic)));
    }

    /// Formats a directory and starts a node on it.
    ///
    /// @param overrides settings that are added to the generated addresses and directories, or
    ///   replace them
    public static TestNode start(Path directory, Map<String, String> overrides) {
        var settings = settings(directory, UUID.randomUUID());
        settings.putAll(overrides);
        format(BrokerConfig.of(settings));
        return new TestNode(settings, DataDirectory::open);
    }

    /// Starts a node that stores its partitions on `disk`. The metadata stays on the real file
    /// system.
    ///
    /// @param overrides settings that are added to the generated addresses and directories, or
    ///   replace them
    public static TestNode startOn(Disk disk, Path directory, Map<String, String> overrides) {
        var settings = settings(directory, UUID.randomUUID());
        settings.put("metadata.dir", directory.resolve("metadata").toString());
        settings.putAll(overrides);
        if (overrides.containsKey("cluster.bootstrap")) {
            // The node joins another node's cluster.
            settings.remove("quorum.voters");
        }
        var config = BrokerConfig.of(settings);
        MetadataQuorum.format(config.metadataDir(), config.clusterId(), config.nodeId());
        TestDataDirectories.format(disk, config.dataDir(), config.clusterId(), config.nodeId());
        return new TestNode(
                settings,
                (directoryConfig, ports, incarnation) ->
                        TestDataDirectories.open(directoryConfig, disk, ports, incarnation));
    }

    /// Returns the settings of a single node that listens on free ports.
    public static Map<String, String> settings(Path directory, UUID clusterId) {
        int listen = freePort();
        int quorum = freePort();
        var settings = new LinkedHashMap<String, String>();
        settings.put("cluster.id", clusterId.toString());
        settings.put("node.id", "1");
        settings.put("data.dir", directory.resolve("data").toString());
        settings.put("listen.address", "127.0.0.1:" + listen);
        settings.put("console.enable", "false");
        settings.put("internal.listen.address", "127.0.0.1:" + freePort());
        settings.put("quorum.listen.address", "127.0.0.1:" + quorum);
        settings.put("quorum.voters", "1@127.0.0.1:" + quorum);
        return settings;
    }

    /// Formats the data and metadata directories of a configuration.
    public static void format(BrokerConfig config) {
        DataDirectory.format(
                config.dataDir(),
                config.metadataDir(),
                new LogDirectoryIdentity(config.clusterId(), config.nodeId(), UUID.randomUUID()));
        MetadataQuorum.format(config.metadataDir(), config.clusterId(), config.nodeId());
    }

    /// Returns the configuration that the node was started with.
    public BrokerConfig config() {
        return BrokerConfig.of(settings);
    }

    /// Returns the running node.
    public BrokerNode node() {
        return node;
    }

    /// Returns the shared channel to the node. A restart replaces it.
    public ManagedChannel channel() {
        return channel;
    }

    /// Opens an additional channel to the node. The caller must shut it down.
    public ManagedChannel connect() {
        return NettyChannelBuilder.forAddress("127.0.0.1", node.port()).usePlaintext().build();
    }

    /// Returns the reasons for which the metadata layer has asked to halt the process. The test
    /// process is never halted.
    public Iterable<String> halts() {
        return halts;
    }

    /// Shuts the node down gracefully and starts it again on the same directories.
    public void restart() {
        restart(() -> {});
    }

    /// Restarts the node, and runs `between` while it is stopped.
    public void restart(Runnable between) {
        stop();
        between.run();
        node = launch();
        channel = connect();
    }

    @Override
    public void close() {
        stop();
    }

    private void stop() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        node.close();
    }

    /// Returns a port that is currently free. Successive calls return different ports.
    ///
    /// The ports lie below the ranges that the operating system uses for outgoing connections and
    /// that a quorum uses for ports of its own choice. A port from those ranges could be taken
    /// before the node binds it.
    public static int freePort() {
        while (true) {
            int port = 10_000 + Math.floorMod(NEXT_PORT.getAndIncrement(), 10_000);
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException _) {
                // The port is in use. Try the next one.
            }
        }
    }
}
