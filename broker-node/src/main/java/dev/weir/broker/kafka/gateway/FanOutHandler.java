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

/// Handles a request in gateway mode by splitting it into one sub-request per node and merging the
/// responses into one.
///
/// @param <Q> the request type
/// @param <R> the response type
final class FanOutHandler<Q extends ApiMessage, R extends ApiMessage>
        implements KafkaApiHandler<Q> {

    private final GatewayRouter nodes;
    private final KafkaApi api;
    private final Supplier<R> newResponse;
    private final Strategy<Q, R> strategy;

    /// Defines how the requests of one API are split and how their responses are merged.
    interface Strategy<Q, R> {

        /// Returns the sub-requests by node id. Items that have no other target are assigned to the
        /// local node.
        Map<Integer, Q> split(Q request, KafkaCall call);

        /// Merges one node's response into `merged`.
        void merge(R merged, R part);

        /// Adds errors to `merged` for a sub-request that got no response.
        ///
        /// @param isSent whether the node may have received the sub-request
        /// @return false if the failure cannot be reported in the response; the client is then
        ///   disconnected so that it retries
        boolean addErrors(R merged, Q part, boolean isSent);

        /// Returns whether the client expects no response, as with `acks=0`.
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
                                                call.disconnect(
                                                        "a node did not respond to a forwarded"
                                                                + " request");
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

    @SuppressWarnings("unchecked") // Responses are created by newResponse, so they are of type R.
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
