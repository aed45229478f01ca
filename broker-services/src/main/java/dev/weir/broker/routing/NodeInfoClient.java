// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.security.RequestContext;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Sends requests to other nodes.
///
/// Thread-safe; never blocks.
public final class NodeInfoClient {

    private static final long TIMEOUT_MS = 2_000;

    private final ForwardingResources forwarding;

    public NodeInfoClient(ForwardingResources forwarding) {
        this.forwarding = forwarding;
    }

    /// Returns the context in which this node acts for itself.
    public RequestContext self() {
        return RequestContext.ofNode(forwarding.nodeId());
    }

    /// Sends a request to one node.
    ///
    /// @param mapper converts the response
    /// @return empty if the call fails or the node does not respond within two seconds
    public <Q, A> CompletableFuture<Optional<A>> query(
            int nodeId, RequestContext caller, RemoteQuery<Q> remoteQuery, Function<Q, A> mapper) {
        var observer = new ResponseObserver<Q, A>(mapper, new CompletableFuture<>());
        var channel = forwarding.peers().channelTo(nodeId);
        if (channel.isEmpty()) {
            observer.result.complete(Optional.empty());
        } else {
            var node =
                    ClientInterceptors.intercept(
                            channel.get(),
                            ContextHeader.interceptor(caller),
                            new TimeoutInterceptor());
            // Use the root context, so that cancellation of the current thread's call does not
            // cancel this one.
            Context.ROOT.run(() -> remoteQuery.send(node, observer));
        }
        return observer.result;
    }

    private static final class TimeoutInterceptor implements ClientInterceptor {

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(
                    method, options.withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS));
        }
    }

    private record ResponseObserver<Q, A>(
            Function<Q, A> mapper, CompletableFuture<Optional<A>> result)
            implements StreamObserver<Q> {

        @Override
        public void onNext(Q response) {
            result.complete(Optional.of(mapper.apply(response)));
        }

        @Override
        public void onError(Throwable failure) {
            result.complete(Optional.empty());
        }

        @Override
        public void onCompleted() {
            // onNext has already handled the response.
        }
    }
}
