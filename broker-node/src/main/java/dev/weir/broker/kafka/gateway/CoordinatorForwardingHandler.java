// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.function.Function;
import java.util.function.Supplier;

/// Forwards a group request unchanged to the group's coordinator and relays the response (gateway
/// mode).
///
/// @param group extracts the group id from a request
/// @param <Q> the request type
record CoordinatorForwardingHandler<Q extends ApiMessage>(
        GatewayRouter nodes,
        KafkaApi api,
        Supplier<? extends ApiMessage> newResponse,
        Function<Q, String> group)
        implements KafkaApiHandler<Q> {

    @Override
    public void handle(Q request, KafkaCall call) {
        nodes.connections(call)
                .send(
                        nodes.coordinator(group.apply(request), call),
                        new NodeRequest(api, call.version(), request, newResponse),
                        call,
                        reply -> {
                            switch (reply) {
                                case Reply.Received(var response, var release) ->
                                        call.respond(response, release);
                                // The client will reconnect and retry, and is then routed to the
                                // group's new coordinator.
                                case Reply.Lost _ ->
                                        call.disconnect(
                                                "the connection to the group coordinator was lost");
                            }
                        });
    }
}
