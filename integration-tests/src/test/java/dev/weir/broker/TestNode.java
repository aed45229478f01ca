// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.replica.storage.DirectoryOpener;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Starts and stops one node of a [TestCluster], and holds the gRPC channels to it. Thread-safe.
public final class TestNode implements AutoCloseable {

    private final TestCluster cluster;
    private final Supplier<BrokerConfig> config;
    private final Authenticator authenticator;
    private final Authorizer authorizer;
    private final DirectoryOpener opener;
    private final List<String> halts = new CopyOnWriteArrayList<>();

    /// The channels that end when the node stops.
    private final List<ManagedChannel> channels = new ArrayList<>();

    private ManagedChannel defaultChannel;
    private volatile BrokerNode node;
    private volatile boolean isRunning;

    /// @param config called at every start
    TestNode(
            TestCluster cluster,
            Supplier<BrokerConfig> config,
            Authenticator authenticator,
            Authorizer authorizer,
            DirectoryOpener opener) {
        this.cluster = cluster;
        this.config = config;
        this.authenticator = authenticator;
        this.authorizer = authorizer;
        this.opener = opener;
    }

    /// Returns the configuration with which the node starts.
    public BrokerConfig config() {
        return config.get();
    }

    /// Returns the node that was started last.
    public BrokerNode node() {
        return Objects.requireNonNull(node, "the node has never been started");
    }

    /// Returns the address of the client listener.
    public String address() {
        return "127.0.0.1:" + node().port();
    }

    /// Returns the default channel to the node, which has the administrator's certificate if the
    /// cluster uses TLS. A restart replaces it.
    public synchronized ManagedChannel channel() {
        if (defaultChannel == null) {
            defaultChannel =
                    open(
                            cluster.findAdminProfile()
                                    .map(TestNode::credentials)
                                    .orElseGet(InsecureChannelCredentials::create));
        }
        return defaultChannel;
    }

    /// Opens an additional plaintext channel, which ends when the node stops.
    public ManagedChannel connect() {
        return open(InsecureChannelCredentials.create());
    }

    /// Opens an additional TLS channel, which ends when the node stops. It presents the profile's
    /// certificate if there is one.
    public ManagedChannel connect(Path profile) {
        return open(credentials(profile));
    }

    private synchronized ManagedChannel open(ChannelCredentials credentials) {
        var channel =
                Grpc.newChannelBuilderForAddress("127.0.0.1", node().port(), credentials).build();
        channels.add(channel);
        return channel;
    }

    private static ChannelCredentials credentials(Path profile) {
        try {
            var credentials =
                    TlsChannelCredentials.newBuilder()
                            .trustManager(profile.resolve("ca.crt").toFile());
            if (Files.exists(profile.resolve("tls.crt"))) {
                credentials.keyManager(
                        profile.resolve("tls.crt").toFile(), profile.resolve("tls.key").toFile());
            }
            return credentials.build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Denies all users `READ` on a topic from now on, on every node of the cluster.
    public void denyReads(String topic) {
        cluster.deny(
                new Authorizer.Action(
                        Authorizer.Operation.READ, new Authorizer.Resource.Topic(topic)));
    }

    /// Returns the reasons for which the node has asked to halt the process. The test process is
    /// never halted.
    public List<String> halts() {
        return List.copyOf(halts);
    }

    /// Waits until the node asks to halt, and shuts it down.
    ///
    /// @return the reasons, which [#halts] no longer includes
    public String awaitHalt() {
        await("the node asks to halt").until(() -> !halts.isEmpty());
        close();
        var reasons = String.join("\n", halts);
        halts.clear();
        return reasons;
    }

    /// Shuts the node down gracefully and starts it again on the same directories.
    public void restart() {
        restart(() -> {});
    }

    /// Restarts the node, and runs `between` while it is stopped.
    public void restart(Runnable between) {
        close();
        between.run();
        start();
    }

    boolean isRunning() {
        return isRunning;
    }

    /// Starts the node and waits until it is ready.
    void start() {
        var launched = launch();
        try {
            launched.awaitReady();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /// Starts the node, and returns once its listeners are open.
    synchronized BrokerNode launch() {
        if (isRunning) {
            throw new IllegalStateException("node " + config().nodeId() + " is already running");
        }
        var current = config();
        if (current.find(BrokerConfigKey.TLS_DIR) != null) {
            QuorumTlsWarmUp.runOnce();
        }
        node =
                BrokerNode.launch(
                        current,
                        (reason, cause) ->
                                halts.add(cause == null ? reason : reason + ": " + cause),
                        authenticator,
                        authorizer,
                        opener);
        isRunning = true;
        return node;
    }

    /// Closes the channels and shuts the node down gracefully. When this method returns, the node
    /// no longer writes to its directories. Does nothing if the node is stopped.
    @Override
    public void close() {
        stop(BrokerNode::close);
    }

    synchronized void stop(Consumer<BrokerNode> shutdown) {
        cluster.requireNotShared();
        channels.forEach(ManagedChannel::shutdownNow);
        try {
            for (var channel : channels) {
                channel.awaitTermination(5, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        channels.clear();
        defaultChannel = null;
        if (isRunning) {
            isRunning = false;
            shutdown.accept(node);
        }
    }
}
