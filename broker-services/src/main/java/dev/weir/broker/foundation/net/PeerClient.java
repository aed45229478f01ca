// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.time.Clock;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Makes gRPC calls to the internal listeners of other nodes. Every call carries its caller's
/// [RequestContext] and ends at the caller's deadline. Calls are not retried.
///
/// Thread-safe; never blocks. Results arrive on event loops.
public final class PeerClient {

    private final PeerChannels channels;

    public PeerClient(PeerChannels channels) {
        this.channels = channels;
    }

    /// Makes a unary call.
    ///
    /// @param decoder converts the response to a plain value
    /// @return fails with an [ApiException] if the node rejects the request, or with a
    ///   [PeerUnavailableException] if it does not respond. Cancelling it cancels the call
    public <Q, R, A> CompletableFuture<A> call(
            int nodeId,
            RequestContext caller,
            MethodDescriptor<Q, R> method,
            Q request,
            Function<R, A> decoder) {
        var channel = channel(nodeId, caller).orElse(null);
        if (channel == null) {
            return CompletableFuture.failedFuture(
                    new PeerUnavailableException(nodeId, "it is not registered", false));
        }
        var observer = new UnaryObserver<>(nodeId, decoder);
        var call = channel.newCall(method, CallOptions.DEFAULT.withStreamTracerFactory(observer));
        ClientCalls.asyncUnaryCall(call, request, observer);
        var result = observer.result;
        var _ =
                result.whenComplete(
                        (_, _) -> {
                            if (result.isCancelled()) {
                                call.cancel("the response is no longer needed", null);
                            }
                        });
        return result;
    }

    /// Returns a channel for streaming calls, or empty if the node is not registered. Look it up
    /// for each call.
    public Optional<Channel> channel(int nodeId, RequestContext caller) {
        return channels.channelTo(nodeId).map(channel -> new CallerChannel(channel, caller));
    }

    /// Converts the failure of a call on a [#channel].
    ///
    /// @param isSent whether the node may have received the request
    /// @return an [ApiException] if the node rejected the call, otherwise a
    ///   [PeerUnavailableException]
    public static RuntimeException failure(int nodeId, Throwable failure, boolean isSent) {
        var status = StatusProto.fromThrowable(failure);
        return status != null && status.getDetailsCount() > 0
                ? new ApiException(ApiErrorMapper.toError(status))
                : new PeerUnavailableException(
                        nodeId, Status.fromThrowable(failure).getCode().name(), isSent);
    }

    /// Applies a caller's context and deadline to the calls of a channel.
    private static final class CallerChannel extends Channel {
        private final Channel delegate;
        private final long deadlineMs;

        CallerChannel(Channel channel, RequestContext caller) {
            delegate = ClientInterceptors.intercept(channel, ContextHeader.interceptor(caller));
            deadlineMs = caller.deadlineMs();
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            var bounded =
                    deadlineMs == RequestContext.NO_DEADLINE
                            ? options
                            : options.withDeadlineAfter(
                                    Math.max(1, deadlineMs - Clock.SYSTEM.monotonicMs()),
                                    TimeUnit.MILLISECONDS);
            // The current thread may be handling an unrelated call, whose cancellation must not
            // cancel this one.
            var previous = Context.ROOT.attach();
            try {
                return delegate.newCall(method, bounded);
            } finally {
                Context.ROOT.detach(previous);
            }
        }

        @Override
        public String authority() {
            return delegate.authority();
        }
    }

    /// Receives the result of a unary call, and notes whether the call was given to a connection.
    private static final class UnaryObserver<R, A> extends ClientStreamTracer.Factory
            implements StreamObserver<R> {
        private final CompletableFuture<A> result = new CompletableFuture<>();
        private final int nodeId;
        private final Function<R, A> decoder;
        private volatile boolean isSent;

        UnaryObserver(int nodeId, Function<R, A> decoder) {
            this.nodeId = nodeId;
            this.decoder = decoder;
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(
                ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundHeaders() {
                    isSent = true;
                }
            };
        }

        @Override
        public void onNext(R response) {
            try {
                result.complete(decoder.apply(response));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        }

        @Override
        public void onError(Throwable failure) {
            result.completeExceptionally(failure(nodeId, failure, isSent));
        }

        @Override
        public void onCompleted() {
            // onNext has already handled the response.
        }
    }
}
