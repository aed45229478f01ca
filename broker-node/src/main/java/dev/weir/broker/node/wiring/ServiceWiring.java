// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.cluster.overload.StallMonitor;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.ProducerIdAllocator;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.ConnectionIdentifier;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.grpc.RequestQuotaInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.admin.AdminGrpcHandler;
import dev.weir.broker.grpc.admin.ExplainGrpcHandler;
import dev.weir.broker.grpc.admin.InternalAdminGrpcHandler;
import dev.weir.broker.grpc.admin.MetadataGrpcHandler;
import dev.weir.broker.grpc.admin.ReassignmentGrpcHandler;
import dev.weir.broker.grpc.admin.SecurityGrpcHandler;
import dev.weir.broker.grpc.admin.TransactionAdminGrpcHandler;
import dev.weir.broker.grpc.fetch.FetchGrpcHandler;
import dev.weir.broker.grpc.group.GroupGrpcHandler;
import dev.weir.broker.grpc.group.SkippedRecordGrpcHandler;
import dev.weir.broker.grpc.group.TransactionalOffsetGrpcHandler;
import dev.weir.broker.grpc.produce.GrpcProduceDependencies;
import dev.weir.broker.grpc.produce.ProduceGrpcHandler;
import dev.weir.broker.grpc.produce.ProduceRequestDispatcher;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder;
import dev.weir.broker.grpc.schema.SchemaGrpcHandler;
import dev.weir.broker.grpc.share.ShareGrpcHandler;
import dev.weir.broker.grpc.status.AuditGrpcHandler;
import dev.weir.broker.grpc.status.ClusterStatusGrpcHandler;
import dev.weir.broker.grpc.transaction.TransactionGrpcHandler;
import dev.weir.broker.kafka.KafkaAdapter;
import dev.weir.broker.kafka.KafkaListenerContext;
import dev.weir.broker.kafka.share.ShareSessionRegistry;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.memory.NodeBudgets;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.operations.diagnostics.explain.ExplainService;
import dev.weir.broker.operations.diagnostics.explain.ShareGroupExplainer;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusService;
import dev.weir.broker.operations.diagnostics.status.ConnectionListService;
import dev.weir.broker.operations.diagnostics.status.OutageStartTracker;
import dev.weir.broker.operations.diagnostics.status.ShareGroupReporter;
import dev.weir.broker.operations.reassignment.ClusterUsageCollector;
import dev.weir.broker.operations.reassignment.DecommissionService;
import dev.weir.broker.operations.reassignment.JoinBalancer;
import dev.weir.broker.operations.reassignment.LocalUsageSource;
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.operations.reassignment.RemainingReplicaVerifier;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.loss.ElectionPreviewService;
import dev.weir.broker.service.admin.loss.SalvageService;
import dev.weir.broker.service.admin.quarantine.QuarantineService;
import dev.weir.broker.service.admin.retention.NodeStorageService;
import dev.weir.broker.service.admin.retention.RetentionChangeGuard;
import dev.weir.broker.service.admin.retention.RetentionWarningMonitor;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.broker.service.audit.AuditRecorder;
import dev.weir.broker.service.audit.AuditService;
import dev.weir.broker.service.audit.AuditTopic;
import dev.weir.broker.service.catalog.LeadershipConfirmer;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.NodeConfigService;
import dev.weir.broker.service.catalog.NodeInfoService;
import dev.weir.broker.service.catalog.QuorumProgressService;
import dev.weir.broker.service.catalog.RecentlyFencedNodes;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;
import dev.weir.broker.service.catalog.ServerIdentity;
import dev.weir.broker.service.catalog.wire.MetadataPeers;
import dev.weir.broker.service.consume.ConsumeService;
import dev.weir.broker.service.consume.wire.ClientConsumeBackend;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.gateway.GatewayService;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.RetentionSkipMonitor;
import dev.weir.broker.service.group.SkippedRecordService;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProducerIdService;
import dev.weir.broker.service.produce.encoding.JsonRecordEncoder;
import dev.weir.broker.service.produce.validation.SchemaValidator;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;
import dev.weir.broker.service.remote.attach.RemoteLogAttachService;
import dev.weir.broker.service.remote.read.RemoteReadService;
import dev.weir.broker.service.remote.upload.RemoteLogService;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.share.receive.ReceiveService;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.broker.service.transaction.session.TransactService;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.time.Clock;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Creates a node's services and their gRPC and Kafka handlers, and owns the thread pools and
/// timers that they share.
///
/// This is the one place where a service is added. The listeners serve every handler that is
/// registered here.
public final class ServiceWiring implements AutoCloseable {

    private static final int MIN_ADMIN_THREADS = 2;
    private static final int MAX_ADMIN_QUEUE_SIZE = 4_096;

    /// More than enough, because each watch is queued at most once, as is the partition count
    /// notifier.
    private static final int QUEUED_TASKS_PER_WATCH = 8;

    private final StreamTimer timers = new StreamTimer();
    private final OpenStreamRegistry streams = new OpenStreamRegistry();
    private final ThreadPoolExecutor workers;
    private final ThreadPoolExecutor admin;
    private final ThreadPoolExecutor watchers;
    private final NodeBudgets budgets;
    private final List<ImageSubscription> subscriptions = new ArrayList<>();
    private final List<ServerServiceDefinition> services = new ArrayList<>();
    private final List<ServerServiceDefinition> internalServices = new ArrayList<>();
    private final InProcessGrpcServer inProcessServer =
            new InProcessGrpcServer(List.of(), RequestContext.Source.THIS_NODE);
    private final Dependencies dependencies;
    private final ApiLimits limits;
    private final int nodeId;
    private final AccessControl access;
    private final EffectiveConfigs configs;
    private final RequestResources resources;
    private final RequestPartitionResolver resolver;
    private final PeerClient peers;
    private final ClientConnectionRegistry connections;
    private final LeaderRouter router;
    private final OffsetLookupService offsets;

    private final PartitionCountNotifier partitionCounts;

    private final MetadataReadService metadataReads;
    private final AdminServices adminServices;
    private final ElectionPreviewService electionPreviews;
    private final KafkaAdapterFactory kafkaFactory;
    private final NodeMetrics metrics;
    private final AuditTopic auditTopic;
    private final RemoteLogService remoteLogs;
    private final TransactionWiring transactions;
    private final SchemaWiring schemas;
    private final RemoteReadService remoteReads;
    private final ShareServices shares;
    private final ShareCoordinator shareCoordinator;

    /// The node components that the services depend on.
    ///
    /// @param metadata provides the metadata image, its history and access to the controller
    /// @param peers the connections to other nodes
    /// @param storage the node's data directories
    public record Dependencies(
            NodeContext node,
            ServerIdentity identity,
            MetadataSource metadata,
            PeerChannels peers,
            DataDirectories storage,
            StallMonitor stallMonitor,
            RetentionWarningMonitor retention,
            ProducerIdAllocator producerIds,
            GroupCoordinator groups,
            CoordinatorThreads coordinatorThreads,
            AccessControl access) {

        BrokerConfig config() {
            return node.config();
        }

        NodeMetrics metrics() {
            return node.metrics();
        }

        /// Returns the replicas on this node.
        PartitionRegistry partitions() {
            return storage.partitions();
        }
    }

    /// Creates the services.
    ///
    /// @param limits the limits for each request or stream
    /// @param budgets the memory limits for all requests together
    public ServiceWiring(ApiLimits limits, NodeBudgets budgets, Dependencies dependencies) {
        this.budgets = budgets;
        metrics = dependencies.metrics();
        workers =
                pool(
                        "encode",
                        dependencies.config().workerThreads(),
                        ApiLimits.MAX_WORKER_QUEUE_SIZE);
        int adminThreads = Math.max(MIN_ADMIN_THREADS, dependencies.config().workerThreads() / 4);
        admin = pool("admin", adminThreads, MAX_ADMIN_QUEUE_SIZE);
        int maxWatches = dependencies.config().get(BrokerConfigKey.METADATA_WATCHES_MAX);
        watchers = pool("watch", 1, QUEUED_TASKS_PER_WATCH * maxWatches);
        this.dependencies = dependencies;
        this.limits = limits;
        nodeId = dependencies.identity().nodeId();
        access = dependencies.access();
        configs = new EffectiveConfigs(dependencies.config());
        var quotas = new QuotaEnforcer(timers, Clock.SYSTEM, streams, metrics);
        subscribe(quotas);
        connections = new ClientConnectionRegistry(nodeId);
        subscribe(connections);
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
                        nodeId, dependencies.metadata()::image, dependencies.partitions(), access);
        peers = new PeerClient(dependencies.peers());
        router = new LeaderRouter(nodeId, resolver::leader, Clock.SYSTEM, timers);
        offsets = new OffsetLookupService(resolver, router, peers);
        transactions = new TransactionWiring(dependencies, router, peers);
        internalServices.add(transactions.internalService(resources));
        schemas = new SchemaWiring(dependencies, router, peers, budgets);
        serveOnBothListeners(
                new SchemaGrpcHandler(schemas.service(), calls("schema")).bindService());

        partitionCounts = new PartitionCountNotifier(dependencies.metadata()::image, watchers);
        subscribe(partitionCounts);

        metadataReads =
                new MetadataReadService(
                        dependencies.metadata(),
                        access,
                        configs,
                        dependencies.partitions(),
                        maxWatches);
        adminServices =
                AdminServices.of(
                        dependencies.metadata(),
                        dependencies.node().assignedOffset(),
                        access,
                        limits,
                        configs,
                        offsets,
                        quotas);

        electionPreviews =
                new ElectionPreviewService(
                        nodeId,
                        dependencies.metadata(),
                        access,
                        peers,
                        dependencies.partitions()::find);

        var producerIds =
                new ProducerIdService(
                        dependencies.producerIds(), dependencies.metadata()::image, access);
        var produce = wireProduce(producerIds);

        var fetch = wireFetch();
        remoteLogs = UploadWiring.create(dependencies);
        remoteReads = wireRemoteReads();

        var metadataPeers = new MetadataPeers(peers);
        var quorum =
                new QuorumProgressService(dependencies.metadata(), access, metadataPeers::quorum);
        var usages = wireMetadata(metadataPeers, quorum);

        var groups = wireGroups(produce);
        var shareWiring = wireShareGroups(groups, fetch, produce);
        shares = shareWiring.services();
        shareCoordinator = shareWiring.coordinator();

        var clusterStatus = wireStatus(groups.router(), shareWiring.reporter());
        var submitter =
                new CommandSubmitter(dependencies.metadata(), dependencies.node().assignedOffset());
        auditTopic = new AuditTopic(nodeId, submitter, produce);
        var audit = new AuditService(dependencies.metadata(), access, fetch, resources);
        services.add(new AuditGrpcHandler(audit, calls("status")).bindService());
        var reassignments = wireReassignments(submitter, clusterStatus.incidents());
        wireAdmin(submitter, clusterStatus.statusService(), reassignments, groups.router());

        subscribe(remoteLogs);
        var recentlyFenced = new RecentlyFencedNodes(Clock.SYSTEM);
        subscribe(recentlyFenced);
        kafkaFactory =
                new KafkaAdapterFactory(
                        dependencies,
                        recentlyFenced,
                        produce,
                        producerIds,
                        fetch,
                        adminServices,
                        reassignments,
                        metadataReads,
                        usages,
                        quorum,
                        groups,
                        transactions.service(),
                        shares,
                        budgets.fetchSessions(),
                        new ShareSessionRegistry(shares.members(), budgets.subscriptions()),
                        timers);
    }

    private ProduceService wireProduce(ProducerIdService producerIds) {
        var metadata = dependencies.metadata();
        var validator =
                new SchemaValidator(
                        metadata::image,
                        schemas.resolver(),
                        topic -> configs.maxMessageBytes(metadata.image(), topic.topicId()));
        var service =
                new ProduceService(
                        resolver,
                        router,
                        UpstreamProduceStream.Connector.of(peers),
                        resources,
                        validator,
                        new JsonRecordEncoder(schemas.resolver(), resources));
        // The partition enforces a lower topic limit itself, after compression.
        var encoder =
                new ProtoRecordBatchEncoder(
                        topic ->
                                Math.max(
                                        limits.maxBatchBytes(),
                                        configs.maxMessageBytes(
                                                dependencies.metadata().image(), topic.topicId())),
                        Clock.SYSTEM);
        var produce =
                new GrpcProduceDependencies(
                        new ProduceRequestDispatcher(service, encoder),
                        partitionCounts,
                        resources,
                        workers,
                        timers,
                        streams);
        serveOnBothListeners(
                StreamMarshallerBindings.bind(new ProduceGrpcHandler(produce, producerIds)));
        return service;
    }

    public SchemaDecoders decoders() {
        return new SchemaDecoders(
                schemas.resolver(), () -> dependencies.metadata().image().featureLevel());
    }

    private RemoteReadService wireRemoteReads() {
        var node = dependencies.node();
        var reads =
                new RemoteReadService(
                        node.remoteStorage(),
                        () -> configs.resolver(dependencies.metadata().image()),
                        budgets.remoteReads(),
                        timers,
                        remoteLogs);
        node.problems().addSource(reads::problem);
        metrics.gauge(
                NodeMetric.REMOTE_CACHE_BYTES,
                () -> (double) budgets.remoteReads().chunks().usedBytes());
        metrics.gauge(NodeMetric.REMOTE_QUEUED_DOWNLOADS, reads::queuedDownloads);
        return reads;
    }

    /// Returns the reader of the remote tier, for the node's replicas.
    public RemoteReader remoteReader() {
        return remoteReads;
    }

    private FetchService wireFetch() {
        var fetch =
                new FetchService(
                        resolver,
                        access,
                        router,
                        peers,
                        partitionCounts,
                        resources,
                        budgets.subscriptions(),
                        workers,
                        timers,
                        streams,
                        decoders());
        serveOnBothListeners(StreamMarshallerBindings.bind(new FetchGrpcHandler(fetch, resources)));
        return fetch;
    }

    private ReplicaDiskUsageService wireMetadata(
            MetadataPeers metadataPeers, QuorumProgressService quorum) {
        var nodes =
                new NodeInfoService(dependencies.identity(), metadataReads, metadataPeers::info);
        nodes.start(timers);
        var directories = new ArrayList<>(List.of(dependencies.config().dataDir()));
        directories.addAll(dependencies.config().extraDataDirs());
        var usages =
                new ReplicaDiskUsageService(
                        nodeId,
                        dependencies.metadata(),
                        dependencies.partitions(),
                        access,
                        metadataPeers::replicas,
                        directories);
        serveOnBothListeners(
                new MetadataGrpcHandler(
                                metadataReads,
                                nodes,
                                new NodeConfigService(
                                        nodeId, metadataReads, metadataPeers::configs),
                                usages,
                                quorum,
                                calls("metadata"),
                                watchers,
                                streams)
                        .bindService());
        return usages;
    }

    private GroupService wireGroups(ProduceService produce) {
        // Separate from that of the replicas, so that waiting commits cannot fill its queue.
        var confirmer =
                new LeadershipConfirmer(
                        nodeId,
                        dependencies.metadata(),
                        new MetadataPeers(peers)::quorum,
                        task -> {
                            var _ = timers.schedule(0, task);
                        });
        var groups =
                new GroupService(
                        new GroupRouter(
                                nodeId,
                                dependencies.groups(),
                                dependencies.metadata(),
                                router,
                                access),
                        offsets,
                        electionPreviews::tails,
                        peers,
                        confirmer::confirmMetadata,
                        dependencies.node().audit());
        subscribe(groups.filters());
        RetentionSkipMonitor.start(groups.router(), offsets, confirmer::confirmMetadata);
        var consume =
                new ConsumeService(
                        caller -> new ClientConsumeBackend(inProcessServer.client(caller)),
                        wireTransact(produce, groups)::openResults,
                        groups.filters()::of,
                        budgets.subscriptions(),
                        budgets.consumeStreams(),
                        budgets.consume(),
                        resources,
                        streams,
                        Clock.SYSTEM,
                        dependencies.groups().sessionTimeoutMs(),
                        decoders());
        serveOnBothListeners(
                new GroupGrpcHandler(groups, calls("group"), streams, consume).bindService());
        internalServices.add(
                new TransactionalOffsetGrpcHandler(groups.offsets(), calls("group")).bindService());
        return groups;
    }

    private ShareWiring wireShareGroups(
            GroupService groups, FetchService fetch, ProduceService produce) {
        var wiring =
                new ShareWiring(
                        dependencies,
                        new ShareWiring.Collaborators(
                                groups,
                                fetch,
                                produce,
                                resolver,
                                peers,
                                resources,
                                configs,
                                decoders()));
        internalServices.add(wiring.start(this::subscribe, calls("share"), streams));
        var receive =
                new ReceiveService(
                        wiring.services().members(),
                        budgets.subscriptions(),
                        budgets.consume(),
                        resources,
                        streams,
                        Clock.SYSTEM,
                        dependencies.groups().sessionTimeoutMs(),
                        decoders());
        serveOnBothListeners(
                new ShareGrpcHandler(wiring.services(), receive, calls("share")).bindService());
        return wiring;
    }

    private TransactService wireTransact(ProduceService produce, GroupService groups) {
        var service =
                new TransactService(
                        transactions.service(),
                        groups.offsets(),
                        produce,
                        access,
                        resources,
                        topic ->
                                configs.maxMessageBytes(
                                        dependencies.metadata().image(), topic.topicId()),
                        dependencies.config().get(BrokerConfigKey.TRANSACTION_MAX_TIMEOUT_MS),
                        workers,
                        Clock.SYSTEM,
                        timers);
        var unary = new TransactionAdminGrpcHandler(transactions.service(), calls("transaction"));
        services.add(
                TransactionServiceGrpc.bindService(
                        new TransactionGrpcHandler(service, streams, unary)));
        return service;
    }

    /// Returns the service that changes the voters of the metadata quorum.
    public VoterChangeService voterChanges() {
        return adminServices.voters();
    }

    private void wireAdmin(
            CommandSubmitter submitter,
            ClusterStatusService status,
            ReassignmentService reassignments,
            GroupRouter groups) {
        var metadata = dependencies.metadata();
        var storage =
                new NodeStorageService(nodeId, metadata, access, peers, dependencies.storage());
        var quarantine =
                new QuarantineService(
                        nodeId,
                        metadata,
                        access,
                        peers,
                        dependencies.storage().quarantine(),
                        dependencies.retention()::checkQuarantine);
        var deletions = new RetentionChangeGuard(metadata, access, configs, adminServices, storage);
        var salvage =
                new SalvageService(
                        nodeId, access, submitter, peers, dependencies.partitions()::salvage);
        var calls = calls("admin");
        var skippedRecords = new SkippedRecordService(groups, offsets, peers);
        internalServices.add(new SkippedRecordGrpcHandler(skippedRecords, calls).bindService());
        services.add(
                new AdminGrpcHandler(
                                calls,
                                metadataReads,
                                adminServices,
                                deletions,
                                electionPreviews,
                                salvage,
                                quarantine,
                                skippedRecords,
                                new RemoteLogAttachService(
                                        access,
                                        submitter,
                                        offsets,
                                        dependencies.node().remoteStorage()))
                        .bindService());
        services.add(SecurityGrpcHandler.bind(adminServices, calls));
        internalServices.addAll(
                new InternalAdminGrpcHandler(
                                status,
                                reassignments,
                                electionPreviews,
                                storage,
                                quarantine,
                                salvage,
                                calls("status"),
                                calls)
                        .bindServices());
    }

    private ClusterStatusWiring wireStatus(GroupRouter groups, ShareGroupReporter shareGroups) {
        var status =
                ClusterStatusWiring.start(
                        dependencies, access, peers, offsets, shareGroups, timers);
        subscribe(status.incidents());
        var explain =
                new ExplainService(
                        resolver,
                        groups,
                        new ShareGroupExplainer(
                                shares,
                                shareCoordinator,
                                () -> configs.resolver(dependencies.metadata().image()),
                                admin),
                        offsets,
                        status.collector()::withoutUnreadRecords,
                        peers,
                        electionPreviews,
                        configs,
                        admin,
                        dependencies.storage()::flushActivity,
                        dependencies.identity()::clockWarning);
        serveOnBothListeners(
                new ExplainGrpcHandler(explain, status.health(), calls("explain")).bindService());
        var connectionList =
                new ConnectionListService(
                        nodeId, dependencies.metadata(), access, connections, peers);
        serveOnBothListeners(
                new ClusterStatusGrpcHandler(
                                status.statusService(),
                                status.health(),
                                connectionList,
                                calls("status"))
                        .bindService());
        return status;
    }

    private ReassignmentService wireReassignments(
            CommandSubmitter submitter, OutageStartTracker outages) {
        var local = new LocalUsageSource(dependencies.partitions(), dependencies.storage().paths());
        var usage = new ClusterUsageCollector(nodeId, local, peers, outages, admin);
        var reassignments = new ReassignmentService(access, submitter, usage);
        var decommissions =
                new DecommissionService(access, submitter, usage, adminServices.voters());
        subscribe(new JoinBalancer(submitter, usage, timers));
        subscribe(
                new RemainingReplicaVerifier(
                        nodeId, submitter, dependencies.storage(), timers, admin));
        services.add(
                new ReassignmentGrpcHandler(reassignments, decommissions, calls("admin"))
                        .bindService());
        return reassignments;
    }

    private UnaryCallExecutor calls(String api) {
        return new UnaryCallExecutor(api, admin, resources);
    }

    /// Serves a gRPC service to clients, to nodes that forward their requests, and to the readers
    /// behind `Consume` streams.
    private void serveOnBothListeners(ServerServiceDefinition service) {
        services.add(service);
        internalServices.add(service);
        inProcessServer.add(service);
    }

    private void subscribe(ImageListener listener) {
        subscriptions.add(dependencies.metadata().subscribe(listener));
    }

    /// Returns the gRPC services of the client listener.
    public List<ServerServiceDefinition> services() {
        var quota = new RequestQuotaInterceptor(resources.quotas());
        var identifier = new ConnectionIdentifier();
        return services.stream()
                .map(service -> ServerInterceptors.intercept(service, quota, identifier))
                .toList();
    }

    public ClientConnectionRegistry connections() {
        return connections;
    }

    public QuotaEnforcer quotas() {
        return resources.quotas();
    }

    /// Returns the gRPC services of the internal listener, which handle requests that other nodes
    /// forward.
    public List<ServerServiceDefinition> forwardedServices() {
        return List.copyOf(internalServices);
    }

    /// Creates the adapter that serves the Kafka protocol on `listener`, backed by the same
    /// services.
    public KafkaAdapter createKafkaAdapter(
            GrpcServer.ListenerConfig listener, NodeReadiness state, EventLoops loops) {
        boolean isInternal = listener.peerType() == GrpcServer.PeerType.NODES;
        return kafkaFactory.createAdapter(
                new KafkaListenerContext(
                        state,
                        listener.authentication(),
                        budgets.of(listener.peerType()),
                        budgets.received().buffers(),
                        budgets.slowRequests(),
                        resources.quotas(),
                        workers,
                        admin,
                        metrics,
                        isInternal
                                ? NodeChannels.MAX_MESSAGE_BYTES
                                : MemoryLimits.of(dependencies.config()).maxRequestBytes(),
                        isInternal),
                streams,
                new GatewayService(
                        router,
                        dependencies.metadata()::image,
                        access,
                        resources,
                        loops.channelType(),
                        dependencies.peers().encryption()));
    }

    public AuditRecorder.Writer auditWriter() {
        return new AuditRecorder.Writer(auditTopic::append, timers);
    }

    public TransactionService transactions() {
        return transactions.service();
    }

    public SchemaWiring schemas() {
        return schemas;
    }

    public ShareServices shares() {
        return shares;
    }

    public TransactionChannel transactionChannel() {
        return transactions.channel();
    }

    public AccessControl access() {
        return access;
    }

    public MetadataReadService metadataReads() {
        return metadataReads;
    }

    public NodeBudgets budgets() {
        return budgets;
    }

    /// Returns the open streams, which must be stopped before the server.
    public OpenStreamRegistry streams() {
        return streams;
    }

    @Override
    public void close() {
        inProcessServer.close();
        transactions.close();
        schemas.close();
        subscriptions.forEach(ImageSubscription::close);
        remoteLogs.close();
        remoteReads.close();
        dependencies.node().remoteStorage().close();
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
