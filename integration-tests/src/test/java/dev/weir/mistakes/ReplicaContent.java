// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.record.Record;
import dev.weir.record.RecordBatches;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The committed records that one replica serves to a consumer.
///
/// @param records maps each record's key, or its offset if records have no keys, to the id that the
///   test gave the record. A tombstone maps to the empty string.
/// @param endOffset the last stable offset at the time of the read
/// @param hasCorruption whether the reader had to skip a corrupt batch
record ReplicaContent(SortedMap<String, String> records, long endOffset, boolean hasCorruption) {
    private static final long CREDIT_BYTES = 16 << 20;

    /// Reads a replica from offset 0. Returns empty if it does not serve all its records now.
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

    /// Returns the records without tombstones, which each replica removes at its own time.
    SortedMap<String, String> values() {
        var values = new TreeMap<>(records);
        values.values().removeIf(String::isEmpty);
        return values;
    }

    private static final class Fetch implements StreamObserver<FetchResponse> {
        final CompletableFuture<Optional<ReplicaContent>> result = new CompletableFuture<>();
        private final SortedMap<String, String> records = new TreeMap<>();
        private final Subscribe.Builder subscribe;
        private final StreamObserver<FetchRequest> requests;
        private long nextOffset;
        private long endOffset = Long.MAX_VALUE;
        private boolean hasCorruption;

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
                for (var batch :
                        RecordBatches.in(
                                ByteBuffer.wrap(response.getRecordBatches().toByteArray()))) {
                    StoredRecords.forEachRecord(batch, this::add);
                    nextOffset = batch.nextOffset();
                }
            } else if (response.getError().getCode() == Status.Code.DATA_LOSS.value()) {
                hasCorruption = true;
                if (++nextOffset < endOffset) {
                    subscribe();
                }
            } else {
                finish(Optional.empty());
                return;
            }
            if (nextOffset >= endOffset) {
                finish(Optional.of(new ReplicaContent(records, endOffset, hasCorruption)));
            }
        }

        private void add(Record record) {
            records.put(
                    record.key() == null
                            ? "offset " + record.offset()
                            : Workload.idOf(record.keyBytes()),
                    record.value() == null ? "" : Workload.idOf(record.valueBytes()));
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
