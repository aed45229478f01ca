// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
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
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.QuorumProgressService;
import dev.weir.broker.service.catalog.RecentlyFencedNodes;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.gateway.GatewayService;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProducerIdService;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.common.Endpoint;
import dev.weir.time.Scheduler;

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
record KafkaAdapterFactory(
        ServiceWiring.Dependencies dependencies,
        RecentlyFencedNodes recentlyFenced,
        ProduceService produceService,
        ProducerIdService producerIds,
        FetchService fetch,
        AdminServices admin,
        ReassignmentService reassignments,
        MetadataReadService metadata,
        ReplicaDiskUsageService usages,
        QuorumProgressService quorum,
        GroupService groups,
        TransactionService transactions,
        ShareServices shares,
        MemoryBudget fetchSessionMemory,
        ShareSessionRegistry shareSessions,
        Scheduler timers) {

    /// Creates an adapter for the client listener, or for the internal listener, which serves nodes
    /// that act as Kafka gateways.
    ///
    /// @param gateway relays the requests of clients if the cluster has one advertised address
    KafkaAdapter createAdapter(
            KafkaListenerContext context, OpenStreamRegistry streams, GatewayService gateway) {
        var address = context.isInternal() ? null : dependencies.config().kafkaAdvertisedAddress();
        var endpoint = address == null ? null : new Endpoint(address.host(), address.port());
        var node = view(endpoint);
        var handlers = handlers(node);
        if (address != null) {
            new GatewayApis(gateway, handlers).register();
        }
        var advertised = address == null ? dependencies.config().advertisedAddress() : address;
        return new KafkaAdapter(context, handlers, node, streams, advertised.toEndpoint());
    }

    private KafkaClusterView view(@Nullable Endpoint gateway) {
        var identity = dependencies.identity();
        return new KafkaClusterView(
                identity.nodeId(), identity.clusterId(), metadata, recentlyFenced, gateway);
    }

    /// Creates the handlers for all APIs.
    ///
    /// @param node the view of the cluster that is advertised to clients
    private KafkaHandlerRegistry handlers(KafkaClusterView node) {
        var handlers =
                new KafkaHandlerRegistry(
                        metadata::areTransactionsEnabled, shares.members()::isEnabled);
        registerDataHandlers(handlers, node);
        new AdminHandlerRegistrar(admin, reassignments, node, usages, quorum).register(handlers);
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
                        admin.topics(), dependencies.config().autoCreateTopicsEnabled());
        handlers.registerPipelined(
                        KafkaApi.PRODUCE,
                        ProduceRequestData::new,
                        new ProduceHandler(produceService, leaderResolver, dependencies.metrics()))
                .register(
                        KafkaApi.FETCH,
                        FetchRequestData::new,
                        new FetchHandler(
                                fetch,
                                leaderResolver,
                                timers,
                                dependencies.metrics(),
                                fetchSessionMemory))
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
                                        node, dependencies.peers()::isDisconnected, timers)))
                .register(
                        KafkaApi.INIT_PRODUCER_ID,
                        InitProducerIdRequestData::new,
                        new InitProducerIdHandler(producerIds));
    }
}
