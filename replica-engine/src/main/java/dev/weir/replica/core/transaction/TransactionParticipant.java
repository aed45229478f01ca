// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/// Implements a partition leader's side of the transaction protocol, for one leader epoch. It
/// admits transactional writes, and ends transactions as their coordinator decides. See
/// `docs/internals/coordinators.md`.
///
/// A write waits until the coordinator has sent a *grant*, which permits writes with exactly that
/// producer id and epoch. While a transaction is open, the participant keeps asking the coordinator
/// for its outcome, so that the transaction cannot hang.
///
/// These rules handle messages that arrive late:
///
/// - A participant registers again whenever it discards a grant, and the coordinator removes it
///   only if it has not registered since. Otherwise a late grant or removal could apply to a newer
///   registration.
/// - A denial ends an open transaction only if no grant has arrived since the query. Otherwise the
///   denial could be older than the transaction.
/// - An abort discards the grant, and every initialization begins with an abort. Otherwise a grant
///   could survive when a legacy client takes over the transactional id.
///
/// An initialization waits until the participants have acknowledged all earlier outcomes, so that a
/// restarted application finds its last commit. It does not wait for a participant without a
/// leader. A new partition leader therefore reports no last stable offset, and a new group
/// coordinator no offsets, until it knows the state of its transactions.
///
/// The participants include partitions that the producer last used long ago. If such a partition
/// had to replicate its whole log before acknowledging, stuck replication there would keep the
/// application from starting. A participant therefore waits only until this producer's markers are
/// replicated. A stuck partition thus delays an initialization only if one of the producer's
/// transactions still lacks a replicated marker there. Kafka waits in that case too.
///
/// Sometimes a participant cannot guarantee that an outcome is safely stored. It then sends a
/// *provisional* acknowledgement, which lets the initialization complete, but makes the coordinator
/// keep the outcome for the participant's next leader. This happens in two cases:
///
/// - The participant is a new leader that is alone in the ISR, and may have lost records that
///   another replica still has.
/// - The participant is below `min.insync.replicas`, and is holding back its readers, so that they
///   cannot see the state from before the outcome.
///
/// Deterministic and not thread-safe. All times are monotonic milliseconds.
///
/// @param <W> the type of writes, such as batches or offset commits
public final class TransactionParticipant<W> {
    /// The maximum number of producers that have an open transaction or waiting writes. Each owner
    /// gets a [FairShare] of it, because unrelated users share the partitions of groups.
    public static final int MAX_ACTIVE_PRODUCERS = 5_000;

    /// The maximum number of other producers whose grants are kept for their next transaction.
    private static final int MAX_IDLE_PRODUCERS = 1_000;

    /// Leaves space for many registrations per millisecond. Numbers follow the clock, so that they
    /// also exceed those of an earlier instance in the same leader epoch.
    private static final int REGISTRATION_SHIFT = 10;

    /// The storage and network of a participant. Methods must not call back into the participant.
    public interface Host<W> {
        /// Returns the sender of a write.
        default ProducerOwner writerOf(W write) {
            return ProducerOwner.UNKNOWN;
        }

        /// Stores or rejects an admitted write.
        ///
        /// @return whether the write added something to the producer's transaction
        boolean write(W write);

        /// Rejects a write that was not admitted.
        void reject(W write, TransactionRejection reason);

        /// Ends the open transaction of a producer.
        ///
        /// @param next the producer id, with the epoch that it has from now on
        void end(ProducerIdentity next, boolean isCommitted);

        /// Sends a query. It need not wait for a commit.
        void send(TransactionMessage.Query query);

        /// Sends an acknowledgement, but not before the ends of all transactions of the producers
        /// in `runs` are committed, including those that earlier leaders have stored. It must not
        /// wait if they already are, and must be provisional if the host may have lost records.
        void sendWhenCommitted(
                TransactionMessage.Acknowledgement acknowledgement, List<OutcomeRun> runs);
    }

    private final TopicIdPartition partition;
    private final int leaderEpoch;
    private final Host<W> host;
    private final SequencedMap<Long, ProducerParticipation<W>> active = new LinkedHashMap<>();

    private final FairShare activeShare = new FairShare(MAX_ACTIVE_PRODUCERS);

    /// The owner to which each active producer is charged, by producer id.
    private final Map<Long, ResourceOwner> accounts = new HashMap<>();

    /// Least recently used first.
    private final SequencedMap<Long, ProducerParticipation<W>> idle = new LinkedHashMap<>();

    private long lastRegistration = Long.MIN_VALUE;
    private long nowMs;

    /// Creates a participant without open transactions.
    public TransactionParticipant(TopicIdPartition partition, int leaderEpoch, Host<W> host) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.host = host;
    }

    /// Replaces all state with the transactions that are open in the host's storage, and queries
    /// their coordinators. Called after the election, and after the host has lost writes.
    public void recover(Collection<ProducerIdentity> open, long timeMs) {
        nowMs = timeMs;
        takeWaiting().forEach(write -> host.reject(write, TransactionRejection.PENDING));
        List.copyOf(active.keySet()).forEach(this::deactivate);
        idle.clear();
        for (var identity : open) {
            var producer = newProducer(identity.producerId());
            charge(identity.producerId(), ProducerOwner.accountOf(identity.producerId()));
            producer.recover(identity.epoch(), nowMs);
            update(producer);
        }
    }

    /// Admits, delays or rejects a write. The writes of one producer keep their order.
    ///
    /// @param transactionalId the id that the sender is authorized to use; not empty
    public void onWrite(W write, String transactionalId, ProducerIdentity identity, long timeMs) {
        nowMs = timeMs;
        long producerId = identity.producerId();
        if (!active.containsKey(producerId)) {
            // The id is not verified yet, so its tag may be that of another owner.
            var account = host.writerOf(write).account();
            if (!activeShare.admits(account, 1)) {
                host.reject(write, TransactionRejection.OVERLOADED);
                return;
            }
            charge(producerId, account);
        }
        var known = find(producerId);
        var producer = known == null ? newProducer(producerId) : known;
        producer.onWrite(write, transactionalId, identity.epoch(), nowMs);
        update(producer);
    }

    /// Handles a message from a coordinator.
    public void onMessage(TransactionMessage.ToParticipant message, long timeMs) {
        nowMs = timeMs;
        switch (message) {
            case TransactionMessage.Outcomes outcomes -> onOutcomes(outcomes);
            case TransactionMessage.QueryResponse(var query, var verdict) -> {
                var producer = find(query.producerId());
                if (producer != null) {
                    producer.onResponse(query, verdict, nowMs);
                    update(producer);
                }
            }
        }
    }

    private void onOutcomes(TransactionMessage.Outcomes outcomes) {
        for (var run : outcomes.runs()) {
            var producer = find(run.producerId());
            if (producer != null) {
                boolean isApplied =
                        producer.onOutcome(run, run.producerId() == outcomes.producerId(), nowMs);
                update(producer);
                if (!isApplied) {
                    return;
                }
            }
        }
        host.sendWhenCommitted(acknowledgement(outcomes), outcomes.runs());
    }

    /// Handles outcomes that the host cannot store now. No transaction ends.
    ///
    /// @return a provisional acknowledgement if all active producers of the outcomes are
    ///   [recovering][#isRecovering(long)]. They remain so until a later query is answered
    public Optional<TransactionMessage.Acknowledgement> postpone(
            TransactionMessage.Outcomes outcomes, long timeMs) {
        nowMs = timeMs;
        for (var run : outcomes.runs()) {
            var producer = active.get(run.producerId());
            if (producer != null) {
                if (!producer.isRecovering()) {
                    return Optional.empty();
                }
                // A grant that is older than the outcome may still be on its way.
                producer.discardGrant(nowMs);
            }
        }
        return Optional.of(acknowledgement(outcomes).asProvisional());
    }

    private TransactionMessage.Acknowledgement acknowledgement(
            TransactionMessage.Outcomes outcomes) {
        return new TransactionMessage.Acknowledgement(
                partition,
                outcomes.producerId(),
                outcomes.runs().getLast().sequence(),
                nextRegistration(),
                find(outcomes.producerId()) == null,
                false);
    }

    /// Asks the coordinator to abort a producer's open transaction, unless it is already decided.
    /// The request is repeated until the transaction ends.
    public void requestAbort(long producerId, long timeMs) {
        nowMs = timeMs;
        var producer = active.get(producerId);
        if (producer != null) {
            producer.requestAbort(nowMs);
            update(producer);
        }
    }

    /// Repeats queries, and rejects the writes that have waited too long. Stores nothing.
    public void tick(long timeMs) {
        nowMs = timeMs;
        for (var producer : List.copyOf(active.values())) {
            if (producer.deadlineMs() <= nowMs) {
                producer.expireWaiting(nowMs);
                update(producer);
            }
        }
    }

    /// Returns the time at which a [#tick] is next needed, or [Long#MAX_VALUE] if never.
    public long deadlineMs() {
        return active.values().stream()
                .mapToLong(ProducerParticipation::deadlineMs)
                .reduce(Long.MAX_VALUE, Math::min);
    }

    /// Returns whether a transaction is open or a write is waiting.
    public boolean isActive() {
        return !active.isEmpty();
    }

    /// Returns whether the producer has an open transaction or a waiting write.
    public boolean isActive(long producerId) {
        return active.containsKey(producerId);
    }

    /// Returns whether the coordinator has yet to respond about a transaction that [#recover]
    /// found. Such a transaction may have been committed long ago.
    public boolean isRecovering() {
        return active.values().stream().anyMatch(ProducerParticipation::isRecovering);
    }

    /// Like [#isRecovering()], for the transaction of one producer.
    public boolean isRecovering(long producerId) {
        var producer = active.get(producerId);
        return producer != null && producer.isRecovering();
    }

    /// Describes a producer's open transaction, if it has one.
    public Optional<BlockingTransaction> describe(long producerId, long timeMs) {
        return Optional.ofNullable(active.get(producerId)).flatMap(each -> each.describe(timeMs));
    }

    /// Removes all waiting writes, so that the host can fail them.
    public List<W> takeWaiting() {
        var writes = new ArrayList<W>();
        for (var producer : List.copyOf(active.values())) {
            producer.takeWaiting(writes);
            if (!producer.isActive()) {
                deactivate(producer.producerId());
            }
        }
        return writes;
    }

    private @Nullable ProducerParticipation<W> find(long producerId) {
        var producer = active.get(producerId);
        return producer != null ? producer : idle.get(producerId);
    }

    private ProducerParticipation<W> newProducer(long producerId) {
        return new ProducerParticipation<>(partition, producerId, host, this::nextRegistration);
    }

    /// Sends the producer's query if one is due, and files the producer by its new state.
    private void update(ProducerParticipation<W> producer) {
        producer.checkInvariant();
        long producerId = producer.producerId();
        idle.remove(producerId);
        if (producer.isActive()) {
            active.put(producerId, producer);
            producer.queryIfDue(nowMs);
            return;
        }
        deactivate(producerId);
        if (producer.hasUsefulGrant()) {
            idle.put(producerId, producer);
            if (idle.size() > MAX_IDLE_PRODUCERS) {
                idle.pollFirstEntry();
            }
        }
    }

    private void charge(long producerId, ResourceOwner account) {
        if (accounts.putIfAbsent(producerId, account) == null) {
            activeShare.add(account, 1);
        }
    }

    private void deactivate(long producerId) {
        active.remove(producerId);
        var account = accounts.remove(producerId);
        if (account != null) {
            activeShare.add(account, -1);
        }
    }

    private ParticipantRegistration nextRegistration() {
        lastRegistration = Math.max(lastRegistration + 1, nowMs << REGISTRATION_SHIFT);
        return new ParticipantRegistration(leaderEpoch, lastRegistration);
    }
}
