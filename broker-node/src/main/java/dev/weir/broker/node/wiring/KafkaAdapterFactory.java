// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.kafka.KafkaAdapter;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.KafkaListenerContext;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.kafka.admin.AdminHandlerRegistrar;
import dev.weir.broker.kafka.gateway.GatewayApis;
import dev.weir.broker.kafka.group.GroupHandlerRegistrar;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.kafka.records.AutoTopicCreator;
import dev.weir.broker.kafka.records.DescribeProducersHandler;
import dev.weir.broker.kafka.records.FetchHandler;
import dev.weir.broker.kafka.records.InitProducerIdHandler;
import dev.weir.broker.kafka.records.LeaderElectionWaiter;
import dev.weir.broker.kafka.records.ListOffsetsHandler;
import dev.weir.broker.kafka.records.MetadataHandler;
import dev.weir.broker.kafka.records.OffsetForLeaderEpochHandler;
import dev.weir.broker.kafka.records.ProduceHandler;
import dev.weir.broker.kafka.share.ShareHandlerRegistrar;
import dev.weir.broker.kafka.share.ShareSessionRegistry;
import dev.weir.broker.kafka.transaction.TransactionHandlerRegistrar;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.service.catalog.RecentlyFencedNodes;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.gateway.GatewayService;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.common.Endpoint;
import dev.weir.time.Clock;

import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.jspecify.annotations.Nullable;

/// Creates the Kafka protocol adapter for a listener, with a handler for each supported Kafka API
/// that calls the node's services.
final class KafkaAdapterFactory {

    private final WiringContext context;
    private final ServiceDependencies dependencies;
    private final ProduceWiring produce;
    private final FetchService fetch;
    private final AdminWiring admin;
    private final CatalogWiring catalog;
    private final GroupService groups;
    private final TransactionService transactions;
    private final ShareServices shares;
    private final ShareSessionRegistry shareSessions;
    private final RecentlyFencedNodes recentlyFenced = new RecentlyFencedNodes(Clock.SYSTEM);

    KafkaAdapterFactory(
            WiringContext context,
            ProduceWiring produce,
            FetchService fetch,
            AdminWiring admin,
            CatalogWiring catalog,
            GroupService groups,
            TransactionService transactions,
            ShareServices shares) {
        this.context = context;
        this.produce = produce;
        this.fetch = fetch;
        this.admin = admin;
        this.catalog = catalog;
        this.groups = groups;
        this.transactions = transactions;
        this.shares = shares;
        dependencies = context.dependencies;
        shareSessions = new ShareSessionRegistry(shares.members(), context.budgets.subscriptions());
        context.subscribe(recentlyFenced);
    }

    /// Creates an adapter for the client listener, or for the internal listener, which serves nodes
    /// that act as Kafka gateways.
    KafkaAdapter createAdapter(
            GrpcServer.ListenerConfig listener, NodeReadiness state, EventLoops loops) {
        var listenerContext = contextOf(listener, state);
        var address =
                listenerContext.isInternal()
                        ? null
                        : dependencies.config().kafkaAdvertisedAddress();
        var endpoint = address == null ? null : new Endpoint(address.host(), address.port());
        var node = view(endpoint);
        var handlers = handlers(node);
        if (address != null) {
            var gateway =
                    new GatewayService(
                            context.router,
                            context.metadata::image,
                            context.access,
                            context.resources,
                            loops.channelType(),
                            dependencies.peers().encryption());
            new GatewayApis(gateway, handlers).register();
        }
        var advertised = address == null ? dependencies.config().advertisedAddress() : address;
        return new KafkaAdapter(
                listenerContext, handlers, node, context.streams, advertised.toEndpoint());
    }

    private KafkaListenerContext contextOf(
            GrpcServer.ListenerConfig listener, NodeReadiness state) {
        boolean isInternal = listener.peerType() == GrpcServer.PeerType.NODES;
        var budgets = context.budgets;
        return new KafkaListenerContext(
                state,
                listener.authentication(),
                budgets.of(listener.peerType()),
                budgets.received().buffers(),
                budgets.slowRequests(),
                context.resources.quotas(),
                context.workers,
                context.adminThreads,
                dependencies.metrics(),
                isInternal
                        ? NodeChannels.MAX_MESSAGE_BYTES
                        : MemoryLimits.of(dependencies.config()).maxRequestBytes(),
                isInternal);
    }

    private KafkaClusterView view(@Nullable Endpoint gateway) {
        var identity = dependencies.identity();
        return new KafkaClusterView(
                identity.nodeId(), identity.clusterId(), catalog.reads(), recentlyFenced, gateway);
    }

    /// Creates the handlers for all APIs.
    ///
    /// @param node the view of the cluster that is advertised to clients
    private KafkaHandlerRegistry handlers(KafkaClusterView node) {
        var handlers = new KafkaHandlerRegistry();
        registerDataHandlers(handlers, node);
        new AdminHandlerRegistrar(
                        admin.services(),
                        admin.reassignments(),
                        node,
                        catalog.usages(),
                        catalog.quorum())
                .register(handlers);
        GroupHandlerRegistrar.register(handlers, groups, shares.admin(), transactions, node);
        TransactionHandlerRegistrar.register(handlers, transactions, node);
        var leaders = new LeaderHintResolver(node, dependencies.partitions());
        new ShareHandlerRegistrar(shares, groups, leaders, shareSessions).register(handlers);
        return handlers;
    }

    private void registerDataHandlers(KafkaHandlerRegistry handlers, KafkaClusterView node) {
        var leaderResolver = new LeaderHintResolver(node, dependencies.partitions());
        var topicCreator =
                new AutoTopicCreator(
                        admin.services().topics(), dependencies.config().autoCreateTopicsEnabled());
        handlers.registerPipelined(
                        KafkaApi.PRODUCE,
                        ProduceRequestData::new,
                        new ProduceHandler(
                                produce.service(), leaderResolver, dependencies.metrics()))
                .register(
                        KafkaApi.FETCH,
                        FetchRequestData::new,
                        new FetchHandler(
                                fetch,
                                leaderResolver,
                                context.timers,
                                dependencies.metrics(),
                                context.budgets.fetchSessions()))
                .register(
                        KafkaApi.LIST_OFFSETS,
                        ListOffsetsRequestData::new,
                        new ListOffsetsHandler(fetch))
                .register(
                        KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                        OffsetForLeaderEpochRequestData::new,
                        new OffsetForLeaderEpochHandler(fetch))
                .register(
                        KafkaApi.DESCRIBE_PRODUCERS,
                        DescribeProducersRequestData::new,
                        new DescribeProducersHandler(fetch))
                .register(
                        KafkaApi.METADATA,
                        MetadataRequestData::new,
                        new MetadataHandler(
                                node,
                                topicCreator,
                                new LeaderElectionWaiter(
                                        node,
                                        dependencies.peers()::isDisconnected,
                                        context.timers)))
                .register(
                        KafkaApi.INIT_PRODUCER_ID,
                        InitProducerIdRequestData::new,
                        new InitProducerIdHandler(produce.producerIds()));
    }
}
