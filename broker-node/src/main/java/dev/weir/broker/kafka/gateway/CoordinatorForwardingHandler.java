// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.function.Function;
import java.util.function.Supplier;

/// Hands a request whole to the coordinator of its group.
///
/// @param group the name of a request's group
/// @param <Q> the request's class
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
                                // The client comes again, and the group has its next coordinator.
                                case Reply.Lost _ -> call.disconnect("the coordinator is gone");
                            }
                        });
    }
}
