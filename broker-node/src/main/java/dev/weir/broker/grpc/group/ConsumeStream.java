// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.DeliveryResult;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.Failures;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.limits.Throttle;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.security.RequestContext;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.FetchedBatch;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.metadata.security.QuotaKey;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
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

/// Handles one `Consume` gRPC stream, which lets a client consume in a group without Weir's client
/// library. The node runs the group member on the client's behalf: it fetches records, delivers
/// them, and commits the offsets that the client reports as processed.
///
/// ```
///   poll ─▶ delivery ─▶ client ─▶ processed ─▶ commit
///            at most `max_deliveries` unprocessed at a time
/// ```
///
/// A revoked partition is released once its deliveries are processed or
/// [ConsumeOptions#revocationTimeout] expires. In the second case, the next owner reads them again.
///
/// If the client sends results instead, each commit is a transaction that also writes them
/// ([ConsumeResults]). A result cannot be split by partition, so the stream then ends with
/// `TRANSACTION_ABORTED` whenever it gives up a partition that has uncommitted deliveries.
///
/// All work runs on the stream's own virtual thread. gRPC threads only record events and wake it.
final class ConsumeStream implements StreamObserver<ConsumeRequest>, OpenStreamRegistry.Stream {

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final long SIGNAL_WAIT_MS = 100;

    private record Delivery(long id, TopicPartition partition, long nextOffset) {}

    /// The reason for ending the stream.
    ///
    /// @param error empty if the client ended it, or the group has reached the end offsets
    private record EndReason(Optional<ApiError> error) {}

    private final ConsumeStreamFactory streams;
    private final RequestContext caller;
    private final ServerCallStreamObserver<ConsumeResponse> call;
    private final ConsumeOptions options;

    /// The highest delivery id that the client has processed. Like `end`, it is written by other
    /// threads, which then release `signal`.
    private final AtomicLong lastProcessedId = new AtomicLong();

    private final AtomicReference<@Nullable EndReason> end = new AtomicReference<>();
    private final Semaphore signal = new Semaphore(0);
    private volatile @Nullable Consumer consumer;

    private final AtomicBoolean isMemoryRevoked = new AtomicBoolean();

    /// Counts a held batch that exceeds the stream's credit, and the next one, which the member
    /// reads ahead.
    private final FetchMemoryLimiter.Lease memory;

    private final Throttle throttle;
    private final ConsumeBatchBuffer buffered;
    private final List<Delivery> unprocessed = new ArrayList<>();
    private final Map<TopicPartition, Long> uncommitted = new HashMap<>();
    private CompletableFuture<Void> commit = CompletableFuture.completedFuture(null);
    private final ConsumeResults results;

    /// Completes when the latest result has been taken in. Accessed only by gRPC's events.
    private CompletableFuture<Void> admission = CompletableFuture.completedFuture(null);

    /// The delivery id up to which offsets have been moved to `uncommitted`.
    private long collectedId;

    private volatile long lastDeliveryId;
    private long countedSkips;

    /// Whether fetching is paused because the client is slow or memory is short.
    private boolean isPaused;

    /// Null unless the client has set `until_end`.
    private @Nullable ConsumeEndOffsets endOffsets;

    ConsumeStream(
            ConsumeStreamFactory streams,
            RequestContext caller,
            ServerCallStreamObserver<ConsumeResponse> call,
            ConsumeOptions options) {
        this.streams = streams;
        this.caller = caller;
        this.call = call;
        this.options = options;
        this.memory = streams.largeBatches().lease(caller.owner(), this::revokeMemory);
        this.throttle =
                streams.resources()
                        .quotas()
                        .throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, options.config().clientId());
        this.results =
                new ConsumeResults(
                        () ->
                                streams.transactions()
                                        .openResults(
                                                caller,
                                                options.config().groupId(),
                                                options.config().clientId()));
        this.buffered = new ConsumeBatchBuffer(options.config().reader().skipCorrupt());
    }

    @Override
    public void onNext(ConsumeRequest request) {
        try {
            switch (request.getRequestCase()) {
                case START ->
                        throw new ApiException(
                                ApiError.badField("start", "must be sent only once"));
                case PROCESSED -> {
                    results.onProcessed();
                    onProcessed(request.getProcessed());
                    call.request(1);
                }
                case RESULT -> onResult(request.getResult());
                case REQUEST_NOT_SET ->
                        throw new ApiException(
                                ApiError.badField("request", "must be start, processed or result"));
            }
        } catch (ApiException e) {
            end(Optional.of(e.error()));
        }
    }

    private void onProcessed(long deliveryId) {
        lastProcessedId.accumulateAndGet(deliveryId, Math::max);
        wake();
    }

    /// Reads no further request unless the result is accepted, because a later result would commit
    /// the offsets of this one.
    private void onResult(DeliveryResult result) {
        long deliveryId = result.getDeliveryId();
        admission =
                results.add(result, lastDeliveryId)
                        .handle(
                                (_, failure) -> {
                                    if (failure == null) {
                                        onProcessed(deliveryId);
                                        results.whenReady(() -> call.request(1));
                                    } else {
                                        end(
                                                Optional.of(
                                                        Failures.toError(
                                                                "the Consume stream", failure)));
                                    }
                                    return null;
                                });
    }

    @Override
    public void onError(Throwable cancelled) {
        cancel();
    }

    /// Ends the stream after its client has gone, and aborts its open transaction at once.
    void cancel() {
        results.abort("the stream was cancelled");
        end(Optional.empty());
    }

    @Override
    public void onCompleted() {
        var _ = admission.thenRun(() -> end(Optional.empty()));
    }

    @Override
    public void stop() {
        end(Optional.of(StreamErrors.stopping()));
    }

    private void end(Optional<ApiError> error) {
        end.compareAndSet(null, new EndReason(error));
        wake();
    }

    /// Wakes the stream's thread, for example when the transport becomes ready or a request
    /// arrives.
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

    /// Runs the stream until it ends. Called on the stream's own thread.
    void run() {
        EndReason reason;
        try (var client = streams.client(caller)) {
            reason = consume(client);
        } catch (ClientException e) {
            reason = new EndReason(Optional.of(ApiErrorMapper.toError(e)));
        } catch (RuntimeException | Error e) {
            reason =
                    new EndReason(
                            Optional.of(InternalErrors.logAndConvert("the Consume stream", e)));
        }
        results.abort("the stream has ended");
        if (call.isCancelled()) {
            return;
        }
        if (reason.error().isPresent()) {
            streams.recordRejection(caller, reason.error().get());
            call.onError(ApiErrorMapper.toException(reason.error().get()));
        } else {
            call.onCompleted();
        }
    }

    private EndReason consume(WeirClient client) {
        if (options.untilEnd()) {
            endOffsets = new ConsumeEndOffsets(client, options.config());
            if (endOffsets.checkReached()) {
                return new EndReason(Optional.empty());
            }
        }
        var member = client.consumer(options.config(), new RebalanceHandler());
        consumer = member;
        try (buffered;
                memory;
                throttle) {
            return serve(member);
        } catch (ClientException.CorruptBatch corruption) {
            // Commit the records delivered before the corrupt batch, so that they are not
            // redelivered.
            awaitAndCommit(member, _ -> true);
            throw corruption;
        } finally {
            member.close(CLOSE_TIMEOUT);
        }
    }

    private EndReason serve(Consumer member) {
        while (true) {
            var endReason = end.get();
            commitProcessed(member);
            if (endReason != null) {
                commitRemaining(member);
            }
            var failure = results.failure();
            if (failure.isPresent()) {
                end(failure);
                return new EndReason(failure);
            }
            if (endReason != null) {
                return endReason;
            }
            if (endOffsets != null && endOffsets.isCheckDue() && isSettled()) {
                if (endOffsets.checkReached()) {
                    return new EndReason(Optional.empty());
                }
                uncommitted.putAll(endOffsets.uncommittedPositions(member));
                startCommit(member);
            }
            if (isMemoryRevoked.getAndSet(false)) {
                dropReadAhead(member);
            }
            if (canDeliver() && !buffered.isEmpty()) {
                deliver(buffered.next(options.maxRecords()));
            } else if (canDeliver() && !memory.isWaiting()) {
                isPaused = false;
                member.resume(
                        endOffsets == null ? member.assignment() : endOffsets.readable(member));
                pollBatches(member);
            } else if (memory.isWaiting() || !awaitSignal()) {
                // The client is slow or throttled, or memory is short. Keep polling while paused,
                // because rebalances are handled in polls.
                isPaused = true;
                member.pause(member.assignment());
                poll(member, pollTimeout()).ifPresent(buffered::add);
            }
            countSkips(member);
        }
    }

    /// Returns whether everything below the member's positions is processed, and no commit is
    /// pending.
    private boolean isSettled() {
        return buffered.isEmpty()
                && unprocessed.isEmpty()
                && uncommitted.isEmpty()
                && commit.isDone()
                && results.failure().isEmpty();
    }

    private Duration pollTimeout() {
        return endOffsets == null ? POLL_TIMEOUT : ConsumeEndOffsets.CHECK_INTERVAL;
    }

    private Optional<FetchedBatch> poll(Consumer member, Duration timeout) {
        return member.pollBatch(timeout)
                .filter(batch -> endOffsets == null || endOffsets.admit(member, batch));
    }

    private boolean canDeliver() {
        return unprocessed.size() < options.maxDeliveries()
                && call.isReady()
                && throttle.tryAdmit(this::wake);
    }

    /// Waits for a batch, then adds those that are already available, so that small batches share a
    /// delivery.
    private void pollBatches(Consumer member) {
        var next = poll(member, pollTimeout());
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

    private Optional<FetchedBatch> pollWithoutWaiting(Consumer member) {
        try {
            return poll(member, Duration.ZERO);
        } catch (ClientException.CorruptBatch _) {
            // Deliver the buffered records first. The next poll throws the same error again.
            return Optional.empty();
        }
    }

    private void deliver(ConsumeBatchBuffer.DeliveryChunk next) {
        var partition = next.partition();
        if (next.records().isEmpty()) {
            skipTo(partition, next.nextOffset());
            return;
        }
        long deliveryId = lastDeliveryId + 1;
        lastDeliveryId = deliveryId;
        unprocessed.add(new Delivery(deliveryId, partition, next.nextOffset()));
        var delivery =
                ConsumeResponse.newBuilder()
                        .setDeliveryId(deliveryId)
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .addAllRecords(next.records())
                        .build();
        throttle.charge(delivery.getSerializedSize());
        call.onNext(delivery);
    }

    /// Commits past offsets that have nothing to deliver, such as markers and aborted records:
    /// together with the partition's last unprocessed delivery, or else at once. They do not count
    /// towards `max_deliveries`.
    private void skipTo(TopicPartition partition, long nextOffset) {
        for (int i = unprocessed.size() - 1; i >= 0; i--) {
            if (unprocessed.get(i).partition().equals(partition)) {
                unprocessed.set(i, new Delivery(unprocessed.get(i).id(), partition, nextOffset));
                return;
            }
        }
        uncommitted.put(partition, nextOffset);
    }

    private void countSkips(Consumer member) {
        long skips = member.skippedBatches() + buffered.skippedBatches();
        if (skips > countedSkips) {
            streams.recordSkipped(caller, skips - countedSkips);
            countedSkips = skips;
        }
    }

    /// Waits, up to the revocation timeout, for the client to process its deliveries from the
    /// matching partitions, and commits their offsets.
    private void awaitAndCommit(Consumer member, Predicate<TopicPartition> partitions) {
        long deadlineNs = System.nanoTime() + options.revocationTimeout().toNanos();
        commitProcessed(member);
        while (unprocessed.stream().anyMatch(each -> partitions.test(each.partition()))
                && System.nanoTime() - deadlineNs < 0
                && end.get() == null
                && results.failure().isEmpty()) {
            var _ = awaitSignal();
            commitProcessed(member);
        }
        commitRemaining(member);
    }

    /// Commits the offsets that [#commitProcessed] has recorded, and waits for the result.
    private void commitRemaining(Consumer member) {
        if (results.isUsed()) {
            commit.exceptionally(_ -> null).join();
            startCommit(member);
            commit.exceptionally(_ -> null).join();
        } else if (!uncommitted.isEmpty()) {
            member.commitSync(takeUncommitted(member));
        }
    }

    /// Records the offsets that the client has processed, and commits them unless a commit is in
    /// flight.
    private void commitProcessed(Consumer member) {
        long processedId = lastProcessedId.get();
        while (!unprocessed.isEmpty() && unprocessed.getFirst().id() <= processedId) {
            var next = unprocessed.removeFirst();
            uncommitted.put(next.partition(), next.nextOffset());
        }
        collectedId = processedId;
        if (commit.isDone()) {
            startCommit(member);
        }
    }

    private void startCommit(Consumer member) {
        if (uncommitted.isEmpty()) {
            return;
        }
        if (results.isUsed()) {
            if (commit.isCompletedExceptionally()) {
                // It preceded the first result, and could still overwrite a transaction's offsets.
                results.abort("an offset commit has failed");
            }
            commit = results.commit(member, collectedId, Map.copyOf(uncommitted));
            uncommitted.clear();
        } else {
            commit = member.commitAsync(takeUncommitted(member));
        }
        var _ = commit.whenComplete((_, _) -> wake());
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
            if (member != null && isPaused) {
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
            if (uncommitted.keySet().removeAll(partitions)) {
                results.abort("the member has lost its partitions");
            }
            dropUnprocessed(partitions);
        }

        /// Discards unprocessed deliveries so that they are never committed, even if the partition
        /// is assigned again: another member may have advanced, or the topic may have been
        /// recreated.
        private void dropUnprocessed(Set<TopicPartition> partitions) {
            if (unprocessed.removeIf(each -> partitions.contains(each.partition()))) {
                results.abort("a partition was reassigned before its deliveries had a result");
            }
            if (results.failure().isPresent()) {
                wake(); // Ends the poll that has called the listener.
            }
        }
    }

    /// Waits briefly for [#wake].
    ///
    /// @return whether the thread was woken or interrupted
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
