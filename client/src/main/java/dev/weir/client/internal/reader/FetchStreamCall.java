// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.Unsubscribe;
import dev.weir.client.ClientException;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NettyChannelFactory;
import dev.weir.client.internal.core.FetchCreditTracker;
import dev.weir.client.net.SingleCopyMarshaller;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;

/// A bidirectional gRPC fetch stream from a reader to one broker. It sends subscriptions and
/// flow-control credit, and puts the responses into the reader's event queue.
///
/// The gRPC callbacks run on the connection's event loop. Other methods are for the reader's
/// thread, unless they are marked as thread-safe. The granted credit limits the queued data.
final class FetchStreamCall implements ClientResponseObserver<FetchRequest, FetchResponse> {

    /// An event for the reader's thread.
    sealed interface Event {

        record Received(FetchStreamCall call, FetchResponse response) implements Event {}

        record Ended(FetchStreamCall call, ClientException failure) implements Event {}

        /// A request from another thread to wake the reader.
        record Wakeup() implements Event {}
    }

    private static final MethodDescriptor<FetchRequest, FetchResponse> FETCH =
            SingleCopyMarshaller.forResponses(
                    FetchServiceGrpc.getFetchMethod(), FetchResponse.parser());

    private final String node;
    private final Queue<Event> events;
    private final FetchCreditTracker grants;
    private @Nullable ClientCallStreamObserver<FetchRequest> requests;

    /// Whether the stream has ended, after which nothing more is sent.
    private volatile boolean isEnded;

    private volatile boolean hasResponded;

    /// The time of the last response or of the end of the last liveness probe.
    private volatile long lastReceivedNs = System.nanoTime();

    private final AtomicBoolean isProbeInFlight = new AtomicBoolean();

    FetchStreamCall(String node, ManagedChannel channel, long creditBytes, Queue<Event> events) {
        this.node = node;
        this.events = events;
        this.grants = new FetchCreditTracker(creditBytes);
        channel.resetConnectBackoff();
        // On an application's own channel, gRPC's default of 4 MiB would fail every attempt.
        var options =
                CallOptions.DEFAULT.withMaxInboundMessageSize(
                        NettyChannelFactory.MAX_MESSAGE_BYTES);
        var unused = ClientCalls.asyncBidiStreamingCall(channel.newCall(FETCH, options), this);
        send(FetchRequest.newBuilder().setGrantBytes(grants.initialBytes()).build());
    }

    String node() {
        return node;
    }

    /// Returns the `System.nanoTime()` of the last response or probe. Thread-safe.
    long lastReceivedNs() {
        return lastReceivedNs;
    }

    /// Returns whether the node has sent a response on this stream. Thread-safe.
    boolean hasResponded() {
        return hasResponded;
    }

    /// Marks a liveness probe as started, or returns false if one is already in flight.
    boolean tryBeginProbe() {
        return isProbeInFlight.compareAndSet(false, true);
    }

    /// Marks the probe as finished, successfully or not, and restarts the idle timer. Thread-safe.
    void endProbe() {
        lastReceivedNs = System.nanoTime();
        isProbeInFlight.set(false);
    }

    void subscribe(Subscribe subscribe) {
        send(FetchRequest.newBuilder().setSubscribe(subscribe).build());
    }

    void unsubscribe(int subscriptionId) {
        send(
                FetchRequest.newBuilder()
                        .setUnsubscribe(Unsubscribe.newBuilder().setSubscriptionId(subscriptionId))
                        .build());
    }

    /// Records that fetched bytes were consumed, and grants the broker new credit when enough have
    /// accumulated.
    void onConsumed(long bytes) {
        long granted = grants.onConsumed(bytes);
        if (granted > 0) {
            send(FetchRequest.newBuilder().setGrantBytes(granted).build());
        }
    }

    void cancel() {
        if (requests != null && !isEnded) {
            isEnded = true;
            requests.cancel("reader closed", null);
        }
    }

    private void send(FetchRequest request) {
        if (!isEnded && requests != null) {
            requests.onNext(request);
        }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<FetchRequest> requestStream) {
        requests = requestStream;
    }

    @Override
    public void onNext(FetchResponse response) {
        lastReceivedNs = System.nanoTime();
        hasResponded = true;
        events.add(new Event.Received(this, response));
    }

    @Override
    public void onError(Throwable t) {
        isEnded = true;
        events.add(new Event.Ended(this, GrpcErrorMapper.toException(t)));
    }

    @Override
    public void onCompleted() {
        isEnded = true;
        events.add(
                new Event.Ended(
                        this,
                        new ClientException.Unreachable(
                                node + " closed the fetch stream",
                                new IllegalStateException("ended"))));
    }
}
