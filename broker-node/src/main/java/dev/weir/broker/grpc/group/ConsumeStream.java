// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.Defects;
import dev.weir.broker.error.StreamEnds;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.security.Principal;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.FetchedBatch;
import dev.weir.client.RebalanceListener;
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
final class ConsumeStream implements StreamObserver<ConsumeRequest>, OpenStreams.Stream {

    private static final Duration POLL = Duration.ofSeconds(5);
    private static final Duration CLOSE = Duration.ofSeconds(2);
    private static final long WORD_MS = 100;

    private record Delivery(long id, TopicPartition partition, long nextOffset) {}

    /// Why the stream ends.
    ///
    /// @param error empty: the caller wanted it
    private record End(Optional<ApiError> error) {}

    private final ConsumeStreams streams;
    private final Principal principal;
    private final ServerCallStreamObserver<ConsumeResponse> call;
    private final ConsumeWishes wishes;

    /// What other threads leave here; `news` wakes this one.
    private final AtomicLong processedUpTo = new AtomicLong();

    private final AtomicReference<@Nullable End> end = new AtomicReference<>();
    private final Semaphore news = new Semaphore(0);
    private volatile @Nullable Consumer consumer;

    private final AtomicBoolean isMemoryRevoked = new AtomicBoolean();

    /// Counts a held batch that exceeds the stream's credit, and the next one, which the member
    /// reads ahead.
    private final FetchMemory.Lease memory;

    private final HeldBatches held;
    private final ArrayDeque<Delivery> unprocessed = new ArrayDeque<>();
    private final Map<TopicPartition, Long> uncommitted = new HashMap<>();
    private CompletableFuture<Void> commit = CompletableFuture.completedFuture(null);
    private long lastDeliveryId;
    private long countedSkips;

    /// Whether the caller has had no room for a while, and nothing is read for it.
    private boolean isBusy;

    ConsumeStream(
            ConsumeStreams streams,
            Principal principal,
            ServerCallStreamObserver<ConsumeResponse> call,
            ConsumeWishes wishes) {
        this.streams = streams;
        this.principal = principal;
        this.call = call;
        this.wishes = wishes;
        this.memory = streams.largeBatches().lease(this::revokeMemory);
        this.held = new HeldBatches(wishes.config().reader().skipCorrupt());
    }

    @Override
    public void onNext(ConsumeRequest request) {
        switch (request.getRequestCase()) {
            case START -> end(Optional.of(ApiError.badField("start", "must be sent once")));
            case PROCESSED -> {
                processedUpTo.accumulateAndGet(request.getProcessed(), Math::max);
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
        end(Optional.of(StreamEnds.stopping()));
    }

    private void end(Optional<ApiError> error) {
        end.compareAndSet(null, new End(error));
        wake();
    }

    /// Something may go on: answers can be written again, or the caller has left word.
    void wake() {
        news.release();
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
        End why;
        try (var client = streams.client(principal)) {
            var member = client.consumer(wishes.config(), new Rebalances());
            consumer = member;
            try (held;
                    memory) {
                why = serve(member);
            } catch (ClientException.CorruptBatch damage) {
                // What was delivered before it is the caller's, and does not come again.
                settle(member, _ -> true);
                throw damage;
            } finally {
                member.close(CLOSE);
            }
        } catch (ClientException e) {
            why = new End(Optional.of(ErrorMapping.toError(e)));
        } catch (RuntimeException | Error e) {
            why = new End(Optional.of(Defects.answer("the Consume stream", e)));
        }
        if (call.isCancelled()) {
            return;
        }
        if (why.error().isPresent()) {
            streams.refused(why.error().get());
            call.onError(ErrorMapping.toException(why.error().get()));
        } else {
            call.onCompleted();
        }
    }

    private End serve(Consumer member) {
        while (true) {
            hear(member);
            var over = end.get();
            if (over != null) {
                if (!uncommitted.isEmpty()) {
                    member.commit(takeUncommitted(member));
                }
                return over;
            }
            if (isMemoryRevoked.getAndSet(false)) {
                dropReadAhead(member);
            }
            if (hasRoom() && !held.isEmpty()) {
                deliver(held.next(wishes.recordsMax()));
            } else if (hasRoom() && !memory.isWaiting()) {
                isBusy = false;
                member.resume(member.assignment());
                gather(member);
            } else if (memory.isWaiting() || !awaitWord()) {
                // The caller is busy for long, or memory is short. Polls go on: partitions come and
                // go in them.
                isBusy = true;
                member.pause(member.assignment());
                member.pollBatch(POLL).ifPresent(held::add);
            }
            countSkips(member);
        }
    }

    private boolean hasRoom() {
        return unprocessed.size() < wishes.deliveriesMax() && call.isReady();
    }

    /// Waits for records, and takes what is there beside them: small batches share a delivery.
    private void gather(Consumer member) {
        var next = member.pollBatch(POLL);
        memory.release();
        while (next.isPresent()) {
            held.add(next.get());
            int sizeBytes = next.get().batch().sizeBytes();
            if (sizeBytes > ConsumeWishes.CREDIT_BYTES && !memory.tryAdd(2L * sizeBytes)) {
                dropReadAhead(member);
                memory.await(2L * sizeBytes, this::wake);
                return;
            }
            next = held.hasRoomBeside(wishes.recordsMax()) ? pollBeside(member) : Optional.empty();
        }
    }

    /// Frees every batch that has been read and not delivered. They are read again after a resume.
    private void dropReadAhead(Consumer member) {
        var undelivered = held.clear();
        for (var partition : member.assignment()) {
            var first = undelivered.get(partition);
            var position = first == null ? member.position(partition) : OptionalLong.of(first);
            position.ifPresent(offset -> member.seek(partition, StartPosition.at(offset)));
        }
        isBusy = true;
        member.pause(member.assignment());
        memory.release();
    }

    private static Optional<FetchedBatch> pollBeside(Consumer member) {
        try {
            return member.pollBatch(Duration.ZERO);
        } catch (ClientException.CorruptBatch _) {
            // What is held goes out first. The next poll says it again.
            return Optional.empty();
        }
    }

    private void deliver(HeldBatches.Handout next) {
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
        long skips = member.skippedBatches() + held.skippedBatches();
        if (skips > countedSkips) {
            streams.skipped(skips - countedSkips);
            countedSkips = skips;
        }
    }

    /// Waits until the caller has processed what it has of some partitions, and commits it.
    private void settle(Consumer member, Predicate<TopicPartition> partitions) {
        long deadlineNs = System.nanoTime() + wishes.patience().toNanos();
        hear(member);
        while (unprocessed.stream().anyMatch(each -> partitions.test(each.partition()))
                && System.nanoTime() - deadlineNs < 0
                && end.get() == null) {
            var _ = awaitWord();
            hear(member);
        }
        if (!uncommitted.isEmpty()) {
            member.commit(takeUncommitted(member));
        }
    }

    /// Takes note of what the caller has processed, and commits it unless a commit is on its way.
    private void hear(Consumer member) {
        long upTo = processedUpTo.get();
        for (var next = unprocessed.peek();
                next != null && next.id() <= upTo;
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

    private final class Rebalances implements RebalanceListener {

        @Override
        public void onAssigned(Set<TopicPartition> partitions) {
            var member = consumer;
            if (isBusy && member != null) {
                member.pause(partitions);
            }
        }

        @Override
        public void onRevoked(Set<TopicPartition> partitions) {
            var member = consumer;
            if (member == null) {
                return;
            }
            held.drop(partitions);
            settle(member, partitions::contains);
            forget(partitions);
        }

        @Override
        public void onLost(Set<TopicPartition> partitions) {
            held.drop(partitions);
            uncommitted.keySet().removeAll(partitions);
            forget(partitions);
        }

        /// What the caller says of these later is no longer ours to commit, even if a partition of
        /// that name comes back: others have read on, or the topic is another one.
        private void forget(Set<TopicPartition> partitions) {
            unprocessed.removeIf(each -> partitions.contains(each.partition()));
        }
    }

    /// Waits a moment for the caller.
    ///
    /// @return whether there is news
    private boolean awaitWord() {
        try {
            boolean isNews = news.tryAcquire(WORD_MS, TimeUnit.MILLISECONDS);
            news.drainPermits();
            return isNews;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end.compareAndSet(null, new End(Optional.of(StreamEnds.stopping())));
            return true;
        }
    }
}
