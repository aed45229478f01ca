// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaClusterView.Broker;

import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/// Handles Kafka's DescribeCluster request, which returns the cluster id and the brokers. Each node
/// reports itself as the controller.
record DescribeClusterHandler(KafkaClusterView node)
        implements KafkaApiHandler<DescribeClusterRequestData> {

    /// The endpoint type of brokers (KIP-919), which is the only one that Weir serves.
    private static final byte BROKER_ENDPOINT_TYPE = 1;

    private static final byte CONTROLLER_ENDPOINT_TYPE = 2;

    @Override
    public void handle(DescribeClusterRequestData request, KafkaCall call) {
        if (request.endpointType() != BROKER_ENDPOINT_TYPE) {
            var error =
                    request.endpointType() == CONTROLLER_ENDPOINT_TYPE
                            ? Errors.MISMATCHED_ENDPOINT_TYPE
                            : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            call.respond(
                    new DescribeClusterResponseData()
                            .setErrorCode(error.code())
                            .setErrorMessage(
                                    "only the broker endpoint type is supported; Weir has no"
                                            + " separate controller endpoints"));
            return;
        }
        var response =
                new DescribeClusterResponseData()
                        .setErrorMessage(null)
                        .setClusterId(node.clusterId())
                        .setControllerId(node.controllerId())
                        .setEndpointType(BROKER_ENDPOINT_TYPE);
        if (request.includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(
                    AuthorizedOperations.ofCluster(node.metadata().view(call.caller())));
        }
        var running = node.withoutShutDown(node.brokers());
        running.forEach(broker -> response.brokers().add(describe(broker)));
        if (request.includeFencedBrokers() && !node.isGateway()) {
            var runningIds = running.stream().map(Broker::id).toList();
            node.metadata().brokers().values().stream()
                    .filter(broker -> broker.isFenced() || broker.isShuttingDown())
                    .filter(broker -> !runningIds.contains(broker.nodeId()))
                    .map(Broker::of)
                    .forEach(fenced -> response.brokers().add(describe(fenced).setIsFenced(true)));
        }
        call.respond(response);
    }

    private static DescribeClusterBroker describe(Broker broker) {
        return new DescribeClusterBroker()
                .setBrokerId(broker.id())
                .setHost(broker.endpoint().host())
                .setPort(broker.endpoint().port())
                .setRack(broker.rack().orElse(null));
    }
}
