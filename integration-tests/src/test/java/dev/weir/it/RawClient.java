// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.broker.foundation.security.tls.TlsPeer;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.testkit.Await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/// A low-level test client that opens TLS connections to one node with one user's certificate.
/// Unlike a client library, it neither retries nor limits its requests. Every instance connects
/// from 127.0.0.1, so the node cannot tell users apart by their addresses.
///
/// Thread-safe.
final class RawClient implements AutoCloseable {

    /// Small buffers keep unread responses in the node, and show when the node stops reading.
    private static final int BUFFER_BYTES = 64 << 10;

    /// The tests' JVM has no optimizing compiler, without which AES-GCM is very slow.
    private static final String CIPHER_SUITE = "TLS_CHACHA20_POLY1305_SHA256";

    private final int port;
    private final SslContext grpcTls;
    private final TlsPeer tls;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();
    private @Nullable ManagedChannel sharedChannel;
    private volatile boolean isClosed;

    /// A TLS socket that another thread can close while a write is blocked.
    final class Connection implements AutoCloseable {
        private final Socket plain = new Socket();
        private final SSLSocket socket;

        private Connection(String... applicationProtocols) throws IOException {
            plain.setReceiveBufferSize(BUFFER_BYTES);
            plain.setSendBufferSize(BUFFER_BYTES);
            plain.setTcpNoDelay(true);
            plain.setSoTimeout(Math.toIntExact(Await.TIMEOUT.toMillis()));
            plain.connect(new InetSocketAddress("127.0.0.1", port));
            socket = tls.over(plain, applicationProtocols);
            socket.setEnabledCipherSuites(new String[] {CIPHER_SUITE});
        }

        Socket socket() {
            return socket;
        }

        RawKafkaClient kafka() throws IOException {
            return new RawKafkaClient(socket);
        }

        @Override
        public void close() {
            connections.remove(this);
            try {
                plain.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /// An open gRPC call.
    ///
    /// @param responses completes with the expected number of responses, or fails with the call
    record Call<A>(ClientCall<?, A> call, CompletableFuture<List<A>> responses)
            implements AutoCloseable {

        List<A> await() {
            return responses.orTimeout(Await.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
        }

        @Override
        public void close() {
            call.cancel("the test has ended the call", null);
        }
    }

    RawClient(ClusterNodeProcess node, Path profile) {
        port = node.port();
        grpcTls = grpcTls(profile);
        tls = new TlsPeer(profile);
    }

    private static SslContext grpcTls(Path profile) {
        var context = GrpcSslContexts.forClient().trustManager(profile.resolve("ca.crt").toFile());
        if (Files.exists(profile.resolve("tls.crt"))) {
            context.keyManager(
                    profile.resolve("tls.crt").toFile(), profile.resolve("tls.key").toFile());
        }
        try {
            return context.ciphers(List.of(CIPHER_SUITE)).build();
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Connects. The first read or write performs the handshake.
    Connection connect(String... applicationProtocols) throws IOException {
        var connection = new Connection(applicationProtocols);
        connections.add(connection);
        if (isClosed) {
            connection.close();
        }
        return connection;
    }

    /// Returns the same channel for every call.
    synchronized ManagedChannel channel() {
        if (sharedChannel == null) {
            sharedChannel = newChannel();
        }
        return sharedChannel;
    }

    ManagedChannel newChannel() {
        var channel =
                NettyChannelBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                        .sslContext(grpcTls)
                        .flowControlWindow(BUFFER_BYTES)
                        .maxInboundMessageSize(Integer.MAX_VALUE)
                        .directExecutor()
                        .disableRetry()
                        .build();
        channels.add(channel);
        if (isClosed) {
            channel.shutdownNow();
        }
        return channel;
    }

    /// Like the other `call`, with default options.
    <Q, A> Call<A> call(MethodDescriptor<Q, A> method, List<Q> requests, int responseCount) {
        return call(method, CallOptions.DEFAULT, requests, responseCount);
    }

    /// Sends requests on the shared channel, and reads no more than `responseCount` responses.
    <Q, A> Call<A> call(
            MethodDescriptor<Q, A> method,
            CallOptions options,
            List<Q> requests,
            int responseCount) {
        var responses = new CompletableFuture<List<A>>();
        var call = channel().newCall(method, options);
        call.start(
                new ClientCall.Listener<>() {
                    private final List<A> received = new ArrayList<>();

                    @Override
                    public void onMessage(A response) {
                        received.add(response);
                        if (received.size() == responseCount) {
                            responses.complete(received);
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        responses.completeExceptionally(status.asRuntimeException(trailers));
                    }
                },
                new Metadata());
        if (responseCount > 0) {
            call.request(responseCount);
        }
        requests.forEach(call::sendMessage);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
        return new Call<>(call, responses);
    }

    /// Sends one request, and returns its first response.
    ///
    /// @throws java.util.concurrent.CompletionException if the call fails
    <Q, A> A callOnce(MethodDescriptor<Q, A> method, Q request) {
        try (var call = call(method, List.of(request), 1)) {
            return call.await().getFirst();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        connections.forEach(Connection::close);
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
