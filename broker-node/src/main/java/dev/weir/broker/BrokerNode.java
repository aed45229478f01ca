// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.time.Clock;
import dev.weir.broker.ShutdownSequence.Component;
import dev.weir.broker.admin.CompactionProblem;
import dev.weir.broker.admin.RetentionWarningMonitor;
import dev.weir.broker.audit.AuditRecorder;
import dev.weir.broker.catalog.LeadershipConfirmer;
import dev.weir.broker.catalog.ServerIdentity;
import dev.weir.broker.catalog.wire.MetadataPeers;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.config.LoopbackCheck;
import dev.weir.broker.controller.IncarnationProbe;
import dev.weir.broker.coordinator.CoordinatorThreads;
import dev.weir.broker.coordinator.ShardLoadLimiter;
import dev.weir.broker.dns.PeerDnsPrefetcher;
import dev.weir.broker.fetch.wire.RepairFetcher;
import dev.weir.broker.group.GroupCoordinator;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.lifecycle.BrokerLifecycleManager;
import dev.weir.broker.lifecycle.ControllerRequestRelay;
import dev.weir.broker.lifecycle.DataRollbackDetector;
import dev.weir.broker.lifecycle.DuplicateNodeMarker;
import dev.weir.broker.lifecycle.GcMonitor;
import dev.weir.broker.lifecycle.RegistrationException;
import dev.weir.broker.lifecycle.StallMonitor;
import dev.weir.broker.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.lifecycle.core.LifecycleSettings;
import dev.weir.broker.limits.NodeProbes;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.limits.RequestScheduler;
import dev.weir.broker.limits.ResourceUsageRegistry;
import dev.weir.broker.limits.TopicMemory;
import dev.weir.broker.logging.Logging;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.metadata.DirectoryOriginCheck;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.ProducerIdAllocator;
import dev.weir.broker.metadata.ReplicaAssignmentApplier;
import dev.weir.broker.metadata.ReplicaLimitReporter;
import dev.weir.broker.metadata.TopicDefaultsReporter;
import dev.weir.broker.metrics.NodeMetric;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.PeerClient;
import dev.weir.broker.net.PeerEncryption;
import dev.weir.broker.peer.PeerSecurity;
import dev.weir.broker.problem.NodeProblemRegistry;
import dev.weir.broker.problem.RejectedRegistrationReporter;
import dev.weir.broker.replication.DeferredReplicaLinks;
import dev.weir.broker.replication.ReplicationTransport;
import dev.weir.broker.security.Authenticator;
import dev.weir.broker.security.Authorizer;
import dev.weir.broker.security.authn.AuthenticationService;
import dev.weir.broker.tls.CertificateMonitor;
import dev.weir.broker.tls.NodeTls;
import dev.weir.broker.transaction.TransactionService;
import dev.weir.log.disk.RealDisk;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.CatchUpThrottles;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DirectoryDependencies;
import dev.weir.replica.storage.DirectoryOpener;
import dev.weir.replica.storage.SpaceAwaitingOpener;

import io.grpc.Channel;
import io.grpc.ServerInterceptors;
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

/// A running Weir node. Creates all of its components, starts them in order, and shuts them down in
/// order.
///
/// ```
/// start:  configuration → data directory → quorum → listeners (clients are rejected)
///         → registration → partitions open → heartbeat (unfenced) → ready
/// stop:   not ready → no new calls → leaderships transferred → acknowledgements drained
///         → partitions synced, clean shutdown marker → quorum leadership transferred
///         → heartbeats stop → quorum closed
/// ```
///
/// [#start] and [#close] both block, and each may be called from any thread.
public final class BrokerNode implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerNode.class);

    /// The time allowed for the controller's response, in addition to the timeout for leadership
    /// transfers.
    private static final long CONTROLLED_SHUTDOWN_GRACE_MS = 1_000;

    private static final long LEADER_POLL_INTERVAL_MS = 5;
    private static final int MAX_LEADER_POLLS = 200;

    private static final long AUDIT_FLUSH_TIMEOUT_MS = 500;

    private final BrokerConfig config;
    private final HaltCallback halt;
    private final Authenticator authenticator;
    private final Authorizer authorizer;

    /// The node's certificates; null without `tls.dir`.
    private final @Nullable NodeTls tls;

    private final AuditRecorder audit;
    private final NodeReadiness state = new NodeReadiness();
    private final NodeMetrics metrics = new NodeMetrics();
    private final AppliedOffsetTracker assignedOffset = new AppliedOffsetTracker();
    private final NodeProblemRegistry problems = new NodeProblemRegistry();
    private final ResourceUsageRegistry resourceUsage = new ResourceUsageRegistry();
    private final DeferredTransactionChannel transactionChannel = new DeferredTransactionChannel();
    private final GcMonitor gc = new GcMonitor();
    private final ShutdownSequence shutdown = new ShutdownSequence();
    private final ServiceWiring.Budgets budgets;

    private @Nullable EventLoops eventLoops;
    private @Nullable NodeMetadataAccess metadataAccess;
    private @Nullable GrpcServer server;
    private @Nullable ServiceWiring services;
    private @Nullable BrokerLifecycleManager membership;
    private @Nullable DataDirectories directories;
    private @Nullable CompletableFuture<?> startOutcome;
    private volatile boolean hasStartFailed;

    private BrokerNode(
            BrokerConfig config,
            HaltCallback halt,
            Authenticator authenticator,
            Authorizer authorizer) {
        this.authenticator = authenticator;
        this.authorizer = authorizer;
        this.config = config;
        this.halt = halt;
        this.audit = new AuditRecorder(config.nodeId());
        this.tls = config.find(BrokerConfigKey.TLS_DIR) == null ? null : NodeTls.load(config);
        this.budgets =
                MemoryLimits.of(config)
                        .createBudgets(ComponentConfigs.maxGrpcMessageBytes(config), resourceUsage);
    }

    /// Starts a node and waits until it is ready.
    ///
    /// @param halt called on a fatal error after which the node must not continue
    /// @throws BrokerStartException if the node cannot start
    public static BrokerNode start(BrokerConfig config, HaltCallback halt) {
        var node = launch(config, halt, Authenticator.NONE, Authorizer.ALLOW_ALL);
        node.awaitReady();
        return node;
    }

    /// Starts a node without waiting for it to become ready; see [#awaitReady]. The node may be
    /// closed before then. Blocks while the main data directory is too full to be opened.
    ///
    /// @throws BrokerStartException if the node cannot start
    public static BrokerNode launch(BrokerConfig config) {
        return launch(
                config,
                BrokerNode::haltProcess,
                Authenticator.NONE,
                Authorizer.ALLOW_ALL,
                new SpaceAwaitingOpener(DataDirectory::open, config.dataDir(), new RealDisk()));
    }

    /// Like [#launch(BrokerConfig)], for a node that identifies and authorizes its clients. Fails
    /// instead of waiting for disk space.
    public static BrokerNode launch(
            BrokerConfig config,
            HaltCallback halt,
            Authenticator authenticator,
            Authorizer authorizer) {
        return launch(config, halt, authenticator, authorizer, DataDirectory::open);
    }

    /// Launches a node with a custom directory opener, so that tests can substitute the disk.
    static BrokerNode launch(
            BrokerConfig config,
            HaltCallback halt,
            Authenticator authenticator,
            Authorizer authorizer,
            DirectoryOpener opener) {
        BrokerNode node = null;
        try {
            StartupErrors.requireWritable(config.dataDir());
            StartupErrors.requireWritableFileSystem(config.metadataDir());
            DuplicateNodeMarker.requireAbsent(config.dataDir());
            LoopbackCheck.run(config);
            node =
                    new BrokerNode(
                            ComponentConfigs.withClusterId(config),
                            halt,
                            authenticator,
                            authorizer);
            if (!config.initialNodes().isEmpty()) {
                var _ = new NodeDirectories(config).format(config.clusterId());
            }
            node.open(opener);
            return node;
        } catch (RuntimeException e) {
            if (node != null) {
                node.closeAfterFailedStart();
            }
            throw StartupErrors.explain(e);
        }
    }

    /// Returns the port of the client listener.
    public int port() {
        return required(server).port();
    }

    DataDirectories directories() {
        return required(directories);
    }

    /// Returns whether the node follows a leader of the metadata quorum, without which it could not
    /// register again after a restart. Does not block.
    boolean isConnectedToQuorum() {
        return required(metadataAccess).readinessFailure().isEmpty();
    }

    /// Returns the event loops, for tests that block them.
    EventLoops eventLoops() {
        return required(eventLoops);
    }

    /// Returns the transaction service, for tests that call it without a protocol adapter.
    TransactionService transactions() {
        return required(services).transactions();
    }

    /// Returns all metrics in the Prometheus text format.
    public String scrapeMetrics() {
        return metrics.scrape();
    }

    /// Returns the registry of this node's problems, which are reported in the cluster's health.
    public NodeProblemRegistry problems() {
        return problems;
    }

    /// Returns the registry of this node's limited resources and their largest owners.
    public ResourceUsageRegistry resourceUsage() {
        return resourceUsage;
    }

    /// Performs a controlled shutdown, and returns when everything is synced and closed. Later
    /// calls have no effect.
    @Override
    public void close() {
        stop(true);
    }

    /// Like [#close], but transfers no leaderships and waits for no client calls. For tests that
    /// stop all nodes of a cluster at once, which leaves no node to take over.
    void closeWithoutTransfers() {
        stop(false);
    }

    private synchronized void stop(boolean isControlled) {
        synchronized (state) {
            if (state.stage() == NodeReadiness.Stage.STOPPING) {
                return;
            }
            state.advance(NodeReadiness.Stage.STOPPING);
        }
        LOG.info("stopping");
        required(server).setServing(false);
        audit.flush(AUDIT_FLUSH_TIMEOUT_MS);
        if (isControlled) {
            transferLeaderships();
        } else {
            required(metadataAccess).disableLeadershipTransfer();
        }
        required(services).streams().stopAll();
        required(server).stop(isControlled ? config.get(BrokerConfigKey.SHUTDOWN_DRAIN_MS) : 0);
        audit.close();
        shutdown.closeAll();
        LOG.info("stopped");
    }

    private void open(DirectoryOpener opener) {
        shutdown.add(Component.METERS, metrics::close);
        monitorCertificates();
        var links = new DeferredReplicaLinks();
        var requests = new ControllerRequestRelay();
        var throttles = CatchUpThrottles.unlimited();
        var producerState = MemoryLimits.forProducerState();
        var ports =
                new PartitionDependencies(
                        links,
                        requests,
                        transactionChannel,
                        throttles,
                        this::onReplicationBytesHeld,
                        Optional.of(producerState));
        var data =
                DataDirectories.open(
                        ComponentConfigs.dataDirectory(config),
                        config.extraDataDirs(),
                        new DirectoryDependencies(ports, requests::directoryFailed)
                                .withTimeoutExtension(PauseDetector.instance()::timeoutExtensionMs),
                        opener);
        shutdown.add(Component.DATA, data::close);
        directories = data;
        data.observeFlushes(metrics::flushed);
        var loops = EventLoops.start(config.eventLoopThreads());
        eventLoops = loops;
        shutdown.add(Component.EVENT_LOOPS, loops::close);
        var peers =
                tls == null
                        ? PeerSecurity.plaintext()
                        : PeerSecurity.of(config, tls, metrics, audit);
        var origins = new DirectoryOriginCheck(data.origins());
        var metadata = startMetadata(origins, loops, peers);
        metadataAccess = metadata;
        metadata.setSpaceReclaimer(data::freeSpace);
        var source = metadata.source();
        var pauses = PauseDetector.instance();
        // Both thread pools write appends, so they are the first to stall on a hung disk.
        var stallMonitor =
                new StallMonitor(
                        loops.workerLoops(),
                        data.workers(),
                        () -> pauses.withoutPauses(data.oldestFlushMs()),
                        Clock.of(() -> TimeUnit.MILLISECONDS.toNanos(pauses.runningMs()), Clock.SYSTEM::wallMs));
        metadata.monitorStalls(stallMonitor::stallMs, stallMonitor::eventLoopAgeMs);
        for (var worker : loops.workerLoops()) {
            RequestScheduler.install(worker, stallMonitor::workerQueueAgeMs);
            pauses.watch(worker);
        }

        warnIfOlderCopy(data, metadata);
        startThrottles(throttles, source);
        NodeGauges.registerProducerState(metrics, producerState);
        // Idle producers are evicted only near the limit, so high usage is normal.
        resourceUsage.registerWithoutWarning(
                () -> producerState.usage(source.image().security()::userNames));
        var loop = loops.workers().next();
        var replication = startReplication(data, links, metadata, loop);
        var peerClient = new PeerClient(peerChannels(metadata.channels(), replication));
        links.setReader(new RepairFetcher(peerClient, config.nodeId())::read);
        var confirmer =
                new LeadershipConfirmer(
                        config.nodeId(), source, new MetadataPeers(peerClient)::quorum, loop);
        links.setLeadershipCheck(confirmer::confirm);
        NodeGauges.register(
                metrics,
                new NodeGauges.Sources(
                        state, data, source, assignedOffset, stallMonitor::oldestWorkMs, gc));
        var retention = new RetentionWarningMonitor(config, data, problems);
        data.quarantine().setListener(retention::checkQuarantine);
        services =
                createServices(
                        data,
                        retention,
                        source,
                        peerChannels(metadata.channels(), replication),
                        stallMonitor);
        shutdown.add(Component.SERVICES, services::close);
        transactionChannel.connect(services.transactionChannel());
        audit.start(services.auditWriter());
        problems.addSource(audit::problem);
        problems.addSource(() -> CompactionProblem.of(data.dueCompactions(), source.image()));
        metrics.count(NodeMetric.AUDIT_DROPPED, audit::droppedEvents);
        NodeGauges.registerBudgets(metrics, services.budgets());
        shutdown.add(Component.PEER_NAMES, PeerDnsPrefetcher.start(source));
        var incarnationWatcher = new IncarnationWatcher(loop, replication::updateIncarnations);
        shutdown.add(Component.INCARNATION_WATCHER, source.subscribe(incarnationWatcher)::close);
        var internal = internalServices(metadata, services, replication);
        internal.add(identityService(data, metadata));
        var authentication =
                AuthenticationService.create(config, authenticator, source, audit, metrics);
        shutdown.add(Component.AUTHENTICATION, authentication::close);
        var senders = peers.senders();
        if (senders != null) {
            internal.replaceAll(service -> ServerInterceptors.intercept(service, senders));
        }
        listen(
                loops,
                internal,
                services,
                authentication,
                new NodeProbes(
                        config.nodeId(),
                        state,
                        stallMonitor::areEventLoopsStalled,
                        source::image,
                        metadata::readinessFailure,
                        id ->
                                data.partitions()
                                        .find(id)
                                        .filter(replica -> replica.fault().isEmpty())
                                        .isPresent()));
        membership = join(data, origins, retention, metadata, stallMonitor, requests);
        var voterChanges = services.voterChanges();
        var ready =
                membership
                        .live()
                        .thenRun(this::onReady)
                        .thenRun(() -> metadata.enableVoterReplacement(voterChanges));
        startOutcome = CompletableFuture.anyOf(ready, metadata.startFailure());
    }

    private void monitorCertificates() {
        if (tls != null) {
            var monitor = CertificateMonitor.start(tls, config, metrics, problems);
            shutdown.add(Component.CERTIFICATES, monitor::close);
        }
    }

    private void listen(
            EventLoops loops,
            List<ServerServiceDefinition> internalServices,
            ServiceWiring clientServices,
            AuthenticationService authentication,
            NodeProbes probes) {
        var listeners =
                new NodeListeners(config, loops, state, authentication, metrics, tls, audit);
        var internal = listeners.openInternalListener(internalServices, clientServices);
        shutdown.add(Component.INTERNAL_LISTENER, internal::close);
        listeners
                .openMetricsEndpoint(clientServices.access(), probes)
                .ifPresent(endpoint -> shutdown.add(Component.METRICS_ENDPOINT, endpoint::close));
        var console = listeners.openConsole(clientServices);
        console.ifPresent(opened -> shutdown.add(Component.CONSOLE, opened::close));
        server =
                listeners.openClientListener(
                        clientServices, console.map(EmbeddedConsole::server).orElse(null));
        shutdown.add(Component.LISTENER, server::close);
        new LimitWiring(config, resourceUsage, required(metadataAccess).source()::image)
                .registerConnections(server.admission(), internal.admission());
        resourceUsage.registerLimit(clientServices.metadataReads()::watchUsage);
        server.serveProbes(probes);
        probes.onListenersOpen();
    }

    /// Logs a warning if the data directory turns out to be an older copy. The subscription ends
    /// when the metadata source is closed.
    private void warnIfOlderCopy(DataDirectories data, NodeMetadataAccess metadata) {
        Runnable warn =
                () -> {
                    if (!metadata.hasLoggedOlderCopy()) {
                        LOG.warn(
                                "Data directory {} is an older copy: the cluster has recorded a"
                                    + " later start of this node. Its replicas will leave the ISR"
                                    + " and catch up wherever another replica is in sync",
                                config.dataDir());
                    }
                };
        var start = data.startupState();
        var detector =
                new DataRollbackDetector(
                        config.nodeId(), start.incarnation(), start.recentIncarnations(), warn);
        var _ = metadata.source().subscribe(detector);
    }

    /// The subscription ends when the metadata source is closed.
    private void startThrottles(CatchUpThrottles throttles, MetadataSource source) {
        NodeGauges.registerThrottles(metrics, throttles);
        var _ = source.subscribe(new CatchUpThrottleUpdater(config.nodeId(), throttles));
    }

    private NodeMetadataAccess startMetadata(
            DirectoryOriginCheck origins, EventLoops loops, PeerSecurity peers) {
        var metadata =
                new NodeMetadataAccess(
                        config,
                        origins.latestPosition(),
                        () -> assignedOffset.offset() > 0,
                        loops,
                        peers,
                        metrics.registry(),
                        halt);
        shutdown.add(Component.METADATA, metadata::close);
        shutdown.add(Component.LEADERSHIP, metadata::transferLeadership);
        problems.addSource(metadata::divergence);
        problems.addSource(metadata::timelineMismatch);
        problems.addSource(metadata::loopbackVoter);
        problems.addSource(metadata::duplicate);
        problems.addSource(metadata::suspension);
        problems.addSource(metadata::tlsProblem);
        state.setStartupBlockerSource(metadata::startBlocker);
        return metadata;
    }

    /// Returns the gRPC services of the internal listener.
    private static List<ServerServiceDefinition> internalServices(
            NodeMetadataAccess metadata,
            ServiceWiring clientServices,
            ReplicationTransport replication) {
        var internal = new ArrayList<>(clientServices.forwardedServices());
        internal.addAll(metadata.services());
        internal.add(replication.service());
        return internal;
    }

    private ServerServiceDefinition identityService(
            DataDirectories data, NodeMetadataAccess metadata) {
        var identity =
                new IncarnationProbe(
                        data.startupState().incarnation(),
                        config.internalAdvertisedAddress().toEndpoint(),
                        metadata.channels()::open);
        metadata.setIdentityProbe(identity);
        problems.addSource(
                () ->
                        metadata.lastRejection()
                                .flatMap(
                                        last ->
                                                RejectedRegistrationReporter.problem(
                                                        last,
                                                        metadata.source().image(),
                                                        System.nanoTime())));
        return identity.bindService();
    }

    private ReplicationTransport startReplication(
            DataDirectories data,
            DeferredReplicaLinks links,
            NodeMetadataAccess metadata,
            EventLoop loop) {
        var transport =
                ReplicationTransportFactory.start(
                        config,
                        data,
                        links,
                        new ReplicationTransportFactory.Network(
                                metadata.channels(), loop, metadata.source()::image),
                        metrics);
        shutdown.add(Component.REPLICATION, transport::close);
        return transport;
    }

    /// Charges the produce budget for records held for replication, or releases them if `bytes` is
    /// negative.
    private void onReplicationBytesHeld(long bytes) {
        if (bytes > 0) {
            budgets.clients().produce().charge(bytes);
        } else if (budgets.clients().produce().discharge(-bytes)) {
            var _ = Thread.ofVirtual().start(() -> budgets.clients().produce().release(0));
        }
    }

    private ServiceWiring createServices(
            DataDirectories data,
            RetentionWarningMonitor retention,
            MetadataSource metadata,
            PeerChannels peers,
            StallMonitor stallMonitor) {
        var incarnation = data.startupState().incarnation();
        var producerIds =
                new ProducerIdAllocator(
                        metadata.gateway(), config.nodeId(), incarnation, Duration.ofSeconds(5));
        var groupMemory = MemoryLimits.forGroups();
        NodeGauges.registerGroups(metrics, groupMemory);
        var coordinatorThreads =
                new CoordinatorThreads(
                        config.coordinatorThreads(),
                        metadata,
                        data.partitions(),
                        data.clock()::mayExpire,
                        new ShardLoadLimiter(MemoryLimits.loadedShardBytes(), problems));
        var groups =
                new GroupCoordinator(
                        config.nodeId(),
                        metadata,
                        coordinatorThreads,
                        ComponentConfigs.groups(config),
                        groupMemory,
                        transactionChannel);
        shutdown.add(Component.GROUPS, groups::close);
        resourceUsage.register(groupMemory::usage);
        resourceUsage.register(groupMemory::fullestPartition);
        new LimitWiring(config, resourceUsage, metadata::image).registerStoredState(data);
        var identity =
                new ServerIdentity(
                        config.clusterId(),
                        config.nodeId(),
                        BuildInfo.version(),
                        BuildInfo.commit(),
                        data.clock());
        return new ServiceWiring(
                ComponentConfigs.limits(config),
                budgets,
                new ServiceWiring.Dependencies(
                        config,
                        identity,
                        metadata,
                        peers,
                        data.partitions(),
                        data,
                        retention::checkQuarantine,
                        data.paths(),
                        assignedOffset,
                        data::flushActivity,
                        stallMonitor::oldestWorkMs,
                        problems,
                        resourceUsage,
                        gc::isOverloaded,
                        producerIds,
                        groups,
                        coordinatorThreads,
                        AuthorizationWiring.create(config, metadata, authorizer, audit, metrics),
                        metrics));
    }

    private static PeerChannels peerChannels(
            NodeChannels channels, ReplicationTransport replication) {
        return new PeerChannels() {
            @Override
            public Optional<Channel> channelTo(int nodeId) {
                return channels.internal(nodeId, NodeChannels.Purpose.FORWARD)
                        .map(Channel.class::cast);
            }

            @Override
            public PeerChannels forTransactions() {
                return nodeId ->
                        channels.internal(nodeId, NodeChannels.Purpose.TRANSACTIONS)
                                .map(Channel.class::cast);
            }

            @Override
            public @Nullable PeerEncryption encryption() {
                return channels.encryption();
            }

            @Override
            public boolean isDisconnected(int nodeId) {
                return replication.isDisconnected(nodeId);
            }
        };
    }

    /// Starts joining the cluster: the broker registers, opens its partitions, and is then
    /// unfenced.
    private BrokerLifecycleManager join(
            DataDirectories data,
            DirectoryOriginCheck origins,
            RetentionWarningMonitor retention,
            NodeMetadataAccess metadata,
            StallMonitor stallMonitor,
            ControllerRequestRelay requests) {
        var source = metadata.source();
        var joined = new CompletableFuture<BrokerLifecycleManager>();
        var reporter =
                new TopicDefaultsReporter(
                        source.gateway(),
                        config.nodeId(),
                        config.initialVoterIds(),
                        config.dynamicDefaults());
        shutdown.add(Component.CONFIG_REPORTER, reporter::close);
        var limitReporter = replicaLimitReporter(metadata, data);
        Consumer<ClusterImage> onApplied =
                image -> {
                    int replicas = data.partitions().all().size();
                    budgets.onReplicaCount()
                            .accept(
                                    TopicMemory.chargedReplicas(
                                            replicas, image.topics().partitionCount()));
                    limitReporter.onImage(image);
                    retention.onImage(image);
                    reporter.onImage(image);
                };
        var feed =
                new ReplicaMetadataPublisher(
                        source,
                        fromOffset ->
                                replicaAssigner(
                                        data, fromOffset, onApplied, joined.join()::onImageApplied),
                        halt);
        shutdown.add(Component.METADATA_PUBLISHER, feed::close);
        var settings =
                LifecycleSettings.DEFAULT.withHeartbeatIntervalMs(
                        config.get(BrokerConfigKey.BROKER_HEARTBEAT_INTERVAL_MS));
        var joining =
                new BrokerLifecycleManager(
                        new BrokerLifecycle(
                                settings,
                                ComponentConfigs.registration(config, data.startupState())),
                        new BrokerLifecycleManager.BrokerContext(
                                config.nodeId(),
                                data.startupState().incarnation(),
                                source.gateway(),
                                data.partitions(),
                                assignedOffset::offset,
                                stallMonitor::stallMs,
                                stallMonitor::eventLoopStallMs,
                                () -> data.clock().anomaly().isPresent(),
                                gc::pressure,
                                offset -> {
                                    metadata.onRegistered();
                                    data.onRegistered(offset);
                                    feed.start(offset, origins, joined.join()::refuseStart);
                                },
                                metadata::describe,
                                reason -> halt.halt(reason, null)));
        shutdown.add(Component.MEMBERSHIP, joining::close);
        joined.complete(joining);
        joining.start(requests);
        return joining;
    }

    private ReplicaLimitReporter replicaLimitReporter(
            NodeMetadataAccess metadata, DataDirectories data) {
        var report =
                new ControllerCommand.ReportReplicaLimit(
                        config.nodeId(),
                        data.startupState().incarnation(),
                        MemoryLimits.of(config).maxReplicas());
        var reporter = new ReplicaLimitReporter(metadata.source().gateway(), report);
        shutdown.add(Component.LIMIT_REPORTER, reporter::close);
        return reporter;
    }

    private ReplicaAssignmentApplier replicaAssigner(
            DataDirectories data,
            long fromOffset,
            Consumer<ClusterImage> onApplied,
            Consumer<ClusterImage> onAssigned) {
        return new ReplicaAssignmentApplier(
                config.nodeId(),
                config.dynamicDefaults(),
                data.partitions(),
                fromOffset,
                image -> {
                    onApplied.accept(image);
                    assignedOffset.advance(image.offset());
                    onAssigned.accept(image);
                });
    }

    private void onReady() {
        synchronized (state) {
            if (state.stage() != NodeReadiness.Stage.STARTING) {
                return;
            }
            state.advance(NodeReadiness.Stage.READY);
        }
        required(server).setServing(true);
        LOG.atInfo()
                .addKeyValue("brokerId", config.nodeId())
                .addKeyValue("address", config.advertisedAddress())
                .log("ready");
    }

    /// Waits, without a timeout, until this node is registered and unfenced. The first node of a
    /// cluster may wait for minutes until a majority of the voters is running. The node logs what
    /// it is waiting for.
    ///
    /// @throws BrokerStartException if the node can never become ready; it is then closed
    public void awaitReady() {
        try {
            required(startOutcome).join();
        } catch (CompletionException | CancellationException e) {
            hasStartFailed = state.stage() != NodeReadiness.Stage.STOPPING;
            var cause =
                    e.getCause() instanceof RuntimeException runtimeException
                            ? runtimeException
                            : e;
            if (cause instanceof RegistrationException rejected && rejected.isDuplicate()) {
                cause = DuplicateNodeMarker.write(config.dataDir(), rejected);
            }
            close();
            throw StartupErrors.explain(cause);
        }
    }

    /// Whether [#awaitReady] failed for a reason other than a call of [#close]. Thread-safe.
    public boolean hasStartFailed() {
        return hasStartFailed;
    }

    /// Asks the controller to move this node's leaderships to other nodes while its streams are
    /// still open.
    private void transferLeaderships() {
        long waitMs = config.get(BrokerConfigKey.SHUTDOWN_DRAIN_MS);
        long startNs = System.nanoTime();
        try {
            int remaining =
                    required(membership)
                            .stop(waitMs)
                            .get(waitMs + CONTROLLED_SHUTDOWN_GRACE_MS, TimeUnit.MILLISECONDS);
            awaitLeaderCount(remaining);
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn("The controlled shutdown did not finish: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        LOG.info(
                "Waited {} ms for the controller to move leaderships; this node still leads {}"
                        + " partitions",
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs),
                leaderCount());
    }

    /// Waits briefly for the replicas to process the change of leaders, so that their waiting
    /// clients get an error that names the new leader before their connections close.
    private void awaitLeaderCount(int count) throws InterruptedException {
        for (int i = 0; i < MAX_LEADER_POLLS && leaderCount() > count; i++) {
            Thread.sleep(LEADER_POLL_INTERVAL_MS);
        }
    }

    private long leaderCount() {
        return directories().partitions().all().stream().filter(Partition::isLeader).count();
    }

    private void closeAfterFailedStart() {
        state.advance(NodeReadiness.Stage.STOPPING);
        try {
            shutdown.closeAll();
        } catch (RuntimeException e) {
            LOG.warn("Failed to close a component after startup failed", e);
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
