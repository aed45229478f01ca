// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.CreateUserRequest;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// Tests that a client without credentials cannot block the other users of an ingress that has the
/// configuration in `packaging/proxies`. Each test starts a node that has seen no login yet.
@Tag("proxies")
class SharedIngressIT {

    private static final String PASSWORD = "a long enough password";
    private static final String ATTACKER = "127.0.6.6";
    private static final String NEIGHBOR = "127.0.2.1";
    private static final List<String> USERS = List.of("alice", "bob", "carol");

    /// Allows 256 connections without a login, as a heap of 256 MiB does.
    private static final Map<String, String> SETTINGS = Map.of("max.connections", "1024");

    @TempDir private Path directory;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final AtomicInteger refusedGuesses = new AtomicInteger();
    private Path trust;
    private TestCluster cluster;
    private ReverseProxy proxy;

    private void start(ReverseProxy.Kind kind) throws IOException {
        var authority = new TestCertificates();
        trust = authority.trustOnly(directory.resolve("trust"));
        cluster =
                TestCluster.builder(directory)
                        .nodes(1)
                        .tls(authority)
                        .settings(_ -> SETTINGS)
                        .start();
        var addresses = Collections.nCopies(3, cluster.member(1).address());
        proxy = new ReverseProxy(kind, directory, addresses, authority);
        for (var user : USERS) {
            var request = CreateUserRequest.newBuilder().setName(user).setPassword(PASSWORD);
            var _ =
                    SecurityServiceGrpc.newBlockingStub(cluster.channel(1))
                            .createUser(request.build());
        }
        var probe = connect(NEIGHBOR);
        await("the proxy")
                .until(() -> whoAmI(probe, new Metadata()) == Status.Code.UNAUTHENTICATED);
    }

    @AfterEach
    void stop() {
        try (var _ = cluster;
                var _ = proxy) {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    @ParameterizedTest
    @EnumSource(ReverseProxy.Kind.class)
    void floodOfWrongPasswordsDisplacesNoOtherLogin(ReverseProxy.Kind kind) throws Exception {
        start(kind);
        for (int i = 0; i < 6; i++) {
            var attacker = connect(ATTACKER);
            for (int call = 0; call < 100; call++) {
                guess(attacker);
            }
        }
        await("the flood").until(() -> refusedGuesses.get() > 520);

        for (var user : USERS) {
            var neighbor = connect(NEIGHBOR);
            await("the login of " + user)
                    .until(() -> whoAmI(neighbor, basic(user, PASSWORD)) == Status.Code.OK);
        }

        assertThat(cluster.member(1).node().scrapeMetrics().lines())
                .filteredOn(line -> line.matches(".*\"(handshake|unauthenticated)_limit\".*"))
                .isNotEmpty()
                .allMatch(line -> line.endsWith(" 0.0"));
    }

    @ParameterizedTest
    @EnumSource(ReverseProxy.Kind.class)
    void oversizedHeadersFailOnlyTheirOwnCall(ReverseProxy.Kind kind) throws Exception {
        start(kind);
        var neighbor = connect(NEIGHBOR);
        assertThat(whoAmI(neighbor, basic("alice", PASSWORD))).isEqualTo(Status.Code.OK);
        var result = new CompletableFuture<Status>();
        // gRPC would not send a unary call before its end.
        var streaming =
                SecurityServiceGrpc.getWhoAmIMethod().toBuilder()
                        .setType(MethodDescriptor.MethodType.CLIENT_STREAMING)
                        .build();
        var open = startCall(neighbor, streaming, basic("alice", PASSWORD), result::complete);
        open.sendMessage(WhoAmIRequest.getDefaultInstance());

        var attacker = connect(ATTACKER);
        var oversized = new Metadata();
        for (int i = 0; i < 4; i++) {
            oversized.put(
                    Metadata.Key.of("padding-" + i, Metadata.ASCII_STRING_MARSHALLER),
                    "X".repeat(3_000));
        }
        for (int i = 0; i < 10; i++) {
            assertThat(whoAmI(attacker, oversized)).isNotEqualTo(Status.Code.UNAUTHENTICATED);
        }

        assertThat(whoAmI(neighbor, basic("bob", PASSWORD))).isEqualTo(Status.Code.OK);
        open.halfClose();
        assertThat(result.get().getCode()).isEqualTo(Status.Code.OK);
    }

    private static Status.Code whoAmI(ManagedChannel channel, Metadata headers) {
        try {
            var _ =
                    SecurityServiceGrpc.newBlockingStub(channel)
                            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                            .withDeadlineAfter(1, TimeUnit.MINUTES)
                            .whoAmI(WhoAmIRequest.getDefaultInstance());
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    /// Repeats a large call with a wrong password until the channel is shut down.
    private void guess(ManagedChannel channel) {
        if (channel.isShutdown()) {
            return;
        }
        Consumer<Status> repeat =
                status -> {
                    // Calls that the proxy refuses only cost CPU time.
                    int delayMs =
                            String.valueOf(status.getDescription()).contains("429") ? 10_000 : 500;
                    refusedGuesses.incrementAndGet();
                    CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS)
                            .execute(() -> guess(channel));
                };
        var credentials = basic(UUID.randomUUID().toString(), "wrong");
        var call =
                startCall(channel, SecurityServiceGrpc.getCreateUserMethod(), credentials, repeat);
        call.sendMessage(CreateUserRequest.newBuilder().setName("a".repeat(2_000)).build());
        call.halfClose();
    }

    private static <Q, A> ClientCall<Q, A> startCall(
            ManagedChannel channel,
            MethodDescriptor<Q, A> method,
            Metadata headers,
            Consumer<Status> onClosed) {
        var call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        onClosed.accept(status);
                    }
                },
                headers);
        call.request(1);
        return call;
    }

    private static Metadata basic(String user, String password) {
        var pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        var headers = new Metadata();
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "Basic " + Base64.getEncoder().encodeToString(pair));
        return headers;
    }

    private ManagedChannel connect(String source) throws IOException {
        var tls = TlsChannelCredentials.newBuilder().trustManager(trust.resolve("ca.crt").toFile());
        var picker =
                new NettyChannelBuilder.LocalSocketPicker() {
                    @Override
                    public SocketAddress createSocketAddress(
                            SocketAddress remote, Attributes attributes) {
                        return new InetSocketAddress(source, 0);
                    }
                };
        channels.add(
                NettyChannelBuilder.forAddress("127.0.0.1", proxy.ingressPort(), tls.build())
                        .localSocketPicker(picker)
                        .directExecutor()
                        .build());
        return channels.getLast();
    }
}
