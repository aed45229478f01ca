// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.clock.ClockMonitor;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/// Requests server information from other nodes. Also polls all of them once a minute, so that
/// [ClockMonitor] can detect clock skew.
///
/// Thread-safe; never blocks.
public final class NodeInfoClient {

    private static final long TIMEOUT_MS = 2_000;

    private static final long INITIAL_DELAY_MS = 5_000;
    private static final long PERIOD_MS = 60_000;

    private final ForwardingResources forwarding;
    private final Supplier<ClusterImage> image;
    private final ClockMonitor clock;

    public NodeInfoClient(
            ForwardingResources forwarding, Supplier<ClusterImage> image, ClockMonitor clock) {
        this.forwarding = forwarding;
        this.image = image;
        this.clock = clock;
    }

    /// A node's server information and the time at which it was taken.
    ///
    /// @param atMs the estimated time of the response's creation, on this node's monotonic clock
    public record NodeResponse(GetServerInfoResponse info, long atMs) {}

    /// Starts the periodic clock comparison, which runs until the timers are closed.
    public void start() {
        var _ = forwarding.timers().schedule(INITIAL_DELAY_MS, this::compareClocks);
    }

    /// Returns the context in which this node acts for itself.
    public RequestContext self() {
        return RequestContext.ofNode(forwarding.nodeId());
    }

    private void compareClocks() {
        var _ = forwarding.timers().schedule(PERIOD_MS, this::compareClocks);
        var _ = query(self());
    }

    /// Requests server information from all other unfenced nodes.
    ///
    /// @return the responses by node id, omitting nodes that did not respond in time
    public CompletableFuture<Map<Integer, NodeResponse>> query(RequestContext caller) {
        var pending = new TreeMap<Integer, CompletableFuture<Optional<NodeResponse>>>();
        for (var broker : image.get().brokers().all()) {
            if (!broker.isFenced() && broker.nodeId() != forwarding.nodeId()) {
                pending.put(broker.nodeId(), query(broker, caller));
            }
        }
        return CompletableFuture.allOf(pending.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            var responses = new TreeMap<Integer, NodeResponse>();
                            pending.forEach(
                                    (nodeId, response) ->
                                            response.join()
                                                    .ifPresent(a -> responses.put(nodeId, a)));
                            return responses;
                        });
    }

    private CompletableFuture<Optional<NodeResponse>> query(
            BrokerState broker, RequestContext caller) {
        var sentMs = StreamTimer.nowMs();
        return query(
                broker.nodeId(),
                caller,
                (node, response) ->
                        MetadataServiceGrpc.newStub(node)
                                .getServerInfo(GetServerInfoRequest.getDefaultInstance(), response),
                (GetServerInfoResponse info) -> {
                    // The peer read its clock between the request and the response; assume the
                    // midpoint.
                    long atMs = (sentMs + StreamTimer.nowMs()) / 2;
                    clock.onPeerTime(broker.nodeId(), info.getTimeMs(), atMs);
                    return new NodeResponse(info, atMs);
                });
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
