// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.service.produce.encoding.EncodedRecords;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Acts as a transactional producer on behalf of one gRPC client stream, and runs its transactions
/// one after the other. Each transaction has its own *identity*, a producer id and epoch.
///
/// - Requests take effect in the order of their arrival. A request that follows a start, commit or
///   abort waits until that operation completes, because the request needs the identity that the
///   operation returns.
/// - A commit goes to the coordinator only after all writes and offsets of its transaction are
///   stored. If one of them has failed, the transaction is aborted instead.
/// - A session that ends for any reason aborts its current transaction.
///
/// Thread-safe: events run in a [SerialExecutor], possibly on the thread that submits them.
public final class TransactionSession {

    /// The number of waiting requests at which the stream is no longer read.
    static final int MAX_QUEUED_REQUESTS = 256;

    /// Receives the responses of a session, one at a time and on any thread. Must not block.
    public interface Listener {

        /// Asks for the next request. Called once for each call of [TransactionSession#send], and
        /// possibly while another method runs.
        void onReady();

        /// Responds to a start.
        void onStarted(ProducerIdentity producer);

        /// Responds to a commit or an abort.
        void onEnded(Outcome outcome);

        /// Reports the end of the session, once. The outcome of a commit without a response is
        /// unknown.
        ///
        /// @param error empty if the client ended the session
        void onClosed(Optional<ApiError> error);
    }

    /// The durable outcome of a transaction.
    ///
    /// @param error why a commit became an abort; `TRANSACTION_ABORTED` if the same transaction can
    ///   succeed when it is run again
    /// @param next the identity of the next transaction; empty after a repeated commit
    public record Outcome(
            boolean isCommitted, Optional<ApiError> error, Optional<ProducerIdentity> next) {}

    private enum State {
        /// The next request can be handled.
        READY,
        /// The JSON records of a write are being encoded.
        ENCODING,
        /// A commit is waiting for its writes and offsets.
        STORING,
        /// A request to the coordinator is in flight.
        DECIDING,
        CLOSED
    }

    private final TransactionBackend backend;
    private final SessionLimiter limiter;
    private final Listener listener;
    private final SerialExecutor executor = new SerialExecutor(Runnable::run);

    /// Completes when the latest request has been queued. Accessed only by the sender.
    private CompletableFuture<Void> admission = CompletableFuture.completedFuture(null);

    private final ArrayDeque<SessionRequest> queue = new ArrayDeque<>();
    private State state = State.READY;
    private int timeoutMs;

    /// Null until the session has started.
    private @Nullable SessionTransaction transaction;

    private boolean isReadDue;
    private boolean isHalfClosed;
    private volatile boolean isClosing;
    private Optional<ApiError> closeError = Optional.empty();

    TransactionSession(TransactionBackend backend, SessionLimiter limiter, Listener listener) {
        this.backend = backend;
        this.limiter = limiter;
        this.listener = listener;
    }

    /// Takes the first request, or the next one after [Listener#onReady]. Must not be called
    /// concurrently with itself or [#halfClose].
    public void send(SessionRequest request) {
        admission =
                limiter.admit(request.sizeBytes(), request.memoryBytes())
                        .thenAccept(
                                refusal ->
                                        executor.run(
                                                () -> {
                                                    isReadDue = true;
                                                    add(
                                                            refusal.isPresent()
                                                                    ? new SessionRequest.Refused(
                                                                            refusal.get())
                                                                    : request);
                                                }));
    }

    /// Takes requests whose memory the caller has obtained from the session's limiter.
    void sendAdmitted(List<SessionRequest> requests) {
        executor.run(() -> requests.forEach(this::add));
    }

    /// Ends the session after it has responded to all requests. It ends with `TRANSACTION_ABORTED`
    /// if that discards records or offsets.
    public void halfClose() {
        var _ =
                admission.thenRun(
                        () ->
                                executor.run(
                                        () -> {
                                            isHalfClosed = true;
                                            advance();
                                        }));
    }

    /// Ends the session without handling the waiting requests. A request that has been sent to the
    /// coordinator still gets its response. Idempotent.
    public void close(ApiError error) {
        executor.run(() -> beginClose(Optional.of(error)));
    }

    private void add(SessionRequest request) {
        if (isClosing) {
            limiter.release(request.memoryBytes());
            return;
        }
        queue.add(request);
        advance();
    }

    private void advance() {
        while (state == State.READY && !isClosing && !queue.isEmpty()) {
            handle(queue.remove());
        }
        if (state == State.READY && (isClosing || isHalfClosed)) {
            beginClose(uncommittedError());
        } else if (isReadDue && !isClosing && queue.size() < MAX_QUEUED_REQUESTS) {
            isReadDue = false;
            limiter.whenReady(listener::onReady);
        }
    }

    private Optional<ApiError> uncommittedError() {
        if (transaction == null || !transaction.hasRequests()) {
            return Optional.empty();
        }
        return Optional.of(
                ApiError.of(
                        ErrorReason.TRANSACTION_ABORTED,
                        "the open transaction was aborted because the stream was half-closed; send"
                                + " commit or abort first"));
    }

    private void handle(SessionRequest request) {
        var current = transaction;
        if (current == null) {
            switch (request) {
                case SessionRequest.Start start -> start(start, listener::onStarted);
                case SessionRequest.RepeatCommit repeat -> repeatCommit(repeat);
                default -> {
                    limiter.release(request.memoryBytes());
                    reject("start", "must be sent first");
                }
            }
            return;
        }
        switch (request) {
            case SessionRequest.Write write -> write(current, write);
            case SessionRequest.Offsets offsets -> current.commitOffsets(offsets);
            case SessionRequest.Refused(var error) -> current.fail(error);
            case SessionRequest.Commit() -> commit(current);
            case SessionRequest.Abort() -> abort(current, Optional.empty());
            case SessionRequest.Restart() ->
                    start(
                            new SessionRequest.Start(
                                    current.transactionalId(), timeoutMs, Optional.empty()),
                            listener::onStarted);
            case SessionRequest.Start _ -> reject("start", "must be sent only once");
            case SessionRequest.RepeatCommit _ -> reject("commit", "must be empty after start");
        }
    }

    private void reject(String field, String description) {
        beginClose(Optional.of(ApiError.badField(field, description)));
    }

    private void start(SessionRequest.Start start, Consumer<ProducerIdentity> respond) {
        timeoutMs = start.timeoutMs();
        decide(
                () -> backend.init(start),
                // A full coordinator stays full for long. Its client would time out without
                // learning the cause.
                error ->
                        RetryingCall.isRetriable(error)
                                && error.reason() != ErrorReason.NODE_OVERLOADED,
                producer -> {
                    begin(start.transactionalId(), producer);
                    respond.accept(producer);
                },
                this::fail);
    }

    private void begin(String transactionalId, ProducerIdentity producer) {
        transaction = new SessionTransaction(backend, transactionalId, producer, limiter::release);
    }

    /// Holds back later requests while JSON records are encoded, so that they stay in order.
    private void write(SessionTransaction current, SessionRequest.Write write) {
        if (write.schemas().isEmpty() || current.hasFailed()) {
            current.write(write);
            return;
        }
        state = State.ENCODING;
        var result =
                RetryingCall.start(
                        backend.clock(),
                        backend.scheduler(),
                        () -> isClosing,
                        deadlineMs -> backend.encodeJson(write, deadlineMs));
        var _ =
                result.whenComplete(
                        (encoded, failure) ->
                                executor.run(() -> onEncoded(current, write, encoded, failure)));
    }

    private void onEncoded(
            SessionTransaction current,
            SessionRequest.Write json,
            EncodedRecords encoded,
            @Nullable Throwable failure) {
        long growthBytes = failure == null ? encoded.chargedBytes() : 0;
        limiter.adopt(growthBytes);
        if (state != State.CLOSED) {
            state = State.READY;
            if (failure == null) {
                var write = json.withEncoded(encoded.records());
                limiter.charge(write.memoryBytes());
                current.write(write);
            } else {
                current.fail(Failures.toError("the transaction", failure));
            }
        }
        limiter.release(json.memoryBytes() + growthBytes);
        advance();
    }

    private void commit(SessionTransaction current) {
        state = State.STORING;
        var _ =
                current.finish()
                        .whenComplete(
                                (_, failure) -> executor.run(() -> onStored(current, failure)));
    }

    private void onStored(SessionTransaction current, @Nullable Throwable failure) {
        if (state == State.CLOSED) {
            return;
        }
        if (failure != null) {
            abort(current, Optional.of(abortCause(Failures.toError("the transaction", failure))));
            return;
        }
        var attempts = new AtomicInteger();
        decide(
                () ->
                        backend.commit(
                                current.transactionalId(),
                                current.producer(),
                                attempts::incrementAndGet),
                ended -> {
                    if (ended.isCommitted()) {
                        begin(current.transactionalId(), ended.next());
                        listener.onEnded(
                                new Outcome(true, Optional.empty(), Optional.of(ended.next())));
                    } else {
                        onAborted(current, Optional.of(abortedByCoordinator()));
                    }
                },
                error -> onCommitFailed(current, error, attempts.get() > 1));
    }

    /// An earlier attempt may have committed the transaction. The coordinator forgets that when a
    /// successor ends a transaction or the id expires, so its error does not prove an abort.
    private void onCommitFailed(SessionTransaction current, ApiError error, boolean wasRetried) {
        boolean isForgotten =
                error.reason() == ErrorReason.PRODUCER_FENCED
                        || error.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID;
        if (wasRetried && isForgotten) {
            fail(
                    ApiError.of(
                            ErrorReason.OUTCOME_UNKNOWN,
                            "the commit got no response, and its outcome is no longer known: "
                                    + error.message()));
        } else {
            onEndFailed(current, error, Optional.of(aborted(error)));
        }
    }

    private void abort(SessionTransaction current, Optional<ApiError> cause) {
        current.cancel();
        decide(
                () -> backend.abort(current.transactionalId(), current.producer()),
                ended -> {
                    if (ended.isCommitted()) {
                        fail(
                                ApiError.of(
                                        ErrorReason.INVALID_TRANSACTION_STATE,
                                        "the transaction cannot be aborted, because another client"
                                                + " has committed it"));
                    } else {
                        onAborted(current, cause);
                    }
                },
                error -> onEndFailed(current, error, cause));
    }

    /// The transaction of an id that has expired counts as aborted.
    private void onEndFailed(SessionTransaction current, ApiError error, Optional<ApiError> cause) {
        if (error.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID) {
            onAborted(current, cause);
        } else {
            fail(error);
        }
    }

    /// Obtains an identity that no other stream has. The coordinator's current one is not safe: if
    /// the client has given up on this stream, its next stream may be using it.
    private void onAborted(SessionTransaction current, Optional<ApiError> cause) {
        if (isClosing) {
            return;
        }
        var start =
                new SessionRequest.Start(
                        current.transactionalId(), timeoutMs, Optional.of(current.producer()));
        start(start, next -> listener.onEnded(new Outcome(false, cause, Optional.of(next))));
    }

    private static ApiError abortedByCoordinator() {
        return ApiError.of(
                ErrorReason.TRANSACTION_ABORTED,
                "the transaction was aborted before its commit, by its timeout, a broken stream or"
                        + " an operator; run it again");
    }

    /// Returns the error to report once the session has a new identity. That shows that it has not
    /// been fenced, so a participant that said so had only seen the transaction end.
    private static ApiError abortCause(ApiError error) {
        boolean isTemporary =
                RetryingCall.isRetriable(error)
                        || error.reason() == ErrorReason.PRODUCER_FENCED
                        || error.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID;
        return isTemporary ? aborted(error) : error;
    }

    /// Returns `TRANSACTION_ABORTED` with the message of its cause.
    static ApiError aborted(ApiError cause) {
        return ApiError.of(
                ErrorReason.TRANSACTION_ABORTED,
                "the transaction was aborted and can be run again: " + cause.message());
    }

    /// Aborts first, because the earlier session may have lost writes of the transaction. The
    /// commit then succeeds only if it had been decided before.
    private void repeatCommit(SessionRequest.RepeatCommit repeat) {
        var id = repeat.transactionalId();
        decide(
                () -> {
                    backend.authorize(id);
                    return backend.abandon(id, repeat.producer())
                            .thenCompose(_ -> backend.commit(id, repeat.producer(), () -> {}));
                },
                ended -> {
                    var error = ended.isCommitted() ? null : abortedByCoordinator();
                    listener.onEnded(
                            new Outcome(
                                    ended.isCommitted(),
                                    Optional.ofNullable(error),
                                    Optional.empty()));
                },
                this::fail);
    }

    /// Sends a request to the coordinator, and holds back later requests until it has a result.
    private <T> void decide(
            Supplier<CompletableFuture<T>> call,
            Consumer<T> onSuccess,
            Consumer<ApiError> onFailure) {
        decide(call, RetryingCall::isRetriable, onSuccess, onFailure);
    }

    private <T> void decide(
            Supplier<CompletableFuture<T>> call,
            Predicate<ApiError> mayRetry,
            Consumer<T> onSuccess,
            Consumer<ApiError> onFailure) {
        state = State.DECIDING;
        BiConsumer<T, @Nullable Throwable> onResult =
                (value, failure) -> {
                    state = State.READY;
                    if (failure == null) {
                        onSuccess.accept(value);
                    } else {
                        onFailure.accept(Failures.toError("the transaction", failure));
                    }
                    advance();
                };
        var _ =
                RetryingCall.start(
                                backend.clock(),
                                backend.scheduler(),
                                () -> isClosing,
                                mayRetry,
                                _ -> call.get())
                        .whenComplete(
                                (value, failure) ->
                                        executor.run(() -> onResult.accept(value, failure)));
    }

    private void fail(ApiError error) {
        beginClose(Optional.of(error));
    }

    /// Closes the session, or makes [#advance] do so after the coordinator's response.
    private void beginClose(Optional<ApiError> error) {
        if (!isClosing) {
            isClosing = true;
            closeError = error;
            queue.forEach(request -> limiter.release(request.memoryBytes()));
            queue.clear();
        }
        if (state == State.DECIDING || state == State.CLOSED) {
            return;
        }
        state = State.CLOSED;
        var current = transaction;
        if (current != null) {
            current.cancel();
            // Also without writes, because the client may have sent batches to the leaders itself.
            // If this fails, the transaction's timeout ends it.
            var _ =
                    RetryingCall.start(
                            backend.clock(),
                            backend.scheduler(),
                            () -> false,
                            _ -> backend.abandon(current.transactionalId(), current.producer()));
        }
        backend.close();
        limiter.close();
        listener.onClosed(closeError);
    }
}
