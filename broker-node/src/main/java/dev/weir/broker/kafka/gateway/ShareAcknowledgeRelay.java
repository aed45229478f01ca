// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.Relay.Reply;

import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Takes the `ShareAcknowledge` requests of one client connection to the node that has the client's
/// share session.
///
/// The session is on the node from which the client fetches. Some clients acknowledge on a second
/// connection, which a load balancer can give to another node. A request therefore goes to the node
/// that served the previous one, initially this node. If the session is not there, the request goes
/// to all other nodes. It has no effect on a node without the session.
///
/// Not thread-safe: used only on the connection's event loop.
final class ShareAcknowledgeRelay implements AutoCloseable {

    /// Exceeds the 15 s for which a session tries to reach its coordinator.
    private static final int TIMEOUT_MS = 20_000;

    private final Relay<ShareAcknowledgeRequestData, ShareAcknowledgeResponseData> relay;
    private final List<CompletableFuture<Reply<ShareAcknowledgeResponseData>>> attempts =
            new ArrayList<>();
    private int sessionNodeId;

    ShareAcknowledgeRelay(Relay<ShareAcknowledgeRequestData, ShareAcknowledgeResponseData> relay) {
        this.relay = relay;
        sessionNodeId = relay.service().nodeId();
    }

    /// Responds to a request. Closes the connection if a node that may have the session does not
    /// respond, because the outcome is then unknown.
    void acknowledge(ShareAcknowledgeRequestData request, KafkaCall call) {
        var result = new CompletableFuture<ShareAcknowledgeResponseData>();
        var timeout =
                call.eventLoop()
                        .schedule(() -> result.cancel(false), TIMEOUT_MS, TimeUnit.MILLISECONDS);
        var _ =
                send(sessionNodeId, request, call)
                        .thenCompose(
                                response ->
                                        lacksSession(response)
                                                ? search(request, call, response)
                                                : CompletableFuture.completedFuture(response))
                        .handle(
                                (response, failure) ->
                                        failure == null
                                                ? result.complete(response)
                                                : result.completeExceptionally(failure));
        var _ =
                result.whenComplete(
                        (response, failure) -> {
                            timeout.cancel(false);
                            cancelAttempts();
                            if (failure == null) {
                                call.respond(response);
                            } else {
                                call.disconnect("a relayed acknowledgement failed: " + failure);
                            }
                        });
    }

    /// Returns the response of the first other node that has the session, or else `refusal`.
    private CompletableFuture<ShareAcknowledgeResponseData> search(
            ShareAcknowledgeRequestData request,
            KafkaCall call,
            ShareAcknowledgeResponseData refusal) {
        var found = new CompletableFuture<ShareAcknowledgeResponseData>();
        var replies = new ArrayList<CompletableFuture<Void>>();
        var others =
                relay.service().unfencedNodeIds().stream()
                        .filter(id -> id != sessionNodeId)
                        .toList();
        for (int nodeId : others) {
            replies.add(
                    send(nodeId, request, call)
                            .thenAccept(
                                    response -> {
                                        if (!lacksSession(response)) {
                                            sessionNodeId = nodeId;
                                            found.complete(response);
                                        }
                                    }));
        }
        var _ =
                CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                        .handle(
                                (_, failure) ->
                                        failure == null
                                                ? found.complete(refusal)
                                                : found.completeExceptionally(failure));
        return found;
    }

    private CompletableFuture<ShareAcknowledgeResponseData> send(
            int nodeId, ShareAcknowledgeRequestData request, KafkaCall call) {
        var attempt = relay.send(nodeId, request, call);
        attempts.add(attempt);
        return attempt.thenApply(
                reply -> {
                    reply.release().run();
                    return reply.response();
                });
    }

    /// A session with another epoch may be left over from a connection that the client has lost.
    private static boolean lacksSession(ShareAcknowledgeResponseData response) {
        return response.errorCode() == Errors.SHARE_SESSION_NOT_FOUND.code()
                || response.errorCode() == Errors.INVALID_SHARE_SESSION_EPOCH.code();
    }

    private void cancelAttempts() {
        var cancelled = List.copyOf(attempts);
        attempts.clear();
        cancelled.forEach(attempt -> attempt.cancel(false));
    }

    @Override
    public void close() {
        cancelAttempts();
    }
}
