// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import com.google.protobuf.Empty;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/// Forwards gRPC calls to a node, but drops selected messages and fails their calls. A test can
/// thus lose exactly one request or response, which a real proxy does only by chance.
///
/// The messages of each method are numbered from 1, over all its calls and both directions. One
/// thread handles all calls.
final class FailingGrpcProxy implements AutoCloseable {

    /// Keeps the content of any message, as unknown fields.
    private static final MethodDescriptor.Marshaller<Empty> ANY_MESSAGE =
            ProtoUtils.marshaller(Empty.getDefaultInstance());

    private static final ExecutorService THREAD =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());

    private final Map<String, Integer> messagesByMethod = new HashMap<>();
    private final AtomicInteger failedCalls = new AtomicInteger();
    private final Channel node;
    private final Map<Integer, StatusException> failures;
    private final Server server;

    /// @param failures the numbers of the messages to drop, each with the status that the client
    ///   gets
    FailingGrpcProxy(Channel node, Map<Integer, StatusException> failures) throws IOException {
        this.node = node;
        this.failures = failures;
        this.server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                        .executor(THREAD)
                        .fallbackHandlerRegistry(new AllMethods())
                        .build()
                        .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    int failedCalls() {
        return failedCalls.get();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private final class AllMethods extends HandlerRegistry {
        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
            var method =
                    MethodDescriptor.newBuilder(ANY_MESSAGE, ANY_MESSAGE)
                            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                            .setFullMethodName(name)
                            .build();
            return ServerMethodDefinition.create(method, (call, _) -> new ForwardedCall(call));
        }
    }

    private final class ForwardedCall extends ServerCall.Listener<Empty> {
        private final ServerCall<Empty, Empty> client;
        private final ClientCall<Empty, Empty> upstream;
        private boolean isEnded;

        ForwardedCall(ServerCall<Empty, Empty> client) {
            this.client = client;
            upstream =
                    node.newCall(
                            client.getMethodDescriptor(), CallOptions.DEFAULT.withExecutor(THREAD));
            upstream.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(Empty response) {
                            forward(() -> client.sendMessage(response));
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            end(status, trailers);
                        }
                    },
                    new Metadata());
            upstream.request(Integer.MAX_VALUE);
            client.sendHeaders(new Metadata());
            client.request(Integer.MAX_VALUE);
        }

        @Override
        public void onMessage(Empty request) {
            forward(() -> upstream.sendMessage(request));
        }

        @Override
        public void onHalfClose() {
            if (!isEnded) {
                upstream.halfClose();
            }
        }

        private void forward(Runnable send) {
            if (isEnded) {
                return;
            }
            var method = client.getMethodDescriptor().getFullMethodName();
            var failure = failures.get(messagesByMethod.merge(method, 1, Integer::sum));
            if (failure == null) {
                send.run();
                return;
            }
            failedCalls.incrementAndGet();
            var trailers = new Metadata();
            if (failure.getTrailers() != null) {
                trailers.merge(failure.getTrailers());
            }
            end(failure.getStatus(), trailers);
        }

        /// gRPC cancels the upstream call with the context of the client's call.
        private void end(Status status, Metadata trailers) {
            if (!isEnded) {
                isEnded = true;
                client.close(status, trailers);
            }
        }
    }
}
