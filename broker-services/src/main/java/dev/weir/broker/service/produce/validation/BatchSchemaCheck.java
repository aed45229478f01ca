// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordScanner;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// Validates the records of one produced batch against their schemas.
///
/// Most batches are small and use cached schemas, so [#tryInline] accepts them on the thread that
/// received them. That thread serves other clients too, so it does little work and never decides on
/// a rejection. [#start] continues on a pool that divides its time fairly among users. It works in
/// short tasks, called slices, and loads missing schemas between them.
///
/// Each record has its own limit on work, so its validity does not depend on how the producer has
/// batched it. Only the deadline limits the whole batch, however many schemas it uses.
///
/// No decompressor stays open between slices, because its memory is not charged to the producer.
/// Each slice skips the records that are already accepted, and then does at least as much new work.
///
/// Not thread-safe: one thread at a time runs a slice.
public final class BatchSchemaCheck {

    private static final int DECOMPRESSED_BYTES_PER_STEP = 16;

    /// The reason why a slice has ended.
    private sealed interface Progress {
        record Valid() implements Progress {}

        record Paused() implements Progress {}

        record NeedsSchema(SchemaMatcher matcher) implements Progress {}

        record Invalid(String reason) implements Progress {}
    }

    private static final Progress VALID = new Progress.Valid();
    private static final Progress PAUSED = new Progress.Paused();

    private final String topic;
    private final int partition;
    private final ByteBuffer batch;
    private final int maxBatchBytes;
    private final SchemaMatcher[] matchers;

    /// The index of the first record that has not been accepted.
    private int nextIndex;

    /// The steps that are left in the current slice; negative if its last record took more.
    private long sliceSteps;

    private boolean isWellFormed;

    BatchSchemaCheck(
            String topic,
            int partition,
            ByteBuffer batch,
            int maxBatchBytes,
            SchemaMatcher[] matchers) {
        this.topic = topic;
        this.partition = partition;
        this.batch = batch;
        this.maxBatchBytes = maxBatchBytes;
        this.matchers = matchers;
    }

    /// Returns true if the batch is valid, and false if [#start] must decide.
    ///
    /// @param requestSteps the steps that the request may still take; reduced by this call
    boolean tryInline(AtomicLong requestSteps) {
        long limitSteps = requestSteps.get();
        sliceSteps = limitSteps;
        try {
            return limitSteps > 0 && scan(true) instanceof Progress.Valid;
        } catch (RecordFormatException | ApiException _) {
            return false;
        } finally {
            requestSteps.addAndGet(sliceSteps - limitSteps);
        }
    }

    /// Checks the records that [#tryInline] has not accepted.
    ///
    /// @param deadlineMs monotonic time
    /// @return completes on `executor`; fails with an [ApiException] unless the batch is valid
    CompletableFuture<Void> start(Executor executor, long deadlineMs) {
        var task = new SlicedSchemaTask<Void>("validating the batch", executor, deadlineMs);
        return task.start(() -> runSlice(task));
    }

    private void runSlice(SlicedSchemaTask<Void> task) {
        sliceSteps = SlicedSchemaTask.SLICE_STEPS;
        Progress progress;
        try {
            progress = scan(false);
        } catch (RecordFormatException e) {
            requireWellFormed();
            throw e;
        } catch (ApiException e) {
            // A batch's own schemas can fill the heap, so a retry would lose one again.
            if (Arrays.stream(matchers).noneMatch(SchemaMatcher::discardIfReclaimed)) {
                throw e;
            }
            progress = PAUSED;
        }
        switch (progress) {
            case Progress.Valid() -> task.result().complete(null);
            case Progress.Paused() -> task.continueWith(() -> runSlice(task));
            case Progress.NeedsSchema(var matcher) -> load(matcher, task);
            case Progress.Invalid(var reason) -> {
                requireWellFormed();
                throw new ApiException(InvalidRecordErrors.of(nextIndex, reason));
            }
        }
    }

    private void load(SchemaMatcher matcher, SlicedSchemaTask<Void> task) {
        requireWellFormed();
        task.continueAfter(
                matcher.load(),
                schema -> {
                    matcher.onLoaded(schema);
                    task.continueWith(() -> runSlice(task));
                });
    }

    private Progress scan(boolean isInline) {
        try (var record = new RecordScanner(batch, maxBatchBytes)) {
            boolean isCompressed = RecordBatch.peek(batch, 0).compression() != Compression.NONE;
            for (int index = 0; record.advance(); index++) {
                long readSteps =
                        isCompressed ? 1 + record.sizeBytes() / DECOMPRESSED_BYTES_PER_STEP : 0;
                if (index < nextIndex) {
                    sliceSteps += 1 + readSteps;
                    continue;
                }
                if (sliceSteps <= 0) {
                    return PAUSED;
                }
                sliceSteps -= readSteps;
                for (var matcher : matchers) {
                    var progress = check(record, matcher, isInline);
                    if (!(progress instanceof Progress.Valid)) {
                        return progress;
                    }
                }
                nextIndex++;
            }
            return VALID;
        }
    }

    private Progress check(RecordScanner record, SchemaMatcher matcher, boolean isInline) {
        var part = matcher.rule().part();
        var data = part.data(record);
        if (data == null) {
            return VALID;
        }
        ByteBuffer payload;
        try {
            payload = matcher.match(data, part.header(record), isInline);
        } catch (InvalidDataException e) {
            return invalid(part, String.valueOf(e.getMessage()));
        } finally {
            sliceSteps -= matcher.takeSpentSteps();
        }
        if (payload == null) {
            return new Progress.NeedsSchema(matcher);
        }
        return matcher.rule().checksPayload() ? checkPayload(matcher, payload, isInline) : VALID;
    }

    private Progress checkPayload(SchemaMatcher matcher, ByteBuffer payload, boolean isInline) {
        var part = matcher.rule().part();
        var schema = matcher.schema();
        int sizeBytes = payload.remaining();
        var budget =
                isInline ? new WorkBudget(Math.max(0, sliceSteps)) : WorkBudget.forData(sizeBytes);
        try (var permit = matcher.openPermit()) {
            var parsed = permit.use(schema);
            // Avro and Protobuf are validated in place, and inline work is too small to be charged.
            boolean isCharged = !isInline && parsed.type() == SchemaType.JSON;
            parsed.validate(payload, isCharged ? permit.attach(budget) : budget);
            return VALID;
        } catch (InvalidDataException e) {
            return invalid(part, "does not match schema " + schema.id() + ": " + e.getMessage());
        } catch (WorkBudget.ExceededException e) {
            return isInline
                    ? PAUSED
                    : invalid(
                            part,
                            "is too complex to validate with schema "
                                    + schema.id()
                                    + ": "
                                    + e.getMessage());
        } finally {
            sliceSteps -= 1 + budget.spentSteps();
        }
    }

    private static Progress invalid(RecordPart part, String reason) {
        return new Progress.Invalid("the " + part + " " + reason);
    }

    /// Throws the error that the partition would return for a malformed batch. A record of a batch
    /// that was corrupted in transit must not be blamed, because a retry can succeed.
    private void requireWellFormed() {
        if (isWellFormed) {
            return;
        }
        ProduceOutcome failure =
                switch (BatchValidator.checkForAppend(batch, 0, batch.limit(), maxBatchBytes)) {
                    case BatchValidationResult.Malformed(var field, var reason) ->
                            new ProduceOutcome.CorruptBatch(field, reason);
                    case BatchValidationResult.TooLarge(int size, int limit) ->
                            new ProduceOutcome.BatchTooLarge(size, limit);
                    case BatchValidationResult.RecordTooLarge(int index, int size, int limit) ->
                            new ProduceOutcome.RecordTooLarge(index, size, limit);
                    case BatchValidationResult.DecompressedTooLarge(int size, long limit) ->
                            new ProduceOutcome.DecompressedTooLarge(size, limit);
                    case BatchValidationResult.Valid _,
                            BatchValidationResult.WrongMaxTimestamp _,
                            BatchValidationResult.MissingKeys _ ->
                            null;
                };
        if (failure != null) {
            throw new ApiException(
                    new PartitionErrors(topic, partition, OptionalInt.empty()).of(failure));
        }
        isWellFormed = true;
    }
}
