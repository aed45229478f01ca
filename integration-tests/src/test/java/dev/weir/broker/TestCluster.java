// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.HostPort;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.log.disk.Disk;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.replica.Clocks;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DirectoryOpener;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Runs the nodes of a cluster in the test's JVM, on loopback. Thread-safe.
///
/// The initial nodes are numbered from 1, and each is a broker and a quorum voter. In a cluster of
/// one node, the node stores its data in the subdirectory `data`. Otherwise, node N uses `node-N`
/// and has the rack `rack-N`. A test that needs no cluster of its own can use a [SharedCluster].
public final class TestCluster implements AutoCloseable {

    private static final long START_TIMEOUT_SECONDS = 90;

    private final Builder options;
    private final UUID clusterId = UUID.randomUUID();
    private final NavigableMap<Integer, TestNode> members = new ConcurrentSkipListMap<>();
    private final List<Integer> initialIds = new ArrayList<>();
    private final Set<Authorizer.Action> denied = ConcurrentHashMap.newKeySet();
    private volatile IntFunction<Authorizer> authorizers;
    private volatile boolean isShared;

    /// Describes a cluster. The defaults are one node with default settings, without security.
    public static final class Builder {
        private final Path directory;
        private int nodeCount = 1;
        private IntFunction<Map<String, String>> settings = _ -> Map.of();
        private String voterHost = "127.0.0.1";
        private IntFunction<Disk> disks;
        private DirectoryOpener opener = DataDirectory::open;
        private TestCertificates authority;
        private Path adminProfile;
        private Authenticator authenticator = Authenticator.NONE;
        private IntFunction<Authorizer> authorizers = _ -> Authorizer.ALLOW_ALL;
        private boolean failsOnHalt;

        private Builder(Path directory) {
            this.directory = directory;
        }

        /// Sets the number of initial nodes. Use 0 if the test [adopts][TestCluster#adopt] all.
        public Builder nodes(int count) {
            nodeCount = count;
            return this;
        }

        /// Sets settings of the initial nodes, which are added to the generated addresses and
        /// directories, or replace them. `{id}` in a value is replaced with the node id.
        public Builder settings(Map<String, String> overrides) {
            return settings(_ -> overrides);
        }

        /// Like [#settings(Map)], with a function that is called once for each node id.
        public Builder settings(IntFunction<Map<String, String>> overridesByNode) {
            settings = overridesByNode;
            return this;
        }

        /// Sets the name by which several voters address each other. It must resolve to this
        /// machine.
        public Builder voterHost(String host) {
            voterHost = host;
            return this;
        }

        /// Stores the partitions of each node, including observers, on the disk for its id. The
        /// metadata stays on the real file system.
        public Builder disks(IntFunction<Disk> byNode) {
            disks = byNode;
            return this;
        }

        /// Gives the data directories other clocks than the rest of the node. Excludes [#disks].
        public Builder storageClocks(Clocks clocks) {
            opener = TestDataDirectories.withClocks(clocks);
            return this;
        }

        /// Gives each node a `tls.dir`, and creates an [admin profile][TestCluster#adminProfile].
        public Builder tls(TestCertificates certificateAuthority) {
            authority = certificateAuthority;
            return adminProfile(authority.superUser(directory.resolve("admin")));
        }

        /// Sets the profile of a super user, for nodes whose TLS files already exist.
        public Builder adminProfile(Path profile) {
            adminProfile = profile;
            return this;
        }

        /// Sets how the nodes identify clients that have no credentials.
        public Builder authenticator(Authenticator next) {
            authenticator = next;
            return this;
        }

        /// Sets an authorizer that the nodes consult in addition to the ACLs.
        public Builder authorizer(Authorizer authorizer) {
            return authorizers(_ -> authorizer);
        }

        /// Like [#authorizer], with a function that is called with the node id for every check.
        public Builder authorizers(IntFunction<Authorizer> byNode) {
            authorizers = byNode;
            return this;
        }

        /// Makes [TestCluster#close] fail if a node has asked to halt the process.
        public Builder failOnHalt() {
            failsOnHalt = true;
            return this;
        }

        /// Formats the initial nodes without starting them.
        public TestCluster format() {
            var cluster = new TestCluster(this);
            cluster.formatInitialNodes();
            return cluster;
        }

        /// Formats and starts the initial nodes, and waits until they are ready.
        public TestCluster start() {
            var cluster = format();
            try {
                cluster.startAll();
                return cluster;
            } catch (RuntimeException e) {
                try {
                    cluster.close();
                } catch (RuntimeException | AssertionError closing) {
                    e.addSuppressed(closing);
                }
                throw e;
            }
        }

        /// Starts a cluster of one node and returns that node, which the caller must close.
        public TestNode startSingleNode() {
            return nodes(1).start().members.firstEntry().getValue();
        }
    }

    private TestCluster(Builder options) {
        this.options = options;
        this.authorizers = options.authorizers;
    }

    /// Returns a builder for a cluster that keeps all its files in `directory`.
    public static Builder builder(Path directory) {
        return new Builder(directory);
    }

    /// Starts one node with default settings.
    public static TestNode singleNode(Path directory) {
        return builder(directory).startSingleNode();
    }

    /// Starts one node with [additional settings][Builder#settings(Map)].
    public static TestNode singleNode(Path directory, Map<String, String> overrides) {
        return builder(directory).settings(overrides).startSingleNode();
    }

    /// Starts one node that stores its partitions on `disk`.
    public static TestNode singleNodeOn(Disk disk, Path directory) {
        return builder(directory).disks(_ -> disk).startSingleNode();
    }

    /// Starts three nodes with default settings.
    public static TestCluster ofThree(Path directory) {
        return ofThree(directory, Map.of());
    }

    /// Starts three nodes with [additional settings][Builder#settings(Map)].
    public static TestCluster ofThree(Path directory, Map<String, String> overrides) {
        return builder(directory).nodes(3).settings(overrides).start();
    }

    private void formatInitialNodes() {
        if (options.nodeCount == 1) {
            var settings = TestNodeSettings.ofSingleNode(options.directory, clusterId);
            var config = format(1, settings, options.settings.apply(1));
            initialIds.add(add(config));
            return;
        }
        var all = new ArrayList<Map<String, String>>();
        var voters = new ArrayList<String>();
        for (int id = 1; id <= options.nodeCount; id++) {
            var settings = settingsOf(id);
            settings.put("broker.rack", "rack-" + id);
            var config = format(id, settings, options.settings.apply(id));
            var identity = MetadataQuorum.identityOf(config.metadataDir()).orElseThrow();
            int port = config.quorumListenAddress().port();
            voters.add(id + "@" + options.voterHost + ":" + port + ":" + identity.directoryId());
            all.add(settings);
        }
        for (var settings : all) {
            settings.put("quorum.voters", String.join(",", voters));
            initialIds.add(add(BrokerConfig.of(settings)));
        }
    }

    private Map<String, String> settingsOf(int id) {
        var settings = TestNodeSettings.of(id, options.directory.resolve("node-" + id));
        settings.put("cluster.id", clusterId.toString());
        return settings;
    }

    /// Completes the generated `settings` of a node, and formats its directories.
    private BrokerConfig format(
            int id, Map<String, String> settings, Map<String, String> overrides) {
        if (options.authority != null) {
            var tlsDir = options.authority.node(options.directory.resolve("tls-" + id), id);
            settings.put("tls.dir", tlsDir.toString());
        }
        if (options.disks != null) {
            settings.put("metadata.dir", options.directory.resolve("metadata-" + id).toString());
        }
        overrides.forEach(
                (key, value) -> settings.put(key, value.replace("{id}", String.valueOf(id))));
        var config = BrokerConfig.of(settings);
        if (options.disks == null) {
            TestNodeSettings.format(config);
        } else {
            MetadataQuorum.format(config.metadataDir(), config.clusterId(), config.nodeId());
            TestDataDirectories.format(
                    options.disks.apply(id), config.dataDir(), config.clusterId(), config.nodeId());
        }
        return config;
    }

    /// Adds a formatted node, and returns its id.
    private int add(BrokerConfig config) {
        int id = config.nodeId();
        Authorizer authorizer =
                (caller, action) ->
                        !denied.contains(action) && authorizers.apply(id).allows(caller, action);
        DirectoryOpener opener =
                options.disks == null
                        ? options.opener
                        : (directoryConfig, ports, incarnation) ->
                                TestDataDirectories.open(
                                        directoryConfig,
                                        options.disks.apply(id),
                                        ports,
                                        incarnation);
        members.put(
                id, new TestNode(this, () -> config, options.authenticator, authorizer, opener));
        return id;
    }

    /// Adds a stopped node that runs as `weir server` would run it: every start reads `file` again,
    /// and only the ACLs authorize requests. The caller formats the node if that is necessary.
    public void adopt(int id, Path file) {
        members.putIfAbsent(
                id,
                new TestNode(
                        this,
                        () -> BrokerConfig.load(file),
                        Authenticator.NONE,
                        Authorizer.ALLOW_ALL,
                        DataDirectory::open));
    }

    /// Starts an additional broker that is not a quorum voter, and waits until it is ready.
    public void startObserver(int id) {
        startObserver(id, Map.of());
    }

    /// Starts an observer with additional settings. It has none of the initial nodes' settings.
    public void startObserver(int id, Map<String, String> overrides) {
        requireNotShared();
        var settings = settingsOf(id);
        settings.put(
                "cluster.bootstrap",
                initialIds.stream()
                        .map(voter -> internalAddress(voter).toString())
                        .collect(Collectors.joining(",")));
        start(add(format(id, settings, overrides)));
    }

    /// Starts the initial nodes that are stopped, and waits until they are ready.
    public void startAll() {
        start(
                initialIds.stream()
                        .filter(id -> !member(id).isRunning())
                        .mapToInt(id -> id)
                        .toArray());
    }

    /// Starts nodes concurrently, and waits until they are ready.
    public void start(int... ids) {
        for (var started : inParallel("start", ids, TestNode::start)) {
            join(started.orTimeout(START_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        }
    }

    /// Starts nodes, and returns once their listeners are open.
    public void startWithoutWaiting(int... ids) {
        Arrays.stream(ids).forEach(id -> member(id).launch());
    }

    /// Shuts nodes down gracefully and concurrently. Waits for all of them, even if one fails.
    public void stop(int... ids) {
        stop(ids, BrokerNode::close);
    }

    /// Like [#stop], but the nodes keep their leaderships and ISR memberships, as in a crash.
    public void stopWithoutTransfers(int... ids) {
        stop(ids, BrokerNode::closeWithoutTransfers);
    }

    private void stop(int[] ids, Consumer<BrokerNode> shutdown) {
        var stopped = inParallel("stop", ids, member -> member.stop(shutdown));
        join(CompletableFuture.allOf(stopped.toArray(CompletableFuture<?>[]::new)));
    }

    /// Shuts all nodes down gracefully and concurrently, for a test that starts them again.
    public void stopAll() {
        stop(allIds());
    }

    private int[] allIds() {
        return members.keySet().stream().mapToInt(id -> id).toArray();
    }

    private List<CompletableFuture<Void>> inParallel(
            String name, int[] ids, Consumer<TestNode> action) {
        return IntStream.of(ids)
                .mapToObj(
                        id ->
                                CompletableFuture.runAsync(
                                        () -> action.accept(member(id)),
                                        Thread.ofPlatform().name(name + "-" + id)::start))
                .toList();
    }

    private static void join(CompletableFuture<Void> future) {
        try {
            future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /// Returns the handle of a running or stopped node.
    public TestNode member(int id) {
        return Objects.requireNonNull(members.get(id), () -> "the cluster has no node " + id);
    }

    /// Returns the ids of the running nodes in ascending order.
    public List<Integer> runningIds() {
        return members.keySet().stream().filter(id -> member(id).isRunning()).toList();
    }

    /// Returns a running node.
    public BrokerNode node(int id) {
        return member(id).node();
    }

    /// Returns the configuration with which a node starts.
    public BrokerConfig config(int id) {
        return member(id).config();
    }

    /// Returns the [default channel][TestNode#channel] to a node's client listener.
    public ManagedChannel channel(int id) {
        return member(id).channel();
    }

    /// Returns the address of a node's inter-node listener.
    public HostPort internalAddress(int id) {
        return config(id).internalListenAddress();
    }

    /// Returns the client addresses of the running nodes, separated by commas.
    public String bootstrap() {
        return runningIds().stream()
                .map(id -> member(id).address())
                .collect(Collectors.joining(","));
    }

    /// Returns the directory with the certificate of a super user.
    public Path adminProfile() {
        return Objects.requireNonNull(options.adminProfile, "the cluster has no admin profile");
    }

    /// Returns the [#adminProfile], or empty if the cluster has none.
    public Optional<Path> findAdminProfile() {
        return Optional.ofNullable(options.adminProfile);
    }

    /// Replaces the [additional authorizer][Builder#authorizer], also of the running nodes.
    public void useAuthorizer(Authorizer next) {
        requireNotShared();
        authorizers = _ -> next;
    }

    void deny(Authorizer.Action action) {
        denied.add(action);
    }

    /// Creates a topic. The controller may change at any time, so the request is retried, and
    /// `ALREADY_EXISTS` on a retry counts as success.
    public void createTopic(String name, int partitions) {
        createTopic(name, partitions, Map.of());
    }

    /// Like [#createTopic(String, int)], with a configuration.
    public void createTopic(String name, int partitions, Map<String, String> configs) {
        var request =
                CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setPartitions(partitions)
                        .putAllConfigs(configs)
                        .build();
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
        var admin = AdminServiceGrpc.newBlockingStub(channel(runningIds().getFirst()));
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
        for (int id : runningIds()) {
            newest = Math.max(newest, appliedOffset(id, ListTopicsRequest.getDefaultInstance()));
        }
        var reached = ListTopicsRequest.newBuilder().setMinMetadataOffset(newest).build();
        for (int id : runningIds()) {
            appliedOffset(id, reached);
        }
    }

    private long appliedOffset(int id, ListTopicsRequest request) {
        return MetadataServiceGrpc.newBlockingStub(channel(id))
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .listTopics(request)
                .getMetadataOffset();
    }

    /// Returns the reasons for which any node has asked to halt the process.
    public List<String> halts() {
        return members.keySet().stream()
                .flatMap(id -> member(id).halts().stream().map(reason -> id + ": " + reason))
                .toList();
    }

    void setShared(boolean shared) {
        isShared = shared;
    }

    void requireNotShared() {
        if (isShared) {
            throw new IllegalStateException(
                    "cannot stop or change a @SharedCluster, because other test classes use it;"
                            + " start a separate TestCluster");
        }
    }

    /// Stops all nodes concurrently, and returns once they no longer write to their directories.
    /// Unlike [#stopAll], it skips the leadership transfers, which would only wait for timeouts.
    @Override
    public void close() {
        stop(allIds(), BrokerNode::closeWithoutTransfers);
        if (options.failsOnHalt) {
            assertThat(halts()).as("requests to halt").isEmpty();
        }
    }
}
