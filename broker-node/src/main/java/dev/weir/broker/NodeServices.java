// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.admin.AdminRoom;
import dev.weir.broker.admin.DeletionAdminService;
import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.admin.NodeStorage;
import dev.weir.broker.admin.QuorumReplication;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.group.GroupAdmin;
import dev.weir.broker.group.GroupCoordinators;
import dev.weir.broker.group.GroupRoutes;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.InnerServices;
import dev.weir.broker.grpc.ServerIdentity;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.grpc.admin.AdminService;
import dev.weir.broker.grpc.admin.ExplainContext;
import dev.weir.broker.grpc.admin.ExplainService;
import dev.weir.broker.grpc.admin.MetadataContext;
import dev.weir.broker.grpc.admin.MetadataService;
import dev.weir.broker.grpc.admin.NodeStorageGrpcHandler;
import dev.weir.broker.grpc.admin.QuorumQueries;
import dev.weir.broker.grpc.admin.RemoteStorage;
import dev.weir.broker.grpc.admin.ReplicaSalvageGrpcHandler;
import dev.weir.broker.grpc.admin.TopicViews;
import dev.weir.broker.grpc.fetch.FetchService;
import dev.weir.broker.grpc.group.ConsumeStreams;
import dev.weir.broker.grpc.group.GroupService;
import dev.weir.broker.grpc.group.NodeGroups;
import dev.weir.broker.grpc.produce.ProduceContext;
import dev.weir.broker.grpc.produce.ProduceRequests;
import dev.weir.broker.grpc.produce.ProduceService;
import dev.weir.broker.grpc.produce.RecordSetEncoder;
import dev.weir.broker.grpc.produce.TopicNews;
import dev.weir.broker.grpc.survey.NodeSurveyService;
import dev.weir.broker.grpc.survey.SurveyService;
import dev.weir.broker.kafka.KafkaContext;
import dev.weir.broker.kafka.KafkaDoor;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.ListenerMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.ProducerIds;
import dev.weir.broker.metrics.ForwardedMeters;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.problem.NodeProblems;
import dev.weir.broker.produce.NodeLeaders;
import dev.weir.broker.produce.Senders;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.LeaderOffsets;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer;
import dev.weir.metadata.watch.Subscription;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.NamedThreads;
import dev.weir.turns.StreamTimers;

import io.grpc.ServerServiceDefinition;

import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// The services of one node, and the threads, timers and budget that they share.
public final class NodeServices implements AutoCloseable {

    private static final int ADMIN_THREADS = 2;
    private static final int ADMIN_QUEUE_MAX = 4_096;

    /// What readers behind `Consume` may hold, as a part of what requests may.
    private static final int CONSUME_SHARE = 2;

    /// Above the number of watches: each is in line at most once, as is the news of topics.
    private static final int WATCH_QUEUE_MAX = 8 * MetadataService.WATCHES_MAX;

    private final StreamTimers timers = new StreamTimers();
    private final OpenStreams streams = new OpenStreams();
    private final ThreadPoolExecutor workers;
    private final ThreadPoolExecutor admin;
    private final ThreadPoolExecutor watchers;
    private final Budgets budgets;
    private final Subscription topicNews;
    private final Subscription incidents;
    private final InnerServices inner;
    private final List<ServerServiceDefinition> services;
    private final List<ServerServiceDefinition> forwardedServices;
    private final KafkaServices kafka;
    private final NodeMetrics metrics;

    /// What the services stand on.
    ///
    /// @param config of the node
    /// @param identity of the node
    /// @param metadata image, past, controller
    /// @param peers ways to other nodes
    /// @param partitions the node's replicas
    /// @param storage the node's files
    /// @param followed how far the replicas follow the image
    /// @param oldestFlushMs age of the oldest flush under way, in milliseconds; 0 if there is none
    /// @param oldestWorkMs age of the oldest flush or queued task, in milliseconds
    /// @param problems shown as findings of the cluster's health
    /// @param producerIds for `InitProducer`
    /// @param groups coordinated here
    /// @param authorizer asked by every call
    /// @param metrics counts
    public record Parts(
            BrokerConfig config,
            ServerIdentity identity,
            MetadataSource metadata,
            PeerChannels peers,
            PartitionRegistry partitions,
            NodeStorage storage,
            AssignedOffset followed,
            LongSupplier oldestFlushMs,
            LongSupplier oldestWorkMs,
            NodeProblems problems,
            BooleanSupplier isGcOverloaded,
            ProducerIds producerIds,
            GroupCoordinators groups,
            Authorizer authorizer,
            NodeMetrics metrics) {}

    /// The memory budgets of both listeners. Other nodes have budgets of their own, so that two
    /// nodes that forward to each other cannot deadlock.
    ///
    /// @param clients of the client listener
    /// @param nodes of the internal listener
    /// @param consume for large batches that `Consume` streams have read ahead, on the heap
    public record Budgets(ListenerMemory clients, ListenerMemory nodes, FetchMemory consume) {

        static Budgets of(MemoryShares shares) {
            return new Budgets(shares.forClients(), shares.forNodes(), shares.forConsumeStreams());
        }

        long sumOfFetchMemory(ToLongFunction<FetchMemory> value) {
            return Stream.of(clients.fetch(), nodes.fetch(), consume).mapToLong(value).sum();
        }

        ListenerMemory of(GrpcServer.Peers peers) {
            return peers == GrpcServer.Peers.NODES ? nodes : clients;
        }
    }

    /// @param limits what callers are held to
    /// @param budgets what all callers together are held to
    /// @param parts what the services stand on
    public NodeServices(ApiLimits limits, Budgets budgets, Parts parts) {
        this.budgets = budgets;
        metrics = parts.metrics();
        workers = pool("encode", parts.config().workerThreads(), ApiLimits.WORKER_QUEUE_MAX);
        admin = pool("admin", ADMIN_THREADS, ADMIN_QUEUE_MAX);
        watchers = pool("watch", 1, WATCH_QUEUE_MAX);
        var access = new Access(parts.authorizer());
        var router =
                new PartitionRouter(
                        parts.identity().nodeId(),
                        parts.metadata()::image,
                        parts.partitions(),
                        access);
        var configs = new EffectiveConfigs(parts.config());
        // The partition applies a lower limit of the topic itself, after compression.
        var encoder =
                new RecordSetEncoder(
                        topic ->
                                Math.max(
                                        limits.batchBytesMax(),
                                        configs.maxMessageBytes(parts.metadata().image(), topic)),
                        System::currentTimeMillis);
        var forNodes = new ForwardedMeters(parts.metrics());
        var forwarding =
                new Forwarding(
                        parts.identity().nodeId(),
                        router::leader,
                        parts.peers(),
                        timers,
                        budgets.clients().fetch());
        var leaders = new NodeLeaders(forwarding);
        var senders = new Senders(router, leaders, parts.metrics());
        var sendersForNodes = new Senders(router, leaders, forNodes);
        var news = new TopicNews(parts.metadata()::image, watchers);
        topicNews = parts.metadata().subscribe(news);
        var produce =
                new ProduceContext(
                        new ProduceRequests(senders, encoder, parts.metrics()),
                        news,
                        limits,
                        budgets.clients().produce(),
                        workers,
                        timers,
                        parts.metrics(),
                        streams);
        var fetch =
                new FetchContext(
                        router,
                        news,
                        forwarding,
                        limits,
                        budgets.clients().fetch(),
                        MemoryShares.of(parts.config()).forSubscriptions(),
                        workers,
                        timers,
                        parts.metrics(),
                        streams);
        var topics = new TopicViews(parts.partitions(), access, configs);
        var metadata =
                new MetadataContext(
                        parts.metadata(),
                        parts.partitions(),
                        parts.followed(),
                        access,
                        configs,
                        limits,
                        admin,
                        watchers,
                        streams,
                        parts.metrics());
        var adminRoom =
                AdminRoom.of(
                        parts.metadata(),
                        parts.followed(),
                        access,
                        limits,
                        configs,
                        new LeaderOffsets(forwarding, parts.partitions()));
        var deletions =
                new DeletionAdminService(
                        parts.metadata(),
                        access,
                        configs,
                        adminRoom,
                        (nodeId, timeoutMs) ->
                                nodeId == parts.identity().nodeId()
                                        ? parts.storage()
                                        : new RemoteStorage(parts.peers(), nodeId, timeoutMs));
        var groupRoutes = new GroupRoutes(parts.groups(), parts.metadata(), forwarding, access);
        var groupAdmin = new GroupAdmin(groupRoutes, router, new NodeGroups(parts.peers()));
        var explain =
                new ExplainContext(
                        parts.identity().nodeId(),
                        metadata,
                        router,
                        forwarding,
                        groupRoutes,
                        parts.oldestFlushMs(),
                        parts.identity()::clockDoubt);
        var forwardedProduce =
                new ProduceContext(
                        new ProduceRequests(sendersForNodes, encoder, forNodes),
                        news,
                        limits.forForwarding(NodeChannels.MESSAGE_BYTES_MAX),
                        budgets.nodes().produce(),
                        workers,
                        timers,
                        forNodes,
                        streams);
        var fetchForNodes = fetch.with(budgets.nodes().fetch(), forNodes);
        var groupsForNodes =
                new GroupService(
                                groupRoutes,
                                groupAdmin,
                                fetchForNodes,
                                new UnaryCalls("group", admin, forNodes),
                                null)
                        .bindService();
        var groupCalls = new UnaryCalls("group", admin, parts.metrics());
        var inquiry =
                new NodeInquiry(forwarding, parts.metadata()::image, parts.identity().clock());
        inquiry.start();
        var survey = SurveySetup.start(parts, access, forwarding, inquiry);
        incidents = parts.metadata().subscribe(survey.incidents());
        var surveyCalls = new UnaryCalls("survey", admin, parts.metrics());
        var surveyCallsOfNodes = new UnaryCalls("survey", admin, forNodes);
        var metadataForNodes =
                new MetadataService(metadata.countedBy(forNodes), parts.identity(), topics, inquiry)
                        .bindService();
        inner =
                new InnerServices(
                        List.of(
                                groupsForNodes,
                                metadataForNodes,
                                StreamBindings.bind(
                                        new FetchService(fetch.with(fetch.memory(), forNodes)))));
        var consumes =
                new ConsumeStreams(
                        inner,
                        new MemoryBudget(budgets.clients().produce().limitBytes() / CONSUME_SHARE),
                        budgets.consume(),
                        fetch);
        var quorum = new QuorumReplication(parts.metadata(), access, new QuorumQueries(inquiry));
        kafka =
                new KafkaServices(
                        parts, router, access, senders, adminRoom, quorum, groupRoutes, timers);
        var salvage =
                new ReplicaSalvageGrpcHandler(
                        metadata.countedBy(forNodes), parts.identity().nodeId(), parts.peers());
        forwardedServices =
                List.of(
                        salvage.bindService(),
                        groupsForNodes,
                        metadataForNodes,
                        StreamBindings.bind(
                                new ProduceService(forwardedProduce, access, parts.producerIds())),
                        StreamBindings.bind(new FetchService(fetchForNodes)),
                        new ExplainService(explain.countedBy(forNodes), survey.health()::health)
                                .bindService(),
                        new NodeStorageGrpcHandler(
                                        parts.storage(),
                                        access,
                                        new UnaryCalls("admin", admin, forNodes))
                                .bindService(),
                        new NodeSurveyService(
                                        parts.identity().nodeId(),
                                        parts.metadata(),
                                        survey.room().surveys(),
                                        surveyCallsOfNodes)
                                .bindService(),
                        new SurveyService(
                                        survey.room(), survey.health(), inquiry, surveyCallsOfNodes)
                                .bindService());
        services =
                List.of(
                        new GroupService(groupRoutes, groupAdmin, fetch, groupCalls, consumes)
                                .bindService(),
                        StreamBindings.bind(
                                new ProduceService(produce, access, parts.producerIds())),
                        StreamBindings.bind(new FetchService(fetch)),
                        new MetadataService(metadata, parts.identity(), topics, inquiry)
                                .bindService(),
                        new AdminService(metadata, topics, adminRoom, deletions, salvage)
                                .bindService(),
                        new ExplainService(explain, survey.health()::health).bindService(),
                        new SurveyService(survey.room(), survey.health(), inquiry, surveyCalls)
                                .bindService());
    }

    /// To be added to a server.
    public List<ServerServiceDefinition> services() {
        return services;
    }

    /// What other nodes call for clients that came to them; to be added to the internal server.
    public List<ServerServiceDefinition> forwardedServices() {
        return forwardedServices;
    }

    /// The same rooms for Kafka's clients.
    ///
    /// @param listener at whose port they connect
    KafkaDoor kafka(GrpcServer.Listener listener, NodeState state, EventLoops loops) {
        boolean isForNodes = listener.peers() == GrpcServer.Peers.NODES;
        return kafka.door(
                new KafkaContext(
                        state,
                        budgets.of(listener.peers()),
                        workers,
                        admin,
                        metrics,
                        listener.connectionsMax(),
                        Math.max(listener.messageBytesMax(), NodeChannels.MESSAGE_BYTES_MAX),
                        isForNodes),
                streams,
                loops);
    }

    /// Bytes of requests in flight.
    public Budgets budgets() {
        return budgets;
    }

    /// Open streams, to be stopped before the server.
    public OpenStreams streams() {
        return streams;
    }

    @Override
    public void close() {
        inner.close();
        topicNews.close();
        incidents.close();
        timers.close();
        workers.shutdown();
        admin.shutdown();
        watchers.shutdown();
    }

    private static ThreadPoolExecutor pool(String name, int threads, int queueMax) {
        return new ThreadPoolExecutor(
                threads,
                threads,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(queueMax),
                new NamedThreads(name));
    }
}
