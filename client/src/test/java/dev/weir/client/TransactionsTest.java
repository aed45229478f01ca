// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.FakeTransactionCoordinator.Reaction;
import dev.weir.client.internal.transaction.DefaultTransactions;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/// Tests [Transactions] against a [FakeNode] that fails at chosen moments.
@Timeout(60)
class TransactionsTest {

    private static final TransactionConfig CONFIG =
            TransactionConfig.of("id")
                    .withProducer(ProducerConfig.DEFAULT.withLinger(Duration.ZERO));

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0);
    private final AtomicInteger attempts = new AtomicInteger();
    private FakeNode node;
    private WeirClient client;
    private DefaultTransactions transactions;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(group);
        node.createTopic("t", 1);
        client = WeirClient.connect(node.address());
        transactions = (DefaultTransactions) client.transactions(CONFIG);
    }

    @AfterEach
    void stop() {
        transactions.close();
        client.close();
        node.close();
    }

    @Test
    void eachTransactionSendsTransactionalBatchesFromSequenceZeroInItsOwnEpoch() {
        var ids = ConcurrentHashMap.<String>newKeySet();
        node.reaction =
                request -> {
                    ids.add(request.getTransactionalId());
                    return FakeNode.Reaction.ACCEPT;
                };

        for (int i = 0; i < 100; i++) {
            transactions.run(this::sendAttempt);
        }

        assertThat(attempts).hasValue(100);
        assertThat(ids).containsExactly("id");
        var batches = node.partition("t", 0).batches();
        for (int i = 0; i < 100; i++) {
            assertThat(batches.get(i).isTransactional()).isTrue();
            assertThat(batches.get(i).producerEpoch()).isEqualTo((short) i);
            assertThat(batches.get(i).baseSequence()).isZero();
        }
    }

    @Test
    void exceptionAbortsWithoutWaitingForRecordsAndIsRethrown() {
        node.reaction = _ -> FakeNode.Reaction.IGNORE;
        var failure = new IOException("checked");

        assertThatThrownBy(
                        () ->
                                transactions.run(
                                        tx -> {
                                            // More batches than a partition can have in flight.
                                            for (int i = 0; i < 10; i++) {
                                                tx.send(
                                                        ProducerRecord.of(
                                                                "t", null, new byte[200_000]));
                                            }
                                            throw failure;
                                        }))
                .isSameAs(failure);
        node.reaction =
                request ->
                        request.getRecordBatch().size() > 1_000
                                ? FakeNode.Reaction.IGNORE
                                : FakeNode.Reaction.ACCEPT;
        transactions.run(this::sendAttempt);

        assertThat(committed()).containsExactly("1");
        assertThat(transactions.producer().usedMemoryBytes()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"ABORT", "DISCONNECT"})
    void transactionThatWasAbortedAtItsCommitIsRepeated(Reaction reaction) {
        node.transactions.reactions.add(reaction);

        transactions.run(this::sendAttempt);

        assertThat(committed()).containsExactly("2");
        assertThat(transactions.abortedCount()).isEqualTo(1);
        assertThat(transactions.committedCount()).isEqualTo(1);
    }

    @Test
    void commitWhoseResponseWasLostIsResolvedAndNotRepeated() {
        node.transactions.reactions.add(Reaction.COMMIT_THEN_DISCONNECT);

        transactions.run(this::sendAttempt);
        transactions.run(this::sendAttempt);

        assertThat(committed()).containsExactly("1", "2");
    }

    @Test
    void unresolvedCommitIsReportedAsUnknownAndNotRepeated() {
        node.transactions.reactions.add(Reaction.COMMIT_THEN_DISCONNECT);
        node.transactions.losesRepeatedCommits = true;
        var producer = CONFIG.producer().withDeliveryTimeout(Duration.ofMillis(500));

        try (var impatient = client.transactions(CONFIG.withProducer(producer))) {
            assertThatThrownBy(() -> impatient.run(_ -> attempts.incrementAndGet()))
                    .isInstanceOf(ClientException.OutcomeUnknown.class)
                    .hasMessageContaining("may or may not have committed");
            impatient.run(_ -> {});
        }

        assertThat(attempts).hasValue(1);
    }

    @Test
    void transactionWhoseStreamBrokeIsRepeated() {
        transactions.run(
                tx -> {
                    sendAttempt(tx);
                    if (attempts.get() == 1) {
                        node.transactions.disconnectAll();
                    }
                });

        assertThat(committed()).containsExactly("2");
    }

    @Test
    void abortedTransactionIsNotRepeatedAfterTheRetryTimeout() {
        node.transactions.reactions.add(Reaction.ABORT);

        try (var once = client.transactions(CONFIG.withRetryTimeout(Duration.ZERO))) {
            assertRejected(() -> once.run(this::sendAttempt), "TRANSACTION_ABORTED");
        }

        assertThat(attempts).hasValue(1);
        assertThat(committed()).isEmpty();
    }

    @Test
    void rejectedRecordAbortsTheTransactionAndTheNextOneCommits() {
        node.createTopic("bad", 1);
        node.reaction =
                request ->
                        request.getTopic().getName().equals("bad")
                                ? FakeNode.Reaction.FATAL_ERROR
                                : FakeNode.Reaction.ACCEPT;

        assertRejected(
                () ->
                        transactions.run(
                                tx -> {
                                    sendAttempt(tx);
                                    tx.send(ProducerRecord.ofUtf8("bad", "x"));
                                }),
                "CORRUPT_BATCH");
        transactions.run(this::sendAttempt);

        assertThat(committed()).containsExactly("2");
    }

    /// A record's delivery times out, and its transaction commits without it
    /// (confluentinc/librdkafka 3325).
    @Test
    void recordThatTimedOutPreventsTheCommit() {
        node.reaction = _ -> FakeNode.Reaction.IGNORE;
        var producer = CONFIG.producer().withDeliveryTimeout(Duration.ofMillis(50));
        var config = CONFIG.withProducer(producer).withRetryTimeout(Duration.ZERO);

        try (var once = (DefaultTransactions) client.transactions(config)) {
            assertThatThrownBy(() -> once.run(this::sendAttempt))
                    .hasMessageContaining("was aborted")
                    .hasCauseInstanceOf(ClientException.DeliveryTimeout.class);
            assertThat(once.committedCount()).isZero();
        }
    }

    @Test
    void lostProducerStateRepeatsTheTransactionInsteadOfChangingItsIdentity() throws Exception {
        transactions.run(
                tx -> {
                    var stored = new CountDownLatch(1);
                    tx.send(ProducerRecord.ofUtf8("t", "first"), (_, _) -> stored.countDown());
                    stored.await();
                    if (attempts.get() == 0) {
                        node.partition("t", 0).clearProducerState();
                    }
                    sendAttempt(tx);
                });

        assertThat(committed()).containsExactly("first", "2");
        assertThat(node.nextEpoch).hasValue(0);
    }

    @Test
    void fencedInstanceFailsAndCannotFenceItsSuccessor() {
        try (var successor = client.transactions(CONFIG)) {
            assertRejected(() -> transactions.run(this::sendAttempt), "PRODUCER_FENCED");
            assertRejected(() -> transactions.run(this::sendAttempt), "PRODUCER_FENCED");
            successor.run(this::sendAttempt);
        }

        assertThat(committed()).containsExactly("2");
    }

    @Test
    void endedTransactionAcceptsNoRecord() {
        var leaked = new AtomicReference<Transaction>();
        transactions.run(leaked::set);

        assertThatThrownBy(() -> transactions.run(_ -> sendAttempt(leaked.get())))
                .hasMessageContaining("has ended");
        assertThatThrownBy(() -> transactions.run(_ -> transactions.run(_ -> {})))
                .hasMessageContaining("nested");
        assertThat(node.received).isEmpty();
    }

    @Test
    void interruptBeforeTheCommitAborts() {
        assertRejected(
                () ->
                        transactions.run(
                                tx -> {
                                    sendAttempt(tx);
                                    Thread.currentThread().interrupt();
                                }),
                "TRANSACTION_ABORTED");

        assertThat(Thread.interrupted()).isTrue();
        transactions.run(this::sendAttempt);
        assertThat(committed()).containsExactly("2");
    }

    @Test
    void closedTransactionsFail() {
        transactions.close();

        assertThatThrownBy(() -> transactions.run(this::sendAttempt))
                .isInstanceOf(ClientException.Closed.class);
    }

    @Test
    void offsetsCommitOnlyWhileTheConsumerOwnsThePartition() {
        var partition = new TopicPartition("t", 0);
        transactions.run(this::sendAttempt);
        var config = ConsumerConfig.builder("g").topics("t").manualCommit().build();
        try (var consumer = client.consumer(config)) {
            assertThat(consumer.poll(Duration.ofSeconds(30))).hasSize(1);
            transactions.run(tx -> tx.commitOffsets(consumer, Map.of(partition, 1L)));

            // The consumer becomes a new member with the same partition, without having polled.
            group.removeMember();
            await("a new member").until(() -> !group.memberId().isEmpty());
            assertThatThrownBy(
                            () ->
                                    transactions.run(
                                            tx -> {
                                                sendAttempt(tx);
                                                tx.commitOffsets(consumer, Map.of(partition, 2L));
                                            }))
                    .hasMessageContaining("not assigned");
        }

        assertThat(group.committed).isEqualTo(Map.of(0, 1L));
        assertThat(committed()).containsExactly("1");
    }

    @Test
    void offsetsOfConsumerWithAutomaticCommitsAreRefused() {
        var offsets = Map.of(new TopicPartition("t", 0), 1L);
        try (var consumer = client.consumer(ConsumerConfig.of("g", "t"))) {
            assertThatThrownBy(() -> transactions.run(tx -> tx.commitOffsets(consumer, offsets)))
                    .hasMessageContaining("manualCommit()");
        }
    }

    @Test
    void configurationWithWeakAcksOrZeroTimeoutIsRefused() {
        assertThatThrownBy(() -> CONFIG.withProducer(ProducerConfig.DEFAULT.withAcks(Acks.LEADER)))
                .hasMessageContaining("require acks=ALL");
        assertThatThrownBy(() -> CONFIG.withTimeout(Duration.ZERO))
                .hasMessageContaining("timeout must be");
    }

    /// Sends the number of this attempt.
    private void sendAttempt(Transaction transaction) {
        transaction.send(ProducerRecord.ofUtf8("t", String.valueOf(attempts.incrementAndGet())));
    }

    private List<String> committed() {
        return node.transactions.committedValues(node.partition("t", 0));
    }

    private static void assertRejected(ThrowingCallable call, String reason) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo(reason));
    }
}
