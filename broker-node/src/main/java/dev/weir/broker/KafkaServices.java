// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.admin.AdminRoom;
import dev.weir.broker.admin.QuorumReplication;
import dev.weir.broker.admin.ReplicaUsages;
import dev.weir.broker.group.GroupRoutes;
import dev.weir.broker.group.Memberships;
import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.kafka.Handlers;
import dev.weir.broker.kafka.KafkaContext;
import dev.weir.broker.kafka.KafkaDoor;
import dev.weir.broker.kafka.Leaders;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.kafka.admin.AdminHandlers;
import dev.weir.broker.kafka.gateway.Gateway;
import dev.weir.broker.kafka.gateway.Nodes;
import dev.weir.broker.kafka.groups.GroupHandlers;
import dev.weir.broker.kafka.records.DescribeProducersHandler;
import dev.weir.broker.kafka.records.FetchHandler;
import dev.weir.broker.kafka.records.InitProducerIdHandler;
import dev.weir.broker.kafka.records.LeaderWait;
import dev.weir.broker.kafka.records.ListOffsetsHandler;
import dev.weir.broker.kafka.records.MetadataHandler;
import dev.weir.broker.kafka.records.MissingTopics;
import dev.weir.broker.kafka.records.OffsetForLeaderEpochHandler;
import dev.weir.broker.kafka.records.ProduceHandler;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.produce.Senders;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Access;
import dev.weir.kafka.Api;
import dev.weir.metadata.name.Endpoint;
import dev.weir.turns.StreamTimers;

import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// A handler for each kind of request of Kafka's clients, on the node's rooms.
final class KafkaServices {

    private final NodeServices.Parts parts;
    private final PartitionRouter router;
    private final Access access;
    private final Senders senders;
    private final AdminRoom admin;
    private final QuorumReplication quorum;
    private final StreamTimers timers;
    private final GroupRoutes groups;

    KafkaServices(
            NodeServices.Parts parts,
            PartitionRouter router,
            Access access,
            Senders senders,
            AdminRoom admin,
            QuorumReplication quorum,
            GroupRoutes groups,
            StreamTimers timers) {
        this.groups = groups;
        this.parts = parts;
        this.router = router;
        this.access = access;
        this.senders = senders;
        this.admin = admin;
        this.quorum = quorum;
        this.timers = timers;
    }

    /// Serves clients, or other nodes that are their gateways.
    ///
    /// @param loops where a gateway's connections to other nodes run
    KafkaDoor door(KafkaContext context, OpenStreams streams, EventLoops loops) {
        var own = handlers(view(null));
        var address = parts.config().kafkaAdvertisedAddress();
        if (context.isForNodes() || address == null) {
            return new KafkaDoor(context, own, streams);
        }
        var one = view(new Endpoint(address.host(), address.port()));
        var nodes =
                new Nodes(
                        one,
                        own,
                        loops.workers(),
                        loops.channelType(),
                        new Memberships(groups, router)::coordinator);
        return new KafkaDoor(context, Gateway.over(handlers(one), nodes), streams);
    }

    private NodeView view(@Nullable Endpoint gateway) {
        var identity = parts.identity();
        return new NodeView(
                identity.nodeId(), identity.clusterId(), parts.metadata()::image, gateway);
    }

    /// @param node the cluster as the clients are to see it
    private Handlers handlers(NodeView node) {
        var handlers = new Handlers();
        records(handlers, node);
        admin(handlers, node);
        GroupHandlers.serve(
                handlers,
                new Memberships(groups, router),
                new OwnGroups(groups),
                groups.access(),
                node);
        return handlers;
    }

    private void admin(Handlers handlers, NodeView node) {
        var usages =
                new ReplicaUsages(
                        parts.identity().nodeId(), parts.metadata(), parts.partitions(), access);
        var directories = new ArrayList<>(List.of(parts.config().dataDir()));
        directories.addAll(parts.config().logDirs());
        new AdminHandlers(admin, access, node, usages, quorum, directories).serve(handlers);
    }

    private void records(Handlers handlers, NodeView node) {
        var leaders = new Leaders(node, parts.partitions());
        long sessionBytes = MemoryShares.of(parts.config()).clientBytes();
        var missing = new MissingTopics(admin.topics(), parts.config().createsTopicsOnUse());
        handlers.servePipelined(
                        Api.PRODUCE,
                        ProduceRequestData::new,
                        new ProduceHandler(senders, leaders, parts.metrics()))
                .serve(
                        Api.FETCH,
                        FetchRequestData::new,
                        new FetchHandler(router, leaders, timers, parts.metrics(), sessionBytes))
                .serve(
                        Api.LIST_OFFSETS,
                        ListOffsetsRequestData::new,
                        new ListOffsetsHandler(router))
                .serve(
                        Api.OFFSET_FOR_LEADER_EPOCH,
                        OffsetForLeaderEpochRequestData::new,
                        new OffsetForLeaderEpochHandler(router))
                .serve(
                        Api.DESCRIBE_PRODUCERS,
                        DescribeProducersRequestData::new,
                        new DescribeProducersHandler(router))
                .serve(
                        Api.METADATA,
                        MetadataRequestData::new,
                        new MetadataHandler(
                                node,
                                access,
                                missing,
                                new LeaderWait(node, parts.peers()::isLost, timers)))
                .serve(
                        Api.INIT_PRODUCER_ID,
                        InitProducerIdRequestData::new,
                        new InitProducerIdHandler(parts.producerIds()));
    }
}
