// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.share.model.ShareServices;

import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;

/// Registers the handlers for Kafka's share group APIs.
public record ShareHandlerRegistrar(
        ShareServices shares,
        GroupService groups,
        LeaderHintResolver leaders,
        ShareSessionRegistry sessions) {

    /// Adds the handlers to `handlers`.
    public void register(KafkaHandlerRegistry handlers) {
        var records = new ShareRecordHandlers(shares.members(), leaders, sessions);
        var metadata = leaders.node().metadata();
        var changes = new ShareOffsetChangeHandlers(shares.admin(), metadata);
        handlers.register(
                        KafkaApi.SHARE_GROUP_HEARTBEAT,
                        ShareGroupHeartbeatRequestData::new,
                        new ShareGroupHeartbeatHandler(shares.members()))
                .register(
                        KafkaApi.SHARE_GROUP_DESCRIBE,
                        ShareGroupDescribeRequestData::new,
                        new ShareGroupDescribeHandler(shares.admin(), groups))
                .register(KafkaApi.SHARE_FETCH, ShareFetchRequestData::new, records::fetch)
                .register(
                        KafkaApi.SHARE_ACKNOWLEDGE,
                        ShareAcknowledgeRequestData::new,
                        records::acknowledge)
                .register(
                        KafkaApi.DESCRIBE_SHARE_GROUP_OFFSETS,
                        DescribeShareGroupOffsetsRequestData::new,
                        new DescribeShareGroupOffsetsHandler(shares.admin(), metadata))
                .register(
                        KafkaApi.ALTER_SHARE_GROUP_OFFSETS,
                        AlterShareGroupOffsetsRequestData::new,
                        changes::alter)
                .register(
                        KafkaApi.DELETE_SHARE_GROUP_OFFSETS,
                        DeleteShareGroupOffsetsRequestData::new,
                        changes::delete);
    }
}
