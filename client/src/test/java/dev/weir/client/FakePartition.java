// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.ProducerSequences;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// An in-memory partition log that checks producer epochs and sequence numbers as a real partition
/// does.
final class FakePartition {

    /// The result of appending a batch.
    record AppendResult(long baseOffset, boolean isDuplicate) {}

    /// Thrown when a batch is rejected. The message is the error reason.
    static final class RejectedException extends RuntimeException {
        RejectedException(String reason) {
            super(reason);
        }
    }

    private static final class ProducerState {
        int epoch = -1;
        int nextSequence;
        final Deque<long[]> recent = new ArrayDeque<>(); // base sequence, base offset
    }

    private final List<ByteBuffer> batches = new ArrayList<>();
    private final Map<Long, ProducerState> producers = new HashMap<>();
    private long endOffset;

    synchronized AppendResult append(byte[] bytes) {
        var buffer = ByteBuffer.wrap(bytes);
        var batch = RecordBatch.at(buffer, 0);
        if (batch.hasProducerId()) {
            var state = producers.get(batch.producerId());
            if (state == null && batch.baseSequence() != 0) {
                throw new RejectedException("UNKNOWN_PRODUCER_ID");
            }
            if (state == null) {
                state = new ProducerState();
                producers.put(batch.producerId(), state);
            }
            if (batch.producerEpoch() < state.epoch) {
                throw new RejectedException("PRODUCER_FENCED");
            }
            if (batch.producerEpoch() == state.epoch) {
                for (var each : state.recent) {
                    if (each[0] == batch.baseSequence()) {
                        return new AppendResult(each[1], true);
                    }
                }
            }
            boolean isNewEpoch = batch.producerEpoch() > state.epoch;
            if (batch.baseSequence() != (isNewEpoch ? 0 : state.nextSequence)) {
                throw new RejectedException("OUT_OF_ORDER_SEQUENCE");
            }
            state.epoch = batch.producerEpoch();
            state.nextSequence = ProducerSequences.plus(batch.baseSequence(), batch.recordCount());
            if (isNewEpoch) {
                state.recent.clear();
            }
            state.recent.add(new long[] {batch.baseSequence(), endOffset});
            if (state.recent.size() > 5) {
                state.recent.remove();
            }
        }
        RecordBatch.stamp(buffer, 0, endOffset, 0);
        batches.add(buffer);
        long baseOffset = endOffset;
        endOffset = batch.nextOffset();
        return new AppendResult(baseOffset, false);
    }

    synchronized void clearProducerState() {
        producers.clear();
    }

    synchronized long endOffset() {
        return endOffset;
    }

    /// Returns the first batch that contains or follows `offset`, or `null` if there is none.
    synchronized ByteBuffer batchFrom(long offset) {
        for (var batch : batches) {
            if (RecordBatch.at(batch, 0).nextOffset() > offset) {
                return batch;
            }
        }
        return null;
    }

    synchronized List<RecordBatch> batches() {
        return batches.stream().map(batch -> RecordBatch.at(batch, 0)).toList();
    }

    synchronized List<String> values() {
        var values = new ArrayList<String>();
        for (var batch : batches()) {
            for (var reader = RecordReader.open(batch); reader.hasNext(); ) {
                values.add(new String(reader.next().valueBytes(), StandardCharsets.UTF_8));
            }
        }
        return values;
    }
}
