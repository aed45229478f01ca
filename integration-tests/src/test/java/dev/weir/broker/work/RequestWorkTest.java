// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.KeyedEntries;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.testkit.FreePorts;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Gatherers;

import javax.net.ssl.SSLSocket;

/// Checks that the CPU time for a request is proportional to its size, and that its memory is
/// released. The check is made for every Kafka API and every RPC, before and after a login. The
/// requests are generated from the schemas, so a new API or list needs no change here.
///
/// A request may get any response, or its connection may be closed. `-Dweir.work.verbose=true`
/// prints the CPU time of each request, and `-Dweir.work.elements=N` sets the number of elements in
/// the generated requests.
@Tag("services")
@Isolated("measures the CPU time of all threads")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RequestWorkTest {

    private static final int ELEMENTS = Integer.getInteger("weir.work.elements", 500);

    /// Colliding keys are also distinct, so they reveal most quadratic work. With this many, it
    /// exceeds the linear work.
    private static final int COLLIDING_ELEMENTS = Integer.getInteger("weir.work.elements", 4_000);

    /// Few enough for the size that a node accepts before a login.
    private static final int FEW_ELEMENTS = 8;

    /// Any request may take this long.
    private static final double FREE_MS = 200;

    /// A slower request is compared with one that is smaller by this factor.
    private static final int SCALE = 8;

    /// Linear work grows by a factor of 8, and quadratic work by 64.
    private static final int MAX_GROWTH = 24;

    private static final double MAX_MS = 10_000;

    /// A first request also pays for loading classes, and any request for background work.
    private static final int ATTEMPTS = 3;

    private static final List<String> BUDGETS =
            List.of(
                    "weir_produce_budget_used_bytes",
                    "weir_request_budget_used_bytes",
                    "weir_response_memory_used_bytes",
                    "weir_fetch_memory_used_bytes");

    @TempDir private static Path directory;

    private static CpuMeter cpu;
    private static AuthenticationFixture node;
    private static Path user;
    private static Path stranger;

    private final List<String> violations = new ArrayList<>();
    private int sent;
    private int answered;

    private interface Sender {
        /// Returns whether the request reached its handler.
        boolean send(byte[] request) throws Exception;
    }

    @BeforeAll
    static void start() throws Exception {
        assertThat(KeyedEntries.isInUse()).isTrue();
        cpu = new CpuMeter();
        node = AuthenticationFixture.startNode(directory, Map.of());
        user = node.certificate("alice", Duration.ofDays(1));
        stranger = node.noCertificate();
        createTopic();
        awaitCoordinator(node.socket(user));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void assertProportionalWorkAndReleasedMemory() {
        assertThat(violations).isEmpty();
        for (var budget : BUDGETS) {
            await(budget + " returns to 0").until(() -> node.metric(budget + " ") == 0);
        }
    }

    @Test
    @Order(1)
    void kafkaRequestsOfUser() throws Exception {
        try (var kafka = new KafkaSender(() -> node.socket(user))) {
            checkKafka(kafka, _ -> true, COLLIDING_ELEMENTS);
        }
        assertMostAnswered();
        sendUnfinishedKafkaRequests(user);
    }

    @Test
    @Order(2)
    void kafkaRequestsAtGateway(@TempDir Path gatewayDirectory) throws Exception {
        int port = FreePorts.next();
        var address = "127.0.0.1:" + port;
        var settings = Map.of("listen.address", address, "kafka.advertised.address", address);
        try (var gateway = TestCluster.builder(gatewayDirectory).settings(settings).start();
                var kafka = new KafkaSender(() -> new Socket("127.0.0.1", port))) {
            gateway.createTopic(RequestShape.TOPIC, 1);
            awaitCoordinator(new Socket("127.0.0.1", port));
            checkKafka(kafka, each -> each.shape() == RequestShape.COLLIDING, ELEMENTS);
        }
        assertMostAnswered();
    }

    @Test
    @Order(3)
    void grpcRequestsOfUser() throws Exception {
        var grpc = new GrpcSender(node.channel(user));
        for (var method : GrpcCases.methods()) {
            // An earlier method may have deleted it.
            createTopic();
            for (var each : GrpcCases.of(method)) {
                check(each, elements(each, COLLIDING_ELEMENTS), sender(grpc, method, each));
            }
        }
        assertMostAnswered();
        sendUnfinishedGrpcRequests(user);
    }

    @Test
    @Order(4)
    void kafkaRequestsBeforeLogin() throws Exception {
        try (var kafka = new KafkaSender(() -> node.socket(stranger))) {
            for (var api : KafkaApi.values()) {
                var cases = KafkaCases.of(api);
                if (checkUntilRefused(cases, FEW_ELEMENTS, _ -> kafka::send)) {
                    check(cases.getFirst(), COLLIDING_ELEMENTS, kafka::send);
                }
            }
        }
        sendUnfinishedKafkaRequests(stranger);
    }

    @Test
    @Order(5)
    void grpcRequestsBeforeLogin() throws Exception {
        var grpc = new GrpcSender(node.channel(stranger));
        for (var method : GrpcCases.methods()) {
            checkUntilRefused(GrpcCases.of(method), ELEMENTS, each -> sender(grpc, method, each));
        }
        sendUnfinishedGrpcRequests(stranger);
    }

    /// Runs first, because the other tests change the node's metadata.
    @Test
    @Order(0)
    void recordFilters() throws Exception {
        var grpc = new GrpcSender(node.channel(user));
        node.createTopic(FilterCases.TOPIC, 1);
        var append = AppendRequest.newBuilder();
        append.getTopicBuilder().setName(FilterCases.TOPIC);
        for (var value : FilterCases.VALUES) {
            append.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8(value));
        }
        ProduceServiceGrpc.newBlockingStub(grpc.channel()).append(append.build());

        var codes = new ArrayList<Status.Code>();
        for (var method : GrpcCases.methods()) {
            for (var each : FilterCases.of(method)) {
                check(
                        each,
                        FilterCases.ELEMENTS,
                        request -> codes.add(grpc.send(method, request, false)));
            }
        }
        assertThat(codes).containsOnly(Status.Code.OK, Status.Code.INVALID_ARGUMENT);
    }

    private void checkKafka(
            KafkaSender kafka, Predicate<GeneratedCase> isSelected, int collidingElements)
            throws Exception {
        for (var api : KafkaApi.values()) {
            for (var each : KafkaCases.of(api).stream().filter(isSelected).toList()) {
                check(each, elements(each, collidingElements), kafka::send);
            }
        }
    }

    /// Checks cases until the node refuses one. It then does not read the API, and may close a
    /// connection for each request, which is slow.
    ///
    /// @return whether it refused none
    private boolean checkUntilRefused(
            List<GeneratedCase> cases, int elements, Function<GeneratedCase, Sender> senders)
            throws Exception {
        for (var each : cases) {
            int before = answered;
            check(each, elements, senders.apply(each));
            if (answered == before) {
                return false;
            }
        }
        return true;
    }

    private static Sender sender(
            GrpcSender grpc, Descriptors.MethodDescriptor method, GeneratedCase generated) {
        return request -> {
            var code = grpc.send(method, request, generated.shape() == RequestShape.COMPRESSED);
            assertThat(code).as("%s", generated).isNotEqualTo(Status.Code.DEADLINE_EXCEEDED);
            return code != Status.Code.UNAVAILABLE
                    && code != Status.Code.UNAUTHENTICATED
                    && code != Status.Code.RESOURCE_EXHAUSTED;
        };
    }

    private static int elements(GeneratedCase generated, int collidingElements) {
        return generated.shape() == RequestShape.COLLIDING ? collidingElements : ELEMENTS;
    }

    private void check(GeneratedCase generated, int elements, Sender sender) throws Exception {
        var results = new ArrayList<String>();
        while (results.size() < ATTEMPTS) {
            double largeMs = measureMs(generated, elements, sender);
            if (largeMs <= FREE_MS) {
                return;
            }
            double smallMs = measureMs(generated, elements / SCALE, sender);
            if (largeMs <= Math.min(MAX_MS, FREE_MS + MAX_GROWTH * smallMs)) {
                return;
            }
            results.add("%.0f ms, and %.0f ms for an eighth".formatted(largeMs, smallMs));
        }
        violations.add(generated + ": " + results);
    }

    private double measureMs(GeneratedCase generated, int elements, Sender sender)
            throws Exception {
        var request = generated.request().apply(elements);
        int before = answered;
        sent++;
        double cpuMs = cpu.measureMs(() -> answered += sender.send(request) ? 1 : 0);
        if (Boolean.getBoolean("weir.work.verbose")) {
            System.out.printf(
                    "work: %.0f ms, %d bytes, %s: %s%n",
                    cpuMs, request.length, answered > before ? "answered" : "refused", generated);
        }
        return cpuMs;
    }

    /// Guards against a test that passes because no handler sees its requests.
    private void assertMostAnswered() {
        assertThat(answered).as("answered requests").isGreaterThan(sent * 3 / 4);
    }

    private void sendUnfinishedKafkaRequests(Path profile) throws Exception {
        for (var api : KafkaApi.values()) {
            var frame = KafkaCases.of(api).getFirst().request().apply(FEW_ELEMENTS);
            hangUp(api, node.socket(profile), Arrays.copyOf(frame, frame.length - 1));
        }
    }

    private void sendUnfinishedGrpcRequests(Path profile) throws Exception {
        for (var methods : GrpcCases.methods().stream().gather(Gatherers.windowFixed(8)).toList()) {
            var socket = (SSLSocket) node.socket(profile);
            var parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            hangUp(methods.getFirst().getFullName(), socket, GrpcSender.unfinishedCalls(methods));
        }
    }

    private void hangUp(Object api, Socket socket, byte[] bytes) throws Exception {
        double cpuMs =
                cpu.measureMs(
                        () -> {
                            KafkaSender.sendAndHangUp(socket, bytes);
                            return null;
                        });
        if (cpuMs > MAX_MS) {
            violations.add("%s unfinished: %.0f ms".formatted(api, cpuMs));
        }
    }

    private static void createTopic() {
        try {
            node.createTopic(RequestShape.TOPIC, 1);
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.ALREADY_EXISTS);
        }
    }

    private static void awaitCoordinator(Socket socket) throws Exception {
        try (var client = new RawKafkaClient(socket)) {
            var request = new FindCoordinatorRequestData().setKey("group");
            await("the group coordinator")
                    .until(
                            () -> {
                                var response = new FindCoordinatorResponseData();
                                client.call(KafkaApi.FIND_COORDINATOR, 0, request, response);
                                return response.errorCode() == 0;
                            });
        }
    }
}
