// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.gateway.GatewayService;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/// Splits a Kafka request by destination, so that this node can relay each part to the right
/// partition leader or coordinator. For example, a `ListOffsets` request becomes one request per
/// leader.
///
/// A partition or group that cannot be routed, because it has no leader, is unknown or is not
/// authorized, goes into the part for this node. The local handler then reports the error.
interface Splitter<Q extends ApiMessage> {

    /// Moves the entries of a request to `parts`.
    void split(Q request, Parts<Q> parts);

    /// The share of one node.
    ///
    /// @param target the partition of its first entry; `null` for this node's share
    record Part<Q>(@Nullable RouteTarget target, Q request) {}

    /// The parts of one request, by node id.
    record Parts<Q>(GatewayService service, RequestContext caller, Map<Integer, Part<Q>> byNode) {

        /// Returns the part of the target's leader.
        Q at(Optional<RouteTarget> target, Supplier<Q> newRequest) {
            int nodeId = target.isPresent() ? service.leader(target.get()) : service.nodeId();
            var part = byNode.get(nodeId);
            if (part == null) {
                part =
                        new Part<>(
                                nodeId == service.nodeId() ? null : target.get(), newRequest.get());
                byNode.put(nodeId, part);
            }
            return part.request;
        }
    }

    /// Returns the parts of a request by node id. The request must not be used afterwards.
    default Map<Integer, Part<Q>> split(Q request, GatewayService service, KafkaCall call) {
        var parts = new Parts<Q>(service, call.caller(), new TreeMap<>());
        split(request, parts);
        return parts.byNode;
    }

    /// Returns the splitter for a list of topics of type `T`, each with a list of partitions.
    ///
    /// @param operation the operation that the API requires on a topic
    static <Q extends ApiMessage, T extends Message, E> Splitter<Q> byPartition(
            Operation operation,
            Function<Q, Collection<T>> topics,
            Function<T, RequestedTopic> name,
            Function<T, List<E>> partitions,
            ToIntFunction<E> index) {
        return (request, parts) -> {
            Supplier<Q> newRequest = () -> copy(request);
            for (var topic : removeAll(topics.apply(request))) {
                var resolved = parts.service.topic(parts.caller, operation, name.apply(topic));
                var copies = new IdentityHashMap<Q, T>(2);
                for (var entry : removeAll(partitions.apply(topic))) {
                    int number = index.applyAsInt(entry);
                    var target =
                            resolved.filter(found -> number >= 0 && number < found.partitionCount())
                                    .map(
                                            found ->
                                                    RouteTarget.of(
                                                            found, number, OptionalInt.empty()));
                    var copy =
                            copies.computeIfAbsent(parts.at(target, newRequest), _ -> copy(topic));
                    partitions.apply(copy).add(entry);
                }
                copies.forEach((part, copy) -> topics.apply(part).add(copy));
            }
        };
    }

    /// Returns the splitter for a list of groups.
    static <Q extends ApiMessage, E> Splitter<Q> byGroup(
            Function<Q, Collection<E>> groups, Function<E, String> id) {
        return (request, parts) -> {
            for (var group : removeAll(groups.apply(request))) {
                var target = parts.service.coordinator(id.apply(group));
                groups.apply(parts.at(target, () -> copy(request))).add(group);
            }
        };
    }

    /// Returns the splitter for a request that names one group.
    static <Q extends ApiMessage> Splitter<Q> toCoordinator(Function<Q, String> group) {
        return (request, parts) ->
                parts.at(parts.service.coordinator(group.apply(request)), () -> request);
    }

    /// Returns the splitter for a request that names a transactional id. If that is `null`, the
    /// request stays on this node.
    static <Q extends ApiMessage> Splitter<Q> toTransactionCoordinator(
            Function<Q, String> transactionalId) {
        return (request, parts) ->
                parts.at(
                        Optional.ofNullable(transactionalId.apply(request))
                                .flatMap(parts.service::transactionCoordinator),
                        () -> request);
    }

    /// Returns the splitter that gives the whole request to each node that coordinates groups.
    static <Q extends ApiMessage> Splitter<Q> toAllCoordinators() {
        return (request, parts) ->
                parts.service
                        .coordinators()
                        .forEach(target -> parts.at(Optional.of(target), () -> request));
    }

    private static <E> List<E> removeAll(Collection<E> entries) {
        var removed = new ArrayList<>(entries);
        entries.clear();
        return removed;
    }

    @SuppressWarnings("unchecked") // A duplicate has the type of its original.
    private static <M extends Message> M copy(M message) {
        return (M) message.duplicate();
    }
}
