// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.Unsubscribe;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.cluster.routing.wire.IsolationLevelProtos;
import dev.weir.broker.cluster.routing.wire.StartPositionProtos;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.net.WritableBytes;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.client.net.SingleCopyMarshaller;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.IsolationLevel;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// A fetch stream from this node to a remote leader, opened on behalf of one client's fetch stream.
/// It buffers at most one response and requests the next only after that one has been consumed.
///
/// Not thread-safe: confined to the client stream's executor, in which it calls its readers. Every
/// task of that executor must end with [#pump].
public final class UpstreamFetchStream
        implements ClientResponseObserver<FetchRequest, FetchResponse> {

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamFetchStream.class);

    /// The maximum flow-control credit that the leader holds at a time.
    private static final long WINDOW_BYTES = 2 * 1024 * 1024;

    static final MethodDescriptor<FetchRequest, FetchResponse> FETCH =
            SingleCopyMarshaller.forResponses(
                    FetchServiceGrpc.getFetchMethod(), FetchResponse.parser());

    /// Receives the responses for one subscription.
    public interface Reader {

        /// Called when the leader has resolved the start offset.
        void onStarted(long startOffset, ReadBounds bounds);

        /// Called with complete record batches in offset order. The first may start below the
        /// requested offset.
        void onBatches(ByteBuffer batches, ReadBounds bounds);

        /// Called when batches were dropped for lack of memory. The reader must subscribe again at
        /// its current offset, so that the leader sends them again.
        void onBatchesDropped();

        /// Called when the leader has ended the subscription.
        void onRejected(ApiError error);

        /// Called when the stream has ended.
        void onDisconnected();
    }

    private final int nodeId;
    private final Executor executor;
    private final FetchMemoryLimiter.Lease memory;
    private final Map<Integer, Reader> readers = new HashMap<>();
    private @Nullable ClientCallStreamObserver<FetchRequest> call;

    /// The batches that are waiting for the client's credit.
    private @Nullable FetchResponse held;

    private long grantedBytes;
    private int lastId;

    private UpstreamFetchStream(
            int nodeId, RequestContext caller, FetchMemoryLimiter limiter, Executor executor) {
        this.nodeId = nodeId;
        this.executor = executor;
        this.memory = limiter.lease(caller.owner(), () -> executor.execute(this::dropHeld));
    }

    /// Opens a stream to `nodeId`, or returns null if that node is not registered.
    ///
    /// @param limiter limits the batches that were received and not yet passed to a reader
    public static @Nullable UpstreamFetchStream open(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            FetchMemoryLimiter limiter,
            Executor executor) {
        var channel = peers.channel(nodeId, caller).orElse(null);
        if (channel == null) {
            return null;
        }
        var upstream = new UpstreamFetchStream(nodeId, caller, limiter, executor);
        ClientCalls.asyncBidiStreamingCall(channel.newCall(FETCH, CallOptions.DEFAULT), upstream);
        return upstream;
    }

    /// Subscribes to a partition, and returns the id for [#unsubscribe].
    ///
    /// @param leaderEpoch the highest leader epoch that the reader has seen
    /// @param lastFetchedEpoch the leader epoch against which the leader validates `start`
    /// @param maxBytes the size limit of one response
    public int subscribe(
            Reader reader,
            TopicIdPartition partition,
            ReadStartPosition start,
            OptionalInt leaderEpoch,
            OptionalInt lastFetchedEpoch,
            int maxBytes,
            IsolationLevel isolation) {
        readers.put(++lastId, reader);
        var request = subscription(partition, start, maxBytes, isolation).setSubscriptionId(lastId);
        leaderEpoch.ifPresent(request::setLeaderEpoch);
        lastFetchedEpoch.ifPresent(request::setLastFetchedEpoch);
        send(FetchRequest.newBuilder().setSubscribe(request));
        return lastId;
    }

    static Subscribe.Builder subscription(
            TopicIdPartition partition,
            ReadStartPosition start,
            int maxBytes,
            IsolationLevel isolation) {
        return Subscribe.newBuilder()
                .setTopic(TopicRefs.ref(partition.topicId()))
                .setPartition(partition.partition())
                .setStart(StartPositionProtos.toProto(start))
                .setMaxBytes(maxBytes)
                .setIsolationLevel(IsolationLevelProtos.toProto(isolation));
    }

    /// Ends a subscription, unless it has ended. Its reader is not called again.
    public void unsubscribe(int id) {
        if (readers.remove(id) != null) {
            send(
                    FetchRequest.newBuilder()
                            .setUnsubscribe(Unsubscribe.newBuilder().setSubscriptionId(id)));
        }
    }

    /// Delivers the buffered batches if the client has credit. Then tops up the leader's credit
    /// once half of it is used, to at most the credit that the client has granted this node.
    ///
    /// @param pushableBytes returns the number of bytes that may be pushed to the client now
    public void pump(LongSupplier pushableBytes) {
        if (held != null) {
            var reader = readers.get(held.getSubscriptionId());
            if (reader != null) {
                if (pushableBytes.getAsLong() == 0) {
                    return;
                }
                reader.onBatches(WritableBytes.of(held.getRecordBatches()), bounds(held));
            }
            requestNext();
        }
        long targetBytes = Math.min(WINDOW_BYTES, pushableBytes.getAsLong());
        if (targetBytes > 0
                && grantedBytes <= targetBytes / 2
                && !readers.isEmpty()
                && !memory.isWaiting()) {
            send(FetchRequest.newBuilder().setGrantBytes(targetBytes - grantedBytes));
            grantedBytes = targetBytes;
        }
    }

    private void handle(FetchResponse response) {
        int id = response.getSubscriptionId();
        int sizeBytes = response.getRecordBatches().size();
        grantedBytes -= sizeBytes;
        var reader = readers.get(id);
        if (reader == null) {
            requestNext();
        } else if (response.hasError()) {
            readers.remove(id);
            reader.onRejected(ApiErrorMapper.toError(response.getError()));
            requestNext();
        } else if (sizeBytes == 0) {
            reader.onStarted(response.getStartOffset(), bounds(response));
            requestNext();
        } else {
            held = response;
            if (!memory.tryAdd(sizeBytes)) {
                // The leader gets no more credit until memory is available.
                memory.await(sizeBytes, () -> executor.execute(() -> {}));
                dropHeld();
            }
        }
    }

    private void dropHeld() {
        if (held != null) {
            var reader = readers.get(held.getSubscriptionId());
            if (reader != null) {
                reader.onBatchesDropped();
            }
            requestNext();
        }
    }

    private static ReadBounds bounds(FetchResponse response) {
        return new ReadBounds(
                response.getHighWatermark(),
                response.getLastStableOffset(),
                response.getLogStartOffset(),
                response.getLeaderEpoch());
    }

    private void requestNext() {
        held = null;
        memory.release();
        if (call != null) {
            call.request(1);
        }
    }

    private void send(FetchRequest.Builder request) {
        if (call != null) {
            call.onNext(request.build());
        }
    }

    public boolean isEnded() {
        return call == null;
    }

    /// Cancels the stream and releases its memory, without calling the readers.
    public void close() {
        readers.clear();
        held = null;
        memory.close();
        if (call != null) {
            call.cancel("the forwarded fetch stream is no longer needed", null);
            call = null;
        }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<FetchRequest> stream) {
        call = stream;
        stream.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(FetchResponse response) {
        executor.execute(() -> handle(response));
    }

    @Override
    public void onError(Throwable cause) {
        LOG.debug("Fetch stream to node {} ended", nodeId, cause);
        executor.execute(
                () -> {
                    var disconnected = List.copyOf(readers.values());
                    close();
                    disconnected.forEach(Reader::onDisconnected);
                });
    }

    @Override
    public void onCompleted() {
        onError(new IllegalStateException("the leader closed the forwarded fetch stream"));
    }
}
