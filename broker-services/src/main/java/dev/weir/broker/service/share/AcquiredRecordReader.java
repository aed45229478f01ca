// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.record.RecordBatch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Reads the records that one poll has locked from their partitions' leaders, within limits on time
/// and size. The coordinator knows only their offsets.
///
/// A read returns whole batches, which can be far larger than the acquired records. Each read
/// therefore reserves its largest possible size before it starts. A poll waits for memory only
/// while it holds none, so that polls cannot deadlock. Otherwise it delivers what it has read, and
/// gives back the other records.
///
/// Blocks; not thread-safe.
final class AcquiredRecordReader {

    private static final long TIMEOUT_MS = 5_000;

    /// How long records that could not be read stay unavailable at first.
    private static final int FAILURE_DELAY_MS = 500;

    private static final int MAX_PARALLEL_READS = 8;

    /// The most acknowledgements that name an error, which bounds the size of their poll.
    private static final int MAX_REASONS = 100;

    /// The records to send, and the acknowledgements that give back all other acquired records.
    record Result(List<ShareSession.Delivery> deliveries, List<Acknowledgement> omitted) {}

    /// A read that has started, and the memory for its result.
    private record Read(
            CompletableFuture<PartitionBatches> batches, FetchMemoryLimiter.Lease memory)
            implements AutoCloseable {

        @Override
        public void close() {
            batches.cancel(false);
            memory.close();
        }
    }

    private final ShareLogReader logs;
    private final ReadableTopics topics;
    private final RequestContext caller;
    private final CompletableFuture<?> cancelled;
    private final List<ShareResult.Acquisition> acquisitions;
    private final long limitBytes;
    private final FetchMemoryLimiter.Lease memory;

    /// The first reads of the next acquisitions, in their order.
    private final ArrayDeque<Read> firstReads = new ArrayDeque<>();

    private final Result result = new Result(new ArrayList<>(), new ArrayList<>());
    private long keptBytes;
    private boolean isFull;
    private int reasonCount;

    /// @param maxBytes the size that the poll asked for. Whole batches are sent, so the result may
    ///   have twice that size, or one batch of any size
    AcquiredRecordReader(
            ShareLogReader logs,
            ReadableTopics topics,
            RequestContext caller,
            CompletableFuture<?> cancelled,
            ShareResult.Polled polled,
            int maxBytes,
            FetchMemoryLimiter.Lease memory) {
        this.logs = logs;
        this.topics = topics;
        this.caller =
                caller.withDeadline(
                        BlockingSteps.nowMs() + Math.min(TIMEOUT_MS, polled.lockDurationMs() / 2));
        this.cancelled = cancelled;
        this.acquisitions = polled.acquired();
        this.limitBytes = 2L * maxBytes;
        this.memory = memory;
    }

    /// Reads the records, and adds the size of the result to `memory`. May be called once.
    Result read() {
        try {
            for (int i = 0; i < acquisitions.size(); i++) {
                startFirstReads(i);
                collect(acquisitions.get(i));
            }
            return result;
        } finally {
            firstReads.forEach(Read::close);
        }
    }

    /// Starts as many reads as fit, for the acquisitions from `index`.
    private void startFirstReads(int index) {
        while (firstReads.size() < Math.min(MAX_PARALLEL_READS, acquisitions.size() - index)) {
            var next = acquisitions.get(index + firstReads.size());
            var read = startRead(next, next.ranges().getFirst().firstOffset(), next.sizeBytes());
            if (read.isEmpty()) {
                return;
            }
            firstReads.add(read.get());
        }
    }

    /// Returns empty if there is no memory for the read, or nothing more may be read.
    private Optional<Read> startRead(
            ShareResult.Acquisition acquisition, long offset, long sizeBytes) {
        if (isFull || cancelled.isDone() || isOverdue()) {
            return Optional.empty();
        }
        return readCached(acquisition, offset)
                .or(() -> reserveAndRead(acquisition, offset, sizeBytes));
    }

    /// Counts the exact size of cached batches, because the poll may keep them after their
    /// eviction.
    private Optional<Read> readCached(ShareResult.Acquisition acquisition, long offset) {
        var lease = memory.newSibling();
        return logs.findCached(acquisition.partition(), acquisition.leaderEpoch(), offset)
                .filter(batches -> lease.tryAdd(batches.sizeBytes()))
                .map(batches -> new Read(CompletableFuture.completedFuture(batches), lease));
    }

    private Optional<Read> reserveAndRead(
            ShareResult.Acquisition acquisition, long offset, long sizeBytes) {
        var id = acquisition.partition();
        var errors =
                new PartitionErrors(
                        topics.require(id.topicId()).name(), id.partition(), OptionalInt.empty());
        long reservedBytes = logs.maxResultBytes(id, sizeBytes);
        var lease = memory.newSibling();
        Optional<Read> read = Optional.empty();
        try {
            if (reserve(lease, reservedBytes)) {
                var batches =
                        logs.read(
                                new RouteTarget(id, errors),
                                acquisition.leaderEpoch(),
                                offset,
                                sizeBytes,
                                caller);
                // A batch is larger if the topic's limit was reduced after it was written.
                var _ =
                        batches.thenAccept(
                                found -> lease.add(Math.max(0, found.sizeBytes() - reservedBytes)));
                read = Optional.of(new Read(batches, lease));
            }
            return read;
        } finally {
            if (read.isEmpty()) {
                lease.close();
            }
        }
    }

    private boolean reserve(FetchMemoryLimiter.Lease lease, long bytes) {
        if (lease.tryAdd(bytes)) {
            return true;
        }
        if (keptBytes > 0 || !firstReads.isEmpty()) {
            return false;
        }
        var reserved = new CompletableFuture<Void>();
        lease.await(bytes, () -> reserved.complete(null));
        BlockingSteps.awaitAny(caller.deadlineMs(), reserved, cancelled);
        return reserved.isDone();
    }

    private boolean isOverdue() {
        return BlockingSteps.nowMs() >= caller.deadlineMs();
    }

    private void collect(ShareResult.Acquisition acquisition) {
        var builder = new DeliveryBuilder(acquisition, this::tryKeep);
        var read = Optional.ofNullable(firstReads.poll());
        var failure = "";
        try {
            while (read.isPresent() && finishRead(read.get(), builder) && !builder.isComplete()) {
                read = startRead(acquisition, builder.nextOffset(), builder.nextRangeBytes());
            }
            boolean lacksSpace = isFull || (read.isEmpty() && !isOverdue());
            builder.giveUp(lacksSpace ? 0 : FAILURE_DELAY_MS);
        } catch (ApiException e) {
            failure = e.error().message();
            builder.giveUpBelow(endOfFailure(e.error(), builder.nextOffset()), FAILURE_DELAY_MS);
            // With the same delay, later records would always be acquired behind the failing ones.
            builder.giveUp(0);
        }
        builder.delivery(topics.require(acquisition.partition().topicId()).name())
                .ifPresent(result.deliveries()::add);
        for (var each : builder.omitted()) {
            if (!failure.isEmpty() && each.delayMs() > 0 && reasonCount < MAX_REASONS) {
                reasonCount++;
                result.omitted().add(each.withReason(failure));
            } else {
                result.omitted().add(each);
            }
        }
    }

    /// Returns the first offset that may be readable after a read from `offset` has failed.
    private static long endOfFailure(ApiError error, long offset) {
        if (error.reason() != ErrorReason.STORED_BATCH_CORRUPT) {
            return Long.MAX_VALUE;
        }
        return Math.max(
                offset + 1, Long.parseLong(error.metadata().getOrDefault("next_offset", "0")));
    }

    /// Passes the batches of a read to `builder`, and returns whether that has advanced. Only the
    /// batches that it keeps remain counted.
    ///
    /// @throws ApiException if the read has failed or timed out
    private boolean finishRead(Read read, DeliveryBuilder builder) {
        try (read) {
            if (isFull) {
                return false;
            }
            BlockingSteps.awaitAny(caller.deadlineMs(), read.batches(), cancelled);
            long earlierBytes = keptBytes;
            boolean hasAdvanced = builder.add(BlockingSteps.resultNow(read.batches()));
            memory.add(keptBytes - earlierBytes);
            return hasAdvanced;
        }
    }

    private boolean tryKeep(RecordBatch batch) {
        isFull = keptBytes > 0 && keptBytes + batch.sizeBytes() > limitBytes;
        if (!isFull) {
            keptBytes += batch.sizeBytes();
        }
        return !isFull;
    }
}
