// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.transaction.TransactionService;

import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;

/// Registers the handlers for all of Kafka's consumer group APIs.
public final class GroupHandlerRegistrar {

    private GroupHandlerRegistrar() {}

    /// Adds the group handlers to `handlers`.
    ///
    /// @param shares adds the share groups to ListGroups
    /// @param transactions serves FindCoordinator for transactional ids
    public static void register(
            KafkaHandlerRegistry handlers,
            GroupService groups,
            ShareAdminService shares,
            TransactionService transactions,
            KafkaClusterView node) {
        var classic = new ClassicMemberHandlers(groups);
        var admin = new GroupAdminHandlers(groups, shares);
        handlers.register(
                        KafkaApi.FIND_COORDINATOR,
                        FindCoordinatorRequestData::new,
                        new FindCoordinatorHandler(groups, transactions, node))
                .register(
                        KafkaApi.JOIN_GROUP,
                        JoinGroupRequestData::new,
                        new JoinGroupHandler(groups))
                .register(KafkaApi.SYNC_GROUP, SyncGroupRequestData::new, classic::sync)
                .register(KafkaApi.HEARTBEAT, HeartbeatRequestData::new, classic::heartbeat)
                .register(KafkaApi.LEAVE_GROUP, LeaveGroupRequestData::new, classic::leave)
                .register(
                        KafkaApi.OFFSET_COMMIT,
                        OffsetCommitRequestData::new,
                        new OffsetCommitHandler(groups))
                .register(
                        KafkaApi.TXN_OFFSET_COMMIT,
                        TxnOffsetCommitRequestData::new,
                        new TxnOffsetCommitHandler(groups))
                .register(
                        KafkaApi.OFFSET_FETCH,
                        OffsetFetchRequestData::new,
                        new OffsetFetchHandler(groups))
                .register(
                        KafkaApi.OFFSET_DELETE,
                        OffsetDeleteRequestData::new,
                        new OffsetDeleteHandler(groups))
                .register(
                        KafkaApi.DESCRIBE_GROUPS,
                        DescribeGroupsRequestData::new,
                        AdminToolDetector.observing(admin::describe))
                .register(KafkaApi.LIST_GROUPS, ListGroupsRequestData::new, admin::list)
                .register(KafkaApi.DELETE_GROUPS, DeleteGroupsRequestData::new, admin::delete)
                .register(
                        KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                        ConsumerGroupHeartbeatRequestData::new,
                        new ConsumerGroupHeartbeatHandler(groups))
                .register(
                        KafkaApi.CONSUMER_GROUP_DESCRIBE,
                        ConsumerGroupDescribeRequestData::new,
                        AdminToolDetector.observing(new ConsumerGroupDescribeHandler(groups)));
    }
}
