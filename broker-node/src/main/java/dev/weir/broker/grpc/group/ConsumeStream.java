// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.security.Principal;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.FetchedBatch;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/// One `Consume` stream: a member of a group that this node is for a caller who has a stub and a
/// loop. It reads, hands records out, and commits what the caller says it has processed.
///
/// ```
///   poll ─▶ delivery ─▶ caller ─▶ processed ─▶ commit
///            at most `max_deliveries` on this way at a time
/// ```
///
/// A partition goes to another member when its deliveries are processed, or after the rebalance
/// timeout; then the next member reads them again.
///
/// **Threading:** a virtual thread of its own does everything; the call's thread leaves word and
/// wakes it.
final class ConsumeStream implements StreamObserver<ConsumeRequest>, OpenStreamRegistry.Stream {

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final long SIGNAL_WAIT_MS = 100;

    private record Delivery(long id, TopicPartition partition, long nextOffset) {}

    /// Why the stream ends.
    ///
    /// @param error empty: the caller wanted it
    private record EndReason(Optional<ApiError> error) {}

    private final ConsumeStreamFactory streams;
    private final Principal principal;
    private final ServerCallStreamObserver<ConsumeResponse> call;
    private final ConsumeOptions options;

    /// What other threads leave here; `news` wakes this one.
    private final AtomicLong lastProcessedId = new AtomicLong();

    private final AtomicReference<@Nullable EndReason> end = new AtomicReference<>();
    private final Semaphore signal = new Semaphore(0);
    private volatile @Nullable Consumer consumer;

    private final AtomicBoolean isMemoryRevoked = new AtomicBoolean();

    /// Counts a held batch that exceeds the stream's credit, and the next one, which the member
    /// reads ahead.
    private final FetchMemory.Lease memory;

    private final ConsumeBatchBuffer buffered;
    private final ArrayDeque<Delivery> unprocessed = new ArrayDeque<>();
    private final Map<TopicPartition, Long> uncommitted = new HashMap<>();
    private CompletableFuture<Void> commit = CompletableFuture.completedFuture(null);
    private long lastDeliveryId;
    private long countedSkips;

    /// Whether the caller has had no room for a while, and nothing is read for it.
    private boolean isPaused;

    ConsumeStream(
            ConsumeStreamFactory streams,
            Principal principal,
            ServerCallStreamObserver<ConsumeResponse> call,
            ConsumeOptions options) {
        this.streams = streams;
        this.principal = principal;
        this.call = call;
        this.options = options;
        this.memory = streams.largeBatches().lease(this::revokeMemory);
        this.buffered = new ConsumeBatchBuffer(options.config().reader().skipCorrupt());
    }

    @Override
    public void onNext(ConsumeRequest request) {
        switch (request.getRequestCase()) {
            case START -> end(Optional.of(ApiError.badField("start", "must be sent once")));
            case PROCESSED -> {
                lastProcessedId.accumulateAndGet(request.getProcessed(), Math::max);
                wake();
            }
            case REQUEST_NOT_SET ->
                    end(Optional.of(ApiError.badField("request", "must be start or processed")));
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        end(Optional.empty());
    }

    @Override
    public void onCompleted() {
        end(Optional.empty());
    }

    @Override
    public void stop() {
        end(Optional.of(StreamErrors.stopping()));
    }

    private void end(Optional<ApiError> error) {
        end.compareAndSet(null, new EndReason(error));
        wake();
    }

    /// Something may go on: answers can be written again, or the caller has left word.
    void wake() {
        signal.release();
        var polling = consumer;
        if (polling != null) {
            polling.wakeup();
        }
    }

    private void revokeMemory() {
        isMemoryRevoked.set(true);
        wake();
    }

    /// The stream's whole life; on its own thread.
    void run() {
        EndReason reason;
        try (var client = streams.client(principal)) {
            var member = client.consumer(options.config(), new RebalanceHandler());
            consumer = member;
            try (buffered;
                    memory) {
                reason = serve(member);
            } catch (ClientException.CorruptBatch corruption) {
                // What was delivered before it is the caller's, and does not come again.
                awaitAndCommit(member, _ -> true);
                throw corruption;
            } finally {
                member.close(CLOSE_TIMEOUT);
            }
        } catch (ClientException e) {
            reason = new EndReason(Optional.of(ApiErrorMapper.toError(e)));
        } catch (RuntimeException | Error e) {
            reason =
                    new EndReason(
                            Optional.of(InternalErrors.logAndConvert("the Consume stream", e)));
        }
        if (call.isCancelled()) {
            return;
        }
        if (reason.error().isPresent()) {
            streams.recordRejection(reason.error().get());
            call.onError(ApiErrorMapper.toException(reason.error().get()));
        } else {
            call.onCompleted();
        }
    }

    private EndReason serve(Consumer member) {
        while (true) {
            commitProcessed(member);
            var endReason = end.get();
            if (endReason != null) {
                if (!uncommitted.isEmpty()) {
                    member.commitSync(takeUncommitted(member));
                }
                return endReason;
            }
            if (isMemoryRevoked.getAndSet(false)) {
                dropReadAhead(member);
            }
            if (canDeliver() && !buffered.isEmpty()) {
                deliver(buffered.next(options.maxRecords()));
            } else if (canDeliver() && !memory.isWaiting()) {
                isPaused = false;
                member.resume(member.assignment());
                pollBatches(member);
            } else if (memory.isWaiting() || !awaitSignal()) {
                // The caller is busy for long, or memory is short. Polls go on: partitions come and
                // go in them.
                isPaused = true;
                member.pause(member.assignment());
                member.pollBatch(POLL_TIMEOUT).ifPresent(buffered::add);
            }
            countSkips(member);
        }
    }

    private boolean canDeliver() {
        return unprocessed.size() < options.maxDeliveries() && call.isReady();
    }

    /// Waits for records, and takes what is there beside them: small batches share a delivery.
    private void pollBatches(Consumer member) {
        var next = member.pollBatch(POLL_TIMEOUT);
        memory.release();
        while (next.isPresent()) {
            buffered.add(next.get());
            int sizeBytes = next.get().batch().sizeBytes();
            if (sizeBytes > ConsumeOptions.CREDIT_BYTES && !memory.tryAdd(2L * sizeBytes)) {
                dropReadAhead(member);
                memory.await(2L * sizeBytes, this::wake);
                return;
            }
            next =
                    buffered.hasCapacity(options.maxRecords())
                            ? pollWithoutWaiting(member)
                            : Optional.empty();
        }
    }

    /// Frees every batch that has been read and not delivered. They are read again after a resume.
    private void dropReadAhead(Consumer member) {
        var undelivered = buffered.clear();
        for (var partition : member.assignment()) {
            var first = undelivered.get(partition);
            var position = first == null ? member.position(partition) : OptionalLong.of(first);
            position.ifPresent(offset -> member.seek(partition, StartPosition.at(offset)));
        }
        isPaused = true;
        member.pause(member.assignment());
        memory.release();
    }

    private static Optional<FetchedBatch> pollWithoutWaiting(Consumer member) {
        try {
            return member.pollBatch(Duration.ZERO);
        } catch (ClientException.CorruptBatch _) {
            // What is held goes out first. The next poll says it again.
            return Optional.empty();
        }
    }

    private void deliver(ConsumeBatchBuffer.DeliveryChunk next) {
        var partition = next.partition();
        if (next.records().isEmpty()) {
            // Processed together with what the caller has.
            unprocessed.add(new Delivery(lastDeliveryId, partition, next.nextOffset()));
            return;
        }
        unprocessed.add(new Delivery(++lastDeliveryId, partition, next.nextOffset()));
        call.onNext(
                ConsumeResponse.newBuilder()
                        .setDeliveryId(lastDeliveryId)
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .addAllRecords(next.records())
                        .build());
    }

    private void countSkips(Consumer member) {
        long skips = member.skippedBatches() + buffered.skippedBatches();
        if (skips > countedSkips) {
            streams.recordSkipped(skips - countedSkips);
            countedSkips = skips;
        }
    }

    /// Waits until the caller has processed what it has of some partitions, and commits it.
    private void awaitAndCommit(Consumer member, Predicate<TopicPartition> partitions) {
        long deadlineNs = System.nanoTime() + options.revocationTimeout().toNanos();
        commitProcessed(member);
        while (unprocessed.stream().anyMatch(each -> partitions.test(each.partition()))
                && System.nanoTime() - deadlineNs < 0
                && end.get() == null) {
            var _ = awaitSignal();
            commitProcessed(member);
        }
        if (!uncommitted.isEmpty()) {
            member.commitSync(takeUncommitted(member));
        }
    }

    /// Takes note of what the caller has processed, and commits it unless a commit is on its way.
    private void commitProcessed(Consumer member) {
        long processedId = lastProcessedId.get();
        for (var next = unprocessed.peek();
                next != null && next.id() <= processedId;
                next = unprocessed.peek()) {
            unprocessed.remove();
            uncommitted.put(next.partition(), next.nextOffset());
        }
        if (commit.isDone() && !uncommitted.isEmpty()) {
            commit = member.commitAsync(takeUncommitted(member));
            var _ = commit.whenComplete((_, _) -> wake());
        }
    }

    private Map<TopicPartition, Long> takeUncommitted(Consumer member) {
        var offsets = new HashMap<>(uncommitted);
        offsets.keySet().retainAll(member.assignment());
        uncommitted.clear();
        return offsets;
    }

    private final class RebalanceHandler implements ConsumerRebalanceListener {

        @Override
        public void onPartitionsAssigned(Set<TopicPartition> partitions) {
            var member = consumer;
            if (isPaused && member != null) {
                member.pause(partitions);
            }
        }

        @Override
        public void onPartitionsRevoked(Set<TopicPartition> partitions) {
            var member = consumer;
            if (member == null) {
                return;
            }
            buffered.drop(partitions);
            awaitAndCommit(member, partitions::contains);
            dropUnprocessed(partitions);
        }

        @Override
        public void onPartitionsLost(Set<TopicPartition> partitions) {
            buffered.drop(partitions);
            uncommitted.keySet().removeAll(partitions);
            dropUnprocessed(partitions);
        }

        /// What the caller says of these later is no longer ours to commit, even if a partition of
        /// that name comes back: others have read on, or the topic is another one.
        private void dropUnprocessed(Set<TopicPartition> partitions) {
            unprocessed.removeIf(each -> partitions.contains(each.partition()));
        }
    }

    /// Waits a moment for the caller.
    ///
    /// @return whether there is news
    private boolean awaitSignal() {
        try {
            boolean isSignalled = signal.tryAcquire(SIGNAL_WAIT_MS, TimeUnit.MILLISECONDS);
            signal.drainPermits();
            return isSignalled;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end.compareAndSet(null, new EndReason(Optional.of(StreamErrors.stopping())));
            return true;
        }
    }
}
