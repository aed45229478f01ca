// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.FilterThreads;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.replication.LogTail;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/// Executes one [ScanQuery] on the leader's replica, on a virtual thread.
///
/// After an unclean election, the log may differ from the one that the group has read. If the
/// leader epoch has changed, the scan therefore first checks that the group's position is still
/// valid. If the epoch changes again during the scan, it fails with `NO_LEADER` and is retried.
///
/// If a batch is corrupt on all replicas, scans stop before it and the group reports the error. If
/// the batch became corrupt only after it was scanned, its records stay unfinished, but the group
/// delivers the records that follow it.
final class PartitionScan {

    /// The time for a scan, apart from its wait for records.
    static final long TIMEOUT_MS = 10_000;

    /// Gets the epoch and the log start offset without waiting for the high watermark or the
    /// bucket.
    private static final OffsetQuery BOUNDS = OffsetQuery.TierBoundary.EARLIEST_LOCAL;

    private static final int MAX_READ_BYTES = 1024 * 1024;

    private final Partition replica;
    private final PartitionErrors errors;
    private final ScanQuery query;
    private final ResourceOwner owner;
    private final CompiledFilterCache filters;
    private final ScanDecoding decoding;
    private final ScanQuotas quotas;
    private final FetchMemoryLimiter memory;
    private final OptionalInt knownEpoch;
    private final CompletableFuture<ScanOutcome> result = new CompletableFuture<>();
    private volatile boolean hasAwaitedQuota;

    /// Ends an attempt before it decodes records, so that it waits for the quota without holding a
    /// thread or the batches.
    private static final class OverQuotaException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    PartitionScan(
            Partition replica,
            PartitionErrors errors,
            ScanQuery query,
            ResourceOwner owner,
            CompiledFilterCache filters,
            ScanDecoding decoding,
            ScanQuotas quotas,
            FetchMemoryLimiter memory) {
        this.replica = replica;
        this.errors = errors;
        this.query = query;
        this.owner = owner;
        this.filters = filters;
        this.decoding = decoding;
        this.quotas = quotas;
        this.memory = memory;
        this.knownEpoch =
                query.leaderEpoch() < 0 ? OptionalInt.empty() : OptionalInt.of(query.leaderEpoch());
    }

    /// Starts the scan. Cancelling the result ends it.
    CompletableFuture<ScanOutcome> start() {
        return result.completeAsync(this::scanWithinQuota, BlockingSteps::start);
    }

    private ScanOutcome scanWithinQuota() {
        long waitEndMs = BlockingSteps.nowMs() + query.maxWaitMs();
        try {
            return scan();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof OverQuotaException)) {
                throw e;
            }
            hasAwaitedQuota = true;
            return quotas.runDelayed(owner, waitEndMs, result, this::scan);
        }
    }

    private ScanOutcome scan() {
        var log = lookUp(query.start().orElse(BOUNDS));
        if (query.log().isReportedIn(log.leaderEpoch())) {
            return read(log, query.log());
        }
        return validateAndRead(log, readTail(log.leaderEpoch()));
    }

    private ScanOutcome validateAndRead(ListOffsetsOutcome.Found log, LogTail tail) {
        int epoch = log.leaderEpoch();
        var version = LogVersion.of(epoch, tail);
        if (query.start().isPresent()) {
            return withoutRecords(
                    log.offset(), log.logStartOffset(), withBatchBefore(log.offset(), version));
        }
        long commonEndOffset =
                query.log()
                        .commonEndOffset(
                                epoch,
                                log.logStartOffset(),
                                this::endOfEpoch,
                                batch -> hasBatch(tail, batch));
        requireEpoch(epoch, lookUp(BOUNDS).leaderEpoch());
        if (commonEndOffset < query.offset()) {
            return new ScanOutcome.Truncated(
                    commonEndOffset, withBatchBefore(commonEndOffset, version));
        }
        return read(log, version.withLastBatch(query.log().lastBatch()));
    }

    private ScanOutcome read(ListOffsetsOutcome.Found log, LogVersion validated) {
        int epoch = log.leaderEpoch();
        var version = validated;
        long offset = Math.max(query.offset(), log.logStartOffset());
        if (version.lastBatch().isEmpty() && offset > log.logStartOffset()) {
            version = withBatchBefore(offset, version);
        }
        if (query.maxRecords() == 0) {
            return withoutRecords(offset, log.logStartOffset(), version);
        }
        boolean mayWait =
                !hasAwaitedQuota
                        && query.maxWaitMs() > 0
                        && epoch == query.leaderEpoch()
                        && offset == query.offset();
        return switch (fetch(offset, mayWait)) {
            case FetchOutcome.Data data -> summarize(data, offset, version);
            case FetchOutcome.OffsetOutOfRange range when offset < range.logStartOffset() -> {
                requireEpoch(epoch, range.leaderEpoch());
                yield withoutRecords(offset, range.logStartOffset(), version);
            }
            case FetchOutcome failure -> throw new ApiException(errors.of(failure));
        };
    }

    private LogTail readTail(int epoch) {
        var tail = BlockingSteps.result(replica.tail(), BlockingSteps.nowMs() + TIMEOUT_MS);
        requireEpoch(epoch, lookUp(BOUNDS).leaderEpoch());
        return tail.orElseThrow(() -> new ApiException(errors.noLeader()));
    }

    private EpochEnd endOfEpoch(int epoch) {
        var end = lookUp(new OffsetQuery.EndOfEpoch(epoch));
        return new EpochEnd(end.leaderEpoch(), end.offset());
    }

    /// Gives a group that has scanned nothing yet a batch to compare after a quorum recovery. If
    /// that batch cannot be read, the next scan tries again. It does not wait for a download, which
    /// would delay the local records that follow.
    private LogVersion withBatchBefore(long offset, LogVersion version) {
        if (offset > 0
                && fetch(params(offset - 1, false).forStream(owner))
                        instanceof FetchOutcome.Data data) {
            var batch = takeFirstBatch(data);
            requireEpoch(version.leaderEpoch(), data.leaderEpoch());
            return version.withLastBatch(batch);
        }
        return version;
    }

    /// Returns whether the log still has a batch. Until a quorum recovery is acknowledged, reads
    /// below the local log start fail, so a share group whose last batch is there waits.
    private boolean hasBatch(LogTail tail, LogVersion.Batch expected) {
        if (expected.baseOffset() >= tail.endOffset()) {
            return false;
        }
        var outcome = fetch(expected.baseOffset(), false);
        if (!(outcome instanceof FetchOutcome.Data data)) {
            throw new ApiException(errors.of(outcome));
        }
        var found = takeFirstBatch(data);
        if (found.isEmpty()) {
            throw new ApiException(errors.of(new ListOffsetsOutcome.HighWatermarkNotReady()));
        }
        return expected.equals(found.get());
    }

    /// Identifies the first batch of a read, and releases the read.
    private static Optional<LogVersion.Batch> takeFirstBatch(FetchOutcome.Data data) {
        try {
            var batches = RecordBatches.in(data.slice().buffer()).iterator();
            if (!batches.hasNext()) {
                return Optional.empty();
            }
            var first = batches.next();
            return Optional.of(new LogVersion.Batch(first.baseOffset(), first.crc()));
        } finally {
            data.slice().release();
        }
    }

    private static ScanOutcome withoutRecords(
            long offset, long logStartOffset, LogVersion version) {
        return new ScanOutcome.Summary(
                List.of(), Math.max(offset, logStartOffset), logStartOffset, version);
    }

    private void requireEpoch(int validated, int current) {
        if (current != validated) {
            throw new ApiException(errors.noLeader());
        }
    }

    private ListOffsetsOutcome.Found lookUp(OffsetQuery lookup) {
        var response = new CompletableFuture<ListOffsetsOutcome>();
        replica.listOffsets(lookup, knownEpoch, owner, response::complete);
        var outcome = BlockingSteps.result(response, BlockingSteps.nowMs() + TIMEOUT_MS);
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            return found;
        }
        throw new ApiException(errors.of(outcome));
    }

    private FetchParams params(long offset, boolean mayWait) {
        return new FetchParams(offset, MAX_READ_BYTES, knownEpoch, mayWait, query.isolation())
                .forOwner(owner);
    }

    private FetchOutcome fetch(long offset, boolean mayWait) {
        return fetch(params(offset, mayWait));
    }

    private FetchOutcome fetch(FetchParams params) {
        boolean mayWait = params.waitForData();
        var response = new CompletableFuture<FetchOutcome>();
        var pending = replica.fetch(params, response::complete);
        BlockingSteps.awaitAny(
                BlockingSteps.nowMs() + (mayWait ? query.maxWaitMs() : TIMEOUT_MS),
                response,
                result);
        if (!pending.cancel()) {
            return response.join();
        }
        // After a wait, the group still needs the current log start offset.
        return mayWait && !result.isDone()
                ? fetch(params.offset(), false)
                : new FetchOutcome.Overloaded("time to read the log");
    }

    private ScanOutcome summarize(FetchOutcome.Data data, long offset, LogVersion version) {
        try (var lease = memory.lease(owner)) {
            requireEpoch(version.leaderEpoch(), data.leaderEpoch());
            var batches = RecordBatches.in(data.slice().buffer());
            long first = Math.max(offset, data.logStartOffset());
            Function<RecordMatcher, ScanOutcome> work =
                    filter ->
                            decoding.newSummarizer(query, first, filter)
                                    .summarize(batches, data.logStartOffset(), version);
            if (!ScanSummarizer.needsDecoding(query, batches)) {
                return quotas.runTimed(
                        owner, () -> work.apply(RecordMatcher.compile(FilterSpec.NONE)));
            }
            if (!lease.tryAdd(data.slice().memoryBytes())) {
                throw new ApiException(errors.of(new FetchOutcome.Overloaded("fetch memory")));
            }
            // This wait has no deadline, because the slice must outlive the task.
            return decoding.summarize(
                    first,
                    () ->
                            CompletableFuture.supplyAsync(
                                            () -> result.isDone() ? result.join() : decode(work),
                                            FilterThreads.forCall(owner))
                                    .join());
        } catch (RuntimeException e) {
            if (Failures.unwrap(e) instanceof RecordFormatException corrupt) {
                throw new ApiException(
                        errors.corruptBatch(
                                offset,
                                OptionalLong.empty(),
                                String.valueOf(corrupt.getMessage())));
            }
            throw e;
        } finally {
            data.slice().release();
        }
    }

    /// Checks the quota only now, because the scans that were queued earlier may have used it up.
    private ScanOutcome decode(Function<RecordMatcher, ScanOutcome> work) {
        if (!hasAwaitedQuota && quotas.isExceeded(owner)) {
            throw new OverQuotaException();
        }
        return quotas.runTimed(owner, () -> filters.withFilter(owner, query.filter(), work));
    }
}
