// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.InternalErrors;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.filter.FilterThreads;
import dev.weir.broker.service.group.MemberLiveness;
import dev.weir.broker.service.transaction.session.SessionRequest;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.FetchedBatch;
import dev.weir.client.RemovedRecords;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.text.DisplayText;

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
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/// Runs a consumer group member on behalf of one client. The stream fetches records, delivers them,
/// and commits the offsets that the client reports as processed.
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
/// The stream applies the filter that its group had when it was opened ([ConsumeFilter]), and ends
/// with `GROUP_FILTER_CHANGED` if that changes.
///
/// If the client hangs, the stream ends and the member leaves the group; see [MemberLiveness].
///
/// Thread-safe. All blocking work runs on the stream's own virtual thread, which the public methods
/// wake. The adapter passes one request for each [Responder#requestNext], and does not call
/// [#onProcessed], [#onResult] and [#halfClose] concurrently.
public final class ConsumeStream implements OpenStreamRegistry.Stream {

    /// The transport of a stream's responses. Its methods must not block. [#requestNext] can be
    /// called on any thread at any time, and the others are called one at a time.
    public interface Responder {

        /// Returns whether the transport has sent the earlier deliveries. If not, it calls
        /// [ConsumeStream#onTransportReady] when it has.
        boolean isReady();

        /// Returns whether the client has cancelled the stream or disconnected.
        boolean isCancelled();

        /// Lets the client send one more request.
        void requestNext();

        /// Encodes and sends a delivery.
        ///
        /// @param chargeQuota must be called before sending, with the encoded size in bytes
        void send(ConsumeDelivery delivery, LongConsumer chargeQuota);

        /// Cancels the stream and discards its unsent deliveries. Can be called on any thread, also
        /// after [#end].
        void reset();

        /// Ends the stream; normally if `error` is null. Called at most once.
        void end(@Nullable ApiError error);
    }

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    /// The longest time for which filtering postpones a rebalance, apart from one record.
    private static final long MAX_POLL_INTERVAL_MS = 1_000;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final long SIGNAL_WAIT_MS = 100;

    private record SentDelivery(long id, TopicPartition partition, long nextOffset) {}

    /// The reason for ending the stream.
    ///
    /// @param error empty if the client ended it, or the group has reached the end offsets
    private record EndReason(Optional<ApiError> error) {}

    private final ConsumeService service;
    private final RequestContext caller;
    private final Responder responder;
    private final ConsumeOptions options;
    private final MemberLiveness liveness;

    /// The highest delivery id that the client has processed. Like `end`, it is written by other
    /// threads, which then release `signal`.
    private final AtomicLong lastProcessedId = new AtomicLong();

    private final AtomicReference<@Nullable EndReason> end = new AtomicReference<>();
    private final Semaphore signal = new Semaphore(0);
    private volatile @Nullable ConsumeMember joinedMember;

    private final AtomicBoolean isMemoryRevoked = new AtomicBoolean();

    /// Counts [ConsumeBatchBuffer#excessBytes].
    private final FetchMemoryLimiter.Lease memory;

    private final UnsentDelivery unsent;
    private final Throttle throttle;
    private final ConsumeFilter filter;
    private final ConsumeBatchBuffer buffered;
    private final List<SentDelivery> unprocessed = new ArrayList<>();
    private final Map<TopicPartition, Long> uncommitted = new HashMap<>();
    private CompletableFuture<Void> commit = CompletableFuture.completedFuture(null);
    private final ConsumeResults results;

    /// The offsets of the asynchronous commits that are in flight or have failed.
    private final Map<TopicPartition, Long> unconfirmed = new ConcurrentHashMap<>();

    /// Completes when the latest result is accepted or rejected. Not used by the stream's thread.
    private CompletableFuture<Void> admission = CompletableFuture.completedFuture(null);

    /// The delivery id up to which offsets have been moved to `uncommitted`.
    private long collectedId;

    private volatile long lastDeliveryId;
    private long countedSkips;

    /// Whether fetching is paused because the client is slow or memory is short.
    private boolean isPaused;

    private long lastPollMs;

    /// Null unless the client has set `until_end`.
    private @Nullable ConsumeEndOffsets endOffsets;

    ConsumeStream(
            ConsumeService service,
            RequestContext caller,
            ConsumeOptions options,
            SilenceTimer silence,
            Responder responder) {
        this.service = service;
        this.caller = caller;
        this.responder = responder;
        this.options = options;
        this.liveness =
                new MemberLiveness(
                        silence,
                        service.sessionTimeoutMs,
                        options.config().groupId(),
                        caller.withClientId(options.config().clientId()),
                        this::onTimeout);
        this.memory = service.largeBatches.lease(caller.owner(), this::revokeMemory);
        this.unsent =
                new UnsentDelivery(
                        service.resources
                                .memory(caller)
                                .fetch()
                                .lease(caller.owner(), this::resetIfUnread));
        var expression = service.groupFilters.apply(options.config().groupId());
        var quotas = service.resources.quotas();
        var clientId = options.config().clientId();
        this.throttle = quotas.throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, clientId);
        this.filter =
                new ConsumeFilter(
                        expression,
                        expression.isEmpty() && !options.decodes()
                                ? service.decompressionThreads.forWaitingOwner(caller.owner())
                                : FilterThreads.forStream(caller.owner()),
                        throttle,
                        quotas.throttle(QuotaKey.REQUEST_PERCENTAGE, caller, clientId),
                        service.decoders,
                        caller,
                        options.decodes());
        this.results =
                new ConsumeResults(
                        () ->
                                service.committers.open(
                                        caller,
                                        options.config().groupId(),
                                        options.config().clientId()));
        this.buffered = new ConsumeBatchBuffer(options.config().reader().skipCorrupt());
    }

    /// Starts the stream's thread and asks for the next request. If the client's share of the
    /// read-ahead memory is exhausted, ends the stream with `NODE_OVERLOADED` instead.
    public void start() {
        if (service.tryRun(this, caller)) {
            responder.requestNext();
        } else {
            sendError(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node has no memory for another Consume stream; connect to another"
                                    + " node"));
        }
    }

    /// Reports that the client has processed all deliveries up to and including `deliveryId`. Ends
    /// the stream with `INVALID_REQUEST` if that delivery has not been sent, or if the client has
    /// sent a result before. The id 0 precedes all deliveries, so it commits nothing and is always
    /// allowed.
    public void onProcessed(long deliveryId) {
        if (deliveryId == 0) {
            responder.requestNext();
            return;
        }
        try {
            results.onProcessed(deliveryId, lastDeliveryId);
            liveness.onProcessed(deliveryId);
            markProcessed(deliveryId);
            responder.requestNext();
        } catch (ApiException e) {
            fail(e.error());
        }
    }

    /// Adds the result of all deliveries up to and including `deliveryId`. The outputs are written
    /// in one transaction with the offsets of those deliveries.
    ///
    /// Ends the stream with `INVALID_REQUEST` if the client has used [#onProcessed], or if the
    /// delivery has not been sent or already has a result.
    public void onResult(long deliveryId, List<SessionRequest.Write> outputs) {
        try {
            liveness.onProcessed(deliveryId);
            admission =
                    results.add(deliveryId, outputs, lastDeliveryId)
                            .handle(
                                    (_, failure) -> {
                                        onResultAdded(deliveryId, failure);
                                        return null;
                                    });
        } catch (ApiException e) {
            fail(e.error());
        }
    }

    /// Reads no further request unless the result was accepted, because a later result would commit
    /// the offsets of this one.
    private void onResultAdded(long deliveryId, @Nullable Throwable failure) {
        if (failure == null) {
            markProcessed(deliveryId);
            results.whenReady(responder::requestNext);
        } else {
            fail(Failures.toError("the Consume stream", failure));
        }
    }

    private void markProcessed(long deliveryId) {
        lastProcessedId.accumulateAndGet(deliveryId, Math::max);
        wake();
    }

    /// Reports a heartbeat. From the first one on, the session timeout applies to the stream.
    public void onHeartbeat() {
        liveness.onHeartbeat();
        responder.requestNext();
    }

    /// Aborts the open transaction, because waiting for it could delay the member's removal.
    private void onTimeout() {
        results.abort("the client has timed out");
        end(liveness.timeout());
    }

    /// Reports that [Responder#isReady] may have become true.
    public void onTransportReady() {
        wake();
    }

    /// Reports that the transport has sent everything, including the end of the stream.
    public void onTransportClosed() {
        unsent.close();
    }

    private void resetIfUnread() {
        if (!responder.isReady()) {
            responder.reset();
        }
    }

    /// Ends the stream after its client has gone, and aborts its open transaction at once.
    public void cancel() {
        unsent.close();
        results.abort("the stream was cancelled");
        end(Optional.empty());
    }

    /// Reports that the client sends no more requests. The stream commits the processed deliveries
    /// and then ends: normally, unless the commit fails or `until_end` has not been reached.
    public void halfClose() {
        liveness.close();
        var _ = admission.thenRun(() -> end(Optional.empty()));
    }

    /// Makes the stream commit the processed deliveries and then end with `error`. Does nothing if
    /// the stream is already ending.
    public void fail(ApiError error) {
        end(Optional.of(error));
    }

    @Override
    public void stop() {
        fail(StreamErrors.stopping());
    }

    private void end(Optional<ApiError> error) {
        liveness.close();
        end.compareAndSet(null, new EndReason(error));
        wake();
    }

    /// Wakes the stream's thread, for example when the transport becomes ready or a request
    /// arrives.
    private void wake() {
        signal.release();
        var polling = joinedMember;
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
        try (filter;
                var backend = service.backends.apply(caller)) {
            reason = consume(backend);
        } catch (ClientException e) {
            var error = ApiErrorMapper.toError(e);
            boolean isFilterChanged = error.reason() == ErrorReason.GROUP_FILTER_MISMATCH;
            reason = new EndReason(Optional.of(isFilterChanged ? filterChanged() : error));
        } catch (ApiException e) {
            reason = new EndReason(Optional.of(e.error()));
        } catch (RuntimeException | Error e) {
            reason =
                    new EndReason(
                            Optional.of(InternalErrors.logAndConvert("the Consume stream", e)));
        }
        liveness.close();
        results.abort("the stream has ended");
        unsent.onStreamEnded();
        if (!responder.isCancelled()) {
            liveness.timeout()
                    .or(reason::error)
                    .ifPresentOrElse(this::sendError, () -> responder.end(null));
        }
    }

    private ApiError filterChanged() {
        return ApiError.of(
                ErrorReason.GROUP_FILTER_CHANGED,
                "the filter of group '"
                        + options.config().groupId()
                        + "' has changed; open a new stream, which resumes at the committed"
                        + " offsets");
    }

    private void sendError(ApiError error) {
        service.recordRejection(caller, error);
        responder.end(error);
    }

    private EndReason consume(ConsumeBackend backend) {
        if (options.untilEnd()) {
            endOffsets = new ConsumeEndOffsets(backend, options.config(), service.clock);
            if (endOffsets.checkReached()) {
                return new EndReason(Optional.empty());
            }
        }
        filter.compile(service.filterMemory.forOwner(caller.owner()));
        var config = options.config().withAppliedFilter(filter.expression());
        var member = backend.join(config, new RebalanceHandler());
        joinedMember = member;
        try (buffered;
                memory;
                throttle) {
            return serve(member);
        } catch (ClientException.CorruptBatch corruption) {
            // Commit the records delivered before the corrupt batch, so that they are not
            // redelivered.
            awaitAndCommit(member, _ -> true);
            throw corruption;
        } catch (ClientException.Rejected e) {
            var removed = RemovedRecords.of(e).orElseThrow(() -> e);
            // The records that were delivered before the lost range cannot be read again.
            awaitAndCommit(member, _ -> true);
            var command =
                    DisplayText.command(
                            "weir group reset-offsets", config.groupId(), removed.resetOptions());
            throw removed.toException(e, "set skip_removed in ConsumeStart, or run: " + command);
        } finally {
            if (liveness.timeout().isPresent()) {
                member.closeAndLeave(CLOSE_TIMEOUT);
            } else {
                member.close(CLOSE_TIMEOUT);
            }
        }
    }

    private EndReason serve(ConsumeMember member) {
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
                boolean isHalfClosed = endReason.error().isEmpty() && !responder.isCancelled();
                return isHalfClosed ? new EndReason(finishHalfClosed(member)) : endReason;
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
            if (responder.isReady()) {
                unsent.onSent();
            }
            if (buffered.isEmpty()) {
                filter.clearSchemaLookups();
            }
            boolean canDeliver = canDeliver();
            if (canDeliver && !buffered.isEmpty()) {
                deliverNext();
                var _ = reserveOrDropReadAhead(member);
                // A filter can take long to empty the buffer, without ever waiting for the client.
                if ((options.decodes() || !filter.expression().isEmpty())
                        && service.clock.monotonicMs() - lastPollMs >= MAX_POLL_INTERVAL_MS) {
                    pollPaused(member, Duration.ZERO);
                }
            } else if (canDeliver && !memory.isWaiting()) {
                isPaused = false;
                member.resume(
                        endOffsets == null ? member.assignment() : endOffsets.readable(member));
                pollBatches(member);
            } else if (memory.isWaiting() || !awaitSignal()) {
                // The client is slow or throttled, memory is short, or a schema is missing.
                pollPaused(member, pollTimeout());
            }
            countSkips(member);
        }
    }

    /// Makes sure that a half-closed stream has done all that its client asked for.
    ///
    /// @return the error if it has not
    /// @throws ClientException if the processed deliveries cannot be committed
    private Optional<ApiError> finishHalfClosed(ConsumeMember member) {
        if (!results.isUsed()) {
            uncommitted.putAll(unconfirmed);
            commitRemaining(member);
        }
        if (endOffsets == null || endOffsets.checkReached()) {
            return Optional.empty();
        }
        return Optional.of(
                ApiError.badField(
                        "start.until_end",
                        "was not reached, because the client half-closed the stream first; keep the"
                            + " stream open and acknowledge each delivery, or use FetchService.Read"
                            + " to read without a group"));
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

    /// Polls without fetching more records, because rebalances are handled in polls.
    private void pollPaused(ConsumeMember member, Duration timeout) {
        isPaused = true;
        member.pause(member.assignment());
        poll(member, timeout).ifPresent(buffered::add);
    }

    private Optional<FetchedBatch> poll(ConsumeMember member, Duration timeout) {
        var polled = member.pollBatch(timeout);
        if (polled.isPresent()) {
            filter.clearSchemaLookups();
        }
        lastPollMs = service.clock.monotonicMs();
        return polled.filter(batch -> endOffsets == null || endOffsets.admit(member, batch));
    }

    private boolean canDeliver() {
        return unprocessed.size() < options.maxDeliveries()
                && responder.isReady()
                && !unsent.isWaiting()
                && throttle.tryAdmit(this::wake)
                && filter.tryAdmit(this::wake);
    }

    /// Waits for a batch, then adds those that are already available, so that small batches share a
    /// delivery.
    private void pollBatches(ConsumeMember member) {
        var next = poll(member, pollTimeout());
        memory.release();
        while (next.isPresent()) {
            buffered.add(next.get());
            if (!reserveOrDropReadAhead(member)) {
                return;
            }
            next =
                    buffered.hasCapacity(options.maxRecords())
                            ? pollWithoutWaiting(member)
                            : Optional.empty();
        }
    }

    /// Reserves the memory that the buffer needs. If it does not fit, empties the buffer, starts to
    /// wait for that memory, and returns false.
    private boolean reserveOrDropReadAhead(ConsumeMember member) {
        long neededBytes = buffered.excessBytes();
        if (memory.tryAdd(Math.max(0, neededBytes - memory.heldBytes()))) {
            return true;
        }
        dropReadAhead(member);
        memory.await(neededBytes, this::wake);
        return false;
    }

    /// Frees every batch that has been read and not delivered. They are read again after a resume.
    private void dropReadAhead(ConsumeMember member) {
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

    private Optional<FetchedBatch> pollWithoutWaiting(ConsumeMember member) {
        try {
            return poll(member, Duration.ZERO);
        } catch (ClientException.CorruptBatch _) {
            // Deliver the buffered records first. The next poll throws the same error again.
            return Optional.empty();
        } catch (ClientException.Rejected e) {
            if (RemovedRecords.of(e).isEmpty()) {
                throw e;
            }
            // Likewise, because the buffer may have the only copy of its records.
            return Optional.empty();
        }
    }

    /// Delivers the next records, or leaves them in the buffer until there is memory to send them.
    private void deliverNext() {
        var rewind = buffered.mark();
        var selected = filter.next(buffered, options.maxRecords(), () -> end.get() != null);
        if (selected.isPresent()
                && unsent.tryReserve(selected.get().chunk().records(), this::wake)) {
            deliver(selected.get());
        } else {
            rewind.run();
        }
    }

    private void deliver(ConsumeFilter.Selection selected) {
        var next = selected.chunk();
        var partition = next.partition();
        if (!filter.expression().equals(service.groupFilters.apply(options.config().groupId()))) {
            // The new filter may select these records, and the member's removal can take a moment.
            fail(filterChanged());
            return;
        }
        if (next.records().isEmpty()) {
            skipTo(partition, next.nextOffset());
            return;
        }
        long deliveryId = lastDeliveryId + 1;
        liveness.onDelivery(deliveryId, options.processingTimeoutMs());
        lastDeliveryId = deliveryId;
        unprocessed.add(new SentDelivery(deliveryId, partition, next.nextOffset()));
        responder.send(
                new ConsumeDelivery(
                        deliveryId,
                        partition,
                        next.records(),
                        selected.undecodableOffsets(),
                        selected.tooExpensiveOffsets()),
                throttle::charge);
    }

    /// Commits past offsets that have nothing to deliver, such as markers and filtered records:
    /// together with the partition's last unprocessed delivery, or else at once. They do not count
    /// towards `max_deliveries`.
    private void skipTo(TopicPartition partition, long nextOffset) {
        for (int i = unprocessed.size() - 1; i >= 0; i--) {
            if (unprocessed.get(i).partition().equals(partition)) {
                unprocessed.set(
                        i, new SentDelivery(unprocessed.get(i).id(), partition, nextOffset));
                return;
            }
        }
        uncommitted.put(partition, nextOffset);
    }

    private void countSkips(ConsumeMember member) {
        long skips = member.skippedBatches() + buffered.skippedBatches();
        if (skips > countedSkips) {
            service.resources.meters(caller).skipped(skips - countedSkips);
            countedSkips = skips;
        }
    }

    /// Waits, up to the revocation timeout, for the client to process its deliveries from the
    /// matching partitions, and commits their offsets.
    private void awaitAndCommit(ConsumeMember member, Predicate<TopicPartition> partitions) {
        long deadlineNs = service.clock.monotonicNs() + options.revocationTimeout().toNanos();
        commitProcessed(member);
        while (unprocessed.stream().anyMatch(each -> partitions.test(each.partition()))
                && service.clock.monotonicNs() - deadlineNs < 0
                && end.get() == null
                && results.failure().isEmpty()) {
            var _ = awaitSignal();
            commitProcessed(member);
        }
        commitRemaining(member);
    }

    /// Commits the offsets that [#commitProcessed] has recorded, and waits for the result.
    private void commitRemaining(ConsumeMember member) {
        if (results.isUsed()) {
            commit.exceptionally(_ -> null).join();
            startCommit(member);
            commit.exceptionally(_ -> null).join();
        } else if (!uncommitted.isEmpty()) {
            var offsets = takeUncommitted(member);
            unconfirmed.putAll(offsets);
            member.commitSync(offsets);
            offsets.forEach(unconfirmed::remove);
        }
    }

    /// Records the offsets that the client has processed, and commits them unless a commit is in
    /// flight.
    private void commitProcessed(ConsumeMember member) {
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

    private void startCommit(ConsumeMember member) {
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
            var offsets = takeUncommitted(member);
            unconfirmed.putAll(offsets);
            commit =
                    member.commitAsync(offsets).thenRun(() -> offsets.forEach(unconfirmed::remove));
        }
        var _ = commit.whenComplete((_, _) -> wake());
    }

    private Map<TopicPartition, Long> takeUncommitted(ConsumeMember member) {
        var offsets = new HashMap<>(uncommitted);
        offsets.keySet().retainAll(member.assignment());
        uncommitted.clear();
        return offsets;
    }

    private final class RebalanceHandler implements ConsumerRebalanceListener {

        @Override
        public void onPartitionsAssigned(Set<TopicPartition> partitions) {
            // Another member may have committed higher offsets in the meantime.
            unconfirmed.keySet().removeAll(partitions);
            var member = joinedMember;
            if (member != null && isPaused) {
                member.pause(partitions);
            }
        }

        @Override
        public void onPartitionsRevoked(Set<TopicPartition> partitions) {
            var member = joinedMember;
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
