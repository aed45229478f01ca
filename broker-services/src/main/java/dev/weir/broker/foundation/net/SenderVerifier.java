// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.net.SocketAddress;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;

/// Checks that the sender's node id in a call on the internal listener matches the certificate of
/// the call's connection. A node therefore cannot register, send heartbeats or acknowledge records
/// as another node.
///
/// A gRPC interceptor checks the node id in the [ContextHeader], and RPC handlers check the node
/// ids in their messages with [#check]. A plaintext call, which only a listener in
/// `insecure.listeners` accepts, may claim to come from any node. Thread-safe.
public final class SenderVerifier implements ServerInterceptor {
    private static final Context.Key<IntFunction<Optional<Status>>> CHECK =
            Context.key("weir-sender-check");

    private final BiConsumer<@Nullable SocketAddress, String> onRefused;

    /// @param onRefused receives the peer and the reason of each refusal; must not block
    public SenderVerifier(BiConsumer<@Nullable SocketAddress, String> onRefused) {
        this.onRefused = onRefused;
    }

    /// Checks that the current call may speak for a node, and reports it otherwise.
    ///
    /// @return the status with which the call must fail, or empty if it may proceed
    public static Optional<Status> check(int claimedNodeId) {
        var check = CHECK.get();
        return check == null ? Optional.empty() : check.apply(claimedNodeId);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session == null) {
            return next.startCall(call, headers);
        }
        var peer = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        IntFunction<Optional<Status>> check =
                claimed -> compare(peer, CertificateIdentity.of(session), claimed);
        var refusal = nodeIn(headers).flatMap(check::apply);
        if (refusal.isPresent()) {
            call.close(refusal.get(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return Contexts.interceptCall(
                Context.current().withValue(CHECK, check), call, headers, next);
    }

    private Optional<Status> compare(
            @Nullable SocketAddress peer, Optional<Principal> certified, int claimed) {
        if (certified.equals(Optional.of(new Principal.Node(claimed)))) {
            return Optional.empty();
        }
        var reason =
                "the peer claims to be node %d, but its certificate identifies %s"
                        .formatted(claimed, certified.map(Principal::name).orElse("no node"));
        onRefused.accept(peer, reason);
        return Optional.of(Status.PERMISSION_DENIED.withDescription(reason));
    }

    private static Optional<Integer> nodeIn(Metadata headers) {
        var header = headers.get(ContextHeader.KEY);
        try {
            return header != null
                            && ContextHeader.decode(header, RequestContext.Source.OTHER_NODE, 0)
                                            .principal()
                                    instanceof Principal.Node(int nodeId)
                    ? Optional.of(nodeId)
                    : Optional.empty();
        } catch (ApiException _) {
            // The interceptor that uses the header rejects it.
            return Optional.empty();
        }
    }
}
