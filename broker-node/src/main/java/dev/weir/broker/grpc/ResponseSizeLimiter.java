// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.protobuf.MessageLite;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.RequestContext;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A gRPC interceptor that limits the memory held by large responses until they are sent. It fails
/// a call with `NODE_OVERLOADED` if its response does not fit. The calls that transfer records are
/// exempt, because their handlers account for their own memory; that of `Encode` does not.
///
/// A response is rejected only after the handler has run, so a change that the request asked for
/// may already have been applied.
///
/// Thread-safe.
public record ResponseSizeLimiter(ResponseMemoryLimiter memory) implements ServerInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(ResponseSizeLimiter.class);

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var method = call.getMethodDescriptor();
        var encode = ProduceServiceGrpc.getEncodeMethod().getFullMethodName();
        boolean hasRecords =
                ProduceServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                        || FetchServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                        || DeliveryStreams.contains(method);
        if (hasRecords && !method.getFullMethodName().equals(encode)) {
            return next.startCall(call, headers);
        }
        var counted = new CountedCall<>(call, memory, CallerInterceptor.caller());
        return new SimpleForwardingServerCallListener<>(next.startCall(counted, headers)) {
            @Override
            public void onReady() {
                counted.releaseIfSent();
                super.onReady();
            }

            @Override
            public void onCancel() {
                counted.end();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                counted.end();
                if (counted.isRejected) {
                    // The service did not close the call, so it has yet to clean up.
                    super.onCancel();
                } else {
                    super.onComplete();
                }
            }
        };
    }

    private static final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        private final ResponseMemoryLimiter memory;
        private final RequestContext caller;
        private final Queue<ResponseMemoryLimiter.Lease> unsent = new ConcurrentLinkedQueue<>();
        private volatile boolean isRejected;
        private volatile boolean isEnded;

        CountedCall(ServerCall<Q, A> call, ResponseMemoryLimiter memory, RequestContext caller) {
            super(call);
            this.caller = caller;
            this.memory = memory;
        }

        @Override
        public void sendMessage(A response) {
            if (isRejected) {
                return;
            }
            int bytes = response instanceof MessageLite message ? message.getSerializedSize() : 0;
            if (bytes <= ResponseMemoryLimiter.MAX_UNCOUNTED_BYTES) {
                super.sendMessage(response);
                return;
            }
            var lease = memory.lease(caller.owner());
            if (!lease.trySet(bytes)) {
                reject(bytes);
                return;
            }
            try {
                super.sendMessage(response);
            } finally {
                lease.onSerialized(this::closeConnection);
                unsent.add(lease);
                releaseIfSent();
            }
        }

        private void reject(int responseBytes) {
            isRejected = true;
            var failure =
                    ApiErrorMapper.toException(OverloadErrors.ofResponses(memory, responseBytes));
            super.close(
                    failure.getStatus(),
                    Objects.requireNonNullElseGet(failure.getTrailers(), Metadata::new));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!isRejected) {
                super.close(status, trailers);
            }
        }

        /// Closes the whole connection, because a server cannot reset a call that it has already
        /// closed.
        private void closeConnection() {
            var channel = getAttributes().get(ProtocolDetector.CHANNEL);
            if (channel != null) {
                LOG.atWarn()
                        .addKeyValue("client", ClientAddress.of(channel))
                        .addKeyValue("request", getMethodDescriptor().getFullMethodName())
                        .log(
                                "Closing the connection of a client that does not read its"
                                        + " response: other clients need the memory");
                // Bypass the pipeline, because the HTTP/2 handler's close waits for open streams.
                channel.eventLoop().execute(() -> channel.unsafe().close(channel.voidPromise()));
            }
        }

        void end() {
            isEnded = true;
            releaseIfSent();
        }

        void releaseIfSent() {
            // gRPC sends no onReady for a unary call, so only its end shows that the response was
            // sent.
            if (isEnded
                    || (!getMethodDescriptor().getType().serverSendsOneMessage() && isReady())) {
                for (var lease = unsent.poll(); lease != null; lease = unsent.poll()) {
                    lease.close();
                }
            }
        }
    }
}
