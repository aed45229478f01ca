// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.log.DiskHeadroom;
import dev.weir.log.segment.LogSlice;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Reads and writes one partition of a coordinator's internal topic, such as `__consumer_offsets`,
/// during one leader epoch. It first replays the whole log and then appends records to it.
///
/// Not thread-safe: used only on the coordinator thread. Results are reported on that same thread,
/// through the callback interface [Owner].
final class CoordinatorLog<R> {

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLog.class);

    private static final int READ_BYTES = 1024 * 1024;

    /// The default batch size limit of a topic, less a margin for the header.
    private static final int MAX_BATCH_BYTES = 1024 * 1024 - 8 * 1024;

    private static final long RETRY_MS = 50;

    /// Receives the outcomes of the replay and of appends.
    interface Owner<R> {

        /// Runs the next step of the replay or an append, and handles its exceptions.
        void runUnlessClosed(Runnable step);

        void onRecord(CoordinatorRecordCodec.Stored<R> record);

        /// @param lastEpoch the leader epoch of the last batch; 0 if there is none
        void onReplayed(int lastEpoch);

        /// Called when all records of an append are committed, with the topic's durability.
        void onCommitted();

        /// Called instead of [#onCommitted] when an optional append ends after some records.
        void onRefused(int committedCount);

        /// Called when the partition is unusable. Part of an append may have been written.
        void onFailure(String cause);
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Encoded(byte[] key, byte @Nullable [] value, long timestampMs) {}

    private final Partition partition;
    private final int leaderEpoch;
    private final CoordinatorRecordCodec<R> codec;
    private final CoordinatorEnvironment environment;
    private final Owner<R> owner;
    private int maxBatchBytes = MAX_BATCH_BYTES;
    private int lastReplayedEpoch;
    private boolean isAppending;
    private boolean isAppendOptional;

    /// @param leaderEpoch the epoch in which this node leads; appends in any other epoch are
    ///   rejected
    CoordinatorLog(
            Partition partition,
            int leaderEpoch,
            CoordinatorRecordCodec<R> codec,
            CoordinatorEnvironment environment,
            Owner<R> owner) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.codec = codec;
        this.environment = environment;
        this.owner = owner;
    }

    /// Returns whether an append is in flight or has ended with an unknown outcome. If so, the log
    /// must not be reloaded in this epoch, because the records could be committed after the point
    /// where the replay ended.
    boolean isAppending() {
        return isAppending;
    }

    DiskHeadroom diskHeadroom() {
        return partition.diskHeadroom();
    }

    /// Reads every record that earlier leaders wrote and that can ever be committed.
    void replay() {
        // The lookup waits until the high watermark reaches the start of this epoch, so no record
        // of an earlier leader can appear after the returned offset. Internal topics have no
        // transactional batches, so the replay does not wait for the last stable offset.
        partition.listOffsets(
                new OffsetQuery.Latest(IsolationLevel.READ_UNCOMMITTED),
                OptionalInt.of(leaderEpoch),
                outcome -> runAfter(0, () -> onEndOffset(outcome)));
    }

    private void onEndOffset(ListOffsetsOutcome outcome) {
        switch (outcome) {
            case ListOffsetsOutcome.Found found -> readFrom(found.logStartOffset(), found.offset());
            case ListOffsetsOutcome.HighWatermarkNotReady _, ListOffsetsOutcome.Overloaded _ ->
                    runAfter(RETRY_MS, this::replay);
            case ListOffsetsOutcome.Rejected(var hint) when hint.leaderEpoch() < leaderEpoch ->
                    // The replica has not applied its leadership yet.
                    runAfter(RETRY_MS, this::replay);
            default -> owner.onFailure(outcome.toString());
        }
    }

    private void readFrom(long from, long end) {
        if (from >= end) {
            owner.onReplayed(lastReplayedEpoch);
            return;
        }
        partition.fetch(
                new FetchParams(
                        from,
                        READ_BYTES,
                        OptionalInt.of(leaderEpoch),
                        false,
                        IsolationLevel.READ_UNCOMMITTED),
                outcome ->
                        environment.execute(
                                () -> {
                                    owner.runUnlessClosed(() -> onFetched(outcome, from, end));
                                    if (outcome instanceof FetchOutcome.Data data) {
                                        data.slice().release();
                                    }
                                }));
    }

    private void onFetched(FetchOutcome outcome, long from, long end) {
        switch (outcome) {
            case FetchOutcome.Data data when data.slice().nextOffset() > from -> {
                decode(data.slice(), from);
                readFrom(data.slice().nextOffset(), end);
            }
            // The log has no batch in the remaining offsets, so another read would find none
            // either.
            case FetchOutcome.Data data when data.highWatermark() >= end ->
                    owner.onReplayed(lastReplayedEpoch);
            case FetchOutcome.Overloaded _ -> runAfter(RETRY_MS, () -> readFrom(from, end));
            default -> owner.onFailure(outcome.toString());
        }
    }

    private void decode(LogSlice slice, long from) {
        for (var batch : RecordBatches.in(slice.buffer())) {
            lastReplayedEpoch = batch.leaderEpoch();
            if (batch.isControl()) {
                continue;
            }
            try (var records = RecordReader.open(batch)) {
                while (records.hasNext()) {
                    var record = records.next();
                    var key = record.key();
                    if (key != null && record.offset() >= from) {
                        owner.onRecord(codec.decode(key, record.value()));
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(
                        "cannot decode a record of the batch at offset " + batch.baseOffset(), e);
            }
        }
    }

    /// Appends `records` in order, in as many batches as needed.
    ///
    /// @param isOptional whether the append ends if the partition refuses writes; otherwise it is
    ///   retried until the partition accepts it
    /// @param metadataOffset the offset of the metadata image that the records are based on
    void append(List<R> records, boolean isOptional, long metadataOffset, long wallMs) {
        isAppendOptional = isOptional;
        var encoded = new ArrayList<Encoded>(records.size());
        for (var record : records) {
            encoded.add(
                    new Encoded(codec.key(record), codec.value(record, metadataOffset), wallMs));
        }
        appendFrom(encoded, 0);
    }

    private void appendFrom(List<Encoded> records, int from) {
        if (from == records.size()) {
            owner.onCommitted();
            return;
        }
        // A record above the limit is sent alone, and the partition decides whether it is too
        // large.
        var first = records.get(from);
        long firstBytes =
                RecordBatchBuilder.singleRecordBatchBytes(first.key, first.value, List.of());
        var batch =
                new RecordBatchBuilder(
                        Compression.NONE, Math.toIntExact(Math.max(maxBatchBytes, firstBytes)));
        for (var record : records.subList(from, records.size())) {
            if (!batch.tryAppend(record.timestampMs, record.key, record.value, List.of())) {
                break;
            }
        }
        int count = batch.recordCount();
        isAppending = true;
        // No timeout: a state change cannot be abandoned while this node is the leader.
        partition.produce(
                new ProduceParams(
                        batch.build(), Acks.ALL, OptionalInt.of(leaderEpoch), Long.MAX_VALUE),
                outcome ->
                        environment.execute(
                                () -> {
                                    isAppending = isUnknown(outcome);
                                    owner.runUnlessClosed(
                                            () -> onAppended(outcome, records, from, count));
                                }));
    }

    private void onAppended(ProduceOutcome outcome, List<Encoded> records, int from, int count) {
        switch (outcome) {
            case ProduceOutcome.Accepted _ -> appendFrom(records, from + count);
            case ProduceOutcome.BatchTooLarge(_, int limitBytes) when count > 1 -> {
                // The node or the cluster has a lower max.message.bytes than the default.
                maxBatchBytes = limitBytes;
                appendFrom(records, from);
            }
            case ProduceOutcome.NotEnoughReplicas _, ProduceOutcome.LogDirFull _
                    when isAppendOptional ->
                    owner.onRefused(from);
            case ProduceOutcome.NotEnoughReplicas _,
                    ProduceOutcome.Overloaded _,
                    ProduceOutcome.LogDirFull _ -> {
                LOG.atDebug()
                        .addKeyValue("partition", partition.id())
                        .addKeyValue("cause", outcome)
                        .log("Failed to append coordinator records; retrying");
                runAfter(RETRY_MS, () -> appendFrom(records, from));
            }
            default -> owner.onFailure(outcome.toString());
        }
    }

    /// Returns whether the batch may be in the log without being committed.
    private static boolean isUnknown(ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.Rejected rejected -> rejected.outcomeUnknown();
            case ProduceOutcome.LogDirOffline offline -> offline.outcomeUnknown();
            case ProduceOutcome.Closed closed -> closed.outcomeUnknown();
            case ProduceOutcome.TimedOut _ -> true;
            default -> false;
        };
    }

    private void runAfter(long delayMs, Runnable step) {
        environment.schedule(delayMs, () -> owner.runUnlessClosed(step));
    }
}
