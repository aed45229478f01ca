// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// The transaction state that a partition leader ([TransactionParticipant]) keeps for one producer
/// id.
///
/// The leader accepts a transactional write only after the transaction coordinator has permitted
/// that producer id and epoch. This permission is called a *grant*. This class holds the grant, the
/// writes that wait for a grant, and the producer's open transaction. If both a grant and an open
/// transaction exist, they have the same producer epoch.
///
/// The coordinator's responses can arrive late. Each query therefore carries a token
/// ([ParticipantRegistration]), which the response repeats. The leader changes the token whenever
/// it discards a grant, so it can recognize responses to queries that it sent before then.
///
/// Not thread-safe.
final class ProducerParticipation<W> {
    /// A grant needs a flush at the coordinator, so the wait must outlast a stall of a disk or a
    /// JVM. It is limited because the responses of a Kafka connection are ordered: one waiting
    /// write delays those for all other partitions.
    private static final long MAX_WAIT_MS = 5_000;

    private static final int MAX_WAITING_WRITES = 16;

    /// The interval between queries while something waits for the response.
    private static final long RETRY_MS = 100;

    /// The delay of the first query about an open transaction. Most end before it.
    private static final long FIRST_POLL_MS = 200;

    private static final long POLL_MS = 1_000;

    /// A grant is discarded after this many transactions in which the producer wrote nothing here.
    private static final int MAX_UNUSED_EPOCHS = 100;

    private static final short NO_EPOCH = -1;

    private record WaitingWrite<W>(W write, String transactionalId, short epoch, long deadlineMs) {}

    private final TopicIdPartition partition;
    private final long producerId;
    private final TransactionParticipant.Host<W> host;
    private final Supplier<ParticipantRegistration> registrations;
    private final ArrayDeque<WaitingWrite<W>> waiting = new ArrayDeque<>(1);

    private ParticipantRegistration registration;
    private TransactionMessage.@Nullable Grant grant;

    /// All lower epochs have ended. If there is a grant, it is for this epoch.
    private int minEpoch;

    private int lastWrittenEpoch;
    private short openEpoch = NO_EPOCH;
    private long openedAtMs;
    private boolean isRecovering;
    private boolean isAbortRequested;
    private long nextQueryMs = Long.MAX_VALUE;

    ProducerParticipation(
            TopicIdPartition partition,
            long producerId,
            TransactionParticipant.Host<W> host,
            Supplier<ParticipantRegistration> registrations) {
        this.partition = partition;
        this.producerId = producerId;
        this.host = host;
        this.registrations = registrations;
        this.registration = registrations.get();
    }

    long producerId() {
        return producerId;
    }

    boolean isActive() {
        return isOpen() || !waiting.isEmpty();
    }

    boolean isRecovering() {
        return isRecovering;
    }

    boolean hasUsefulGrant() {
        return grant != null && minEpoch - lastWrittenEpoch <= MAX_UNUSED_EPOCHS;
    }

    long deadlineMs() {
        var first = waiting.peek();
        return first == null ? nextQueryMs : Math.min(nextQueryMs, first.deadlineMs());
    }

    /// @throws IllegalStateException if the open transaction and the grant have different epochs
    void checkInvariant() {
        if (isOpen() && grant != null && openEpoch != minEpoch) {
            ParticipantInvariants.fail(
                    "the open transaction and the grant have different epochs for producer id: "
                            + producerId);
        }
    }

    private boolean isOpen() {
        return openEpoch != NO_EPOCH;
    }

    /// Describes the open transaction, if there is one.
    Optional<BlockingTransaction> describe(long nowMs) {
        if (!isOpen()) {
            return Optional.empty();
        }
        return Optional.of(
                new BlockingTransaction(
                        new ProducerIdentity(producerId, openEpoch),
                        grant == null ? "" : grant.transactionalId(),
                        nowMs - openedAtMs,
                        grant == null ? OptionalInt.empty() : OptionalInt.of(grant.timeoutMs())));
    }

    /// Adopts a transaction that was open in the storage. Its timeout starts again.
    void recover(short epoch, long nowMs) {
        openEpoch = epoch;
        openedAtMs = nowMs;
        isRecovering = true;
        nextQueryMs = nowMs;
    }

    void requestAbort(long nowMs) {
        if (isOpen() && !isAbortRequested) {
            isAbortRequested = true;
            nextQueryMs = nowMs;
        }
    }

    // ---- writes

    void onWrite(W write, String transactionalId, short epoch, long nowMs) {
        var next = new WaitingWrite<>(write, transactionalId, epoch, nowMs + MAX_WAIT_MS);
        if (tryComplete(next, nowMs)) {
            return;
        }
        if (waiting.size() >= MAX_WAITING_WRITES) {
            host.reject(write, TransactionRejection.OVERLOADED);
            return;
        }
        if (waiting.isEmpty()) {
            // With a grant, the write has most likely overtaken the outcome that it waits for.
            long delayMs = grant == null ? 0 : RETRY_MS;
            nextQueryMs = isOpen() ? Math.min(nextQueryMs, nowMs + delayMs) : nowMs + delayMs;
        }
        waiting.add(next);
    }

    /// Admits or rejects a write, unless it must wait. Writes of one epoch are all admitted
    /// together, so none overtakes another.
    private boolean tryComplete(WaitingWrite<W> next, long nowMs) {
        if (next.epoch() < minEpoch) {
            host.reject(next.write(), TransactionRejection.EPOCH_ENDED);
        } else if (grant == null) {
            return false;
        } else if (!grant.transactionalId().equals(next.transactionalId())) {
            host.reject(next.write(), TransactionRejection.UNKNOWN_PRODUCER);
        } else if (next.epoch() > minEpoch) {
            return false;
        } else if (host.write(next.write()) && !isOpen()) {
            openEpoch = next.epoch();
            openedAtMs = nowMs;
            lastWrittenEpoch = next.epoch();
            nextQueryMs = nowMs + Math.min(FIRST_POLL_MS, grant.timeoutMs());
        }
        return true;
    }

    private void completeWaiting(long nowMs) {
        for (var iterator = waiting.iterator(); iterator.hasNext(); ) {
            if (tryComplete(iterator.next(), nowMs)) {
                iterator.remove();
            }
        }
    }

    /// Rejects all waiting writes if the first has expired. The others would leave a sequence gap.
    void expireWaiting(long nowMs) {
        var first = waiting.peek();
        if (first != null && first.deadlineMs() <= nowMs) {
            waiting.forEach(each -> host.reject(each.write(), TransactionRejection.PENDING));
            waiting.clear();
        }
    }

    void takeWaiting(List<W> writes) {
        waiting.forEach(each -> writes.add(each.write()));
        waiting.clear();
    }

    // ---- queries

    /// Queries the open transaction if there is one, because waiting writes depend on its outcome.
    void queryIfDue(long nowMs) {
        if (nowMs < nextQueryMs) {
            return;
        }
        long timeoutAtMs =
                isOpen() && grant != null ? openedAtMs + grant.timeoutMs() : Long.MAX_VALUE;
        isAbortRequested |= nowMs >= timeoutAtMs;
        boolean isUrgent = grant == null || isAbortRequested || !waiting.isEmpty();
        nextQueryMs = isUrgent ? nowMs + RETRY_MS : Math.min(nowMs + POLL_MS, timeoutAtMs);
        host.send(
                new TransactionMessage.Query(
                        partition,
                        producerId,
                        isOpen() ? openEpoch : waiting.getFirst().epoch(),
                        registration,
                        isOpen() ? "" : waiting.getFirst().transactionalId(),
                        isOpen() ? nowMs - openedAtMs : 0,
                        isAbortRequested));
    }

    void onResponse(
            TransactionMessage.Query query, TransactionMessage.Verdict verdict, long nowMs) {
        if (!query.registration().equals(registration) || query.epoch() < minEpoch) {
            return;
        }
        switch (verdict) {
            case TransactionMessage.Grant granted -> onGrant(query.epoch(), granted);
            case TransactionMessage.Denial denial -> onDenial(query, denial, nowMs);
        }
        completeWaiting(nowMs);
    }

    private void onGrant(short epoch, TransactionMessage.Grant granted) {
        if (!isOpen() || openEpoch == epoch) {
            grant = granted;
            minEpoch = epoch;
            lastWrittenEpoch = epoch;
            isRecovering = false;
        }
    }

    private void onDenial(
            TransactionMessage.Query query, TransactionMessage.Denial denial, long nowMs) {
        short epoch = query.epoch();
        if (grant != null && minEpoch == epoch) {
            // The denial may be older than the grant. Only a new query can tell.
            discardGrant(nowMs);
            return;
        }
        if (query.isOpen() && openEpoch == epoch) {
            boolean hasEnded = denial.reason() == TransactionRejection.EPOCH_ENDED;
            end(hasEnded ? epoch + 1 : epoch, denial.isCommitted());
            discardGrant(nowMs);
            return;
        }
        for (var iterator = waiting.iterator(); iterator.hasNext(); ) {
            var next = iterator.next();
            if (next.epoch() == epoch && next.transactionalId().equals(query.transactionalId())) {
                iterator.remove();
                host.reject(next.write(), denial.reason());
            }
        }
    }

    /// Also ignores the responses to all earlier queries.
    void discardGrant(long nowMs) {
        grant = null;
        registration = registrations.get();
        nextQueryMs = nowMs;
    }

    // ---- outcomes

    /// Applies an outcome.
    ///
    /// @param isCurrentId `false` if the producer id has run out of epochs, so that the grant has
    ///   no next epoch to extend to
    /// @return `false` if it may concern the open transaction, but only a query can tell
    boolean onOutcome(OutcomeRun run, boolean isCurrentId, long nowMs) {
        if (run.keepsEpoch()) {
            return onLegacyOutcome(run, nowMs);
        }
        if (run.covers(producerId, openEpoch)) {
            end(run.lastEpoch() + 1, run.isCommitted());
            nextQueryMs = nowMs + (grant == null ? 0 : RETRY_MS);
        } else if (isOpen()) {
            return openEpoch > run.lastEpoch();
        }
        if (run.lastEpoch() >= minEpoch) {
            // A new instance begins with an abort, and may use the legacy protocol.
            if (grant != null
                    && !(isCurrentId && run.isCommitted() && run.covers(producerId, minEpoch))) {
                discardGrant(nowMs);
            }
            minEpoch = run.lastEpoch() + 1;
            completeWaiting(nowMs);
        }
        return true;
    }

    private boolean onLegacyOutcome(OutcomeRun run, long nowMs) {
        short epoch = run.lastEpoch();
        if (grant == null && openEpoch == epoch) {
            // The outcome may be a late copy that belongs to an earlier transaction.
            return false;
        }
        boolean hasLaterGrant =
                grant != null
                        && (minEpoch > epoch || grant.legacySequence().orElse(0) > run.sequence());
        if (!hasLaterGrant) {
            if (openEpoch == epoch) {
                end(epoch, run.isCommitted());
            }
            discardGrant(nowMs);
        }
        return true;
    }

    private void end(int nextEpoch, boolean isCommitted) {
        host.end(new ProducerIdentity(producerId, (short) nextEpoch), isCommitted);
        openEpoch = NO_EPOCH;
        isRecovering = false;
        isAbortRequested = false;
    }
}
