// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.record.RecordBatch;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// Finds single records in a partition's remote log, for one list-offsets or diagnostic request. It
/// holds no thread while it waits for the bucket, and decodes records on the reader pool.
///
/// Thread-safe; never blocks. Results fail with a [FailedException], a `RecordFormatException`, or
/// a `RejectedExecutionException` if the reader pool is full.
///
/// @param startOffset the start of the range to search, inclusive
/// @param endOffset the end of the range to search, exclusive
record RemoteLookup(
        RemoteReader remote,
        TopicIdPartition partition,
        Supplier<ReplicaStateSnapshot> view,
        Executor readers,
        ResourceOwner owner,
        long startOffset,
        long endOffset) {

    /// The most downloads that one read waits for. It normally needs at most four: a manifest, a
    /// page, an index and a chunk. It needs more if they are replaced or evicted meanwhile.
    static final int MAX_DOWNLOADS = 16;

    static final String TOO_MANY_DOWNLOADS = "the downloads are too slow";

    /// Thrown if the remote log cannot be read. The message is safe to send to the client.
    static final class FailedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final boolean isCorrupt;

        FailedException(String reason, boolean isCorrupt) {
            super(reason, null, false, false);
            this.isCorrupt = isCorrupt;
        }
    }

    /// The first matching record of a batch, and the end of that batch.
    private record Probe(Optional<TimestampSearch.Hit> hit, long nextOffset) {}

    /// Returns the first record whose timestamp is at least `timestampMs`.
    CompletableFuture<Optional<TimestampSearch.Hit>> firstAtOrAfter(long timestampMs) {
        return firstAtOrAfter(timestampMs, startOffset);
    }

    private CompletableFuture<Optional<TimestampSearch.Hit>> firstAtOrAfter(
            long timestampMs, long fromOffset) {
        BiFunction<RecordBatch, List<AbortedTransaction>, Probe> probe =
                (batch, _) ->
                        new Probe(
                                TimestampSearch.firstIn(batch, startOffset, timestampMs),
                                batch.nextOffset());
        return withBatch(fromOffset, timestampMs, 0, probe)
                .thenCompose(
                        found ->
                                found.isPresent() && found.get().hit().isEmpty()
                                        ? firstAtOrAfter(timestampMs, found.get().nextOffset())
                                        : CompletableFuture.completedFuture(
                                                found.flatMap(Probe::hit)));
    }

    /// Returns the first record with the largest timestamp in both tiers.
    ///
    /// @param local the result for the local log
    CompletableFuture<Optional<TimestampSearch.Hit>> maxTimestamp(
            Optional<TimestampSearch.Hit> local) {
        // A remote record with an equal timestamp has the lower offset, and so is the result.
        long lowMs = local.map(hit -> hit.timestampMs() - 1).orElse(-1L);
        long highMs = view.get().remote().maxTimestampMs();
        return maxTimestamp(local, lowMs, highMs, highMs);
    }

    /// Becomes a binary search if the largest uploaded timestamp belongs to a deleted record.
    private CompletableFuture<Optional<TimestampSearch.Hit>> maxTimestamp(
            Optional<TimestampSearch.Hit> best, long lowMs, long highMs, long probeMs) {
        if (lowMs >= highMs) {
            return CompletableFuture.completedFuture(best);
        }
        return firstAtOrAfter(probeMs)
                .thenCompose(
                        hit -> {
                            long low = hit.map(TimestampSearch.Hit::timestampMs).orElse(lowMs);
                            long high = hit.isPresent() ? highMs : probeMs - 1;
                            return maxTimestamp(
                                    hit.or(() -> best), low, high, high - (high - low) / 2);
                        });
    }

    /// Describes the record at the start offset. A failure of the bucket is part of the result.
    CompletableFuture<OffsetInspection> inspect() {
        return withBatch(
                        startOffset,
                        Long.MIN_VALUE,
                        0,
                        (batch, aborted) ->
                                OffsetInspector.inspectBatch(batch, startOffset, () -> aborted))
                .thenApply(found -> found.orElse(new OffsetInspection.Compacted(endOffset)))
                .exceptionallyCompose(
                        failure ->
                                failure.getCause() instanceof FailedException e
                                        ? CompletableFuture.completedFuture(
                                                new OffsetInspection.Remote(
                                                        String.valueOf(e.getMessage())))
                                        : CompletableFuture.failedFuture(failure));
    }

    private RemoteReader.Request request(long offset, long minTimestampMs) {
        var state = view.get();
        return new RemoteReader.Request(
                partition,
                state.role().leaderEpoch(),
                state.remote(),
                Math.max(offset, state.remote().startOffset()),
                endOffset,
                endOffset,
                minTimestampMs,
                1,
                false,
                owner);
    }

    private <T> CompletableFuture<Optional<T>> withBatch(
            long offset,
            long minTimestampMs,
            int downloads,
            BiFunction<RecordBatch, List<AbortedTransaction>, T> decoder) {
        var request = request(offset, minTimestampMs);
        long remoteEndOffset = request.remoteLog().endOffset();
        return switch (remote.read(request)) {
            case RemoteReader.Batches batches -> decode(batches, decoder);
            case RemoteReader.NoMatch _ when remoteEndOffset < endOffset ->
                    failed(describeGap(remoteEndOffset, endOffset), false);
            case RemoteReader.NoMatch _ -> CompletableFuture.completedFuture(Optional.empty());
            case RemoteReader.Loading _ when downloads == MAX_DOWNLOADS ->
                    failed(TOO_MANY_DOWNLOADS, false);
            case RemoteReader.Loading(long resumeOffset, var download) ->
                    download.await()
                            .thenCompose(
                                    failure ->
                                            failure.isPresent()
                                                    ? failed(failure.get().reason(), false)
                                                    : withBatch(
                                                            resumeOffset,
                                                            minTimestampMs,
                                                            downloads + 1,
                                                            decoder));
            case RemoteReader.Unavailable(String reason) -> failed(reason, false);
            case RemoteReader.Corrupt(_, String reason) -> failed(reason, true);
        };
    }

    /// Describes the offsets between the end of the remote log and the start of the local log.
    static String describeGap(long remoteEndOffset, long localStartOffset) {
        return "offsets %d to %d are neither on the leader's disk nor in the committed remote log"
                .formatted(remoteEndOffset, localStartOffset - 1);
    }

    private <T> CompletableFuture<Optional<T>> decode(
            RemoteReader.Batches batches,
            BiFunction<RecordBatch, List<AbortedTransaction>, T> decoder) {
        var slice = batches.slice();
        try {
            return CompletableFuture.supplyAsync(
                            () ->
                                    Optional.of(
                                            decoder.apply(
                                                    RecordBatch.at(slice.buffer(), 0),
                                                    batches.aborted())),
                            readers)
                    .whenComplete((_, _) -> slice.release());
        } catch (RejectedExecutionException e) {
            slice.release();
            return CompletableFuture.failedFuture(e);
        }
    }

    private static <T> CompletableFuture<T> failed(String reason, boolean isCorrupt) {
        return CompletableFuture.failedFuture(new FailedException(reason, isCorrupt));
    }
}
