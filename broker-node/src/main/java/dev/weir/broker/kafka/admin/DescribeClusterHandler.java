// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.kafka.NodeView.Broker;
import dev.weir.broker.security.Access;
import dev.weir.metadata.image.BrokerState;

import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/// Which brokers there are.
public final class DescribeClusterHandler implements Handler<DescribeClusterRequestData> {

    /// The kind of address that clients use; the other one is controllers'.
    private static final byte OF_BROKERS = 1;

    private static final byte OF_CONTROLLERS = 2;

    private final NodeView node;
    private final Access access;

    public DescribeClusterHandler(NodeView node, Access access) {
        this.node = node;
        this.access = access;
    }

    @Override
    public void handle(DescribeClusterRequestData request, Call call) {
        if (request.endpointType() != OF_BROKERS) {
            var error =
                    request.endpointType() == OF_CONTROLLERS
                            ? Errors.MISMATCHED_ENDPOINT_TYPE
                            : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            call.answer(
                    new DescribeClusterResponseData()
                            .setErrorCode(error.code())
                            .setErrorMessage(
                                    "this is a broker's address; there is none of controllers"));
            return;
        }
        var answer =
                new DescribeClusterResponseData()
                        .setErrorMessage(null)
                        .setClusterId(node.clusterId())
                        .setControllerId(node.shown(node.nodeId()))
                        .setEndpointType(OF_BROKERS);
        if (request.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(Permissions.ofCluster(access, call.caller()));
        }
        node.brokers().forEach(broker -> answer.brokers().add(live(broker)));
        if (request.includeFencedBrokers() && !node.isGateway()) {
            node.image().brokers().all().stream()
                    .filter(BrokerState::isFenced)
                    .map(BrokerState::registration)
                    .map(away -> new Broker(away.nodeId(), away.clientEndpoint(), away.rack()))
                    .forEach(away -> answer.brokers().add(live(away).setIsFenced(true)));
        }
        call.answer(answer);
    }

    private static DescribeClusterBroker live(Broker broker) {
        return new DescribeClusterBroker()
                .setBrokerId(broker.id())
                .setHost(broker.endpoint().host())
                .setPort(broker.endpoint().port())
                .setRack(broker.rack().orElse(null));
    }
}
