// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;
import dev.weir.record.RecordBatch;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/// A fake fetch service that pushes one batch per response while the stream has credit. It checks
/// for new batches whenever it receives a request or [#pushMore] is called.
final class FakeFetchService extends FetchServiceGrpc.FetchServiceImplBase {

    private final FakeNode node;
    private final Queue<Stream> streams = new ConcurrentLinkedQueue<>();

    /// Applied to each batch before it is sent, to simulate corruption in transit.
    volatile UnaryOperator<byte[]> wireTransform = bytes -> bytes;

    /// The number of batches that have been pushed.
    final AtomicInteger pushes = new AtomicInteger();

    /// The largest number of bytes that were pushed but not yet returned as credit.
    volatile long maxOutstandingBytes;

    /// If set, readers that give a rack are redirected to this replica instead of receiving
    /// records.
    volatile @Nullable PreferredReadReplica preferredReplica;

    /// Whether to reject subscriptions that request to fetch from a follower.
    volatile boolean rejectsFollowerFetch;

    /// If set, the next subscription is rejected with this error.
    final AtomicReference<com.google.rpc.@Nullable Status> nextRejection = new AtomicReference<>();

    /// Whether pushing is suspended.
    volatile boolean isMuted;

    /// The leader epoch of the responses.
    volatile int leaderEpoch;

    /// If not negative, the next subscription with a last fetched epoch starts at this offset.
    volatile long divergedOffset = -1;

    FakeFetchService(FakeNode node) {
        this.node = node;
    }

    void pushMore() {
        streams.forEach(Stream::push);
    }

    void disconnectAll() {
        streams.forEach(Stream::disconnect);
    }

    @Override
    public void listOffsets(
            ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> observer) {
        long end = node.partition(request.getTopic().getName(), request.getPartition()).endOffset();
        observer.onNext(
                ListOffsetsResponse.newBuilder()
                        .setOffset(request.getPosition().getEarliest() ? 0 : end)
                        .setHighWatermark(end)
                        .setLastStableOffset(end)
                        .build());
        observer.onCompleted();
    }

    /// Returns the number of streams that have been opened.
    int streams() {
        return streams.size();
    }

    @Override
    public StreamObserver<FetchRequest> fetch(StreamObserver<FetchResponse> pushes) {
        var stream = new Stream(pushes);
        streams.add(stream);
        return stream;
    }

    private final class Stream implements StreamObserver<FetchRequest> {

        private final StreamObserver<FetchResponse> pushes;
        private final Map<Integer, Subscribe> subscriptions = new LinkedHashMap<>();
        private final Map<Integer, Long> nextOffsets = new LinkedHashMap<>();
        private long creditBytes;
        private long maxGrantedBytes = -1;
        private boolean isEnded;

        Stream(StreamObserver<FetchResponse> pushes) {
            this.pushes = pushes;
        }

        @Override
        public synchronized void onNext(FetchRequest request) {
            switch (request.getRequestCase()) {
                case GRANT_BYTES -> {
                    creditBytes += request.getGrantBytes();
                    maxGrantedBytes = Math.max(maxGrantedBytes, creditBytes);
                }
                case SUBSCRIBE -> subscribe(request.getSubscribe());
                case UNSUBSCRIBE -> {
                    subscriptions.remove(request.getUnsubscribe().getSubscriptionId());
                    nextOffsets.remove(request.getUnsubscribe().getSubscriptionId());
                }
                case REQUEST_NOT_SET -> throw new IllegalStateException();
            }
            push();
        }

        private void subscribe(Subscribe subscribe) {
            var partition =
                    node.partition(FakeNode.name(subscribe.getTopic()), subscribe.getPartition());
            long end = partition.endOffset();
            var start = subscribe.getStart();
            long offset = start.getEarliest() ? 0 : start.getLatest() ? end : start.getOffset();
            if (subscribe.hasLastFetchedEpoch() && divergedOffset >= 0) {
                offset = divergedOffset;
                divergedOffset = -1;
            }
            var response =
                    FetchResponse.newBuilder()
                            .setSubscriptionId(subscribe.getSubscriptionId())
                            .setLeaderEpoch(leaderEpoch);
            var rejection = nextRejection.getAndSet(null);
            if (rejection != null) {
                pushes.onNext(response.setError(rejection).build());
                return;
            }
            if (subscribe.getFromFollower() && rejectsFollowerFetch) {
                pushes.onNext(response.setError(FakeNode.notLeader(0)).build());
                return;
            }
            if (offset < 0 || offset > end) {
                pushes.onNext(
                        response.setError(
                                        FakeNode.status(
                                                Status.Code.OUT_OF_RANGE, "OFFSET_OUT_OF_RANGE", 0))
                                .build());
                return;
            }
            subscriptions.put(subscribe.getSubscriptionId(), subscribe);
            nextOffsets.put(subscribe.getSubscriptionId(), offset);
            pushes.onNext(
                    response.setStartOffset(offset)
                            .setHighWatermark(end)
                            .setLastStableOffset(end)
                            .build());
        }

        synchronized void push() {
            if (isMuted) {
                return;
            }
            for (var entry : List.copyOf(subscriptions.entrySet())) {
                while (!isEnded && creditBytes > 0) {
                    var subscribe = entry.getValue();
                    var partition =
                            node.partition(
                                    FakeNode.name(subscribe.getTopic()), subscribe.getPartition());
                    ByteBuffer batch = partition.batchFrom(nextOffsets.get(entry.getKey()));
                    if (batch == null) {
                        break;
                    }
                    if (preferredReplica != null && !subscribe.getRack().isEmpty()) {
                        subscriptions.remove(entry.getKey());
                        pushes.onNext(
                                FetchResponse.newBuilder()
                                        .setSubscriptionId(entry.getKey())
                                        .setPreferredReadReplica(preferredReplica)
                                        .build());
                        break;
                    }
                    creditBytes -= batch.limit();
                    FakeFetchService.this.pushes.incrementAndGet();
                    maxOutstandingBytes =
                            Math.max(maxOutstandingBytes, maxGrantedBytes - creditBytes);
                    nextOffsets.put(entry.getKey(), RecordBatch.at(batch, 0).nextOffset());
                    pushes.onNext(
                            FetchResponse.newBuilder()
                                    .setSubscriptionId(entry.getKey())
                                    .setHighWatermark(partition.endOffset())
                                    .setLastStableOffset(partition.endOffset())
                                    .setLeaderEpoch(leaderEpoch)
                                    .setRecordBatches(
                                            ByteString.copyFrom(
                                                    wireTransform.apply(batch.array().clone())))
                                    .build());
                }
            }
        }

        synchronized void disconnect() {
            if (!isEnded) {
                isEnded = true;
                pushes.onError(Status.UNAVAILABLE.asRuntimeException());
            }
        }

        @Override
        public synchronized void onError(Throwable t) {
            isEnded = true;
        }

        @Override
        public synchronized void onCompleted() {
            isEnded = true;
            pushes.onCompleted();
        }
    }
}
