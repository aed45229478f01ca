// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.broker.TestTransactionalProducer.eventually;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.api.internal.v1.SendMessagesResponse;
import dev.weir.api.internal.v1.TransactionCoordinatorServiceGrpc;
import dev.weir.api.internal.v1.TransactionEnvelopes;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.transaction.core.ProducerConnection;
import dev.weir.broker.service.transaction.model.TransactionErrors;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;

import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.ClientCalls;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/// Tests transaction requests on a single node, such as initializing and fencing producers and
/// adding partitions. Also tests finding and aborting an open transaction with `weir transaction`.
@Timeout(60)
class TransactionServiceTest {

    private static final int MAX_TIMEOUT_MS = 3_600_000;

    private static TestNode node;
    private static WeirClient client;
    private static TransactionService service;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        client = WeirClient.connect("127.0.0.1:" + node.node().port());
        service = TestTransactionalProducer.serviceOf(node.node());
        run("topic create orders --partitions 4").succeeded();
        // Only an initialization creates the topic.
        assertThat(run("transaction list --output json").succeeded()).contains("[]");
        assertThat(run("transaction abort nobody").err())
                .contains("UNKNOWN_TRANSACTIONAL_ID", "weir transaction list");
        assertThat(client.admin().listTopics(true).getTopicsList()).hasSize(1);
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @Test
    void initRefusesInvalidTimeoutsAndIds() {
        for (int timeoutMs : new int[] {0, -1, MAX_TIMEOUT_MS + 1, Integer.MAX_VALUE}) {
            var error = errorOf(service.init("timeout", timeoutMs, Optional.empty(), CALLER));
            assertThat(error.reason()).isEqualTo(ErrorReason.INVALID_TRANSACTION_TIMEOUT);
            assertThat(error.message()).contains(timeoutMs + " ms", "transaction.max.timeout.ms");
        }
        for (var id : List.of("", "x".repeat(TransactionErrors.MAX_ID_LENGTH + 1))) {
            assertThat(errorOf(service.init(id, 1, Optional.empty(), CALLER)).reason())
                    .isEqualTo(ErrorReason.INVALID_REQUEST);
        }

        assertThat(service.init("timeout", MAX_TIMEOUT_MS, Optional.empty(), CALLER).join().epoch())
                .isZero();
    }

    @Test
    void fencedInstanceLearnsWhichClientHoldsTheId() {
        var old = producer("shared").identity();
        var _ =
                service.local()
                        .init(
                                "shared",
                                1_000,
                                Optional.empty(),
                                Optional.empty(),
                                "staging-7",
                                CALLER)
                        .join();

        var error = errorOf(service.end("shared", old, true, CALLER));

        assertThat(error.reason()).isEqualTo(ErrorReason.PRODUCER_FENCED);
        assertThat(error.message()).contains("shared", "staging-7");
    }

    @Test
    void identityOfAnotherIdEndsNothing() {
        var victim = producer("victim");
        var _ = producer("intruder");
        victim.write("orders", 0, "kept");

        assertThat(errorOf(service.end("intruder", victim.identity(), false, CALLER)).reason())
                .isEqualTo(ErrorReason.UNKNOWN_TRANSACTIONAL_ID);
        assertThat(victim.end(true)).isTrue();
    }

    @Test
    void addPartitionsAddsAllOrNone() {
        var identity = producer("all-or-none").identity();
        var unknown = partition("orders", 4);

        var errors =
                service.local()
                        .addPartitions(
                                "all-or-none",
                                identity,
                                new ProducerConnection(2, true),
                                List.of(partition("orders", 0), unknown),
                                CALLER)
                        .join();
        var million = Collections.nCopies(1_000_000, partition("orders", 0));

        assertThat(errors).containsOnlyKeys(unknown);
        assertThat(
                        errorOf(
                                        service.local()
                                                .addPartitions(
                                                        "all-or-none",
                                                        identity,
                                                        new ProducerConnection(2, true),
                                                        million,
                                                        CALLER))
                                .reason())
                .isEqualTo(ErrorReason.PARTITION_LIMIT);
        assertThat(service.describe("all-or-none", CALLER).join().participants()).isEmpty();
    }

    @Test
    void legacyClientCannotWriteToAPartitionThatItHasNotAdded() {
        var producer = producer("not-added");
        var _ =
                service.local()
                        .addPartitions(
                                "not-added",
                                producer.identity(),
                                new ProducerConnection(2, true),
                                List.of(partition("orders", 1)),
                                CALLER)
                        .join();

        assertThatThrownBy(() -> producer.write("orders", 3, "stray"))
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e ->
                                assertThat(e.error().reason())
                                        .isEqualTo(ErrorReason.INVALID_TRANSACTION_STATE));
    }

    @Test
    void legacyClientMustAbortWhatAnOperatorHasAborted() {
        var local = service.local();
        var identity = producer("legacy").identity();
        assertThat(
                        local.addPartitions(
                                        "legacy",
                                        identity,
                                        new ProducerConnection(2, true),
                                        List.of(partition("orders", 1)),
                                        CALLER)
                                .join())
                .isEmpty();

        assertThat(service.abortProducer(identity, CALLER).join()).isTrue();

        assertThat(service.abortProducer(identity, CALLER).join()).isFalse();
        assertThat(
                        errorOf(
                                        local.addPartitions(
                                                "legacy",
                                                identity,
                                                new ProducerConnection(2, true),
                                                List.of(partition("orders", 1)),
                                                CALLER))
                                .reason())
                .isEqualTo(ErrorReason.TRANSACTION_ABORTED);
        var older = new ProducerConnection(1, true);
        assertThat(errorOf(local.end("legacy", identity, false, false, older, CALLER)).reason())
                .isEqualTo(ErrorReason.CONCURRENT_TRANSACTIONS);
        assertThat(local.end("legacy", identity, false, false, older, CALLER).join().next())
                .isEqualTo(identity);
    }

    @Test
    void commandsFindAndAbortAnOpenTransactionWithoutFencingItsApplication() {
        var producer = producer("billing-3");
        assertThat(run("transaction abort billing-3").exitCode()).isOne();
        producer.write("orders", 2, "stuck");

        assertThat(run("transaction list --open-for 0").succeeded())
                .containsPattern("billing-3 +open ");
        assertThat(run("transaction list --open-for 1h").succeeded()).doesNotContain("billing-3");
        assertThat(run("transaction describe billing-3").succeeded())
                .contains("billing-3: open for", "timeout 10 min", "client: ")
                .containsPattern("orders +2 +acknowledged");
        assertThat(run("transaction abort billing-3 --output json").succeeded())
                .contains("\"producerEpoch\":0");

        awaitState("billing-3", "aborted");
        assertThat(producer.end(true)).isFalse();
        producer.write("orders", 2, "repeated");
        assertThat(producer.end(true)).isTrue();
        awaitState("billing-3", "committed");
        assertThat(run("transaction abort billing-3").err()).contains("has no open transaction");
        assertThat(producer.end(true)).isTrue();
        assertThat(node.node().scrapeMetrics())
                .containsPattern("weir_transaction_commits_total [1-9]")
                .containsPattern("weir_transaction_aborts_total [1-9]");
    }

    @Test
    void durabilityAndCleanupPolicyOfTheStateTopicAreFixed() {
        var _ = producer("config");
        var topic = new ConfigResource.Topic(TransactionCoordinator.STATE_TOPIC.name());

        for (var change :
                List.of(Map.of("durability", "replicated"), Map.of("cleanup.policy", "delete"))) {
            assertThatThrownBy(() -> client.admin().alterConfigs(topic, change, List.of()))
                    .hasMessageContaining("cannot be changed");
        }
        assertThatThrownBy(
                        () -> client.admin().alterConfigs(topic, Map.of(), List.of("durability")))
                .hasMessageContaining("cannot be changed");
        var _ =
                client.admin()
                        .alterConfigs(
                                topic,
                                Map.of("durability", "fsync", "min.insync.replicas", "1"),
                                List.of());
    }

    @Test
    void onlyNodesMaySendTransactionMessages() {
        var channel =
                ManagedChannelBuilder.forTarget(node.config().internalListenAddress().toString())
                        .usePlaintext()
                        .build();
        try {
            Function<RequestContext, SendMessagesResponse> send =
                    caller ->
                            ClientCalls.blockingUnaryCall(
                                    ClientInterceptors.intercept(
                                            channel, ContextHeader.interceptor(caller)),
                                    TransactionCoordinatorServiceGrpc.getSendMessagesMethod(),
                                    CallOptions.DEFAULT,
                                    TransactionEnvelopes.getDefaultInstance());

            assertThatThrownBy(() -> send.apply(CALLER)).hasMessageContaining("only nodes");
            assertThat(send.apply(RequestContext.ofNode(2))).isNotNull();
        } finally {
            channel.shutdownNow();
        }
    }

    /// Many transactional ids expire at once, and their tombstones exceed the batch size limit
    /// (apache/kafka 11098).
    @Test
    @Tag("long")
    void idsExpireTogetherAlthoughTheirTombstonesExceedOneBatch(@TempDir Path directory) {
        var settings =
                Map.of("transactional.id.expiration.ms", "1000", "message.max.bytes", "4096");
        try (var small = TestCluster.singleNode(directory, settings)) {
            var transactions = TestTransactionalProducer.serviceOf(small.node());
            var ids = IntStream.range(0, 480).mapToObj(n -> "x".repeat(1_000) + n).toList();
            var first = transactions.init(ids.getFirst(), 1, Optional.empty(), CALLER).join();
            ids.stream()
                    .map(id -> transactions.init(id, 1, Optional.empty(), CALLER))
                    .toList()
                    .forEach(CompletableFuture::join);

            eventually(
                    () ->
                            assertThat(transactions.list(TransactionFilter.ALL, CALLER).join())
                                    .isEmpty());
            // This response follows a commit, which is behind the tombstones.
            for (var id : ids.subList(0, 100)) {
                assertThat(errorOf(transactions.end(id, first, true, CALLER)).reason())
                        .isEqualTo(ErrorReason.UNKNOWN_TRANSACTIONAL_ID);
            }
            small.restart();

            var again =
                    TestTransactionalProducer.serviceOf(small.node())
                            .init(ids.getFirst(), 1, Optional.empty(), CALLER)
                            .join();
            assertThat(again.epoch()).isZero();
            assertThat(again.producerId()).isGreaterThan(first.producerId());
        }
    }

    private static void awaitState(String id, String state) {
        eventually(
                () ->
                        assertThat(run("transaction describe " + id + " --output json").succeeded())
                                .contains("\"state\":\"" + state + "\""));
    }

    private static TestTransactionalProducer producer(String id) {
        return new TestTransactionalProducer(node.node(), node.channel(), id, CALLER);
    }

    private static RequestedPartition partition(String topic, int number) {
        return new RequestedPartition(new RequestedTopic.ByName(topic), number);
    }

    private static ApiError errorOf(CompletableFuture<?> result) {
        var failure = catchThrowable(result::join);
        assertThat(failure).hasCauseInstanceOf(ApiException.class);
        return Failures.toError("the test", failure);
    }

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + node.node().port());
    }
}
