// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.gateway.GatewayService;

import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Registers the Kafka request handlers for *gateway mode*. In this mode, a node presents itself to
/// clients as the cluster's only broker, and relays their requests to the partition leaders and
/// coordinators. For each relayed API, this class defines how a request is split among the nodes,
/// when it is retried, and how the responses are merged.
///
/// @param handlers this node's local handlers, already configured to advertise a single broker;
///   [#register] wraps them
public record GatewayApis(GatewayService service, KafkaHandlerRegistry handlers) {

    /// The first version of `OffsetFetch` with a list of groups.
    private static final int MULTI_GROUP_VERSION = 8;

    /// Replaces the handlers of these APIs with ones that relay requests.
    public void register() {
        wrap(KafkaApi.PRODUCE, ProduceResponseData::new, ProduceRelay::new);
        wrap(KafkaApi.FETCH, FetchResponseData::new, GatewayApis::fetch);
        wrap(
                KafkaApi.SHARE_ACKNOWLEDGE,
                ShareAcknowledgeResponseData::new,
                GatewayApis::shareAcknowledge);
        registerPartitionLookups();
        registerGroupLists();
        registerTransactions();
        groupChange(KafkaApi.JOIN_GROUP, JoinGroupRequestData::groupId, JoinGroupResponseData::new);
        groupChange(KafkaApi.SYNC_GROUP, SyncGroupRequestData::groupId, SyncGroupResponseData::new);
        groupChange(KafkaApi.HEARTBEAT, HeartbeatRequestData::groupId, HeartbeatResponseData::new);
        groupChange(
                KafkaApi.LEAVE_GROUP, LeaveGroupRequestData::groupId, LeaveGroupResponseData::new);
        groupChange(
                KafkaApi.OFFSET_COMMIT,
                OffsetCommitRequestData::groupId,
                OffsetCommitResponseData::new);
        groupChange(
                KafkaApi.TXN_OFFSET_COMMIT,
                TxnOffsetCommitRequestData::groupId,
                TxnOffsetCommitResponseData::new);
        groupChange(
                KafkaApi.OFFSET_DELETE,
                OffsetDeleteRequestData::groupId,
                OffsetDeleteResponseData::new);
        groupChange(
                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                ConsumerGroupHeartbeatRequestData::groupId,
                ConsumerGroupHeartbeatResponseData::new);
    }

    private static KafkaApiHandler<FetchRequestData> fetch(
            Relay<FetchRequestData, FetchResponseData> relay) {
        return (request, call) ->
                call.connectionAttribute(FetchMultiplexer.class, () -> new FetchMultiplexer(relay))
                        .fetch(request, call);
    }

    private static KafkaApiHandler<ShareAcknowledgeRequestData> shareAcknowledge(
            Relay<ShareAcknowledgeRequestData, ShareAcknowledgeResponseData> relay) {
        return (request, call) ->
                call.connectionAttribute(
                                ShareAcknowledgeRelay.class, () -> new ShareAcknowledgeRelay(relay))
                        .acknowledge(request, call);
    }

    private void registerPartitionLookups() {
        split(
                KafkaApi.LIST_OFFSETS,
                Retry.ALWAYS,
                ListOffsetsResponseData::new,
                Splitter.byPartition(
                        Operation.DESCRIBE,
                        ListOffsetsRequestData::topics,
                        topic -> new RequestedTopic.ByName(topic.name()),
                        topic -> topic.partitions(),
                        partition -> partition.partitionIndex()),
                Merger.byTopic(
                        ListOffsetsResponseData::topics, t -> t.name(), t -> t.partitions()));
        split(
                KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                Retry.ALWAYS,
                OffsetForLeaderEpochResponseData::new,
                Splitter.byPartition(
                        Operation.DESCRIBE,
                        OffsetForLeaderEpochRequestData::topics,
                        topic -> new RequestedTopic.ByName(topic.topic()),
                        topic -> topic.partitions(),
                        partition -> partition.partition()),
                Merger.byTopic(
                        OffsetForLeaderEpochResponseData::topics,
                        t -> t.topic(),
                        t -> t.partitions()));
        split(
                KafkaApi.DESCRIBE_PRODUCERS,
                Retry.ALWAYS,
                DescribeProducersResponseData::new,
                Splitter.byPartition(
                        Operation.READ,
                        DescribeProducersRequestData::topics,
                        topic -> new RequestedTopic.ByName(topic.name()),
                        topic -> topic.partitionIndexes(),
                        index -> index),
                Merger.byTopic(
                        DescribeProducersResponseData::topics, t -> t.name(), t -> t.partitions()));
    }

    private void registerGroupLists() {
        split(
                KafkaApi.DESCRIBE_GROUPS,
                Retry.ALWAYS,
                DescribeGroupsResponseData::new,
                Splitter.byGroup(DescribeGroupsRequestData::groups, id -> id),
                Merger.byGroup(DescribeGroupsResponseData::groups));
        split(
                KafkaApi.CONSUMER_GROUP_DESCRIBE,
                Retry.ALWAYS,
                ConsumerGroupDescribeResponseData::new,
                Splitter.byGroup(ConsumerGroupDescribeRequestData::groupIds, id -> id),
                Merger.byGroup(ConsumerGroupDescribeResponseData::groups));
        split(
                KafkaApi.DELETE_GROUPS,
                Retry.IF_NOT_APPLIED,
                DeleteGroupsResponseData::new,
                Splitter.byGroup(DeleteGroupsRequestData::groupsNames, id -> id),
                Merger.byGroup(DeleteGroupsResponseData::results));
        // A node that replaces a coordinator may already have responded without its groups.
        split(
                KafkaApi.LIST_GROUPS,
                Retry.NEVER,
                ListGroupsResponseData::new,
                Splitter.toAllCoordinators(),
                GatewayApis::mergeListings);
        wrap(KafkaApi.OFFSET_FETCH, OffsetFetchResponseData::new, GatewayApis::offsetFetch);
    }

    /// The handlers of the administrative APIs for transactions reach the coordinators themselves.
    private void registerTransactions() {
        transactionChange(
                KafkaApi.INIT_PRODUCER_ID,
                InitProducerIdRequestData::transactionalId,
                InitProducerIdResponseData::new);
        transactionChange(
                KafkaApi.ADD_PARTITIONS_TO_TXN,
                AddPartitionsToTxnRequestData::v3AndBelowTransactionalId,
                AddPartitionsToTxnResponseData::new);
        transactionChange(
                KafkaApi.ADD_OFFSETS_TO_TXN,
                AddOffsetsToTxnRequestData::transactionalId,
                AddOffsetsToTxnResponseData::new);
        transactionChange(
                KafkaApi.END_TXN, EndTxnRequestData::transactionalId, EndTxnResponseData::new);
    }

    /// Relays a request at most once. The coordinator recognizes a delayed EndTxn by the fact that
    /// nobody repeats it.
    private <Q extends ApiMessage, R extends ApiMessage> void transactionChange(
            KafkaApi api, Function<Q, String> transactionalId, Supplier<R> newResponse) {
        split(
                api,
                Retry.IF_NOT_APPLIED,
                newResponse,
                Splitter.toTransactionCoordinator(transactionalId),
                (_, parts) -> parts.getFirst());
    }

    private static ListGroupsResponseData mergeListings(
            ListGroupsResponseData merged, List<ListGroupsResponseData> parts) {
        for (var part : parts) {
            merged.groups().addAll(part.groups());
            merged.setErrorCode(part.errorCode() == 0 ? merged.errorCode() : part.errorCode());
        }
        return merged;
    }

    private static KafkaApiHandler<OffsetFetchRequestData> offsetFetch(
            Relay<OffsetFetchRequestData, OffsetFetchResponseData> relay) {
        var single = singleGroup(relay, Retry.ALWAYS, OffsetFetchRequestData::groupId);
        var multiple =
                handler(
                        relay,
                        Retry.ALWAYS,
                        Splitter.byGroup(OffsetFetchRequestData::groups, group -> group.groupId()),
                        Merger.byGroup(OffsetFetchResponseData::groups));
        return (request, call) ->
                (call.version() < MULTI_GROUP_VERSION ? single : multiple).handle(request, call);
    }

    private <Q extends ApiMessage, R extends ApiMessage> void groupChange(
            KafkaApi api, Function<Q, String> group, Supplier<R> newResponse) {
        this.<Q, R>wrap(api, newResponse, relay -> singleGroup(relay, Retry.IF_NOT_APPLIED, group));
    }

    private <Q extends ApiMessage, R extends ApiMessage> void split(
            KafkaApi api,
            Retry retry,
            Supplier<R> newResponse,
            Splitter<Q> splitter,
            Merger<R> merger) {
        this.<Q, R>wrap(api, newResponse, relay -> handler(relay, retry, splitter, merger));
    }

    private <Q extends ApiMessage, R extends ApiMessage> void wrap(
            KafkaApi api,
            Supplier<R> newResponse,
            Function<Relay<Q, R>, KafkaApiHandler<Q>> handler) {
        handlers.<Q>wrap(
                api, local -> handler.apply(new Relay<>(service, api, local, newResponse)));
    }

    private static <Q extends ApiMessage, R extends ApiMessage> KafkaApiHandler<Q> singleGroup(
            Relay<Q, R> relay, Retry retry, Function<Q, String> group) {
        return handler(relay, retry, Splitter.toCoordinator(group), (_, parts) -> parts.getFirst());
    }

    private static <Q extends ApiMessage, R extends ApiMessage> KafkaApiHandler<Q> handler(
            Relay<Q, R> relay, Retry retry, Splitter<Q> splitter, Merger<R> merger) {
        return (request, call) -> {
            var replies = new ArrayList<CompletableFuture<Relay.Reply<R>>>();
            for (var part : splitter.split(request, relay.service(), call).values()) {
                var reply = relay.call(part, retry, call);
                call.onDisconnected(() -> reply.cancel(false));
                // Without a leader, this node's handler reports the error for each entry of a read.
                replies.add(
                        reply.exceptionallyCompose(
                                _ ->
                                        retry == Retry.ALWAYS && !reply.isCancelled()
                                                ? relay.callLocal(part.request(), call)
                                                : reply));
            }
            relay.respond(replies, merger, call);
        };
    }
}
