// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// The client side of a gRPC stream in a test. It sends requests and queues the responses in order
/// for blocking reads.
///
/// @param <Q> the request type
/// @param <A> the response type
public final class RecordedStream<Q, A> implements ClientResponseObserver<Q, A> {

    private static final long TIMEOUT_SECONDS = 20;

    private final LinkedBlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final boolean reads;
    private ClientCallStreamObserver<Q> call;
    private StreamObserver<Q> out;

    private enum End {
        COMPLETED
    }

    private RecordedStream(boolean reads) {
        this.reads = reads;
    }

    public static <Q, A> RecordedStream<Q, A> open(
            Function<StreamObserver<A>, StreamObserver<Q>> method) {
        return open(method, true);
    }

    /// Opens a stream that receives responses only when [#read] requests them.
    public static <Q, A> RecordedStream<Q, A> openWithoutReading(
            Function<StreamObserver<A>, StreamObserver<Q>> method) {
        return open(method, false);
    }

    private static <Q, A> RecordedStream<Q, A> open(
            Function<StreamObserver<A>, StreamObserver<Q>> method, boolean reads) {
        var stream = new RecordedStream<Q, A>(reads);
        stream.out = method.apply(stream);
        return stream;
    }

    public void send(Q message) {
        out.onNext(message);
    }

    public void complete() {
        out.onCompleted();
    }

    /// Requests `count` more responses from the transport.
    public void read(int count) {
        call.request(count);
    }

    /// Waits for the next response and returns it. Fails if the stream ends instead.
    @SuppressWarnings("unchecked")
    public A next() {
        var next = poll();
        if (next instanceof Throwable || next == End.COMPLETED) {
            throw new AssertionError("the stream ended: " + next);
        }
        return (A) next;
    }

    /// Waits for the stream to fail and returns the error. Responses before it are discarded.
    public Throwable error() {
        for (var next = poll(); ; next = poll()) {
            if (next instanceof Throwable error) {
                return error;
            }
            if (next == End.COMPLETED) {
                throw new AssertionError("the stream completed");
            }
        }
    }

    /// Waits for the stream to complete normally. Fails if a response or an error arrives first.
    public void awaitCompletion() {
        var next = poll();
        if (next != End.COMPLETED) {
            throw new AssertionError("expected the stream to complete, but received " + next);
        }
    }

    /// Returns the number of queued responses.
    int waiting() {
        return received.size();
    }

    private Object poll() {
        try {
            var next = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (next == null) {
                throw new AssertionError("nothing was received for " + TIMEOUT_SECONDS + " s");
            }
            return next;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<Q> stream) {
        call = stream;
        if (!reads) {
            stream.disableAutoRequestWithInitial(0);
        }
    }

    @Override
    public void onNext(A response) {
        received.add(response);
    }

    @Override
    public void onError(Throwable error) {
        received.add(error);
    }

    @Override
    public void onCompleted() {
        received.add(End.COMPLETED);
    }
}
