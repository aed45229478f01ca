// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.memory.NodeBudgets;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.loss.ElectionPreviewService;
import dev.weir.broker.service.catalog.LeadershipConfirmer;
import dev.weir.broker.service.catalog.wire.MetadataPeers;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.time.Clock;

import io.grpc.ServerServiceDefinition;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The thread pools, timers and routing that a node's services share, and the register of their
/// handlers and resources.
///
/// The wiring of each feature takes what it needs from here, and registers what the listeners must
/// serve and what must be closed. Registration is not thread-safe, and ends with the node's start.
final class WiringContext implements AutoCloseable {

    private static final int MIN_ADMIN_THREADS = 2;
    private static final int MAX_ADMIN_QUEUE_SIZE = 4_096;

    /// More than enough, because each watch is queued at most once, as is the partition count
    /// notifier.
    private static final int QUEUED_TASKS_PER_WATCH = 8;

    final ServiceDependencies dependencies;
    final int nodeId;
    final MetadataSource metadata;
    final AccessControl access;
    final EffectiveConfigs configs;
    final ApiLimits limits;
    final NodeBudgets budgets;
    final StreamTimer timers = new StreamTimer();
    final OpenStreamRegistry streams = new OpenStreamRegistry();
    final ThreadPoolExecutor workers;
    final ThreadPoolExecutor adminThreads;
    final ThreadPoolExecutor watchers;
    final RequestResources resources;
    final RequestPartitionResolver resolver;
    final PeerClient peers;
    final LeaderRouter router;
    final OffsetLookupService offsets;
    final CommandSubmitter submitter;
    final ElectionPreviewService electionPreviews;
    final ClientConnectionRegistry connections;
    final PartitionCountNotifier partitionCounts;
    final InProcessGrpcServer inProcessServer =
            new InProcessGrpcServer(List.of(), RequestContext.Source.THIS_NODE);

    private final List<ServerServiceDefinition> clientServices = new ArrayList<>();
    private final List<ServerServiceDefinition> nodeServices = new ArrayList<>();
    private final List<ImageSubscription> subscriptions = new ArrayList<>();
    private final List<Runnable> closeActions = new ArrayList<>();

    WiringContext(ServiceDependencies dependencies) {
        this.dependencies = dependencies;
        var config = dependencies.config();
        var metrics = dependencies.metrics();
        nodeId = dependencies.identity().nodeId();
        metadata = dependencies.metadata();
        access = dependencies.access();
        configs = new EffectiveConfigs(config);
        limits = ComponentConfigs.limits(config);
        budgets = dependencies.node().budgets();

        workers = pool("encode", config.workerThreads(), ApiLimits.MAX_WORKER_QUEUE_SIZE);
        int threads = Math.max(MIN_ADMIN_THREADS, config.workerThreads() / 4);
        adminThreads = pool("admin", threads, MAX_ADMIN_QUEUE_SIZE);
        int maxWatches = config.get(BrokerConfigKey.METADATA_WATCHES_MAX);
        watchers = pool("watch", 1, QUEUED_TASKS_PER_WATCH * maxWatches);

        var quotas = new QuotaEnforcer(timers, Clock.SYSTEM, streams, metrics);
        resources =
                new RequestResources(
                        limits,
                        NodeChannels.MAX_MESSAGE_BYTES,
                        budgets.clients(),
                        budgets.nodes(),
                        metrics,
                        quotas);
        resolver =
                new RequestPartitionResolver(
                        nodeId, metadata::image, dependencies.partitions(), access);
        peers = new PeerClient(dependencies.peers());
        router = new LeaderRouter(nodeId, resolver::leader, Clock.SYSTEM, timers);
        offsets = new OffsetLookupService(resolver, router, peers);
        submitter = new CommandSubmitter(metadata, dependencies.node().assignedOffset());
        electionPreviews =
                new ElectionPreviewService(
                        nodeId, metadata, access, peers, dependencies.partitions()::find);
        connections = new ClientConnectionRegistry(nodeId);
        partitionCounts = new PartitionCountNotifier(metadata::image, watchers);
        subscribe(quotas);
        subscribe(connections);
        subscribe(partitionCounts);
    }

    /// Returns an executor for the unary calls of a gRPC handler.
    ///
    /// @param api the label of the calls in metrics
    UnaryCallExecutor calls(String api) {
        return new UnaryCallExecutor(api, adminThreads, resources);
    }

    /// Returns a topic's current `max.message.bytes`.
    int maxMessageBytes(UUID topicId) {
        return configs.maxMessageBytes(metadata.image(), topicId);
    }

    /// Returns a confirmer with a queue of its own, which the requests of other features cannot
    /// fill.
    LeadershipConfirmer newLeadershipConfirmer() {
        return new LeadershipConfirmer(
                nodeId,
                metadata,
                new MetadataPeers(peers)::quorum,
                task -> {
                    var _ = timers.schedule(0, task);
                });
    }

    void serveToClients(ServerServiceDefinition service) {
        clientServices.add(service);
    }

    void serveToNodes(ServerServiceDefinition service) {
        nodeServices.add(service);
    }

    /// Serves a gRPC service to clients, to nodes that forward their requests, and to the readers
    /// behind `Consume` streams.
    void serveToAll(ServerServiceDefinition service) {
        serveToClients(service);
        serveToNodes(service);
        inProcessServer.add(service);
    }

    /// Passes the metadata to a listener until the node stops.
    void subscribe(ImageListener listener) {
        subscriptions.add(metadata.subscribe(listener));
    }

    /// Runs an action when the node stops: after the client listener has closed, before the data
    /// directories do, and in the order of registration.
    void onClose(Runnable action) {
        closeActions.add(action);
    }

    List<ServerServiceDefinition> clientServices() {
        return List.copyOf(clientServices);
    }

    List<ServerServiceDefinition> nodeServices() {
        return List.copyOf(nodeServices);
    }

    @Override
    public void close() {
        inProcessServer.close();
        subscriptions.forEach(ImageSubscription::close);
        closeActions.forEach(Runnable::run);
        timers.close();
        workers.shutdown();
        adminThreads.shutdown();
        watchers.shutdown();
    }

    private static ThreadPoolExecutor pool(String name, int threads, int maxQueueSize) {
        return new ThreadPoolExecutor(
                threads,
                threads,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(maxQueueSize),
                new NamedThreadFactory(name));
    }
}
