// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;

import dev.weir.api.v1.AppendRequest;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.client.net.SingleCopyMarshaller;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.jspecify.annotations.Nullable;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/// Limits the heap used by the parsed requests of one gRPC method. A message with too many parts
/// (fields and list elements) is rejected before it is parsed, and a large unary request is charged
/// to a memory budget until its call ends. Produce requests are charged by their own handler, to
/// another budget.
///
/// Thread-safe.
///
/// @param <Q> the request type, a protobuf message
/// @param <A> the response type
public final class ParsedRequestLimiter<Q, A>
        implements MethodDescriptor.Marshaller<Q>, ServerCallHandler<Q, A> {

    /// Unary requests up to this size are bounded by the queue that they wait in.
    private static final int MAX_UNCOUNTED_BYTES = 1024;

    /// The assumed ratio of a parsed unary request's heap size to its wire size.
    private static final int PARSED_FACTOR = 8;

    private final MethodDescriptor.Marshaller<Q> marshaller;
    private final ServerCallHandler<Q, A> handler;
    private final MemoryBudget budget;
    private final GrpcReceiveBudgets buffers;
    private final int maxParts;

    /// An empty message that replaces a rejected one. A marshaller cannot end a call with a clear
    /// error, so it passes this to the listener.
    private final Q rejectedMarker;

    /// Like [#rejectedMarker], for a message that exceeds the size limit when it is decompressed.
    private final Q oversizedMarker;

    @SuppressWarnings("unchecked") // A message's builder builds the same type.
    private ParsedRequestLimiter(
            ServerMethodDefinition<Q, A> method, MemoryBudget budget, GrpcReceiveBudgets buffers) {
        this.marshaller = method.getMethodDescriptor().getRequestMarshaller();
        this.handler = method.getServerCallHandler();
        this.budget = budget;
        this.buffers = buffers;
        this.maxParts = ParsedRequestLimits.maxParts(budget);
        var empty = (Message) marshaller.parse(InputStream.nullInputStream());
        this.rejectedMarker = (Q) empty.newBuilderForType().build();
        this.oversizedMarker = (Q) empty.newBuilderForType().build();
    }

    /// Returns a copy of `service` with a limiter on each method.
    ///
    /// @param budget is charged for unary requests, and determines the maximum number of parts
    /// @param buffers is charged for the bytes that have not been parsed yet
    public static ServerServiceDefinition wrap(
            ServerServiceDefinition service, MemoryBudget budget, GrpcReceiveBudgets buffers) {
        var methods =
                service.getMethods().stream().map(method -> wrap(method, budget, buffers)).toList();
        var descriptor =
                ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
                        .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        var wrapped = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(wrapped::addMethod);
        return wrapped.build();
    }

    private static <Q, A> ServerMethodDefinition<Q, A> wrap(
            ServerMethodDefinition<Q, A> method, MemoryBudget budget, GrpcReceiveBudgets buffers) {
        var limiter = new ParsedRequestLimiter<>(method, budget, buffers);
        var descriptor = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                descriptor.toBuilder(limiter, descriptor.getResponseMarshaller()).build(), limiter);
    }

    @Override
    public InputStream stream(Q request) {
        return marshaller.stream(request);
    }

    @Override
    public Q parse(InputStream stream) {
        try {
            // A compressed message has no known length.
            boolean hasLength = stream instanceof KnownLength;
            if (hasLength && stream.available() / 2 <= maxParts) {
                return marshaller.parse(stream);
            }
            var bytes = hasLength ? readExactly(stream) : stream.readAllBytes();
            var type = ((Message) rejectedMarker).getDescriptorForType();
            return countParts(CodedInputStream.newInstance(bytes), type, maxParts) > maxParts
                    ? rejectedMarker
                    : parse(bytes);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
                return oversizedMarker;
            }
            throw e;
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("Invalid protobuf byte sequence")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    private static byte[] readExactly(InputStream stream) throws IOException {
        var bytes = new byte[stream.available()];
        new DataInputStream(stream).readFully(bytes);
        return bytes;
    }

    @SuppressWarnings("unchecked") // Both parsers belong to this method's request type.
    private Q parse(byte[] bytes) throws IOException {
        return (Q)
                (marshaller instanceof SingleCopyMarshaller<?> aliasing
                        ? aliasing.parse(bytes)
                        : ((Message) rejectedMarker).getParserForType().parseFrom(bytes));
    }

    /// Counts the fields of a message and of those nested in it. No request type is recursive.
    /// Stops as soon as the count exceeds `maxParts`, because it runs on an event loop.
    static long countParts(CodedInputStream in, Descriptor type, long maxParts) throws IOException {
        long parts = 0;
        while (parts <= maxParts && !in.isAtEnd()) {
            int tag = in.readTag();
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean isDelimited =
                    WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            if (isDelimited && field != null && field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                parts += 1 + countParts(in, field.getMessageType(), maxParts - parts - 1);
                in.popLimit(outerLimit);
                continue;
            }
            int start = in.getTotalBytesRead();
            in.skipField(tag);
            boolean isList =
                    isDelimited
                            ? field != null && field.isPackable()
                            : WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP;
            parts += isList ? 1 + (in.getTotalBytesRead() - start) / 2 : 1;
        }
        return parts;
    }

    @Override
    public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
        var owner = CallerInterceptor.caller().owner();
        var received = buffers.forOwner(owner);
        if (!PartialRequestLimiter.tryAdmitCall(received.connections())) {
            return CallerInterceptor.reject(call, OverloadErrors.ofCalls());
        }
        var shared = new RejectableCall<>(call);
        var listener =
                new Listener(shared, budget.forOwner(owner), handler.startCall(shared, headers));
        PartialRequestLimiter.track(
                received,
                call.getMethodDescriptor().getType().clientSendsOneMessage(),
                listener::reject);
        return listener;
    }

    /// A call that the event loop can close while its handler responds on another thread. The first
    /// close decides the status.
    private static final class RejectableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        @GuardedBy("this")
        private boolean isClosed;

        RejectableCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!isClosed) {
                super.sendHeaders(headers);
            }
        }

        /// Fails on a closed call, so that the sender releases the message.
        @Override
        public synchronized void sendMessage(A message) {
            super.sendMessage(message);
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                super.close(status, trailers);
            }
        }
    }

    private final class Listener extends SimpleForwardingServerCallListener<Q> {

        private final ServerCall<Q, A> call;
        private final MemoryBudget share;
        private final @Nullable CallReceiveBuffer buffer = PartialRequestLimiter.currentBuffer();
        private long countedBytes;
        private boolean isRejected;

        Listener(ServerCall<Q, A> call, MemoryBudget share, ServerCall.Listener<Q> service) {
            super(service);
            this.share = share;
            this.call = call;
        }

        @Override
        protected ServerCall.Listener<Q> delegate() {
            return isRejected ? new ServerCall.Listener<>() {} : super.delegate();
        }

        @Override
        @SuppressWarnings(
                "ReferenceEquality") // The marker is equal to any empty request, so it is compared
        // by identity.
        public void onMessage(Q request) {
            if (isRejected) {
                return;
            }
            if (request == rejectedMarker) {
                reject(
                        ApiError.of(
                                        ErrorReason.MESSAGE_TOO_LARGE,
                                        "the request has more than %d fields and list elements; split it into several"
                                                .formatted(maxParts))
                                .with("limit", maxParts));
            } else if (request == oversizedMarker) {
                reject(Objects.requireNonNull(buffer).tooLargeAfterDecompression());
            } else if (tryCount((Message) request)) {
                super.onMessage(request);
            } else {
                reject(OverloadErrors.ofMemory(budget));
            }
        }

        private boolean tryCount(Message request) {
            if (!call.getMethodDescriptor().getType().clientSendsOneMessage()
                    || request instanceof AppendRequest
                    || request.getSerializedSize() <= MAX_UNCOUNTED_BYTES) {
                return true;
            }
            long bytes = (long) PARSED_FACTOR * request.getSerializedSize();
            boolean isAdmitted = share.tryAcquire(bytes);
            countedBytes += isAdmitted ? bytes : 0;
            return isAdmitted;
        }

        private void reject(ApiError error) {
            super.onCancel();
            isRejected = true;
            var failure = ApiErrorMapper.toException(error);
            call.close(
                    failure.getStatus(),
                    Objects.requireNonNullElseGet(failure.getTrailers(), Metadata::new));
            if (buffer != null) {
                buffer.resetIfBlocked();
            }
        }

        @Override
        public void onCancel() {
            release();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            release();
            super.onComplete();
        }

        private void release() {
            if (countedBytes > 0) {
                share.release(countedBytes);
                countedBytes = 0;
            }
        }
    }
}
