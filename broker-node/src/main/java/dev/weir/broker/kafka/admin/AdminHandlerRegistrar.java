// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.catalog.QuorumProgressService;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;

import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.Errors;

/// Registers the handlers of Kafka's admin APIs, including stubs for features that Weir does not
/// support.
///
/// @param node the advertised view of the cluster
/// @param usages reports the disk usage of this node's replicas
/// @param quorum reports the replication of the metadata log
public record AdminHandlerRegistrar(
        AdminServices adminServices,
        ReassignmentService reassignments,
        KafkaClusterView node,
        ReplicaDiskUsageService usages,
        QuorumProgressService quorum) {

    public void register(KafkaHandlerRegistry handlers) {
        registerTopicHandlers(handlers);
        registerConfigHandlers(handlers);
        registerClusterHandlers(handlers);
        registerReassignmentHandlers(handlers);
        new AclHandlers(adminServices.acls()).register(handlers);
        new ScramCredentialHandlers(adminServices.users()).register(handlers);
        new ClientQuotaHandlers(adminServices.quotas()).register(handlers);
    }

    private void registerTopicHandlers(KafkaHandlerRegistry handlers) {
        handlers.register(
                        KafkaApi.CREATE_TOPICS,
                        CreateTopicsRequestData::new,
                        new CreateTopicsHandler(adminServices, node))
                .register(
                        KafkaApi.DELETE_TOPICS,
                        DeleteTopicsRequestData::new,
                        new DeleteTopicsHandler(adminServices.topics()))
                .register(
                        KafkaApi.CREATE_PARTITIONS,
                        CreatePartitionsRequestData::new,
                        new CreatePartitionsHandler(adminServices.topics(), node))
                .register(
                        KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                        DescribeTopicPartitionsRequestData::new,
                        new DescribeTopicPartitionsHandler(node));
    }

    private void registerConfigHandlers(KafkaHandlerRegistry handlers) {
        var alterer = new AlterConfigsHandler(adminServices.configs(), node);
        handlers.register(
                        KafkaApi.DESCRIBE_CONFIGS,
                        DescribeConfigsRequestData::new,
                        new DescribeConfigsHandler(node))
                .register(
                        KafkaApi.INCREMENTAL_ALTER_CONFIGS,
                        IncrementalAlterConfigsRequestData::new,
                        alterer::handle)
                .register(
                        KafkaApi.LIST_CONFIG_RESOURCES,
                        ListConfigResourcesRequestData::new,
                        new ListConfigResourcesHandler(node))
                .register(KafkaApi.ALTER_CONFIGS, AlterConfigsRequestData::new, alterer::handle);
    }

    private void registerClusterHandlers(KafkaHandlerRegistry handlers) {
        handlers.register(
                        KafkaApi.DESCRIBE_CLUSTER,
                        DescribeClusterRequestData::new,
                        new DescribeClusterHandler(node))
                .register(
                        KafkaApi.DESCRIBE_QUORUM,
                        DescribeQuorumRequestData::new,
                        new DescribeQuorumHandler(quorum))
                .register(
                        KafkaApi.UNREGISTER_BROKER,
                        UnregisterBrokerRequestData::new,
                        this::unregister)
                .register(
                        KafkaApi.ELECT_LEADERS,
                        ElectLeadersRequestData::new,
                        new ElectLeadersHandler(adminServices.cluster(), node))
                .register(
                        KafkaApi.DELETE_RECORDS,
                        DeleteRecordsRequestData::new,
                        new DeleteRecordsHandler(adminServices.records()))
                .register(
                        KafkaApi.DESCRIBE_LOG_DIRS,
                        DescribeLogDirsRequestData::new,
                        new DescribeLogDirsHandler(usages));
    }

    private void unregister(UnregisterBrokerRequestData request, KafkaCall call) {
        var response = new UnregisterBrokerResponseData().setErrorMessage(null);
        AdminBatch.executeOnCluster(
                call,
                () ->
                        adminServices
                                .cluster()
                                .removeBroker(request.brokerId(), call.caller())
                                .thenApply(_ -> response),
                error -> {
                    boolean isInvalidId =
                            error.error() == Errors.INVALID_REQUEST && request.brokerId() < 1;
                    return response.setErrorCode(
                                    isInvalidId
                                            ? Errors.BROKER_ID_NOT_REGISTERED.code()
                                            : error.code())
                            .setErrorMessage(error.message());
                });
    }

    private void registerReassignmentHandlers(KafkaHandlerRegistry handlers) {
        handlers.register(
                        KafkaApi.LIST_PARTITION_REASSIGNMENTS,
                        ListPartitionReassignmentsRequestData::new,
                        new ListPartitionReassignmentsHandler(reassignments))
                .register(
                        KafkaApi.ALTER_PARTITION_REASSIGNMENTS,
                        AlterPartitionReassignmentsRequestData::new,
                        new AlterPartitionReassignmentsHandler(reassignments, node));
    }
}
