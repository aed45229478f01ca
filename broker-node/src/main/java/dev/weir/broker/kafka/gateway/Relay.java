// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.ContextField;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.kafka.protocol.KafkaFrameCodec;
import dev.weir.broker.service.gateway.GatewayService;
import dev.weir.broker.service.gateway.GatewaySession;

import io.netty.buffer.ByteBufAllocator;

import org.apache.kafka.common.protocol.ApiMessage;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Forwards the parts of a Kafka request in gateway mode, in which a client reaches the whole
/// cluster through this node. The request has already been split into one part per partition leader
/// or coordinator.
///
/// The part for this node goes to the regular request handler. The other parts go to their nodes
/// through the client connection's [GatewaySession]. An instance serves one Kafka API, and is used
/// only on event loops.
///
/// @param newResponse creates an empty response
record Relay<Q extends ApiMessage, R extends ApiMessage>(
        GatewayService service, KafkaApi api, KafkaApiHandler<Q> local, Supplier<R> newResponse) {

    /// A node's response.
    ///
    /// @param release must be run when its records are no longer needed
    record Reply<R>(R response, Runnable release) {

        /// Returns the reply of a response without records.
        static <R> Reply<R> of(R response) {
            return new Reply<>(response, () -> {});
        }
    }

    /// Executes a part at the leader of its first entry. A node that does not lead the other
    /// entries rejects them, and the client retries those.
    ///
    /// @return fails if no node responded. Cancelling it cancels the part
    CompletableFuture<Reply<R>> call(Splitter.Part<Q> part, Retry retry, KafkaCall call) {
        var target = part.target();
        return target == null
                ? callLocal(part.request(), call)
                : session(call).call(target, retry, nodeId -> send(nodeId, part.request(), call));
    }

    CompletableFuture<Reply<R>> callLocal(Q request, KafkaCall call) {
        // As a part of the client's call, the request is not counted again.
        var caller = call.caller().withSource(RequestContext.Source.THIS_NODE);
        var result = new CompletableFuture<Reply<R>>();
        local.handle(request, new LocalCall<>(call, caller, result));
        return result;
    }

    /// Executes a request at a node, which may be this one, without a retry or a timeout.
    CompletableFuture<Reply<R>> send(int nodeId, Q request, KafkaCall call) {
        if (nodeId == service.nodeId()) {
            return callLocal(request, call);
        }
        var frame =
                KafkaFrameCodec.encodeRequest(
                        ByteBufAllocator.DEFAULT, api, call.version(), 0, call.clientId(), request);
        var exchange =
                new GatewaySession.Exchange<>(
                        frame,
                        call::tryReserve,
                        api == KafkaApi.FETCH ? call::leaseFetchMemory : null,
                        (bytes, release) -> {
                            var response = newResponse.get();
                            KafkaFrameCodec.decodeResponse(bytes, api, call.version(), response);
                            return new Reply<>(response, release);
                        });
        return session(call).send(nodeId, exchange);
    }

    private GatewaySession session(KafkaCall call) {
        return call.connectionAttribute(
                GatewaySession.class,
                () -> service.openSession(call.caller(), call.eventLoop(), ContextField::greeting));
    }

    /// Responds with the merged replies once all have arrived. If one fails, disconnects the client
    /// so that it retries.
    void respond(List<CompletableFuture<Reply<R>>> replies, Merger<R> merger, KafkaCall call) {
        var _ =
                CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                        .thenRun(
                                () ->
                                        respondWith(
                                                replies.stream()
                                                        .map(CompletableFuture::join)
                                                        .toList(),
                                                merger,
                                                call))
                        .exceptionally(
                                failure -> {
                                    call.disconnect("a relayed request failed: " + failure);
                                    return null;
                                });
    }

    void respondWith(List<Reply<R>> replies, Merger<R> merger, KafkaCall call) {
        var response =
                merger.merge(newResponse.get(), replies.stream().map(Reply::response).toList());
        call.respond(response, () -> replies.forEach(reply -> reply.release.run()));
    }
}
