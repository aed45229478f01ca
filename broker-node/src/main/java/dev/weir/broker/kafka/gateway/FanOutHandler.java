// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// A request whose parts are other nodes': each gets its own, and the answers become one.
///
/// @param <Q> the request's class
/// @param <R> the answer's class
final class FanOutHandler<Q extends ApiMessage, R extends ApiMessage>
        implements KafkaApiHandler<Q> {

    private final GatewayRouter nodes;
    private final KafkaApi api;
    private final Supplier<R> newResponse;
    private final Strategy<Q, R> strategy;

    /// How a kind of request is taken apart and put together.
    interface Strategy<Q, R> {

        /// The part of each node; this one's if nobody else is to be asked.
        Map<Integer, Q> split(Q request, KafkaCall call);

        /// Adds the answer of one node.
        void merge(R merged, R part);

        /// Adds what is said for a node that did not answer.
        ///
        /// @return whether there is something to say; otherwise the client is to ask again
        boolean addErrors(R merged, Q part, boolean isSent);

        /// Whether the client wants no answer.
        default boolean expectsNoResponse(Q request) {
            return false;
        }
    }

    FanOutHandler(
            GatewayRouter nodes, KafkaApi api, Supplier<R> newResponse, Strategy<Q, R> strategy) {
        this.nodes = nodes;
        this.api = api;
        this.newResponse = newResponse;
        this.strategy = strategy;
    }

    @Override
    public void handle(Q request, KafkaCall call) {
        var parts = strategy.split(request, call);
        var merged = newResponse.get();
        boolean expectsNoResponse = strategy.expectsNoResponse(request);
        var onSent = new ArrayList<Runnable>();
        var remaining = new int[] {parts.size()};
        var isComplete = new boolean[] {true};
        parts.forEach(
                (node, part) ->
                        nodes.connections(call)
                                .send(
                                        node,
                                        new NodeRequest(api, call.version(), part, newResponse),
                                        call,
                                        reply -> {
                                            isComplete[0] &= collect(merged, part, reply, onSent);
                                            if (--remaining[0] > 0) {
                                                return;
                                            }
                                            if (!isComplete[0]) {
                                                runAll(onSent);
                                                call.disconnect("a node did not answer");
                                            } else if (expectsNoResponse) {
                                                runAll(onSent);
                                                call.completeWithoutResponse();
                                            } else {
                                                call.respond(merged, () -> runAll(onSent));
                                            }
                                        }));
        if (parts.isEmpty()) {
            call.respond(merged);
        }
    }

    @SuppressWarnings("unchecked") // Answers to a question are made by its own supplier.
    private boolean collect(R merged, Q part, Reply reply, List<Runnable> onSent) {
        switch (reply) {
            case Reply.Received(var response, var release) -> {
                strategy.merge(merged, (R) response);
                onSent.add(release);
                return true;
            }
            case Reply.Lost(boolean isSent) -> {
                return strategy.addErrors(merged, part, isSent);
            }
        }
    }

    private static void runAll(List<Runnable> tasks) {
        tasks.forEach(Runnable::run);
    }
}
