// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.admin.AdminServices;
import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.admin.NodeStorageAdmin;
import dev.weir.broker.admin.QuorumProgressService;
import dev.weir.broker.admin.RetentionChangeGuard;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.group.GroupAdminService;
import dev.weir.broker.group.GroupCoordinator;
import dev.weir.broker.group.GroupRouter;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.grpc.ServerInfoProvider;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.admin.AdminGrpcDependencies;
import dev.weir.broker.grpc.admin.AdminGrpcHandler;
import dev.weir.broker.grpc.admin.ExplainDependencies;
import dev.weir.broker.grpc.admin.ExplainGrpcHandler;
import dev.weir.broker.grpc.admin.MetadataGrpcHandler;
import dev.weir.broker.grpc.admin.NodeStorageGrpcHandler;
import dev.weir.broker.grpc.admin.NodeUsageGrpcHandler;
import dev.weir.broker.grpc.admin.QuorumStatusClient;
import dev.weir.broker.grpc.admin.ReassignmentGrpcHandler;
import dev.weir.broker.grpc.admin.RemoteNodeStorageAdmin;
import dev.weir.broker.grpc.admin.ReplicaSalvageGrpcHandler;
import dev.weir.broker.grpc.admin.TopicDescriber;
import dev.weir.broker.grpc.fetch.FetchGrpcHandler;
import dev.weir.broker.grpc.group.ConsumeStreamFactory;
import dev.weir.broker.grpc.group.GroupGrpcHandler;
import dev.weir.broker.grpc.group.GrpcRemoteGroupClient;
import dev.weir.broker.grpc.produce.GrpcProduceDependencies;
import dev.weir.broker.grpc.produce.PartitionCountNotifier;
import dev.weir.broker.grpc.produce.ProduceGrpcHandler;
import dev.weir.broker.grpc.produce.ProduceRequestDispatcher;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder;
import dev.weir.broker.grpc.status.ClusterStatusGrpcHandler;
import dev.weir.broker.grpc.status.NodeStatusGrpcHandler;
import dev.weir.broker.kafka.KafkaAdapter;
import dev.weir.broker.kafka.KafkaListenerContext;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.ListenerMemoryBudgets;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.ProducerIdAllocator;
import dev.weir.broker.metrics.ForwardedRequestMeters;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.problem.NodeProblemRegistry;
import dev.weir.broker.produce.NodeForwardingEnvironment;
import dev.weir.broker.produce.ProduceService;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.LeaderOffsetFetcher;
import dev.weir.broker.routing.NodeInfoClient;
import dev.weir.broker.routing.RequestPartitionResolver;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.replica.storage.PartitionRegistry;

import io.grpc.ServerServiceDefinition;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Creates a node's services and their gRPC and Kafka handlers, and owns the thread pools and
/// timers that they share.
public final class ServiceWiring implements AutoCloseable {

    private static final int ADMIN_THREADS = 2;
    private static final int MAX_ADMIN_QUEUE_SIZE = 4_096;

    /// The budget of the readers behind `Consume` streams is the produce budget divided by this.
    private static final int CONSUME_BUDGET_DIVISOR = 2;

    /// Larger than the maximum number of watches. Each watch is queued at most once, as is the
    /// partition count notifier.
    private static final int MAX_WATCH_QUEUE_SIZE = 8 * MetadataGrpcHandler.MAX_WATCHES;

    private final StreamTimer timers = new StreamTimer();
    private final OpenStreamRegistry streams = new OpenStreamRegistry();
    private final ThreadPoolExecutor workers;
    private final ThreadPoolExecutor admin;
    private final ThreadPoolExecutor watchers;
    private final Budgets budgets;
    private final ImageSubscription partitionCountSubscription;
    private final ImageSubscription incidentSubscription;
    private final ImageSubscription joinSubscription;
    private final InProcessGrpcServer inProcessServer;
    private final List<ServerServiceDefinition> services;
    private final List<ServerServiceDefinition> forwardedServices;
    private final KafkaAdapterFactory kafkaFactory;
    private final NodeMetrics metrics;

    /// The node components that the services depend on.
    ///
    /// @param metadata provides the metadata image, its history and access to the controller
    /// @param peers the connections to other nodes
    /// @param partitions the replicas on this node
    /// @param storage the node's data directories
    /// @param directories the paths of the open data directories by id, the main one first
    /// @param assignedOffset the metadata offset that has been applied to the replicas
    /// @param oldestFlushMs the age of the oldest flush in progress, in milliseconds; 0 if there is
    ///   none
    /// @param oldestWorkMs the age of the oldest flush or queued task, in milliseconds
    /// @param problems reported as findings of the cluster's health
    public record Dependencies(
            BrokerConfig config,
            ServerInfoProvider identity,
            MetadataSource metadata,
            PeerChannels peers,
            PartitionRegistry partitions,
            NodeStorageAdmin storage,
            Map<UUID, Path> directories,
            AppliedOffsetTracker assignedOffset,
            LongSupplier oldestFlushMs,
            LongSupplier oldestWorkMs,
            NodeProblemRegistry problems,
            BooleanSupplier isGcOverloaded,
            ProducerIdAllocator producerIds,
            GroupCoordinator groups,
            Authorizer authorizer,
            NodeMetrics metrics) {}

    /// The memory budgets of both listeners. Forwarded requests have their own budgets, so that two
    /// nodes that forward to each other cannot deadlock.
    ///
    /// @param clients the budgets of the client listener
    /// @param nodes the budgets of the internal listener
    /// @param consume the heap limit for large batches that `Consume` streams have read ahead
    public record Budgets(
            ListenerMemoryBudgets clients,
            ListenerMemoryBudgets nodes,
            FetchMemoryLimiter consume) {

        static Budgets of(MemoryLimits limits) {
            return new Budgets(limits.forClients(), limits.forNodes(), limits.forConsumeStreams());
        }

        long sumOfFetchMemory(ToLongFunction<FetchMemoryLimiter> value) {
            return Stream.of(clients.fetch(), nodes.fetch(), consume).mapToLong(value).sum();
        }

        ListenerMemoryBudgets of(GrpcServer.PeerType peers) {
            return peers == GrpcServer.PeerType.NODES ? nodes : clients;
        }
    }

    /// Creates the services.
    ///
    /// @param limits the limits for each request or stream
    /// @param budgets the memory limits for all requests together
    public ServiceWiring(ApiLimits limits, Budgets budgets, Dependencies dependencies) {
        this.budgets = budgets;
        metrics = dependencies.metrics();
        workers =
                pool(
                        "encode",
                        dependencies.config().workerThreads(),
                        ApiLimits.MAX_WORKER_QUEUE_SIZE);
        admin = pool("admin", ADMIN_THREADS, MAX_ADMIN_QUEUE_SIZE);
        watchers = pool("watch", 1, MAX_WATCH_QUEUE_SIZE);
        var access = new AccessControl(dependencies.authorizer());
        var router =
                new RequestPartitionResolver(
                        dependencies.identity().nodeId(),
                        dependencies.metadata()::image,
                        dependencies.partitions(),
                        access);
        var configs = new EffectiveConfigs(dependencies.config());
        // The partition enforces a lower topic limit itself, after compression.
        var encoder =
                new ProtoRecordBatchEncoder(
                        topic ->
                                Math.max(
                                        limits.maxBatchBytes(),
                                        configs.maxMessageBytes(
                                                dependencies.metadata().image(), topic)),
                        System::currentTimeMillis);
        var forwardedMeters = new ForwardedRequestMeters(dependencies.metrics());
        var forwarding =
                new ForwardingResources(
                        dependencies.identity().nodeId(),
                        router::leader,
                        dependencies.peers(),
                        timers,
                        budgets.clients().fetch());
        var leaders = new NodeForwardingEnvironment(forwarding);
        var produceService = new ProduceService(router, leaders, dependencies.metrics());
        var forwardedProduceService = new ProduceService(router, leaders, forwardedMeters);
        var partitionCounts = new PartitionCountNotifier(dependencies.metadata()::image, watchers);
        partitionCountSubscription = dependencies.metadata().subscribe(partitionCounts);
        var produce =
                new GrpcProduceDependencies(
                        new ProduceRequestDispatcher(
                                produceService, encoder, dependencies.metrics()),
                        partitionCounts,
                        limits,
                        budgets.clients().produce(),
                        workers,
                        timers,
                        dependencies.metrics(),
                        streams);
        var fetch =
                new GrpcReadDependencies(
                        router,
                        partitionCounts,
                        forwarding,
                        limits,
                        budgets.clients().fetch(),
                        MemoryLimits.of(dependencies.config()).forSubscriptions(),
                        workers,
                        timers,
                        dependencies.metrics(),
                        streams);
        var topics = new TopicDescriber(dependencies.partitions(), access, configs);
        var metadata =
                new AdminGrpcDependencies(
                        dependencies.metadata(),
                        dependencies.partitions(),
                        dependencies.assignedOffset(),
                        access,
                        configs,
                        limits,
                        admin,
                        watchers,
                        streams,
                        dependencies.metrics());
        var adminServices =
                AdminServices.of(
                        dependencies.metadata(),
                        dependencies.assignedOffset(),
                        access,
                        limits,
                        configs,
                        new LeaderOffsetFetcher(forwarding, dependencies.partitions()));
        var deletions =
                new RetentionChangeGuard(
                        dependencies.metadata(),
                        access,
                        configs,
                        adminServices,
                        (nodeId, timeoutMs) ->
                                nodeId == dependencies.identity().nodeId()
                                        ? dependencies.storage()
                                        : new RemoteNodeStorageAdmin(
                                                dependencies.peers(), nodeId, timeoutMs));
        var groupRoutes =
                new GroupRouter(dependencies.groups(), dependencies.metadata(), forwarding, access);
        var groupAdmin =
                new GroupAdminService(
                        groupRoutes, router, new GrpcRemoteGroupClient(dependencies.peers()));
        var explain =
                new ExplainDependencies(
                        dependencies.identity().nodeId(),
                        metadata,
                        router,
                        forwarding,
                        groupRoutes,
                        dependencies.oldestFlushMs(),
                        dependencies.identity()::clockWarning);
        var forwardedProduce =
                new GrpcProduceDependencies(
                        new ProduceRequestDispatcher(
                                forwardedProduceService, encoder, forwardedMeters),
                        partitionCounts,
                        limits.forForwarding(NodeChannels.MAX_MESSAGE_BYTES),
                        budgets.nodes().produce(),
                        workers,
                        timers,
                        forwardedMeters,
                        streams);
        var internalFetch = fetch.with(budgets.nodes().fetch(), forwardedMeters);
        var internalGroupService =
                new GroupGrpcHandler(
                                groupRoutes,
                                groupAdmin,
                                internalFetch,
                                new UnaryCallExecutor("group", admin, forwardedMeters),
                                null)
                        .bindService();
        var groupCalls = new UnaryCallExecutor("group", admin, dependencies.metrics());
        var nodeClient =
                new NodeInfoClient(
                        forwarding,
                        dependencies.metadata()::image,
                        dependencies.identity().clock());
        nodeClient.start();
        var clusterStatus = ClusterStatusWiring.start(dependencies, access, forwarding, nodeClient);
        incidentSubscription = dependencies.metadata().subscribe(clusterStatus.incidents());
        var reassignment =
                ReassignmentWiring.of(
                        dependencies,
                        access,
                        adminServices.voters(),
                        clusterStatus.incidents(),
                        admin,
                        timers);
        joinSubscription = dependencies.metadata().subscribe(reassignment.joinBalancer());
        var statusCalls = new UnaryCallExecutor("status", admin, dependencies.metrics());
        var forwardedStatusCalls = new UnaryCallExecutor("status", admin, forwardedMeters);
        var internalMetadataService =
                new MetadataGrpcHandler(
                                metadata.withMeters(forwardedMeters),
                                dependencies.identity(),
                                topics,
                                nodeClient)
                        .bindService();
        inProcessServer =
                new InProcessGrpcServer(
                        List.of(
                                internalGroupService,
                                internalMetadataService,
                                StreamMarshallerBindings.bind(
                                        new FetchGrpcHandler(
                                                fetch.with(fetch.memory(), forwardedMeters)))));
        var consumeStreams =
                new ConsumeStreamFactory(
                        inProcessServer,
                        new MemoryBudget(
                                budgets.clients().produce().limitBytes() / CONSUME_BUDGET_DIVISOR),
                        budgets.consume(),
                        fetch);
        var quorum =
                new QuorumProgressService(
                        dependencies.metadata(), access, new QuorumStatusClient(nodeClient));
        kafkaFactory =
                new KafkaAdapterFactory(
                        dependencies,
                        router,
                        access,
                        produceService,
                        adminServices,
                        reassignment.reassignments(),
                        quorum,
                        groupRoutes,
                        timers);
        var salvage =
                new ReplicaSalvageGrpcHandler(
                        metadata.withMeters(forwardedMeters),
                        dependencies.identity().nodeId(),
                        dependencies.peers());
        forwardedServices =
                List.of(
                        salvage.bindService(),
                        internalGroupService,
                        internalMetadataService,
                        StreamMarshallerBindings.bind(
                                new ProduceGrpcHandler(
                                        forwardedProduce, access, dependencies.producerIds())),
                        StreamMarshallerBindings.bind(new FetchGrpcHandler(internalFetch)),
                        new ExplainGrpcHandler(
                                        explain.withMeters(forwardedMeters),
                                        clusterStatus.health()::health)
                                .bindService(),
                        new NodeStorageGrpcHandler(
                                        dependencies.storage(),
                                        access,
                                        new UnaryCallExecutor("admin", admin, forwardedMeters))
                                .bindService(),
                        new NodeUsageGrpcHandler(reassignment.localUsage(), forwardedStatusCalls)
                                .bindService(),
                        new NodeStatusGrpcHandler(
                                        dependencies.identity().nodeId(),
                                        dependencies.metadata(),
                                        clusterStatus.statusService().collector(),
                                        forwardedStatusCalls)
                                .bindService(),
                        new ClusterStatusGrpcHandler(
                                        clusterStatus.statusService(),
                                        clusterStatus.health(),
                                        nodeClient,
                                        forwardedStatusCalls)
                                .bindService());
        services =
                List.of(
                        new GroupGrpcHandler(
                                        groupRoutes, groupAdmin, fetch, groupCalls, consumeStreams)
                                .bindService(),
                        StreamMarshallerBindings.bind(
                                new ProduceGrpcHandler(
                                        produce, access, dependencies.producerIds())),
                        StreamMarshallerBindings.bind(new FetchGrpcHandler(fetch)),
                        new MetadataGrpcHandler(
                                        metadata, dependencies.identity(), topics, nodeClient)
                                .bindService(),
                        new AdminGrpcHandler(metadata, topics, adminServices, deletions, salvage)
                                .bindService(),
                        new ReassignmentGrpcHandler(
                                        reassignment.reassignments(),
                                        reassignment.decommissions(),
                                        new UnaryCallExecutor(
                                                "admin", admin, dependencies.metrics()))
                                .bindService(),
                        new ExplainGrpcHandler(explain, clusterStatus.health()::health)
                                .bindService(),
                        new ClusterStatusGrpcHandler(
                                        clusterStatus.statusService(),
                                        clusterStatus.health(),
                                        nodeClient,
                                        statusCalls)
                                .bindService());
    }

    /// Returns the gRPC services of the client listener.
    public List<ServerServiceDefinition> services() {
        return services;
    }

    /// Returns the gRPC services of the internal listener, which handle requests that other nodes
    /// forward.
    public List<ServerServiceDefinition> forwardedServices() {
        return forwardedServices;
    }

    /// Creates the adapter that serves the Kafka protocol on `listener`, backed by the same
    /// services.
    KafkaAdapter createKafkaAdapter(
            GrpcServer.ListenerConfig listener, NodeReadiness state, EventLoops loops) {
        boolean isInternal = listener.peerType() == GrpcServer.PeerType.NODES;
        return kafkaFactory.createAdapter(
                new KafkaListenerContext(
                        state,
                        budgets.of(listener.peerType()),
                        workers,
                        admin,
                        metrics,
                        listener.maxConnections(),
                        Math.max(listener.maxMessageBytes(), NodeChannels.MAX_MESSAGE_BYTES),
                        isInternal),
                streams,
                loops);
    }

    public Budgets budgets() {
        return budgets;
    }

    /// Returns the open streams, which must be stopped before the server.
    public OpenStreamRegistry streams() {
        return streams;
    }

    @Override
    public void close() {
        inProcessServer.close();
        partitionCountSubscription.close();
        incidentSubscription.close();
        joinSubscription.close();
        timers.close();
        workers.shutdown();
        admin.shutdown();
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
