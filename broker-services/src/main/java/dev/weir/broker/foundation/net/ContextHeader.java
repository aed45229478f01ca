// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.api.internal.v1.CallerContext;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.time.Clock;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;

/// The gRPC header that carries the original caller's identity and deadline ([RequestContext]) when
/// a request is forwarded to another node, or to this node's in-process gRPC server.
///
/// The header is not signed, so a client could forge it. It must be read only on connections that
/// clients cannot open.
public final class ContextHeader {

    /// The gRPC header. Its value is a `weir.internal.v1.CallerContext`.
    public static final Metadata.Key<byte[]> KEY =
            Metadata.Key.of("weir-context-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /// Bounds the timeout so that adding it to the clock cannot overflow.
    private static final long MAX_TIMEOUT_MS = Long.MAX_VALUE / 4;

    private ContextHeader() {}

    /// Returns an interceptor that adds the header for `caller` to every call.
    public static ClientInterceptor interceptor(RequestContext caller) {
        return new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                return new ForwardingClientCall.SimpleForwardingClientCall<>(
                        next.newCall(method, options)) {
                    @Override
                    public void start(Listener<R> listener, Metadata headers) {
                        headers.put(KEY, encode(caller, Clock.SYSTEM.monotonicMs()));
                        super.start(listener, headers);
                    }
                };
            }
        };
    }

    /// Returns the header's value. The deadline is sent as the time that remains at `nowMs`,
    /// because monotonic clocks differ between nodes.
    public static byte[] encode(RequestContext caller, long nowMs) {
        var message =
                CallerContext.newBuilder()
                        .setProtocol(caller.protocol())
                        .setClientId(caller.owner().clientId());
        switch (caller.principal()) {
            case Principal.User(var name) -> message.setUser(name);
            case Principal.SuperUser(var name) -> message.setSuperUser(name);
            case Principal.Node(int nodeId) -> message.setNodeId(nodeId);
        }
        var ip = caller.address().getAddress();
        if (ip != null) {
            message.setAddress(ByteString.copyFrom(ip.getAddress()));
            message.setPort(caller.address().getPort());
        }
        if (caller.deadlineMs() != RequestContext.NO_DEADLINE) {
            message.setTimeoutMs(Math.max(0, caller.deadlineMs() - nowMs));
        }
        return message.build().toByteArray();
    }

    /// Returns the context in a header's value.
    ///
    /// @param source the origin of the connection on which the header arrived
    /// @throws ApiException `INVALID_REQUEST` if the value is malformed or names no principal
    public static RequestContext decode(byte[] value, RequestContext.Source source, long nowMs) {
        try {
            var message = CallerContext.parseFrom(value);
            long deadlineMs =
                    message.hasTimeoutMs()
                            ? nowMs + Math.clamp(message.getTimeoutMs(), 0, MAX_TIMEOUT_MS)
                            : RequestContext.NO_DEADLINE;
            return new RequestContext(
                    principal(message),
                    message.getProtocol(),
                    address(message),
                    deadlineMs,
                    source,
                    message.getClientId());
        } catch (InvalidProtocolBufferException
                | UnknownHostException
                | IllegalArgumentException e) {
            throw new ApiException(
                    ApiError.badField(KEY.name(), "is malformed: " + e.getMessage()));
        }
    }

    private static Principal principal(CallerContext message) {
        return switch (message.getPrincipalCase()) {
            case USER -> new Principal.User(message.getUser());
            case SUPER_USER -> new Principal.SuperUser(message.getSuperUser());
            case NODE_ID -> new Principal.Node(message.getNodeId());
            case PRINCIPAL_NOT_SET -> throw new IllegalArgumentException("it names no principal");
        };
    }

    private static InetSocketAddress address(CallerContext message) throws UnknownHostException {
        return message.getAddress().isEmpty()
                ? RequestContext.NO_ADDRESS
                : new InetSocketAddress(
                        InetAddress.getByAddress(message.getAddress().toByteArray()),
                        message.getPort());
    }
}
