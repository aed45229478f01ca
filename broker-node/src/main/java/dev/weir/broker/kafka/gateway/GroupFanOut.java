// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Splits a request for several groups into one request per coordinator, and merges the responses.
/// Used in gateway mode, in which this node forwards requests on behalf of the client.
///
/// @param groups extracts the group entries from a request
/// @param name extracts the group id from an entry
/// @param withGroups copies a request, keeping only the given entries
/// @param merger merges its second argument into its first
/// @param <G> the type of a group entry in the request
record GroupFanOut<Q, R, G>(
        GatewayRouter nodes,
        Function<Q, Collection<G>> groups,
        Function<G, String> name,
        BiFunction<Q, List<G>, Q> withGroups,
        BiConsumer<R, R> merger)
        implements FanOutHandler.Strategy<Q, R> {

    @Override
    public Map<Integer, Q> split(Q request, KafkaCall call) {
        var byNode = new TreeMap<Integer, List<G>>();
        for (var group : groups.apply(request)) {
            int node = nodes.coordinator(name.apply(group), call);
            byNode.computeIfAbsent(node, _ -> new ArrayList<>()).add(group);
        }
        var parts = new TreeMap<Integer, Q>();
        byNode.forEach((node, part) -> parts.put(node, withGroups.apply(request, part)));
        return parts;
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
