// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.mistakes.model.ReplicaContent;
import dev.weir.record.RecordBatches;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Reads the committed records that one replica of a real node serves to a consumer.
final class ReplicaReader {
    private static final long CREDIT_BYTES = 16 << 20;

    private ReplicaReader() {}

    /// Reads a replica from offset 0, and skips corrupt batches. Returns empty if it does not serve
    /// its other records now.
    static Optional<ReplicaContent> read(
            Machine machine, String topic, PartitionDescription partition) {
        return read(machine, topic, partition, 0);
    }

    /// Returns the first offset that a follower serves. It refuses those below its local log, which
    /// starts at or before the remote end. Returns 0 if it serves nothing now.
    static long localStartOffset(Machine follower, String topic, PartitionDescription partition) {
        long low = 0;
        long high = partition.getRemoteLog().getEndOffset();
        while (low < high) {
            long middle = (low + high) / 2;
            if (read(follower, topic, partition, middle).isPresent()) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low > 0 && read(follower, topic, partition, low).isPresent() ? low : 0;
    }

    /// Like [#read(Machine, String, PartitionDescription)], from the batch with `startOffset`.
    static Optional<ReplicaContent> read(
            Machine machine, String topic, PartitionDescription partition, long startOffset) {
        var subscribe =
                Subscribe.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(topic))
                        .setPartition(partition.getPartition())
                        .setFromFollower(machine.id() != partition.getLeader());
        return MistakeCluster.call(
                        machine,
                        channel -> new Fetch(channel, subscribe, startOffset).result.join())
                .flatMap(content -> content);
    }

    private static final class Fetch implements StreamObserver<FetchResponse> {
        final CompletableFuture<Optional<ReplicaContent>> result = new CompletableFuture<>();
        private final ReplicaContent.Builder records = new ReplicaContent.Builder();
        private final Subscribe.Builder subscribe;
        private final StreamObserver<FetchRequest> requests;
        private long nextOffset;
        private long endOffset = Long.MAX_VALUE;

        Fetch(Channel channel, Subscribe.Builder subscribe, long startOffset) {
            nextOffset = startOffset;
            this.subscribe = subscribe;
            synchronized (this) {
                requests = FetchServiceGrpc.newStub(channel).fetch(this);
                requests.onNext(FetchRequest.newBuilder().setGrantBytes(CREDIT_BYTES).build());
                subscribe();
            }
        }

        private void subscribe() {
            subscribe.setStart(StartPosition.newBuilder().setOffset(nextOffset));
            requests.onNext(FetchRequest.newBuilder().setSubscribe(subscribe).build());
        }

        @Override
        public synchronized void onNext(FetchResponse response) {
            if (result.isDone()) {
                return;
            }
            if (!response.hasError()) {
                endOffset = response.getLastStableOffset();
                var batches = ByteBuffer.wrap(response.getRecordBatches().toByteArray());
                records.add(batches.duplicate());
                for (var batch : RecordBatches.in(batches)) {
                    nextOffset = batch.nextOffset();
                }
            } else if (response.getError().getCode() == Status.Code.DATA_LOSS.value()) {
                records.markIncomplete();
                if (++nextOffset < endOffset) {
                    subscribe();
                }
            } else {
                finish(Optional.empty());
                return;
            }
            if (nextOffset >= endOffset) {
                finish(Optional.of(records.build(endOffset)));
            }
        }

        private void finish(Optional<ReplicaContent> content) {
            result.complete(content);
            requests.onError(Status.CANCELLED.asException());
        }

        @Override
        public void onError(Throwable error) {
            result.complete(Optional.empty());
        }

        @Override
        public void onCompleted() {
            result.complete(Optional.empty());
        }
    }
}
