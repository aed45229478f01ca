// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.AdminRoom;
import dev.weir.broker.admin.QuorumReplication;
import dev.weir.broker.admin.ReplicaUsages;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handlers;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.security.Access;
import dev.weir.kafka.Api;

import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.nio.file.Path;
import java.util.List;

/// Serves what administrators ask.
///
/// @param room changes the cluster
/// @param access what callers may do
/// @param node the cluster as the clients are to see it
/// @param usages what this node's replicas take
/// @param quorum reports the replication of the metadata log
/// @param directories of this node, in the order in which it registers them
public record AdminHandlers(
        AdminRoom room,
        Access access,
        NodeView node,
        ReplicaUsages usages,
        QuorumReplication quorum,
        List<Path> directories) {

    public void serve(Handlers handlers) {
        topics(handlers);
        configs(handlers);
        cluster(handlers);
        absent(handlers);
    }

    private void topics(Handlers handlers) {
        handlers.serve(
                        Api.CREATE_TOPICS,
                        CreateTopicsRequestData::new,
                        new CreateTopicsHandler(room))
                .serve(
                        Api.DELETE_TOPICS,
                        DeleteTopicsRequestData::new,
                        new DeleteTopicsHandler(room.topics()))
                .serve(
                        Api.CREATE_PARTITIONS,
                        CreatePartitionsRequestData::new,
                        new CreatePartitionsHandler(room.topics(), node))
                .serve(
                        Api.DESCRIBE_TOPIC_PARTITIONS,
                        DescribeTopicPartitionsRequestData::new,
                        new DescribeTopicPartitionsHandler(node, access));
    }

    private void configs(Handlers handlers) {
        var changes = new ConfigChanges(room.configs(), node);
        handlers.serve(
                        Api.DESCRIBE_CONFIGS,
                        DescribeConfigsRequestData::new,
                        new DescribeConfigsHandler(room.configs(), node))
                .serve(
                        Api.INCREMENTAL_ALTER_CONFIGS,
                        IncrementalAlterConfigsRequestData::new,
                        new IncrementalAlterConfigsHandler(changes))
                .serve(
                        Api.LIST_CONFIG_RESOURCES,
                        ListConfigResourcesRequestData::new,
                        new ListConfigResourcesHandler(node, access))
                .serve(
                        Api.ALTER_CONFIGS,
                        AlterConfigsRequestData::new,
                        new AlterConfigsHandler(changes));
    }

    private void cluster(Handlers handlers) {
        handlers.serve(
                        Api.DESCRIBE_CLUSTER,
                        DescribeClusterRequestData::new,
                        new DescribeClusterHandler(node, access))
                .serve(
                        Api.DESCRIBE_QUORUM,
                        DescribeQuorumRequestData::new,
                        new DescribeQuorumHandler(quorum))
                .serve(Api.UNREGISTER_BROKER, UnregisterBrokerRequestData::new, this::unregister)
                .serve(
                        Api.ELECT_LEADERS,
                        ElectLeadersRequestData::new,
                        new ElectLeadersHandler(room.cluster(), node, access))
                .serve(
                        Api.DELETE_RECORDS,
                        DeleteRecordsRequestData::new,
                        new DeleteRecordsHandler(room.records()))
                .serve(
                        Api.DESCRIBE_LOG_DIRS,
                        DescribeLogDirsRequestData::new,
                        new DescribeLogDirsHandler(usages, directories));
    }

    private void unregister(UnregisterBrokerRequestData request, Call call) {
        new Parts<UnregisterBrokerRequestData, UnregisterBrokerResponseData>(
                        asked ->
                                room.cluster()
                                        .removeBroker(asked.brokerId(), call.caller())
                                        .thenApply(
                                                _ ->
                                                        new UnregisterBrokerResponseData()
                                                                .setErrorMessage(null)),
                        (_, why) ->
                                new UnregisterBrokerResponseData()
                                        .setErrorCode(
                                                why.error() == Errors.INVALID_REQUEST
                                                                && request.brokerId() < 1
                                                        ? Errors.BROKER_ID_NOT_REGISTERED.code()
                                                        : why.code())
                                        .setErrorMessage(why.message()))
                .answer(call, List.of(request), List::getFirst);
    }

    private void absent(Handlers handlers) {
        handlers.serve(
                        Api.LIST_PARTITION_REASSIGNMENTS,
                        ListPartitionReassignmentsRequestData::new,
                        Absent::reassignments)
                .serve(
                        Api.ALTER_PARTITION_REASSIGNMENTS,
                        AlterPartitionReassignmentsRequestData::new,
                        (request, call) -> Absent.reassign(request, call, node.image()))
                .serve(
                        Api.LIST_TRANSACTIONS,
                        ListTransactionsRequestData::new,
                        Absent::transactions)
                .serve(
                        Api.DESCRIBE_TRANSACTIONS,
                        DescribeTransactionsRequestData::new,
                        Absent::transactions)
                .serve(
                        Api.DESCRIBE_CLIENT_QUOTAS,
                        DescribeClientQuotasRequestData::new,
                        Absent::quotas)
                .serve(Api.ALTER_CLIENT_QUOTAS, AlterClientQuotasRequestData::new, Absent::quotas)
                .serve(Api.DESCRIBE_ACLS, DescribeAclsRequestData::new, Absent::acls);
    }
}
