// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.api.v1.ProducerIdentity;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionAbort;
import dev.weir.api.v1.TransactionCommit;
import dev.weir.api.v1.TransactionEnded;
import dev.weir.api.v1.TransactionOffsets;
import dev.weir.api.v1.TransactionStart;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.RetryPolicy;
import dev.weir.client.TransactionConfig;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.ProducerIdAndEpoch;
import dev.weir.client.internal.core.RetryBackoff;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// The client's session with the transaction coordinator, for one instance of an application. It
/// obtains the producer id and epoch for each transaction, and commits or aborts the transaction.
///
/// The session uses one [TransactStream] at a time. If the stream breaks, the open transaction is
/// aborted, unless its commit has already reached the coordinator. A commit that got no response is
/// therefore repeated on a new stream to learn the outcome.
///
/// On reconnecting, the session sends its latest producer id and epoch. The coordinator can thus
/// reject an instance that has been fenced, which would otherwise look new and fence its own
/// replacement.
///
/// Calls block and must not overlap, except for [#close].
public final class TransactionSession {

    /// How long the first node may take to respond. The time doubles with each further node,
    /// because a coordinator with a slow disk needs as long for every attempt.
    private static final long INITIAL_ATTEMPT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private static final TransactRequest COMMIT =
            TransactRequest.newBuilder().setCommit(TransactionCommit.getDefaultInstance()).build();
    private static final TransactRequest ABORT =
            TransactRequest.newBuilder().setAbort(TransactionAbort.getDefaultInstance()).build();

    private final TransactionConfig config;
    private final Duration requestTimeout;
    private final NodeConnections nodes;

    /// The latest identity received, or `null` before the first start.
    private @Nullable ProducerIdentity identity;

    /// The stream that has started and holds `identity`, or `null` if there is none.
    private @Nullable TransactStream started;

    private long attemptTimeoutNs = INITIAL_ATTEMPT_TIMEOUT_NS;

    @GuardedBy("this")
    private @Nullable TransactStream latest;

    @GuardedBy("this")
    private boolean isClosed;

    TransactionSession(TransactionConfig config, Duration requestTimeout, NodeConnections nodes) {
        this.config = config;
        this.requestTimeout = requestTimeout;
        this.nodes = nodes;
    }

    /// Returns the identity of the next transaction. Sends no request, unless there is no open
    /// stream.
    ///
    /// @throws ClientException if the start is rejected, or fails until the request timeout
    ProducerIdAndEpoch begin() {
        if (started == null || started.failure() != null || identity == null) {
            var start =
                    TransactionStart.newBuilder()
                            .setTransactionalId(config.transactionalId())
                            .setTimeoutMs((int) config.timeout().toMillis());
            if (identity != null) {
                start.setPrevious(identity);
            }
            var request = TransactRequest.newBuilder().setStart(start).build();
            var exchange = callOnNewStream(request, requestTimeout);
            started = exchange.stream();
            identity = exchange.response().getStarted().getProducer();
        }
        return new ProducerIdAndEpoch(
                identity.getProducerId(), (short) identity.getProducerEpoch());
    }

    /// Adds offsets to the current transaction. [#commit] reports their failure.
    void sendOffsets(TransactionOffsets offsets) {
        current().send(TransactRequest.newBuilder().setOffsets(offsets).build());
    }

    /// Commits the current transaction. All of its batches must have been acknowledged.
    TransactionOutcome commit() {
        var stream = current();
        var failure = stream.failure();
        if (failure != null) {
            return abortedByStream(failure);
        }
        try {
            return onEnded(stream.call(COMMIT, attemptTimeoutNs).getEnded());
        } catch (ClientException e) {
            if (e.reason().equals(ErrorReasons.PRODUCER_FENCED)) {
                return abortedByStream(e);
            }
            return repeatCommit();
        }
    }

    /// Aborts the current transaction. If that fails, the end of the stream has the same effect.
    ///
    /// @param cause the reason for aborting
    TransactionOutcome abort(ClientException cause) {
        try {
            var unused = onEnded(current().call(ABORT, attemptTimeoutNs).getEnded());
        } catch (ClientException e) {
            if (e.reason().equals(ErrorReasons.PRODUCER_FENCED)) {
                return abortedByStream(e);
            }
        }
        return TransactionOutcome.Aborted.of(cause);
    }

    /// Ends the stream, and makes current and later calls fail. Thread-safe.
    synchronized void close() {
        isClosed = true;
        if (latest != null) {
            var unused = latest.cancel(closed());
        }
    }

    /// Sleeps before another attempt.
    ///
    /// @return `false` if the attempt would start after the deadline, or the thread is interrupted
    public static boolean backOff(RetryBackoff backoff, ClientException failure, long deadlineNs) {
        long delayMs = Math.max(backoff.nextDelayMs(), GrpcErrorMapper.retryDelayMs(failure));
        if (TimeUnit.MILLISECONDS.toNanos(delayMs) >= deadlineNs - System.nanoTime()) {
            return false;
        }
        try {
            Thread.sleep(delayMs);
            return true;
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// Learns the outcome of a commit that got no response. The coordinator aborts the transaction
    /// if the commit has not reached it.
    private TransactionOutcome repeatCommit() {
        started = null;
        var commit =
                TransactionCommit.newBuilder()
                        .setTransactionalId(config.transactionalId())
                        .setProducer(Objects.requireNonNull(identity));
        var request = TransactRequest.newBuilder().setCommit(commit).build();
        try {
            var exchange = callOnNewStream(request, config.producer().deliveryTimeout());
            return onEnded(exchange.response().getEnded());
        } catch (ClientException e) {
            // This includes being fenced: a successor's commit replaces the remembered outcome.
            return new TransactionOutcome.Unknown(e);
        }
    }

    private TransactionOutcome onEnded(TransactionEnded ended) {
        if (ended.hasNextProducer()) {
            identity = ended.getNextProducer();
        } else {
            started = null;
        }
        return ended.getCommitted()
                ? new TransactionOutcome.Committed()
                : TransactionOutcome.Aborted.of(GrpcErrorMapper.toException(ended.getError()));
    }

    private static TransactionOutcome abortedByStream(ClientException failure) {
        return failure.reason().equals(ErrorReasons.PRODUCER_FENCED)
                ? new TransactionOutcome.Aborted(failure, false)
                : TransactionOutcome.Aborted.of(failure);
    }

    private record Exchange(TransactStream stream, TransactResponse response) {}

    /// Sends a request as the first of a new stream, and retries on other nodes until the timeout.
    private Exchange callOnNewStream(TransactRequest request, Duration timeout) {
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        var backoff = RetryBackoff.forLeaders(ThreadLocalRandom.current().nextLong());
        while (true) {
            long startNs = System.nanoTime();
            try {
                var stream = open();
                long timeoutNs = Math.min(attemptTimeoutNs, deadlineNs - startNs);
                return new Exchange(stream, stream.call(request, timeoutNs));
            } catch (ClientException e) {
                if (!RetryPolicy.isRetriable(e) || !backOff(backoff, e, deadlineNs)) {
                    throw e;
                }
                if (System.nanoTime() - startNs >= attemptTimeoutNs) {
                    attemptTimeoutNs = Math.min(2 * attemptTimeoutNs, requestTimeout.toNanos());
                }
            }
        }
    }

    private synchronized TransactStream open() {
        if (isClosed) {
            throw closed();
        }
        if (latest != null) {
            var unused = latest.cancel(new ClientException.Closed("the stream was replaced"));
        }
        latest = TransactStream.open(nodes);
        return latest;
    }

    private TransactStream current() {
        return Objects.requireNonNull(started, "no transaction has begun");
    }

    private ClientException closed() {
        return new ClientException.Closed(
                "the transactions of " + config.transactionalId() + " are closed");
    }
}
