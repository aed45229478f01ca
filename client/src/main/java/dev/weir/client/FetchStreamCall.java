// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.Unsubscribe;
import dev.weir.client.core.FetchCreditTracker;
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

/// One fetch stream to one node. Methods are the reader's; what the node says is posted from the
/// connection's event loop. What waits in the queue is bounded by the credit granted.
final class FetchStreamCall implements ClientResponseObserver<FetchRequest, FetchResponse> {

    /// What a node said, or another thread.
    sealed interface Event {

        record Received(FetchStreamCall call, FetchResponse response) implements Event {}

        record Ended(FetchStreamCall call, ClientException failure) implements Event {}

        /// Somebody wants the reader's attention.
        record Wakeup() implements Event {}
    }

    private static final MethodDescriptor<FetchRequest, FetchResponse> FETCH =
            SingleCopyMarshaller.forResponses(
                    FetchServiceGrpc.getFetchMethod(), FetchResponse.parser());

    private final String node;
    private final Queue<Event> events;
    private final FetchCreditTracker grants;
    private @Nullable ClientCallStreamObserver<FetchRequest> requests;

    /// Nothing is sent any more: there is nobody to take it, and perhaps no connection either.
    private volatile boolean isEnded;

    /// When the node said something last, or was last asked whether it is there.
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

    /// Any thread.
    long lastReceivedNs() {
        return lastReceivedNs;
    }

    /// @return whether none was open
    boolean tryBeginProbe() {
        return isProbeInFlight.compareAndSet(false, true);
    }

    /// Any thread: the node answered, or did not; the next question has time.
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

    /// Says that pushed bytes were taken, so that as many may follow.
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
                                node + " ended the stream", new IllegalStateException("ended"))));
    }
}
