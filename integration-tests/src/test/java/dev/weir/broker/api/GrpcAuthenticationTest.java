// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.AuthenticationFixture.PASSWORD;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.rpc.ErrorInfo;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.client.net.ClusterIdHeader;
import dev.weir.record.Compression;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.StatusProto;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/// Tests how a node authenticates gRPC calls by password, token or client certificate, and that
/// streams end when their credentials expire. The calls use the generated gRPC stubs directly.
@Tag("long")
class GrpcAuthenticationTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    @TempDir private static Path directory;
    private static AuthenticationFixture node;
    private static Channel anonymous;

    /// Collects the responses of a stream, and the reason for its end.
    private static final class Responses<T> implements StreamObserver<T> {
        private final BlockingQueue<T> messages = new LinkedBlockingQueue<>();
        private final CompletableFuture<String> end = new CompletableFuture<>();

        @Override
        public void onNext(T message) {
            messages.add(message);
        }

        @Override
        public void onError(Throwable failure) {
            end.complete(reason(failure));
        }

        @Override
        public void onCompleted() {
            end.complete("OK");
        }
    }

    @BeforeAll
    static void start() throws Exception {
        // Authentication must not depend on the detection of Kafka's protocol.
        node = AuthenticationFixture.startNode(directory, Map.of("kafka.protocol.enable", "false"));
        anonymous = node.channel(node.noCertificate());
        node.createUser("alice");
        node.createTopic("orders", 1);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void onlyHealthAnswersWithoutCredentials() {
        var headers = new AtomicReference<Metadata>();
        var health =
                HealthGrpc.newBlockingStub(anonymous)
                        .withInterceptors(
                                MetadataUtils.newCaptureMetadataInterceptor(
                                        headers, new AtomicReference<>()));
        assertThat(health.check(HealthCheckRequest.getDefaultInstance()).getStatus().name())
                .isEqualTo("SERVING");
        assertThat(headers.get().keys()).doesNotContain(ClusterIdHeader.KEY.name());

        assertThat(whoAmI(anonymous)).isEqualTo("UNAUTHENTICATED");
        assertThat(openStreams(anonymous))
                .allSatisfy(
                        end ->
                                assertThat(end)
                                        .succeedsWithin(TIMEOUT)
                                        .isEqualTo("UNAUTHENTICATED"));
        assertThat(node.metric("weir_authentication_failures_total", "no_credentials"))
                .isPositive();
    }

    @Test
    void forwardingAndClusterHeadersOfAClientAchieveNothing() {
        var headers = new Metadata();
        headers.put(ContextHeader.KEY, ContextHeader.encode(RequestContext.ofNode(1), 0));
        assertThat(whoAmI(with(anonymous, headers))).isEqualTo("UNAUTHENTICATED");
        assertThat(whoAmI(with(with(anonymous, headers), basic("alice", PASSWORD))))
                .isEqualTo("alice");

        headers.put(ClusterIdHeader.KEY, UUID.randomUUID().toString());
        assertThat(whoAmI(with(anonymous, headers))).isEqualTo("UNAUTHENTICATED");
    }

    @Test
    void headerTakesPrecedenceOverTheCertificateAndNeverFallsBackToIt() throws Exception {
        node.createUser("Böqüárd,=x");
        var carol = node.channel(node.certificate("carol", HOUR));

        assertThat(whoAmI(carol)).isEqualTo("carol");
        assertThat(whoAmI(with(carol, basic("Böqüárd,=x", PASSWORD)))).isEqualTo("Böqüárd,=x");
        assertThat(whoAmI(with(carol, "Bearer " + node.token("dave", HOUR)))).isEqualTo("dave");
        assertThat(whoAmI(with(carol, basic("alice", "wrong")))).isEqualTo("UNAUTHENTICATED");
        assertThat(whoAmI(with(carol, "Bearer " + node.token("dave", HOUR.negated()))))
                .isEqualTo("UNAUTHENTICATED");
        assertThat(whoAmI(with(with(carol, basic("alice", PASSWORD)), basic("alice", PASSWORD))))
                .isEqualTo("UNAUTHENTICATED");
        assertThat(whoAmI(node.channel(node.certificate("anonymous", HOUR))))
                .isEqualTo("UNAUTHENTICATED");
    }

    @Test
    void concurrentCallsShareOneCheckOfThePassword() throws Exception {
        double before = node.metric("weir_authentication_logins_total", "Basic");
        var stub =
                SecurityServiceGrpc.newFutureStub(
                        with(node.channel(node.noCertificate()), basic("alice", PASSWORD)));

        for (var call :
                IntStream.range(0, 50)
                        .mapToObj(_ -> stub.whoAmI(WhoAmIRequest.getDefaultInstance()))
                        .toList()) {
            assertThat(call.get().getName()).isEqualTo("alice");
        }
        assertThat(node.metric("weir_authentication_logins_total", "Basic")).isEqualTo(before + 1);
    }

    /// A consumer with a certificate of one hour keeps reading for ever (confluent-kafka-python
    /// #797).
    @Test
    void streamsEndWhenTheirCertificateOrTokenExpires() throws Exception {
        var validity = Duration.ofSeconds(4);
        var byCertificate = node.channel(node.certificate("carol", validity));
        var byToken = with(anonymous, "Bearer " + node.token("dave", validity));
        var ends = new ArrayList<>(openStreams(byCertificate));
        ends.addAll(openStreams(byToken));
        var idle = node.channel(node.certificate("carol", validity.minusSeconds(1)));
        assertThat(whoAmI(idle)).isEqualTo("carol");

        assertThat(ends)
                .allSatisfy(
                        end ->
                                assertThat(end)
                                        .succeedsWithin(TIMEOUT)
                                        .isEqualTo("CREDENTIALS_EXPIRED"));
        assertThat(whoAmI(byToken)).isEqualTo("UNAUTHENTICATED");
        var closed = new CompletableFuture<Boolean>();
        idle.notifyWhenStateChanged(ConnectivityState.READY, () -> closed.complete(true));
        assertThat(whoAmI(idle)).isEqualTo("CREDENTIALS_EXPIRED");
        assertThat(closed).as("the client is made to connect again").succeedsWithin(TIMEOUT);
    }

    @Test
    void deletedUserGetsAnAcknowledgementForEveryStoredRecord() throws Exception {
        node.createUser("erin");
        node.createTopic("acks", 1);
        var erin = with(node.channel(node.noCertificate()), basic("erin", PASSWORD));
        var responses = new Responses<ProduceResponse>();
        var requests = ProduceServiceGrpc.newStub(erin).produce(responses);
        var topic = TopicRef.newBuilder().setName("acks");
        var request =
                ProduceRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(0)
                        .setRecordBatch(
                                ByteString.copyFrom(
                                        RecordRequestFactory.batch(Compression.NONE, "a")));

        // Keep 50 requests in flight until the stream ends.
        int sent = 0;
        int acknowledged = 0;
        CompletableFuture<Void> deletion = null;
        long endNs = System.nanoTime() + TIMEOUT.toNanos();
        while ((!responses.end.isDone() || !responses.messages.isEmpty())
                && System.nanoTime() < endNs) {
            while (sent - acknowledged < 50) {
                requests.onNext(request.setRequestId(++sent).build());
            }
            var response = responses.messages.poll(10, TimeUnit.MILLISECONDS);
            acknowledged += response == null ? 0 : response.getReceiptsCount();
            if (acknowledged > 0 && deletion == null) {
                deletion = CompletableFuture.runAsync(() -> node.deleteUser("erin"));
            }
        }

        assertThat(responses.end).isCompletedWithValue("CREDENTIALS_EXPIRED");
        assertThat(whoAmI(erin)).isEqualTo("UNAUTHENTICATED");
        var read =
                FetchServiceGrpc.newBlockingStub(with(anonymous, basic("alice", PASSWORD)))
                        .read(
                                ReadRequest.newBuilder()
                                        .setTopic(topic)
                                        .setPartition(0)
                                        .setStart(StartPosition.newBuilder().setOffset(0))
                                        .build());
        assertThat(read.getHighWatermark()).isEqualTo(acknowledged);
    }

    /// Opens each kind of stream, and returns the reasons for their ends.
    private static List<CompletableFuture<String>> openStreams(Channel channel) {
        var consume = ConsumeRequest.newBuilder();
        consume.getStartBuilder()
                .setGroup(UUID.randomUUID().toString())
                .getSubscriptionBuilder()
                .addTopics("orders");
        var receive = ReceiveRequest.newBuilder();
        receive.getStartBuilder().setGroup(UUID.randomUUID().toString()).addTopics("orders");
        return List.of(
                open(channel, ShareGroupServiceGrpc.getReceiveMethod(), null),
                open(channel, ShareGroupServiceGrpc.getReceiveMethod(), receive.build()),
                open(channel, ProduceServiceGrpc.getProduceMethod(), null),
                open(channel, FetchServiceGrpc.getFetchMethod(), null),
                open(channel, GroupServiceGrpc.getJoinMethod(), null),
                open(channel, GroupServiceGrpc.getConsumeMethod(), null),
                open(channel, GroupServiceGrpc.getConsumeMethod(), consume.build()),
                open(
                        channel,
                        MetadataServiceGrpc.getWatchMetadataMethod(),
                        WatchMetadataRequest.getDefaultInstance()),
                open(channel, ServerReflectionGrpc.getServerReflectionInfoMethod(), null));
    }

    private static <Q, A> CompletableFuture<String> open(
            Channel channel, MethodDescriptor<Q, A> method, Q first) {
        var responses = new Responses<A>();
        var requests =
                ClientCalls.asyncBidiStreamingCall(
                        channel.newCall(method, CallOptions.DEFAULT), responses);
        if (first != null) {
            requests.onNext(first);
        }
        if (method.getType().clientSendsOneMessage()) {
            requests.onCompleted();
        }
        return responses.end;
    }

    /// Returns the caller's name, or the reason for the error.
    private static String whoAmI(Channel channel) {
        try {
            return SecurityServiceGrpc.newBlockingStub(channel)
                    .whoAmI(WhoAmIRequest.getDefaultInstance())
                    .getName();
        } catch (StatusRuntimeException e) {
            return reason(e);
        }
    }

    private static String reason(Throwable failure) {
        try {
            for (var detail : StatusProto.fromThrowable(failure).getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    return detail.unpack(ErrorInfo.class).getReason();
                }
            }
            return failure.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String basic(String user, String password) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static Channel with(Channel channel, String authorization) {
        var headers = new Metadata();
        headers.put(AUTHORIZATION, authorization);
        return with(channel, headers);
    }

    private static Channel with(Channel channel, Metadata headers) {
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }
}
