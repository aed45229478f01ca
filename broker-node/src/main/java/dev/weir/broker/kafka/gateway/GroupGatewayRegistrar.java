// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

import java.util.ArrayList;
import java.util.function.Function;
import java.util.function.Supplier;

/// Registers the gateway-mode handlers for the consumer group APIs, which forward each request to
/// the group's coordinator.
///
/// @param handlers the registry to add the handlers to
record GroupGatewayRegistrar(GatewayRouter nodes, KafkaHandlerRegistry handlers) {

    void register() {
        registerSingleGroup(
                KafkaApi.JOIN_GROUP,
                JoinGroupRequestData::new,
                JoinGroupResponseData::new,
                JoinGroupRequestData::groupId);
        registerSingleGroup(
                KafkaApi.SYNC_GROUP,
                SyncGroupRequestData::new,
                SyncGroupResponseData::new,
                SyncGroupRequestData::groupId);
        registerSingleGroup(
                KafkaApi.HEARTBEAT,
                HeartbeatRequestData::new,
                HeartbeatResponseData::new,
                HeartbeatRequestData::groupId);
        registerSingleGroup(
                KafkaApi.LEAVE_GROUP,
                LeaveGroupRequestData::new,
                LeaveGroupResponseData::new,
                LeaveGroupRequestData::groupId);
        registerSingleGroup(
                KafkaApi.OFFSET_COMMIT,
                OffsetCommitRequestData::new,
                OffsetCommitResponseData::new,
                OffsetCommitRequestData::groupId);
        registerSingleGroup(
                KafkaApi.OFFSET_DELETE,
                OffsetDeleteRequestData::new,
                OffsetDeleteResponseData::new,
                OffsetDeleteRequestData::groupId);
        registerSingleGroup(
                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                ConsumerGroupHeartbeatRequestData::new,
                ConsumerGroupHeartbeatResponseData::new,
                ConsumerGroupHeartbeatRequestData::groupId);
        registerOffsetFetch();
        registerMultiGroup();
    }

    /// Up to version 7, a request names one group. Later versions have a list of groups instead.
    private void registerOffsetFetch() {
        var singleGroup =
                new CoordinatorForwardingHandler<>(
                        nodes,
                        KafkaApi.OFFSET_FETCH,
                        OffsetFetchResponseData::new,
                        OffsetFetchRequestData::groupId);
        var multiGroup =
                new FanOutHandler<OffsetFetchRequestData, OffsetFetchResponseData>(
                        nodes,
                        KafkaApi.OFFSET_FETCH,
                        OffsetFetchResponseData::new,
                        new GroupFanOut<>(
                                nodes,
                                OffsetFetchRequestData::groups,
                                OffsetFetchRequestGroup::groupId,
                                (request, groups) ->
                                        new OffsetFetchRequestData()
                                                .setRequireStable(request.requireStable())
                                                .setGroups(groups),
                                (merged, part) -> merged.groups().addAll(part.groups())));
        handlers.register(
                KafkaApi.OFFSET_FETCH,
                OffsetFetchRequestData::new,
                (request, call) ->
                        (request.groups().isEmpty() ? singleGroup : multiGroup)
                                .handle(request, call));
    }

    private <Q extends ApiMessage> void registerSingleGroup(
            KafkaApi api,
            Supplier<Q> newRequest,
            Supplier<? extends ApiMessage> newResponse,
            Function<Q, String> group) {
        handlers.register(
                api,
                newRequest,
                new CoordinatorForwardingHandler<>(nodes, api, newResponse, group));
    }

    private void registerMultiGroup() {
        registerFanOut(
                KafkaApi.DESCRIBE_GROUPS,
                DescribeGroupsRequestData::new,
                DescribeGroupsResponseData::new,
                new GroupFanOut<>(
                        nodes,
                        DescribeGroupsRequestData::groups,
                        Function.identity(),
                        (request, groups) -> request.duplicate().setGroups(groups),
                        (merged, part) -> merged.groups().addAll(part.groups())));
        registerFanOut(
                KafkaApi.DELETE_GROUPS,
                DeleteGroupsRequestData::new,
                DeleteGroupsResponseData::new,
                new GroupFanOut<>(
                        nodes,
                        DeleteGroupsRequestData::groupsNames,
                        Function.identity(),
                        (_, groups) -> new DeleteGroupsRequestData().setGroupsNames(groups),
                        (merged, part) ->
                                part.results()
                                        .forEach(
                                                result ->
                                                        merged.results().add(result.duplicate()))));
        registerFanOut(
                KafkaApi.CONSUMER_GROUP_DESCRIBE,
                ConsumerGroupDescribeRequestData::new,
                ConsumerGroupDescribeResponseData::new,
                new GroupFanOut<>(
                        nodes,
                        ConsumerGroupDescribeRequestData::groupIds,
                        Function.identity(),
                        (request, groups) -> request.duplicate().setGroupIds(groups),
                        (merged, part) -> merged.groups().addAll(part.groups())));
        registerFanOut(
                KafkaApi.LIST_GROUPS,
                ListGroupsRequestData::new,
                ListGroupsResponseData::new,
                new AllBrokersFanOut<>(
                        nodes,
                        (merged, part) -> {
                            var all = new ArrayList<>(merged.groups());
                            all.addAll(part.groups());
                            merged.setGroups(all);
                            if (part.errorCode() != 0) {
                                merged.setErrorCode(part.errorCode());
                            }
                        }));
    }

    private <Q extends ApiMessage, R extends ApiMessage> void registerFanOut(
            KafkaApi api,
            Supplier<Q> newRequest,
            Supplier<R> newResponse,
            FanOutHandler.Strategy<Q, R> strategy) {
        handlers.register(api, newRequest, new FanOutHandler<>(nodes, api, newResponse, strategy));
    }
}
