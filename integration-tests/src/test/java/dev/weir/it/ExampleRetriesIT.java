// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.it.ExampleProcess.Language;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Checks that the applications in `examples/` retry after the statuses of a proxy, and that their
/// retries store nothing twice.
@Tag("clients")
class ExampleRetriesIT {

    private static final List<Status> PROXY_STATUSES =
            List.of(
                    Status.CANCELLED,
                    Status.INTERNAL,
                    Status.UNKNOWN,
                    Status.UNAVAILABLE,
                    Status.DEADLINE_EXCEEDED);
    private static final List<String> ORDERS =
            IntStream.range(0, 20).mapToObj(i -> "customer" + i % 7 + " order " + i).toList();

    @SharedCluster private static TestNode node;

    /// Covers https://github.com/grpc/grpc-node/issues/1747.
    @ParameterizedTest
    @EnumSource
    void ordersAreStoredOnceAndConsumedWhenResponsesAreLost(Language language) throws IOException {
        var topic = createTopic("retried-orders-" + language);
        try (var proxy = proxyThatDrops(List.of(2, 6, 8, 12, 16));
                var producer =
                        ExampleProcess.start(language, "", "produce", proxy.address(), topic)) {
            producer.write(ORDERS);
            producer.finish();
            assertThat(proxy.failedCalls())
                    .as("one InitProducer and five Append calls")
                    .isEqualTo(6);
        }
        assertThat(values(topic)).containsExactlyInAnyOrderElementsOf(ORDERS);

        try (var proxy = proxyThatDrops(List.of(1, 3, 6));
                var consumer =
                        ExampleProcess.start(
                                language, "", "consume", proxy.address(), topic, topic)) {
            consumer.awaitPrinted(ORDERS.size());
            assertThat(consumer.printed()).containsExactlyInAnyOrderElementsOf(ORDERS);
        }
    }

    @ParameterizedTest
    @EnumSource
    void overloadOfANodeIsRetriedButItsInternalErrorIsNot(Language language) throws IOException {
        var failures =
                Map.of(
                        1,
                        errorOfNode(Status.RESOURCE_EXHAUSTED, "NODE_OVERLOADED"),
                        2,
                        errorOfNode(Status.INTERNAL, "INTERNAL_ERROR"),
                        3,
                        Status.NOT_FOUND.asException());
        try (var proxy = new FailingGrpcProxy(node.channel(), failures);
                var consumer =
                        ExampleProcess.start(
                                language, "", "consume", proxy.address(), "any", "any")) {
            assertThat(consumer.awaitExitCode()).isOne();
            assertThat(proxy.failedCalls()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @EnumSource
    void streamThatEndsWithUnreadDeliveriesIsOpenedAgain(Language language) throws IOException {
        var calls = new AtomicInteger();
        var groups =
                new GroupServiceGrpc.GroupServiceImplBase() {
                    @Override
                    public StreamObserver<ConsumeRequest> consume(
                            StreamObserver<ConsumeResponse> responses) {
                        if (calls.incrementAndGet() > 1) {
                            // UNIMPLEMENTED ends the example.
                            return super.consume(responses);
                        }
                        for (int i = 0; i < 100; i++) {
                            responses.onNext(ConsumeResponse.getDefaultInstance());
                        }
                        responses.onError(errorOfNode(Status.UNAVAILABLE, "NODE_STOPPING"));
                        return new IgnoredRequests();
                    }
                };
        var server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                        .addService(groups)
                        .build()
                        .start();
        try (var consumer =
                ExampleProcess.start(
                        language, "", "consume", "127.0.0.1:" + server.getPort(), "any", "any")) {
            assertThat(consumer.awaitExitCode()).isOne();
            assertThat(calls).hasValue(2);
        } finally {
            server.shutdownNow();
        }
    }

    private static final class IgnoredRequests implements StreamObserver<ConsumeRequest> {
        @Override
        public void onNext(ConsumeRequest request) {}

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {}
    }

    private static StatusException errorOfNode(Status status, String reason) {
        var trailers = new Metadata();
        trailers.put(Metadata.Key.of("weir-reason", Metadata.ASCII_STRING_MARSHALLER), reason);
        return status.asException(trailers);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "PYTHON"})
    void transferIsMadeOnceWhicheverMessageIsLost(Language language) throws IOException {
        var topic = createTopic("retried-accounts-" + language);
        var expected = new ArrayList<String>();
        // The first stream has start (1), started, write, commit and ended (5). Further numbers
        // drop
        // the response to the repeated commit, or to the start after it.
        for (var lost : List.of(List.of(2), List.of(3), List.of(4, 6, 10), List.of(5, 7))) {
            var amount = lost.getFirst().toString();
            try (var proxy = proxyThatDrops(lost);
                    var transfer =
                            ExampleProcess.startPayments(
                                    language,
                                    "transfer",
                                    proxy.address(),
                                    topic,
                                    topic,
                                    "bob",
                                    amount)) {
                transfer.finish();
                assertThat(proxy.failedCalls()).isEqualTo(lost.size());
            }
            expected.addAll(List.of("-" + amount, "+" + amount));
        }
        assertThat(values(topic)).containsExactlyInAnyOrderElementsOf(expected);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "PYTHON"})
    void eachOrderGetsOneInvoiceWhenStreamsFail(Language language) throws IOException {
        var orders = createTopic("billed-orders-" + language);
        var invoices = createTopic("retried-invoices-" + language);
        var input = String.join("\n", ORDERS).getBytes(UTF_8);
        CliRunner.runWithInput(input, "produce", orders, "--bootstrap", node.address())
                .assertSucceeded();

        try (var proxy = proxyThatDrops(List.of(1, 3, 6));
                var _ =
                        ExampleProcess.startPayments(
                                language, "bill", proxy.address(), orders, invoices, orders)) {
            awaitCluster("all orders are billed")
                    .until(() -> values(invoices).size() >= ORDERS.size());
        }
        assertThat(values(invoices))
                .containsExactlyInAnyOrderElementsOf(
                        ORDERS.stream().map(order -> "invoice for " + order).toList());
    }

    private static FailingGrpcProxy proxyThatDrops(List<Integer> messages) throws IOException {
        var failures = new HashMap<Integer, StatusException>();
        for (int i = 0; i < messages.size(); i++) {
            failures.put(messages.get(i), PROXY_STATUSES.get(i).asException());
        }
        return new FailingGrpcProxy(node.channel(), failures);
    }

    private static String createTopic(String name) {
        try (var client = WeirClient.connect(node.address())) {
            client.admin().createTopic(NewTopic.of(name, 3), false);
        }
        return name;
    }

    private static List<String> values(String topic) {
        return CliRunner.run(
                        "consume",
                        topic,
                        "--from-beginning",
                        "--until-end",
                        "--bootstrap",
                        node.address())
                .assertSucceeded()
                .outText()
                .lines()
                .toList();
    }
}
