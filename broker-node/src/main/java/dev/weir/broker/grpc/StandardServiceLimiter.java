// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.Message;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import io.grpc.BindableService;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;

import java.io.IOException;
import java.io.InputStream;

/// Limits the request size and the number of open streams for gRPC's standard health or reflection
/// service. A valid request contains only a name, such as a service name, so [#MAX_REQUEST_BYTES]
/// is enough. The size limit applies both before and after decompression.
///
/// Thread-safe.
final class StandardServiceLimiter {

    static final int MAX_REQUEST_BYTES = 1 << 10;

    private static final Status INVALID_REQUEST =
            Status.RESOURCE_EXHAUSTED.withDescription(
                    "the request is malformed or larger than " + MAX_REQUEST_BYTES + " bytes");

    @GuardedBy("this")
    private final FairShare streams;

    private StandardServiceLimiter(int maxStreams) {
        this.streams = new FairShare(maxStreams);
    }

    /// Returns the service with limits. Its server also needs [WireSizeTracers] and a
    /// [CallerInterceptor].
    ///
    /// @param maxStreams the number of open streaming calls that all callers share
    static ServerServiceDefinition wrap(BindableService service, int maxStreams) {
        var limiter = new StandardServiceLimiter(maxStreams);
        var original = service.bindService();
        var methods = original.getMethods().stream().map(each -> limiter.limit(each)).toList();
        var descriptor =
                ServiceDescriptor.newBuilder(original.getServiceDescriptor().getName())
                        .setSchemaDescriptor(original.getServiceDescriptor().getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        var wrapped = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(wrapped::addMethod);
        return wrapped.build();
    }

    private <Q, A> ServerMethodDefinition<Q, A> limit(ServerMethodDefinition<Q, A> method) {
        var limited = new LimitedMethod<>(method);
        var descriptor = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                descriptor.toBuilder(limited, descriptor.getResponseMarshaller()).build(), limited);
    }

    private synchronized boolean tryOpenStream(ResourceOwner owner) {
        boolean isAdmitted = streams.admits(owner, 1);
        if (isAdmitted) {
            streams.add(owner, 1);
        }
        return isAdmitted;
    }

    private synchronized void closeStream(ResourceOwner owner) {
        streams.add(owner, -1);
    }

    /// Ends a call of a standard service as soon as too many bytes of a request have arrived.
    static final class WireSizeTracers extends ServerStreamTracer.Factory {
        private static final ServerStreamTracer UNLIMITED = new ServerStreamTracer() {};

        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return method.startsWith("grpc.") ? new WireSizeTracer() : UNLIMITED;
        }
    }

    private static final class WireSizeTracer extends ServerStreamTracer {
        private long receivedBytes;

        /// gRPC ends the call with the exception's status, as it does for its own size limit.
        @Override
        public void inboundWireSize(long bytes) {
            receivedBytes += bytes;
            if (receivedBytes > MAX_REQUEST_BYTES) {
                throw INVALID_REQUEST.asRuntimeException();
            }
        }

        @Override
        public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
            receivedBytes = 0;
        }
    }

    private final class LimitedMethod<Q, A>
            implements MethodDescriptor.Marshaller<Q>, ServerCallHandler<Q, A> {

        private final MethodDescriptor.Marshaller<Q> marshaller;
        private final ServerCallHandler<Q, A> handler;

        /// An empty message that replaces an invalid one. gRPC would log an exception of the
        /// marshaller with its stack trace.
        private final Q invalidMarker;

        @SuppressWarnings("unchecked") // A message's builder builds the same type.
        LimitedMethod(ServerMethodDefinition<Q, A> method) {
            this.marshaller = method.getMethodDescriptor().getRequestMarshaller();
            this.handler = method.getServerCallHandler();
            var empty = (Message) marshaller.parse(InputStream.nullInputStream());
            this.invalidMarker = (Q) empty.newBuilderForType().build();
        }

        @Override
        public InputStream stream(Q request) {
            return marshaller.stream(request);
        }

        @Override
        @SuppressWarnings("unchecked") // The parser belongs to this method's request type.
        public Q parse(InputStream stream) {
            try {
                var bytes = stream.readNBytes(MAX_REQUEST_BYTES + 1);
                return bytes.length > MAX_REQUEST_BYTES
                        ? invalidMarker
                        : (Q) ((Message) invalidMarker).getParserForType().parseFrom(bytes);
            } catch (IOException _) {
                return invalidMarker;
            }
        }

        @Override
        public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
            if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
                return new LimitedListener<>(
                        call, handler.startCall(call, headers), invalidMarker, () -> {});
            }
            var owner = CallerInterceptor.caller().owner();
            if (!tryOpenStream(owner)) {
                return CallerInterceptor.reject(
                        call,
                        ApiError.of(
                                ErrorReason.NODE_OVERLOADED,
                                "too many streams of this service are open; close some"));
            }
            return new LimitedListener<>(
                    call,
                    handler.startCall(call, headers),
                    invalidMarker,
                    () -> closeStream(owner));
        }
    }

    private static final class LimitedListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final Q invalidMarker;
        private final Runnable onEnded;
        private boolean isRejected;

        LimitedListener(
                ServerCall<Q, ?> call,
                ServerCall.Listener<Q> service,
                Q invalidMarker,
                Runnable onEnded) {
            super(service);
            this.call = call;
            this.invalidMarker = invalidMarker;
            this.onEnded = onEnded;
        }

        @Override
        protected ServerCall.Listener<Q> delegate() {
            return isRejected ? new ServerCall.Listener<>() {} : super.delegate();
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // The marker is equal to any empty request.
        public void onMessage(Q request) {
            if (request != invalidMarker) {
                super.onMessage(request);
            } else if (!isRejected) {
                isRejected = true;
                try {
                    call.close(INVALID_REQUEST, new Metadata());
                } catch (IllegalStateException _) {
                    // The handler has already ended the call because of an earlier message.
                }
            }
        }

        @Override
        public void onCancel() {
            onEnded.run();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            onEnded.run();
            super.onComplete();
        }
    }
}
