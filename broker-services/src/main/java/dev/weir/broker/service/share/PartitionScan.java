// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.FilterThreads;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.core.IsolationLevel;
import dev.weir.replica.core.OffsetQuery;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Executes one [ScanQuery] on the leader's replica, on a virtual thread.
///
/// After an unclean election, the log may differ from the one that the group has read. If the
/// leader epoch has changed, the scan therefore first checks that the group's position is still
/// valid. If the epoch changes again during the scan, it fails with `NO_LEADER` and is retried.
final class PartitionScan {

    /// The time for a scan, apart from its wait for records.
    static final long TIMEOUT_MS = 10_000;

    private static final int MAX_READ_BYTES = 1024 * 1024;

    private final Partition replica;
    private final PartitionErrors errors;
    private final ScanQuery query;
    private final ResourceOwner owner;
    private final CompiledFilterCache filters;
    private final FetchMemoryLimiter memory;
    private final OptionalInt knownEpoch;
    private final CompletableFuture<ScanOutcome> result = new CompletableFuture<>();

    PartitionScan(
            Partition replica,
            PartitionErrors errors,
            ScanQuery query,
            ResourceOwner owner,
            CompiledFilterCache filters,
            FetchMemoryLimiter memory) {
        this.replica = replica;
        this.errors = errors;
        this.query = query;
        this.owner = owner;
        this.filters = filters;
        this.memory = memory;
        this.knownEpoch =
                query.leaderEpoch() < 0 ? OptionalInt.empty() : OptionalInt.of(query.leaderEpoch());
    }

    /// Starts the scan. Cancelling the result ends it.
    CompletableFuture<ScanOutcome> start() {
        return result.completeAsync(this::scan, BlockingSteps::start);
    }

    private ScanOutcome scan() {
        var log = lookUp(query.start().orElseGet(OffsetQuery.Earliest::new));
        int epoch = log.leaderEpoch();
        if (query.start().isPresent()) {
            return withoutRecords(log.offset(), log.logStartOffset(), epoch);
        }
        if (epoch != query.leaderEpoch()) {
            var validEnd =
                    lookUp(
                            knownEpoch.isPresent()
                                    ? new OffsetQuery.EndOfEpoch(query.leaderEpoch())
                                    : new OffsetQuery.Latest(IsolationLevel.READ_UNCOMMITTED));
            requireEpoch(epoch, lookUp(new OffsetQuery.Earliest()).leaderEpoch());
            if (validEnd.offset() < query.offset()) {
                return new ScanOutcome.Truncated(validEnd.offset(), epoch);
            }
        }
        long offset = Math.max(query.offset(), log.logStartOffset());
        if (query.maxRecords() == 0) {
            return withoutRecords(offset, log.logStartOffset(), epoch);
        }
        boolean mayWait =
                query.maxWaitMs() > 0 && epoch == query.leaderEpoch() && offset == query.offset();
        return switch (fetch(offset, mayWait)) {
            case FetchOutcome.Data data -> summarize(data, offset, epoch);
            case FetchOutcome.OffsetOutOfRange range when offset < range.logStartOffset() -> {
                requireEpoch(epoch, range.leaderEpoch());
                yield withoutRecords(offset, range.logStartOffset(), epoch);
            }
            case FetchOutcome failure -> throw new ApiException(errors.of(failure));
        };
    }

    private static ScanOutcome withoutRecords(long offset, long logStartOffset, int epoch) {
        return new ScanOutcome.Summary(
                List.of(), Math.max(offset, logStartOffset), logStartOffset, epoch);
    }

    private void requireEpoch(int validated, int current) {
        if (current != validated) {
            throw new ApiException(errors.noLeader());
        }
    }

    private ListOffsetsOutcome.Found lookUp(OffsetQuery lookup) {
        var response = new CompletableFuture<ListOffsetsOutcome>();
        replica.listOffsets(lookup, knownEpoch, response::complete);
        var outcome = BlockingSteps.result(response, BlockingSteps.nowMs() + TIMEOUT_MS);
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            return found;
        }
        throw new ApiException(errors.of(outcome));
    }

    private FetchOutcome fetch(long offset, boolean mayWait) {
        var response = new CompletableFuture<FetchOutcome>();
        var pending =
                replica.fetch(
                        new FetchParams(
                                offset, MAX_READ_BYTES, knownEpoch, mayWait, query.isolation()),
                        response::complete);
        BlockingSteps.awaitAny(
                BlockingSteps.nowMs() + (mayWait ? query.maxWaitMs() : TIMEOUT_MS),
                response,
                result);
        if (!pending.cancel()) {
            return response.join();
        }
        // After a wait, the group still needs the current log start offset.
        return mayWait && !result.isDone()
                ? fetch(offset, false)
                : new FetchOutcome.Overloaded("time to read the log");
    }

    private ScanOutcome summarize(FetchOutcome.Data data, long offset, int epoch) {
        try (var lease = memory.lease(owner)) {
            requireEpoch(epoch, data.leaderEpoch());
            var batches = RecordBatches.in(data.slice().buffer());
            long first = Math.max(offset, data.logStartOffset());
            Function<RecordMatcher, ScanOutcome> work =
                    filter ->
                            new ScanSummarizer(query, first, filter)
                                    .summarize(batches, data.logStartOffset(), epoch);
            if (!ScanSummarizer.needsDecoding(query, batches)) {
                return work.apply(RecordMatcher.compile(FilterSpec.NONE));
            }
            if (!lease.tryAdd(data.slice().memoryBytes())) {
                throw new ApiException(errors.of(new FetchOutcome.Overloaded("fetch memory")));
            }
            // This wait has no deadline, because the slice must outlive the task.
            return CompletableFuture.supplyAsync(
                            () ->
                                    result.isDone()
                                            ? result.join()
                                            : filters.withFilter(owner, query.filter(), work),
                            FilterThreads.forCall(owner))
                    .join();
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
}
