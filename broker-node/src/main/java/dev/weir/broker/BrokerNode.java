// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.formation.ClusterIdChangedException;
import dev.weir.broker.cluster.lifecycle.DuplicateNodeMarker;
import dev.weir.broker.cluster.lifecycle.RegistrationException;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.LoopbackCheck;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.logging.Logging;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.StartupErrors;
import dev.weir.broker.node.wiring.SchemaWiring;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.log.disk.RealDisk;
import dev.weir.metadata.HaltCallback;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DirectoryOpener;
import dev.weir.replica.storage.SpaceAwaitingOpener;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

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
/// Startup is divided into phases. Each phase is a record of the components that it has started,
/// and receives the earlier phases that it depends on. `ShutdownSequence` defines the order in
/// which the components are closed.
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

    private final NodeContext node;
    private final StoragePhase storage;
    private final MetadataPhase metadata;
    private final ServicePhase services;
    private final ListenerPhase listeners;
    private final RegistrationPhase registration;
    private final CompletableFuture<?> startOutcome;
    private volatile boolean hasStartFailed;

    /// Runs the startup phases. If one fails, the caller must close the components in `node`.
    private BrokerNode(
            NodeContext node,
            DirectoryOpener opener,
            Authenticator authenticator,
            Authorizer authorizer) {
        this.node = node;
        node.shutdown().add(Component.METERS, node.metrics()::close);
        node.monitorCertificates();
        var network = NetworkPhase.start(node);
        storage = StoragePhase.start(node, opener);
        metadata = MetadataPhase.start(node, network, storage);
        var replication = ReplicationPhase.start(node, storage, metadata);
        services = ServicePhase.start(node, storage, metadata, replication, authorizer);
        replication.watchPeers(node, metadata.source());
        listeners =
                ListenerPhase.start(node, storage, metadata, replication, services, authenticator);
        registration = RegistrationPhase.start(node, storage, metadata, services);

        var voterChanges = services.wiring().voterChanges();
        var ready =
                registration
                        .lifecycle()
                        .live()
                        .thenRun(this::onReady)
                        .thenRun(() -> metadata.access().enableVoterReplacement(voterChanges));
        startOutcome = CompletableFuture.anyOf(ready, metadata.access().startFailure());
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
        NodeContext node = null;
        try {
            StartupErrors.requireWritable(config.dataDir());
            StartupErrors.requireWritableFileSystem(config.metadataDir());
            DuplicateNodeMarker.requireAbsent(config.dataDir());
            LoopbackCheck.run(config);
            var directories = new NodeDirectories(config);
            var identified = config.withClusterId(directories.clusterId());
            node = NodeContext.create(identified, halt);
            if (!config.initialNodes().isEmpty()) {
                directories.prepareStatic(identified.clusterId());
            }
            return new BrokerNode(node, opener, authenticator, authorizer);
        } catch (RuntimeException e) {
            if (node != null) {
                closeAfterFailedStart(node);
            }
            throw StartupErrors.explain(e);
        }
    }

    /// Returns the port of the client listener.
    public int port() {
        return listeners.server().port();
    }

    BrokerConfig config() {
        return node.config();
    }

    DataDirectories directories() {
        return storage.data();
    }

    /// Returns whether the node follows a leader of the metadata quorum, without which it could not
    /// register again after a restart. Does not block.
    boolean isConnectedToQuorum() {
        return metadata.access().readinessFailure().isEmpty();
    }

    /// Returns the event loops, for tests that block them.
    EventLoops eventLoops() {
        return metadata.loops();
    }

    /// Returns the transaction service, for tests that call it without a protocol adapter.
    TransactionService transactions() {
        return services.wiring().transactions();
    }

    /// Returns the services for share groups, for tests that call them without a protocol adapter.
    ShareServices shares() {
        return services.wiring().shares();
    }

    /// Returns the schema registry, for tests that call it without a protocol adapter.
    SchemaWiring schemas() {
        return services.wiring().schemas();
    }

    /// Returns all metrics in the Prometheus text format.
    public String scrapeMetrics() {
        return node.metrics().scrape();
    }

    /// Returns the registry of this node's problems, which are reported in the cluster's health.
    public NodeProblemRegistry problems() {
        return node.problems();
    }

    /// Returns the registry of this node's limited resources and their largest owners.
    public ResourceUsageRegistry resourceUsage() {
        return node.resourceUsage();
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
        synchronized (node.readiness()) {
            if (node.readiness().stage() == NodeReadiness.Stage.STOPPING) {
                return;
            }
            node.readiness().advance(NodeReadiness.Stage.STOPPING);
        }
        LOG.info("stopping");
        listeners.server().setServing(false);
        node.audit().flush(AUDIT_FLUSH_TIMEOUT_MS);
        if (isControlled) {
            transferLeaderships();
        } else {
            metadata.access().disableLeadershipTransfer();
        }
        services.wiring().streams().stopAll();
        listeners
                .server()
                .stop(isControlled ? node.config().get(BrokerConfigKey.SHUTDOWN_DRAIN_MS) : 0);
        node.audit().close();
        node.shutdown().closeAll();
        LOG.info("stopped");
    }

    private void onReady() {
        synchronized (node.readiness()) {
            if (node.readiness().stage() != NodeReadiness.Stage.STARTING) {
                return;
            }
            node.readiness().advance(NodeReadiness.Stage.READY);
        }
        listeners.server().setServing(true);
        LOG.atInfo()
                .addKeyValue("brokerId", node.config().nodeId())
                .addKeyValue("address", node.config().advertisedAddress())
                .log("ready");
    }

    /// Waits, without a timeout, until this node is registered and unfenced. The first node of a
    /// cluster may wait for minutes until a majority of the voters is running. The node logs what
    /// it is waiting for.
    ///
    /// @throws BrokerStartException if the node can never become ready; it is then closed
    /// @throws ClusterIdChangedException for [NodeSupervisor#awaitReady]; the node is then closed
    public void awaitReady() {
        try {
            startOutcome.join();
        } catch (CompletionException | CancellationException e) {
            hasStartFailed =
                    node.readiness().stage() != NodeReadiness.Stage.STOPPING
                            && !(e.getCause() instanceof ClusterIdChangedException);
            var cause =
                    e.getCause() instanceof RuntimeException runtimeException
                            ? runtimeException
                            : e;
            if (cause instanceof RegistrationException rejected && rejected.isDuplicate()) {
                cause = DuplicateNodeMarker.write(node.config().dataDir(), rejected);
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
        long waitMs = node.config().get(BrokerConfigKey.SHUTDOWN_DRAIN_MS);
        long startNs = System.nanoTime();
        try {
            int remaining =
                    registration
                            .lifecycle()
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

    private static void closeAfterFailedStart(NodeContext node) {
        node.readiness().advance(NodeReadiness.Stage.STOPPING);
        try {
            node.shutdown().closeAll();
        } catch (RuntimeException e) {
            LOG.warn("Failed to close a component after startup failed", e);
        }
    }

    private static void haltProcess(String reason, @Nullable Throwable cause) {
        LOG.error("halting: {}", reason, cause);
        Logging.flushAndHalt(1);
    }
}
