// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.transaction;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.RetryPolicy;
import dev.weir.client.TransactionBody;
import dev.weir.client.TransactionConfig;
import dev.weir.client.Transactions;
import dev.weir.client.internal.core.RetryBackoff;
import dev.weir.client.internal.producer.DefaultProducer;
import dev.weir.client.internal.producer.ProducerConnections;
import dev.weir.client.internal.producer.SenderLoop;
import dev.weir.client.internal.stats.TransactionStats;

import io.grpc.Status;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/// Implements [Transactions] with a transactional producer for the records, and a
/// [TransactionSession] for offsets, commits and aborts. Thread-safe.
public final class DefaultTransactions implements Transactions, TransactionStats {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultTransactions.class);
    private static final int MAX_CAUSE_DEPTH = 16;

    private final TransactionConfig config;
    private final TransactionSession session;
    private final DefaultProducer producer;
    private final Runnable removeCloseListener;
    private final ReentrantLock lock = new ReentrantLock();
    private final LongAdder committedCount = new LongAdder();
    private final LongAdder abortedCount = new LongAdder();

    /// @param connections owned by this object, which closes them
    public DefaultTransactions(
            TransactionConfig config,
            ConnectionConfig connection,
            ProducerConnections connections) {
        this.config = config;
        this.session =
                new TransactionSession(config, connection.requestTimeout(), connections.nodes());
        // Registered before the producer's listener, which would wait for the open stream.
        this.removeCloseListener = connections.client().addCloseListener(session::close);
        this.producer =
                new DefaultProducer(
                        config.producer(), connection, connections, config.transactionalId());
    }

    @Override
    public <E extends Exception> void run(TransactionBody<E> body) throws E {
        long deadlineNs = System.nanoTime() + TimeUnit.NANOSECONDS.convert(config.retryTimeout());
        var backoff = RetryBackoff.forStreams(ThreadLocalRandom.current().nextLong());
        while (true) {
            switch (attempt(body)) {
                case TransactionOutcome.Committed() -> {
                    return;
                }
                case TransactionOutcome.Unknown(ClientException cause) ->
                        throw new ClientException.OutcomeUnknown(
                                describe("may or may not have committed", cause), cause);
                case TransactionOutcome.Aborted(ClientException cause, boolean isTransient) -> {
                    if (!isTransient) {
                        throw cause;
                    }
                    if (!TransactionSession.backOff(backoff, cause, deadlineNs)) {
                        throw aborted(describe("was aborted", cause), cause);
                    }
                    LOG.info("Repeating a transaction: {}", describe("was aborted", cause));
                }
            }
        }
    }

    @Override
    public void close() {
        removeCloseListener.run();
        session.close();
        producer.close(Duration.ZERO);
    }

    /// Fences earlier instances. Without this call, the first transaction does so.
    public void start() {
        var unused = session.begin();
    }

    @Override
    public DefaultProducer producer() {
        return producer;
    }

    @Override
    public long committedCount() {
        return committedCount.sum();
    }

    @Override
    public long abortedCount() {
        return abortedCount.sum();
    }

    /// Runs `body` in one transaction, without repeating it.
    ///
    /// @throws E if the body throws it for a reason of its own; the transaction is then aborted
    public <E extends Exception> TransactionOutcome attempt(TransactionBody<E> body) throws E {
        if (lock.isHeldByCurrentThread()) {
            throw new IllegalStateException("transactions cannot be nested");
        }
        lock.lock();
        try {
            try {
                producer.beginTransaction(session.begin());
            } catch (ClientException e) {
                return new TransactionOutcome.Aborted(e, RetryPolicy.isRetriable(e));
            }
            return complete(new DefaultTransaction(producer, session), body);
        } finally {
            lock.unlock();
        }
    }

    private <E extends Exception> TransactionOutcome complete(
            DefaultTransaction transaction, TransactionBody<E> body) throws E {
        try {
            body.run(transaction);
        } catch (Throwable e) {
            var failure = transaction.failure();
            var cause = failure == null ? aborted("the transaction's body failed", e) : failure;
            transaction.fail(cause);
            transaction.end();
            var outcome = abort(cause);
            if (failure != null && isCausedBy(e, failure)) {
                return outcome;
            }
            throw e;
        }
        transaction.end();
        if (!producer.flush(config.timeout()) || Thread.currentThread().isInterrupted()) {
            transaction.fail(unacknowledged());
        }
        var failure = transaction.failure();
        if (failure != null) {
            return abort(failure);
        }
        var outcome = session.commit();
        switch (outcome) {
            case TransactionOutcome.Committed() -> committedCount.increment();
            case TransactionOutcome.Aborted ignored -> abortedCount.increment();
            case TransactionOutcome.Unknown ignored -> {}
        }
        return outcome;
    }

    /// Aborts a transaction that has failed and ended.
    private TransactionOutcome abort(ClientException cause) {
        abortedCount.increment();
        // No buffered record may remain for the next transaction. They all fail without I/O.
        boolean isInterrupted = false;
        while (!producer.flush(Duration.ofMinutes(1))) {
            isInterrupted |= Thread.interrupted();
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return session.abort(cause);
    }

    private ClientException unacknowledged() {
        var last = producer.lastFailure().orElse(null);
        return new ClientException.DeliveryTimeout(
                Thread.currentThread().isInterrupted()
                        ? "interrupted before the commit"
                        : "its records were not acknowledged within the transaction timeout of "
                                + config.timeout().toMillis()
                                + " ms"
                                + SenderLoop.describeLastAttempt(last),
                true,
                last);
    }

    private String describe(String outcome, ClientException cause) {
        return "the transaction of %s %s: %s"
                .formatted(config.transactionalId(), outcome, cause.getMessage());
    }

    @SuppressWarnings("ReferenceEquality") // The body rethrows or wraps this very exception.
    private static boolean isCausedBy(Throwable thrown, ClientException failure) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSE_DEPTH)
                .anyMatch(cause -> cause == failure);
    }

    private static ClientException aborted(String message, Throwable cause) {
        var aborted =
                new ClientException.Rejected(
                        Status.Code.ABORTED,
                        ErrorReasons.TRANSACTION_ABORTED,
                        message,
                        Map.of(),
                        Optional.empty());
        aborted.initCause(cause);
        return aborted;
    }
}
