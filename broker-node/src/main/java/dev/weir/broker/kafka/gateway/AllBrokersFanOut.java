// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.catalog.BrokerMetadata;
import dev.weir.broker.kafka.KafkaCall;

import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/// A fan-out strategy that sends the same request to every live broker and merges the responses.
///
/// @param merger merges its second argument into its first
record AllBrokersFanOut<Q, R>(GatewayRouter nodes, BiConsumer<R, R> merger)
        implements FanOutHandler.Strategy<Q, R> {

    @Override
    public Map<Integer, Q> split(Q request, KafkaCall call) {
        return nodes.cluster().liveBrokers().stream()
                .collect(Collectors.toMap(BrokerMetadata::nodeId, _ -> request));
    }

    @Override
    public void merge(R merged, R part) {
        merger.accept(merged, part);
    }

    @Override
    public boolean addErrors(R merged, Q part, boolean isSent) {
        return false;
    }
}
