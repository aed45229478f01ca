// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.Unsubscribe;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.net.WritableBytes;
import dev.weir.broker.routing.wire.StartPositionProtos;
import dev.weir.broker.security.RequestContext;
import dev.weir.client.net.SingleCopyMarshaller;
import dev.weir.common.TopicIdPartition;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/// A fetch stream from this node to a remote leader, opened on behalf of one client's fetch stream.
/// It buffers at most one response and requests the next only after that one has been consumed.
///
/// Not thread-safe: used only from the client stream's serial executor. Network events arrive
/// through [Listener].
///
/// @param <R> the caller's handle for the reader of one partition
public final class UpstreamFetchStream<R>
        implements ClientResponseObserver<FetchRequest, FetchResponse> {

    /// The maximum flow-control credit that the leader holds at a time.
    private static final long WINDOW_BYTES = 2 * 1024 * 1024;

    private static final MethodDescriptor<FetchRequest, FetchResponse> FETCH =
            SingleCopyMarshaller.forResponses(
                    FetchServiceGrpc.getFetchMethod(), FetchResponse.parser());

    /// Receives the stream's events, on network threads or the thread that changes the memory
    /// budget.
    public interface Listener<R> {

        void onPush(UpstreamFetchStream<R> upstream, Push push);

        void onEnded(UpstreamFetchStream<R> upstream, Throwable cause);

        /// Memory has been reserved: the leader can be given credit again.
        void onMemoryAvailable();

        /// Other readers need the memory of the held message.
        void onRevoked(UpstreamFetchStream<R> upstream);
    }

    /// The parameters of a subscription to one partition.
    ///
    /// @param leaderEpoch the highest leader epoch that the reader has seen
    /// @param maxBytes the size limit of one response
    public record SubscriptionRequest(
            TopicIdPartition partition,
            ReadStartPosition start,
            OptionalInt leaderEpoch,
            int maxBytes) {}

    /// A response from the leader for one subscription.
    public sealed interface Push {

        /// Returns the subscription id, which is unique within this stream.
        int id();

        /// The subscription has started at `startOffset`.
        record Started(int id, long startOffset, ReadBounds bounds) implements Push {}

        /// Complete record batches in offset order. The first may start below the requested offset.
        record Batches(int id, ByteBuffer batches, ReadBounds bounds) implements Push {}

        /// The subscription failed and receives no more responses.
        record Rejected(int id, ApiError error) implements Push {}
    }

    private final int nodeId;
    private final Listener<R> listener;
    private final FetchMemoryLimiter.Lease memory;
    private final Map<Integer, R> readers = new HashMap<>();
    private @Nullable ClientCallStreamObserver<FetchRequest> call;
    private @Nullable Push held;

    private long grantedBytes;
    private int lastId;
    private boolean isEnded;

    private UpstreamFetchStream(int nodeId, Listener<R> listener, FetchMemoryLimiter fetchMemory) {
        this.nodeId = nodeId;
        this.listener = listener;
        this.memory = fetchMemory.lease(() -> listener.onRevoked(this));
    }

    /// Opens a stream to `nodeId`.
    ///
    /// @return empty if the node's address is unknown
    public static <R> Optional<UpstreamFetchStream<R>> open(
            ForwardingResources forwarding,
            int nodeId,
            RequestContext caller,
            Listener<R> listener) {
        return forwarding
                .peers()
                .channelTo(nodeId)
                .map(
                        channel -> {
                            var upstream =
                                    new UpstreamFetchStream<R>(
                                            nodeId, listener, forwarding.fetchMemory());
                            upstream.start(channel, caller);
                            return upstream;
                        });
    }

    private void start(Channel channel, RequestContext caller) {
        var intercepted = ClientInterceptors.intercept(channel, ContextHeader.interceptor(caller));
        // Use the root context, so that cancellation of the current thread's call does not cancel
        // this one.
        Context.ROOT.run(
                () ->
                        ClientCalls.asyncBidiStreamingCall(
                                intercepted.newCall(FETCH, CallOptions.DEFAULT), this));
    }

    public int nodeId() {
        return nodeId;
    }

    public void subscribe(R reader, SubscriptionRequest subscription) {
        int id = ++lastId;
        readers.put(id, reader);
        var partition = subscription.partition;
        var request =
                Subscribe.newBuilder()
                        .setSubscriptionId(id)
                        .setTopic(TopicRefs.ref(partition.topicId()))
                        .setPartition(partition.partition())
                        .setStart(StartPositionProtos.toProto(subscription.start))
                        .setMaxBytes(subscription.maxBytes);
        subscription.leaderEpoch.ifPresent(request::setLeaderEpoch);
        send(FetchRequest.newBuilder().setSubscribe(request).build());
    }

    public void unsubscribe(R reader) {
        readers.entrySet()
                .removeIf(
                        entry -> {
                            boolean matches = entry.getValue().equals(reader);
                            if (matches) {
                                send(unsubscribe(entry.getKey()));
                            }
                            return matches;
                        });
    }

    private static FetchRequest unsubscribe(int id) {
        return FetchRequest.newBuilder()
                .setUnsubscribe(Unsubscribe.newBuilder().setSubscriptionId(id))
                .build();
    }

    /// Tops up the leader's credit once half of it is used, to at most the credit that the client
    /// has granted this node.
    public void grant(long readerCreditBytes) {
        long targetBytes = Math.min(WINDOW_BYTES, readerCreditBytes);
        if (readers.isEmpty() || grantedBytes > targetBytes / 2 || memory.isWaiting()) {
            return;
        }
        long additionalBytes = targetBytes - grantedBytes;
        grantedBytes += additionalBytes;
        send(FetchRequest.newBuilder().setGrantBytes(additionalBytes).build());
    }

    /// Buffers a response until it can be sent to the client.
    ///
    /// @return `false` if there is no memory for it. The caller must then discard it, and the
    ///   leader gets no more credit until memory is available
    public boolean hold(Push push) {
        held = push;
        int bytes = push instanceof Push.Batches(_, var batches, _) ? batches.remaining() : 0;
        grantedBytes -= bytes;
        if (reader(push) == null || memory.tryAdd(bytes)) {
            return true;
        }
        memory.await(bytes, listener::onMemoryAvailable);
        return false;
    }

    private void release() {
        held = null;
        memory.release();
    }

    /// Returns the buffered response, or null if there is none.
    @Nullable
    public Push held() {
        return held;
    }

    /// Releases the buffered response and requests the next one.
    public void next() {
        release();
        var stream = call;
        if (!isEnded && stream != null) {
            stream.request(1);
        }
    }

    /// Returns the reader that `push` is for, or null if it has unsubscribed.
    @Nullable
    public R reader(Push push) {
        return readers.get(push.id());
    }

    /// Removes the reader that `push` is for, after the leader has ended its subscription.
    public void removeReader(Push push) {
        readers.remove(push.id());
    }

    /// Marks the stream as ended, releases its memory, and removes and returns its readers.
    public List<R> takeAll() {
        isEnded = true;
        held = null;
        memory.close();
        var remaining = List.copyOf(readers.values());
        readers.clear();
        return remaining;
    }

    public void close() {
        held = null;
        memory.close();
        var stream = call;
        if (!isEnded && stream != null) {
            isEnded = true;
            stream.cancel("the forwarded fetch stream is no longer needed", null);
        }
    }

    private void send(FetchRequest request) {
        var stream = call;
        if (!isEnded && stream != null) {
            stream.onNext(request);
        }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<FetchRequest> stream) {
        call = stream;
        stream.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(FetchResponse response) {
        listener.onPush(this, push(response));
    }

    private static Push push(FetchResponse response) {
        int id = response.getSubscriptionId();
        if (response.hasError()) {
            return new Push.Rejected(id, ApiErrorMapper.toError(response.getError()));
        }
        var bounds =
                new ReadBounds(
                        response.getHighWatermark(),
                        response.getLogStartOffset(),
                        response.getLeaderEpoch());
        return response.getRecordBatches().isEmpty()
                ? new Push.Started(id, response.getStartOffset(), bounds)
                : new Push.Batches(id, WritableBytes.of(response.getRecordBatches()), bounds);
    }

    @Override
    public void onError(Throwable cause) {
        listener.onEnded(this, cause);
    }

    @Override
    public void onCompleted() {
        listener.onEnded(
                this, new IllegalStateException("the leader closed the forwarded fetch stream"));
    }
}
