// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.HostPort;
import dev.weir.broker.security.Authenticator;
import dev.weir.broker.security.Authorizer;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.replica.storage.DataDirectory;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/// Runs a cluster of three nodes in the test's JVM, on loopback. Each node is a broker and a quorum
/// voter, and has its own rack (`rack-1` to `rack-3`).
public final class ThreeNodeCluster implements AutoCloseable {

    private static final int COUNT = 3;

    private final TreeMap<Integer, BrokerConfig> configs = new TreeMap<>();
    private final Map<Integer, BrokerNode> running = new LinkedHashMap<>();
    private final Map<Integer, ManagedChannel> channels = new LinkedHashMap<>();
    private final ConcurrentLinkedQueue<String> halts = new ConcurrentLinkedQueue<>();

    private volatile IntFunction<Authorizer> authorizers = _ -> Authorizer.ALLOW_ALL;
    private volatile Authenticator authenticator = Authenticator.NONE;

    private ThreeNodeCluster() {}

    /// Replaces the authorizer of all nodes, including the running ones.
    public void useAuthorizer(Authorizer next) {
        authorizers = _ -> next;
    }

    /// Replaces the authenticator of all nodes, and gives each node id its own authorizer.
    public void useSecurity(Authenticator next, IntFunction<Authorizer> byNode) {
        authenticator = next;
        authorizers = byNode;
    }

    private BrokerNode launch(BrokerConfig config) {
        var node = launchWithoutWaiting(config);
        node.awaitReady();
        return node;
    }

    private BrokerNode launchWithoutWaiting(BrokerConfig config) {
        return BrokerNode.launch(
                config,
                (reason, _) -> halts.add(reason),
                remote -> authenticator.authenticate(remote),
                (caller, action) -> authorizers.apply(config.nodeId()).allows(caller, action));
    }

    /// Formats three nodes without starting them.
    ///
    /// @param overrides settings that are added to the generated addresses and directories, or
    ///   replace them; `{id}` in a value is replaced with the node id
    public static ThreeNodeCluster format(Path directory, Map<String, String> overrides) {
        return format(directory, overrides, "127.0.0.1");
    }

    /// Formats three nodes whose voters address each other as `voterHost`, which must resolve to
    /// this machine.
    static ThreeNodeCluster format(
            Path directory, Map<String, String> overrides, String voterHost) {
        return format(directory, _ -> overrides, voterHost);
    }

    /// Formats three nodes with separate overrides for each node id.
    public static ThreeNodeCluster format(
            Path directory, IntFunction<Map<String, String>> overrides, String voterHost) {
        var cluster = new ThreeNodeCluster();
        var clusterId = UUID.randomUUID();
        var all = new ArrayList<Map<String, String>>();
        var voters = new ArrayList<String>();
        for (int id = 1; id <= COUNT; id++) {
            int quorum = TestNode.freePort();
            var settings = new LinkedHashMap<String, String>();
            settings.put("cluster.id", clusterId.toString());
            settings.put("node.id", String.valueOf(id));
            settings.put("broker.rack", "rack-" + id);
            settings.put("data.dir", directory.resolve("node-" + id).toString());
            settings.put("listen.address", "127.0.0.1:" + TestNode.freePort());
            settings.put("console.enable", "false");
            settings.put("internal.listen.address", "127.0.0.1:" + TestNode.freePort());
            settings.put("quorum.listen.address", "127.0.0.1:" + quorum);
            for (var each : overrides.apply(id).entrySet()) {
                settings.put(
                        each.getKey(), each.getValue().replace("{id}", settings.get("node.id")));
            }
            var config = BrokerConfig.of(settings);
            DataDirectory.format(
                    config.dataDir(),
                    config.metadataDir(),
                    new LogDirectoryIdentity(clusterId, id, UUID.randomUUID()));
            var identity = MetadataQuorum.format(config.metadataDir(), clusterId, id);
            voters.add(id + "@" + voterHost + ":" + quorum + ":" + identity.directoryId());
            all.add(settings);
        }
        for (var settings : all) {
            settings.put("quorum.voters", String.join(",", voters));
            var config = BrokerConfig.of(settings);
            cluster.configs.put(config.nodeId(), config);
        }
        return cluster;
    }

    /// Formats and starts three nodes.
    public static ThreeNodeCluster start(Path directory, Map<String, String> overrides) {
        var cluster = format(directory, overrides);
        try {
            cluster.startAll();
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /// Starts all stopped voters concurrently and waits until they are ready.
    public void startAll() {
        var starting = new LinkedHashMap<Integer, CompletableFuture<BrokerNode>>();
        for (var id : configs.keySet()) {
            if (!running.containsKey(id)) {
                starting.put(id, startAsync(id));
            }
        }
        starting.forEach((id, node) -> running.put(id, node.join()));
    }

    /// Starts one node and waits until it is ready.
    public void start(int id) {
        running.put(id, startAsync(id).join());
    }

    /// Starts one node, and returns once its listeners are open.
    void startWithoutWaiting(int id) {
        running.put(id, launchWithoutWaiting(configs.get(id)));
    }

    private CompletableFuture<BrokerNode> startAsync(int id) {
        var started = new CompletableFuture<BrokerNode>();
        Thread.ofPlatform()
                .name("start-" + id)
                .start(
                        () -> {
                            try {
                                started.complete(launch(configs.get(id)));
                            } catch (RuntimeException e) {
                                started.completeExceptionally(e);
                            }
                        });
        return started;
    }

    /// Starts an additional broker that is not a quorum voter, and waits until it is ready.
    public void startObserver(int id, Path directory) {
        startObserver(id, directory, Map.of());
    }

    /// Starts an observer with additional settings.
    public void startObserver(int id, Path directory, Map<String, String> additional) {
        var settings = new LinkedHashMap<>(additional);
        var voters = configs.values();
        settings.put("cluster.id", voters.iterator().next().clusterId().toString());
        settings.put("node.id", String.valueOf(id));
        settings.put("data.dir", directory.resolve("node-" + id).toString());
        settings.put("listen.address", "127.0.0.1:" + TestNode.freePort());
        settings.put("console.enable", "false");
        settings.put("internal.listen.address", "127.0.0.1:" + TestNode.freePort());
        settings.putIfAbsent("quorum.listen.address", "127.0.0.1:" + TestNode.freePort());
        settings.put(
                "cluster.bootstrap",
                voters.stream()
                        .map(voter -> voter.internalListenAddress().toString())
                        .collect(Collectors.joining(",")));
        var config = BrokerConfig.of(settings);
        TestNode.format(config);
        running.put(id, launch(config));
    }

    /// Shuts one node down gracefully.
    public void stop(int id) {
        var channel = channels.remove(id);
        if (channel != null) {
            channel.shutdownNow();
            try {
                channel.awaitTermination(5, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        running.remove(id).close();
    }

    /// Returns the address of a node's inter-node listener.
    public HostPort internalAddress(int id) {
        return Objects.requireNonNull(configs.get(id)).internalListenAddress();
    }

    /// Returns a running node.
    public BrokerNode node(int id) {
        return running.get(id);
    }

    /// Returns the shared channel to a node's client listener.
    public ManagedChannel channel(int id) {
        return channels.computeIfAbsent(
                id,
                _ ->
                        NettyChannelBuilder.forAddress("127.0.0.1", node(id).port())
                                .usePlaintext()
                                .build());
    }

    /// Creates a topic. The controller may change at any time, so the request is retried, and
    /// `ALREADY_EXISTS` on a retry counts as success.
    public void createTopic(String name, int partitions) {
        var request =
                CreateTopicRequest.newBuilder().setName(name).setPartitions(partitions).build();
        change(admin -> admin.createTopic(request), Status.Code.ALREADY_EXISTS);
    }

    /// Deletes a topic, with retries as in [#createTopic].
    public void deleteTopic(String name) {
        var request = DeleteTopicRequest.newBuilder();
        request.getTopicBuilder().setName(name);
        change(admin -> admin.deleteTopic(request.build()), Status.Code.NOT_FOUND);
    }

    private void change(
            Consumer<AdminServiceGrpc.AdminServiceBlockingStub> change,
            Status.Code alreadyDoneCode) {
        var admin = AdminServiceGrpc.newBlockingStub(channel(running.keySet().iterator().next()));
        for (int attempt = 1; ; attempt++) {
            try {
                change.accept(admin);
                return;
            } catch (StatusRuntimeException e) {
                var code = e.getStatus().getCode();
                if (attempt > 1 && code == alreadyDoneCode) {
                    return;
                }
                if (attempt == 10
                        || (code != Status.Code.ABORTED && code != Status.Code.UNAVAILABLE)) {
                    throw e;
                }
            }
        }
    }

    /// Waits until every running node has applied all metadata that any node had applied before
    /// this call. A change that one node has acknowledged is then visible on all nodes.
    public void awaitMetadataSync() {
        long newest = -1;
        for (var id : running.keySet()) {
            newest = Math.max(newest, appliedOffset(id, ListTopicsRequest.getDefaultInstance()));
        }
        var reached = ListTopicsRequest.newBuilder().setMinMetadataOffset(newest).build();
        for (var id : running.keySet()) {
            appliedOffset(id, reached);
        }
    }

    private long appliedOffset(int id, ListTopicsRequest request) {
        return MetadataServiceGrpc.newBlockingStub(channel(id))
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .listTopics(request)
                .getMetadataOffset();
    }

    /// Returns the reasons for which the metadata layer of any node has asked to halt the process.
    public Iterable<String> halts() {
        return halts;
    }

    @Override
    public void close() {
        for (var id : List.copyOf(running.keySet())) {
            stop(id);
        }
    }
}
