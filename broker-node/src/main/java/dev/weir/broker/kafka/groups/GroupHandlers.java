// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.Memberships;
import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.kafka.Handlers;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.security.Access;
import dev.weir.kafka.Api;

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

/// All requests about groups, with their handlers.
public final class GroupHandlers {

    private GroupHandlers() {}

    /// @param groups what members ask
    /// @param own what those ask who look after groups
    public static void serve(
            Handlers handlers, Memberships groups, OwnGroups own, Access access, NodeView node) {
        handlers.serve(
                        Api.FIND_COORDINATOR,
                        FindCoordinatorRequestData::new,
                        new FindCoordinatorHandler(groups, node))
                .serve(Api.JOIN_GROUP, JoinGroupRequestData::new, new JoinGroupHandler(groups))
                .serve(Api.SYNC_GROUP, SyncGroupRequestData::new, new SyncGroupHandler(groups))
                .serve(Api.HEARTBEAT, HeartbeatRequestData::new, new HeartbeatHandler(groups))
                .serve(Api.LEAVE_GROUP, LeaveGroupRequestData::new, new LeaveGroupHandler(groups))
                .serve(
                        Api.OFFSET_COMMIT,
                        OffsetCommitRequestData::new,
                        new OffsetCommitHandler(groups))
                .serve(
                        Api.OFFSET_FETCH,
                        OffsetFetchRequestData::new,
                        new OffsetFetchHandler(own, node))
                .serve(
                        Api.OFFSET_DELETE,
                        OffsetDeleteRequestData::new,
                        new OffsetDeleteHandler(own, node))
                .serve(
                        Api.DESCRIBE_GROUPS,
                        DescribeGroupsRequestData::new,
                        new DescribeGroupsHandler(own, access))
                .serve(Api.LIST_GROUPS, ListGroupsRequestData::new, new ListGroupsHandler(own))
                .serve(
                        Api.DELETE_GROUPS,
                        DeleteGroupsRequestData::new,
                        new DeleteGroupsHandler(own))
                .serve(
                        Api.CONSUMER_GROUP_HEARTBEAT,
                        ConsumerGroupHeartbeatRequestData::new,
                        new ConsumerGroupHeartbeatHandler(groups))
                .serve(
                        Api.CONSUMER_GROUP_DESCRIBE,
                        ConsumerGroupDescribeRequestData::new,
                        new ConsumerGroupDescribeHandler(own, access, node));
    }
}
