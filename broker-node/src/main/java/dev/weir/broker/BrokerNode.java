// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.StopOrder.Part;
import dev.weir.broker.admin.LocalStorage;
import dev.weir.broker.admin.RetentionMonitor;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.config.LoopbackCheck;
import dev.weir.broker.config.Voter;
import dev.weir.broker.controller.ProcessIdentity;
import dev.weir.broker.dns.PeerNameRefresher;
import dev.weir.broker.group.GroupCoordinators;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.ServerIdentity;
import dev.weir.broker.grpc.fetch.CopyReads;
import dev.weir.broker.lifecycle.ClusterMembership;
import dev.weir.broker.lifecycle.ControllerRequests;
import dev.weir.broker.lifecycle.DuplicateMarker;
import dev.weir.broker.lifecycle.GcMonitor;
import dev.weir.broker.lifecycle.OlderCopyDetector;
import dev.weir.broker.lifecycle.RegistrationException;
import dev.weir.broker.lifecycle.WorkAge;
import dev.weir.broker.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.lifecycle.core.LifecycleSettings;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.logging.Logging;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.metadata.FileConfigReporter;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.ProducerIds;
import dev.weir.broker.metadata.ReplicaAssigner;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.problem.NodeProblems;
import dev.weir.broker.problem.RejectedRegistrations;
import dev.weir.broker.replication.LateLinks;
import dev.weir.broker.replication.ReplicationTransport;
import dev.weir.broker.security.Authorizer;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionPorts;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DirectoryOpener;
import dev.weir.replica.storage.DirectoryPorts;
import dev.weir.replica.storage.PartitionRegistry;

import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/// One node of a cluster, running.
///
/// ```
/// start:  configuration → data directory → quorum → listeners (clients are refused)
///         → registration → partitions open → heartbeat (unfenced) → ready
/// stop:   not ready → no new calls → leaders moved → acknowledgements drained
///         → partitions synced, clean marker → leadership of the quorum handed over
///         → heartbeat ends → quorum closed
/// ```
///
/// **Threading:** [#start] and [#close] by any one thread each; both block.
public final class BrokerNode implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerNode.class);

    /// Beyond the time that leaders may take to move, for the answer.
    private static final long MOVE_GRACE_MS = 1_000;

    private final BrokerConfig config;
    private final HaltCallback halt;
    private final NodeState state = new NodeState();
    private final NodeMetrics metrics = new NodeMetrics();
    private final AssignedOffset followed = new AssignedOffset();
    private final NodeProblems problems = new NodeProblems();
    private final GcMonitor gc = new GcMonitor();
    private final StopOrder parts = new StopOrder();
    private final NodeServices.Budgets budgets;

    private @Nullable EventLoops eventLoops;
    private @Nullable GrpcServer server;
    private @Nullable NodeServices services;
    private @Nullable ClusterMembership membership;
    private @Nullable PartitionRegistry partitions;
    private volatile boolean hasStartFailed;

    private BrokerNode(BrokerConfig config, HaltCallback halt) {
        this.config = config;
        this.halt = halt;
        this.budgets = NodeServices.Budgets.of(MemoryShares.of(config));
    }

    /// Starts a node whose process ends when its metadata fails.
    ///
    /// @throws BrokerStartException one line, cause and cure
    public static BrokerNode start(BrokerConfig config) {
        return start(config, BrokerNode::haltProcess);
    }

    /// Starts a node and waits until it is ready.
    ///
    /// @param halt called when the node must not go on
    /// @throws BrokerStartException one line, cause and cure
    public static BrokerNode start(BrokerConfig config, HaltCallback halt) {
        return start(config, halt, DataDirectory::open);
    }

    /// Starts a node that becomes ready by itself, see [#awaitReady]. It may be closed before.
    ///
    /// @throws BrokerStartException one line, cause and cure
    public static BrokerNode launch(BrokerConfig config) {
        return launch(config, BrokerNode::haltProcess, DataDirectory::open);
    }

    /// Starts a node on a directory that is opened in another way, so that a test can put another
    /// disk there.
    static BrokerNode start(BrokerConfig config, HaltCallback halt, DirectoryOpener opener) {
        var node = launch(config, halt, opener);
        node.awaitReady();
        return node;
    }

    private static BrokerNode launch(
            BrokerConfig config, HaltCallback halt, DirectoryOpener opener) {
        BrokerNode node = null;
        try {
            StartErrors.requireWritable(config.dataDir());
            DuplicateMarker.requireAbsent(config.dataDir());
            LoopbackCheck.run(config);
            node = new BrokerNode(Settings.identified(config), halt);
            node.open(opener);
            return node;
        } catch (RuntimeException e) {
            if (node != null) {
                node.abandon();
            }
            throw StartErrors.explain(e);
        }
    }

    /// The port that clients connect to.
    public int port() {
        return required(server).port();
    }

    /// Returns the event loops, for tests that block them.
    EventLoops eventLoops() {
        return required(eventLoops);
    }

    /// All meters in Prometheus' text format.
    public String scrapeMetrics() {
        return metrics.scrape();
    }

    /// The registry of this node's problems, which appear in the cluster's health.
    public NodeProblems problems() {
        return problems;
    }

    /// Stops in order; returns when everything is synced and closed. A second call does nothing.
    @Override
    public synchronized void close() {
        synchronized (state) {
            if (state.stage() == NodeState.Stage.STOPPING) {
                return;
            }
            state.advance(NodeState.Stage.STOPPING);
        }
        LOG.info("stopping");
        required(server).serving(false);
        moveLeaders();
        required(services).streams().stopAll();
        required(server).stop(config.get(BrokerConfigKey.SHUTDOWN_DRAIN_MS));
        parts.closeAll();
        LOG.info("stopped");
    }

    private void open(DirectoryOpener opener) {
        parts.add(Part.METERS, metrics::close);
        var links = new LateLinks();
        var requests = new ControllerRequests();
        var ports = new PartitionPorts(links, requests, this::held);
        var data =
                DataDirectories.open(
                        Settings.dataDirectory(config),
                        config.logDirs(),
                        new DirectoryPorts(ports, requests::directoryFailed),
                        opener);
        parts.add(Part.DATA, data::close);
        partitions = data.partitions();
        data.observeFlushes(metrics::flushed);
        var loops = EventLoops.start(config.workerThreads());
        eventLoops = loops;
        parts.add(Part.EVENT_LOOPS, loops::close);
        var metadata = metadata(loops);
        var source = metadata.source();
        var pauses = PauseDetector.instance();
        // Appends are written by both: on a disk that hangs they stand still first.
        var workAge =
                new WorkAge(
                        loops.eachWorker(),
                        data.workers(),
                        () -> pauses.withoutPauses(data.oldestFlushMs()),
                        () -> TimeUnit.MILLISECONDS.toNanos(pauses.runningMs()));
        metadata.watchWork(workAge, workAge::deafMs);
        problems.addSource(metadata::divergence);
        problems.addSource(metadata::loopbackVoter);
        problems.addSource(metadata::duplicate);
        state.reportObstacleFrom(metadata::startObstacle);
        warnIfOlderCopy(data, metadata);
        var loop = loops.workers().next();
        var replication = replication(data, links, metadata.channels(), loop);
        links.readFrom(new CopyReads(forwarding(metadata.channels(), replication))::read);
        NodeGauges.register(
                metrics, new NodeGauges.Sources(state, data, source, followed, workAge, gc));
        var retention = new RetentionMonitor(config, data, problems);
        services =
                services(
                        data,
                        retention,
                        source,
                        forwarding(metadata.channels(), replication),
                        workAge);
        parts.add(Part.SERVICES, services::close);
        NodeGauges.registerBudgets(metrics, services.budgets());
        parts.add(Part.PEER_NAMES, PeerNameRefresher.start(source));
        var watch = new ProcessWatch(loop, replication::follow);
        parts.add(Part.PROCESS_WATCH, source.subscribe(watch)::close);
        var internal = internalServices(metadata, services, replication);
        internal.add(identity(data, metadata));
        listen(loops, internal, services, source, workAge);
        membership = join(data, retention, metadata, workAge, requests);
        var _ = membership.live().thenRun(this::ready);
    }

    private void listen(
            EventLoops loops,
            List<ServerServiceDefinition> forNodes,
            NodeServices forClients,
            MetadataSource source,
            WorkAge workAge) {
        var listeners = new NodeListeners(config, loops, state, metrics);
        parts.add(Part.INTERNAL_LISTENER, listeners.forNodes(forNodes, forClients)::close);
        listeners
                .forScrapes(workAge::areEventLoopsStalled)
                .ifPresent(endpoint -> parts.add(Part.METRICS_ENDPOINT, endpoint::close));
        listeners
                .forBrowsers(forClients, source)
                .ifPresent(console -> parts.add(Part.CONSOLE, console::close));
        server = listeners.forClients(forClients);
        parts.add(Part.LISTENER, server::close);
    }

    /// The subscription ends with the metadata.
    private void warnIfOlderCopy(DataDirectories data, NodeMetadata metadata) {
        Runnable warn =
                () -> {
                    if (!metadata.hasLoggedOlderCopy()) {
                        LOG.warn(
                                "{} is an older copy: the cluster knows a later start of this node."
                                        + " Its replicas leave the ISR and catch up wherever"
                                        + " another replica is in sync",
                                config.dataDir());
                    }
                };
        var start = data.start();
        var detector =
                new OlderCopyDetector(config.nodeId(), start.incarnation(), start.users(), warn);
        var _ = metadata.source().subscribe(detector);
    }

    private NodeMetadata metadata(EventLoops loops) {
        var metadata =
                config.isOutsideOfQuorum()
                        ? new FedMetadata(config, loops)
                        : VotingMetadata.start(config, loops, metrics.registry(), halt);
        parts.add(Part.METADATA, metadata::close);
        parts.add(Part.LEADERSHIP, metadata::handOver);
        return metadata;
    }

    /// What other nodes may call.
    private static List<ServerServiceDefinition> internalServices(
            NodeMetadata metadata, NodeServices clientServices, ReplicationTransport replication) {
        var internal = new ArrayList<>(clientServices.forwardedServices());
        internal.addAll(metadata.services());
        internal.add(replication.service());
        return internal;
    }

    private ServerServiceDefinition identity(DataDirectories data, NodeMetadata metadata) {
        var identity =
                new ProcessIdentity(
                        data.start().incarnation(),
                        Settings.endpoint(config.internalAdvertisedAddress()),
                        metadata.channels()::open);
        metadata.identifyWith(identity);
        problems.addSource(
                () ->
                        metadata.lastRejection()
                                .flatMap(
                                        last ->
                                                RejectedRegistrations.problem(
                                                        last,
                                                        metadata.source().image(),
                                                        System.nanoTime())));
        return identity.bindService();
    }

    private ReplicationTransport replication(
            DataDirectories data, LateLinks links, NodeChannels channels, EventLoop loop) {
        var transport =
                ReplicationSetup.start(
                        config, data, links, new ReplicationSetup.Net(channels, loop), metrics);
        parts.add(Part.REPLICATION, transport::close);
        return transport;
    }

    /// Bytes of clients' records that other nodes are still to be sent.
    private void held(long bytes) {
        if (bytes > 0) {
            budgets.clients().produce().charge(bytes);
        } else if (budgets.clients().produce().discharge(-bytes)) {
            var _ = Thread.ofVirtual().start(() -> budgets.clients().produce().release(0));
        }
    }

    private NodeServices services(
            DataDirectories data,
            RetentionMonitor retention,
            MetadataSource metadata,
            PeerChannels peers,
            WorkAge workAge) {
        var incarnation = data.start().incarnation();
        var producerIds =
                new ProducerIds(
                        metadata.gateway(), config.nodeId(), incarnation, Duration.ofSeconds(5));
        var groupMemory = MemoryShares.forGroups();
        NodeGauges.registerGroups(metrics, groupMemory);
        var groups =
                new GroupCoordinators(
                        config.nodeId(),
                        metadata,
                        data.partitions(),
                        Settings.groups(config),
                        groupMemory,
                        data.clock()::mayExpire);
        parts.add(Part.GROUPS, groups::close);
        var identity =
                new ServerIdentity(
                        config.clusterId(),
                        config.nodeId(),
                        Build.version(),
                        Build.commit(),
                        data.clock());
        return new NodeServices(
                Settings.limits(config),
                budgets,
                new NodeServices.Parts(
                        config,
                        identity,
                        metadata,
                        peers,
                        data.partitions(),
                        new LocalStorage(data, retention::checkOrphans),
                        followed,
                        data::oldestFlushMs,
                        workAge,
                        problems,
                        gc::isOverloaded,
                        producerIds,
                        groups,
                        Authorizer.ALLOW_ALL,
                        metrics));
    }

    private static PeerChannels forwarding(
            NodeChannels channels, ReplicationTransport replication) {
        return new PeerChannels() {
            @Override
            public Optional<Channel> to(int nodeId) {
                return channels.internal(nodeId, NodeChannels.Purpose.FORWARD)
                        .map(Channel.class::cast);
            }

            @Override
            public boolean isLost(int nodeId) {
                return replication.isLost(nodeId);
            }
        };
    }

    /// Begins to become a live broker of the cluster: registered, its partitions open, unfenced.
    private ClusterMembership join(
            DataDirectories data,
            RetentionMonitor retention,
            NodeMetadata metadata,
            WorkAge workAge,
            ControllerRequests requests) {
        var source = metadata.source();
        var joined = new CompletableFuture<ClusterMembership>();
        var reporter =
                new FileConfigReporter(
                        source.gateway(),
                        config.nodeId(),
                        config.quorumVoters().stream().map(Voter::nodeId).toList(),
                        config.dynamicDefaults());
        parts.add(Part.CONFIG_REPORTER, reporter::close);
        Consumer<ClusterImage> onApplied =
                image -> {
                    retention.onImage(image);
                    reporter.onImage(image);
                };
        var feed =
                new ReplicaFeed(
                        source,
                        fromOffset ->
                                follower(data, fromOffset, onApplied, joined.join()::followed),
                        halt);
        parts.add(Part.FEED, feed::close);
        var settings =
                LifecycleSettings.DEFAULT.withHeartbeatMs(
                        config.get(BrokerConfigKey.BROKER_HEARTBEAT_INTERVAL_MS));
        var joining =
                new ClusterMembership(
                        new BrokerLifecycle(settings, Settings.registration(config, data.start())),
                        new ClusterMembership.Node(
                                config.nodeId(),
                                data.start().incarnation(),
                                source.gateway(),
                                data.partitions(),
                                followed::offset,
                                workAge,
                                workAge::deafMs,
                                () -> data.clock().doubt().isPresent(),
                                gc::pressure,
                                offset -> {
                                    data.registered(offset);
                                    feed.begin(offset);
                                },
                                metadata::describe,
                                reason -> halt.halt(reason, null)));
        parts.add(Part.MEMBERSHIP, joining::close);
        joined.complete(joining);
        joining.start(requests);
        return joining;
    }

    private ReplicaAssigner follower(
            DataDirectories data,
            long fromOffset,
            Consumer<ClusterImage> onApplied,
            Consumer<ClusterImage> onFollowed) {
        return new ReplicaAssigner(
                config.nodeId(),
                config.dynamicDefaults(),
                data.partitions(),
                fromOffset,
                image -> {
                    onApplied.accept(image);
                    followed.advance(image.offset());
                    onFollowed.accept(image);
                });
    }

    private void ready() {
        synchronized (state) {
            if (state.stage() != NodeState.Stage.STARTING) {
                return;
            }
            state.advance(NodeState.Stage.READY);
        }
        required(server).serving(true);
        LOG.atInfo()
                .addKeyValue("brokerId", config.nodeId())
                .addKeyValue("address", config.advertisedAddress())
                .log("ready");
    }

    /// Waits until the cluster counts on this node, for as long as that takes: a first node may
    /// wait for minutes until a majority of the voters runs. Its log says what it waits for.
    ///
    /// @throws BrokerStartException it never will; the node is closed
    public void awaitReady() {
        try {
            required(membership).live().join();
        } catch (CompletionException | CancellationException e) {
            hasStartFailed = state.stage() != NodeState.Stage.STOPPING;
            var cause = e.getCause() instanceof RuntimeException known ? known : e;
            if (cause instanceof RegistrationException rejected && rejected.isDuplicate()) {
                cause = DuplicateMarker.write(config.dataDir(), rejected);
            }
            close();
            throw StartErrors.explain(cause);
        }
    }

    /// Whether [#awaitReady] failed for a reason other than a call of [#close]. Thread-safe.
    public boolean hasStartFailed() {
        return hasStartFailed;
    }

    /// Other nodes take over what this one leads, while its streams are still up.
    private void moveLeaders() {
        long waitMs = config.get(BrokerConfigKey.SHUTDOWN_DRAIN_MS);
        long startNs = System.nanoTime();
        try {
            var _ =
                    required(membership)
                            .stop(waitMs)
                            .get(waitMs + MOVE_GRACE_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn("The controlled shutdown did not finish: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        LOG.info(
                "Waited {} ms for the controller to move leaderships; this node still leads {}"
                        + " partitions",
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs),
                required(partitions).all().stream().filter(Partition::leads).count());
    }

    private void abandon() {
        state.advance(NodeState.Stage.STOPPING);
        try {
            parts.closeAll();
        } catch (RuntimeException e) {
            LOG.warn("a part did not close after the failed start", e);
        }
    }

    private static <T> T required(@Nullable T part) {
        if (part == null) {
            throw new IllegalStateException("the node has not started");
        }
        return part;
    }

    private static void haltProcess(String reason, @Nullable Throwable cause) {
        LOG.error("halting: {}", reason, cause);
        Logging.flushAndHalt(1);
    }
}
