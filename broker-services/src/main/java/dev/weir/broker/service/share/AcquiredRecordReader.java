// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiException;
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
import java.util.OptionalInt;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/// Reads the records that one poll has locked from their partitions' leaders, within limits on time
/// and size. The coordinator knows only their offsets. Blocks; not thread-safe.
final class AcquiredRecordReader {

    private static final long TIMEOUT_MS = 2_000;

    /// How long records that could not be read stay unavailable.
    private static final int FAILURE_DELAY_MS = 500;

    private static final int MAX_PARALLEL_READS = 8;

    /// The records to send, and the acknowledgements that give back all other acquired records.
    record Result(List<ShareSession.Delivery> deliveries, List<Acknowledgement> omitted) {}

    private final ShareLogReader logs;
    private final ReadableTopics topics;
    private final RequestContext caller;
    private final CompletableFuture<?> cancelled;
    private final List<ShareResult.Acquisition> acquisitions;
    private final long limitBytes;
    private final FetchMemoryLimiter.Lease memory;

    /// Accounts for the batches until the result is complete. It shares the limit of `memory`,
    /// which would otherwise grow without ever making a read wait.
    private final FetchMemoryLimiter.Lease readMemory;

    private final Result result = new Result(new ArrayList<>(), new ArrayList<>());
    private long keptBytes;
    private boolean isFull;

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
        this.readMemory = memory.newSibling();
    }

    /// Reads the records, and adds the size of the result to `memory`. May be called once.
    Result read() {
        try (readMemory) {
            awaitMemory();
            var firstReads = new ArrayDeque<CompletableFuture<PartitionBatches>>();
            var unread = acquisitions.iterator();
            for (var acquisition : acquisitions) {
                while (unread.hasNext() && firstReads.size() < MAX_PARALLEL_READS) {
                    var next = unread.next();
                    var read =
                            startRead(
                                    next, next.ranges().getFirst().firstOffset(), next.sizeBytes());
                    var _ = read.thenAccept(batches -> readMemory.add(batches.sizeBytes()));
                    firstReads.add(read);
                }
                collect(acquisition, firstReads.remove());
            }
            memory.add(keptBytes);
            return result;
        }
    }

    /// Waits until the estimated size fits. If the time runs out first, no read is started.
    private void awaitMemory() {
        long bytes = acquisitions.stream().mapToLong(ShareResult.Acquisition::sizeBytes).sum();
        if (!readMemory.tryAdd(bytes)) {
            var reserved = new CompletableFuture<Void>();
            readMemory.await(bytes, () -> reserved.complete(null));
            BlockingSteps.awaitAny(caller.deadlineMs(), reserved, cancelled);
        }
    }

    /// Returns a cancelled future if nothing more may be read.
    private CompletableFuture<PartitionBatches> startRead(
            ShareResult.Acquisition acquisition, long offset, long sizeBytes) {
        if (isFull || cancelled.isDone() || BlockingSteps.nowMs() >= caller.deadlineMs()) {
            return CompletableFuture.failedFuture(new CancellationException());
        }
        var id = acquisition.partition();
        var errors =
                new PartitionErrors(
                        topics.require(id.topicId()).name(), id.partition(), OptionalInt.empty());
        return logs.read(
                new RouteTarget(id, errors), acquisition.leaderEpoch(), offset, sizeBytes, caller);
    }

    private void collect(
            ShareResult.Acquisition acquisition, CompletableFuture<PartitionBatches> firstRead) {
        var builder = new DeliveryBuilder(acquisition, this::tryKeep);
        try {
            var read = firstRead;
            while (!isFull) {
                BlockingSteps.awaitAny(caller.deadlineMs(), read, cancelled);
                if (!builder.add(BlockingSteps.resultNow(read)) || builder.isComplete()) {
                    break;
                }
                read = startRead(acquisition, builder.nextOffset(), builder.nextRangeBytes());
            }
        } catch (ApiException _) {
            // The remaining records are given back, and a later poll acquires them again.
        }
        builder.giveUp(isFull ? 0 : FAILURE_DELAY_MS);
        builder.delivery(topics.require(acquisition.partition().topicId()).name())
                .ifPresent(result.deliveries()::add);
        result.omitted().addAll(builder.omitted());
    }

    private boolean tryKeep(RecordBatch batch) {
        isFull = keptBytes > 0 && keptBytes + batch.sizeBytes() > limitBytes;
        if (!isFull) {
            keptBytes += batch.sizeBytes();
            readMemory.add(Math.max(0, keptBytes - readMemory.heldBytes()));
        }
        return !isFull;
    }
}
