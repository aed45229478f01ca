// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.wire.GroupStateRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.segment.LogSlice;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.status.ReplicaDiagnostics;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// A simulated replica of a `__consumer_offsets` partition, through which one node's group
/// coordinator reads and writes its state. It converts between the coordinator's record batches and
/// the entries of the simulated log, [SimOffsetsLog].
record SimOffsetsReplica(TopicIdPartition id, SimOffsetsLog log, SimCoordinatorNode node)
        implements Partition {

    private static final GroupStateRecordCodec CODEC = new GroupStateRecordCodec();

    private record Slice(ByteBuffer bytes, long baseOffset, long nextOffset) implements LogSlice {

        @Override
        public ByteBuffer buffer() {
            return bytes.asReadOnlyBuffer();
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public void retain() {}

        @Override
        public void release() {}
    }

    /// Encodes entries as one batch for each run of consecutive offsets.
    static LogSlice slice(long fromOffset, List<SimOffsetsLog.Entry> entries) {
        var bytes = new ByteArrayOutputStream();
        long nextOffset = fromOffset;
        for (int i = 0; i < entries.size(); ) {
            var builder = new RecordBatchBuilder(Compression.NONE, Integer.MAX_VALUE, new byte[0]);
            long baseOffset = entries.get(i).offset();
            for (nextOffset = baseOffset;
                    i < entries.size() && entries.get(i).offset() == nextOffset;
                    nextOffset++) {
                var encoded = entries.get(i++).encoded();
                var _ = builder.tryAppend(0, encoded.key(), encoded.value(), List.of());
            }
            var batch = builder.build();
            RecordBatch.stamp(batch, 0, baseOffset, 0);
            bytes.write(batch.array(), 0, batch.limit());
        }
        return new Slice(ByteBuffer.wrap(bytes.toByteArray()), fromOffset, nextOffset);
    }

    static GroupStateRecord decode(Record encoded) {
        try {
            return CODEC.decode(Objects.requireNonNull(encoded.key()), encoded.value()).record();
        } catch (IOException | RuntimeException e) {
            throw new InvariantViolation("BROKEN", e.toString(), e);
        }
    }

    @Override
    public void produce(ProduceParams params, ProduceListener listener) {
        log.append(
                node,
                params.leaderEpoch().orElseThrow(),
                RecordBatch.at(params.batch(), 0),
                listener);
    }

    @Override
    public PendingFetch fetch(FetchParams params, FetchListener listener) {
        log.read(node, params.leaderEpoch().orElseThrow(), params.offset(), listener);
        return () -> false;
    }

    @Override
    public void listOffsets(
            OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        listener.onOutcome(log.endOffset(leaderEpoch.orElseThrow()));
    }

    @Override
    public CompletableFuture<ReplicaDiagnostics> report() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<OffsetInspection> contentAt(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public PartitionStatus status() {
        throw new UnsupportedOperationException();
    }
}
