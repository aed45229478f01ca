// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;

/// Builds the handler registry for gateway mode, in which a node forwards requests to partition
/// leaders and group coordinators on behalf of its clients. Stateless.
public final class GatewayHandlerFactory {

    private GatewayHandlerFactory() {}

    /// Returns `local` with the APIs that need a partition leader or group coordinator replaced by
    /// forwarding handlers.
    ///
    /// @param local this node's handlers, configured to advertise a single broker
    public static KafkaHandlerRegistry wrap(KafkaHandlerRegistry local, GatewayRouter nodes) {
        var overrides =
                new KafkaHandlerRegistry()
                        .registerPipelined(
                                KafkaApi.PRODUCE,
                                ProduceRequestData::new,
                                new FanOutHandler<>(
                                        nodes,
                                        KafkaApi.PRODUCE,
                                        ProduceResponseData::new,
                                        new ProduceFanOut(nodes)))
                        .register(
                                KafkaApi.FETCH,
                                FetchRequestData::new,
                                new GatewayFetchHandler(nodes))
                        .register(
                                KafkaApi.LIST_OFFSETS,
                                ListOffsetsRequestData::new,
                                new FanOutHandler<>(
                                        nodes,
                                        KafkaApi.LIST_OFFSETS,
                                        ListOffsetsResponseData::new,
                                        new ListOffsetsFanOut(nodes)))
                        .register(
                                KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                                OffsetForLeaderEpochRequestData::new,
                                new FanOutHandler<>(
                                        nodes,
                                        KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                                        OffsetForLeaderEpochResponseData::new,
                                        new OffsetForLeaderEpochFanOut(nodes)))
                        .register(
                                KafkaApi.DESCRIBE_PRODUCERS,
                                DescribeProducersRequestData::new,
                                new FanOutHandler<>(
                                        nodes,
                                        KafkaApi.DESCRIBE_PRODUCERS,
                                        DescribeProducersResponseData::new,
                                        new DescribeProducersFanOut(nodes)));
        new GroupGatewayRegistrar(nodes, overrides).register();
        return local.withOverrides(overrides);
    }
}
