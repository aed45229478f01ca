// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;

/// The outgoing message queue of one gRPC stream. It sends messages one at a time, in order, and
/// only while the transport is ready. The queue is unbounded, so callers must limit the requests
/// that they accept.
///
/// Thread-safe. A calling thread does the sending unless another thread already is.
///
/// @param <T> the message type
public final class StreamOutbox<T> {

    private static final Logger LOG = LoggerFactory.getLogger(StreamOutbox.class);

    private final ServerCallStreamObserver<T> out;
    private final Runnable afterSend;
    private final ArrayDeque<T> queue = new ArrayDeque<>();
    private boolean sending;
    private boolean ended;
    private boolean endOffered;
    private @Nullable Throwable endError;

    /// Creates an outbox for `out`.
    ///
    /// @param afterSend run on the sending thread after each message
    public StreamOutbox(ServerCallStreamObserver<T> out, Runnable afterSend) {
        this.out = out;
        this.afterSend = afterSend;
    }

    /// Queues a message, or drops it if the stream has ended.
    public void offer(T message) {
        synchronized (queue) {
            if (ended || endOffered) {
                return;
            }
            queue.add(message);
        }
        drain();
    }

    /// Completes the stream after all queued messages are sent.
    public void complete() {
        end(null);
    }

    /// Fails the stream after all queued messages are sent. If the transport is not ready, drops
    /// them instead, so that the error is not delayed.
    public void fail(Throwable error) {
        synchronized (queue) {
            if (!out.isReady()) {
                queue.clear();
            }
        }
        end(error);
    }

    /// Drops all queued and future messages. Used when the call has been cancelled or closed.
    public void discard() {
        synchronized (queue) {
            ended = true;
            queue.clear();
        }
    }

    /// Resumes sending. Must be called when the transport becomes ready.
    public void onReady() {
        drain();
    }

    /// Returns the number of queued messages.
    int size() {
        synchronized (queue) {
            return queue.size();
        }
    }

    private void end(@Nullable Throwable error) {
        synchronized (queue) {
            if (ended || endOffered) {
                return;
            }
            endOffered = true;
            endError = error;
        }
        drain();
    }

    private void drain() {
        synchronized (queue) {
            if (sending) {
                return;
            }
            sending = true;
        }
        for (var next = next(); next != null; next = next()) {
            send(next);
            afterSend.run();
        }
    }

    private void send(T message) {
        try {
            out.onNext(message);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            // The call ended concurrently. Its cancellation handler cleans up.
            discard();
        } catch (RuntimeException | Error failure) {
            // gRPC has closed the call, so the remaining messages cannot be delivered.
            LOG.error("Failed to send a response on a gRPC stream", failure);
            discard();
        }
    }

    /// Returns the next message. If none can be sent now, clears `sending`, ends the stream if that
    /// is due, and returns null.
    private @Nullable T next() {
        boolean endsNow;
        synchronized (queue) {
            if (!queue.isEmpty() && !ended && out.isReady()) {
                return queue.remove();
            }
            sending = false;
            endsNow = queue.isEmpty() && endOffered && !ended;
            ended |= endsNow;
        }
        if (endsNow) {
            finish();
        }
        return null;
    }

    private void finish() {
        if (out.isCancelled()) {
            return;
        }
        if (endError == null) {
            out.onCompleted();
        } else {
            out.onError(endError);
        }
    }
}
