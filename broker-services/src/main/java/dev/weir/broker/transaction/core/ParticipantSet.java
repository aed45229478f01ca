// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

import dev.weir.common.ResourceOwner;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.OutcomeRun;
import dev.weir.replica.core.ParticipantRegistration;
import dev.weir.replica.core.TransactionMessage;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/// The participants of one transactional id, with their registrations and the outcomes that they
/// have acknowledged. Registrations are durable. Acknowledgements are not, so a new coordinator
/// sends the outcomes again.
///
/// Not thread-safe: used only on the coordinator thread.
final class ParticipantSet {
    /// The estimated heap usage of one participant.
    static final int PARTICIPANT_BYTES = 160;

    private static final class Participant {
        ParticipantRegistration registration = ParticipantRegistration.NONE;
        long acknowledgedSequence;

        /// Like `acknowledgedSequence`, but includes provisional acknowledgements.
        long visibleSequence;
    }

    private final String transactionalId;
    private final ShardContext context;
    private final SortedMap<TopicIdPartition, Participant> participants = new TreeMap<>();

    /// The removed participants that still have a record. Their tombstones wait for the id's next
    /// record, because a participant that reappears after a failover is harmless.
    private final SortedSet<TopicIdPartition> removed = new TreeSet<>();

    ParticipantSet(String transactionalId, ShardContext context) {
        this.transactionalId = transactionalId;
        this.context = context;
    }

    /// @param registration null for a tombstone
    void replay(TopicIdPartition partition, @Nullable ParticipantRegistration registration) {
        if (registration == null) {
            participants.remove(partition);
        } else {
            participants.computeIfAbsent(partition, _ -> new Participant()).registration =
                    registration;
        }
    }

    boolean isEmpty() {
        return participants.isEmpty();
    }

    long sizeBytes() {
        return (long) PARTICIPANT_BYTES * (participants.size() + removed.size());
    }

    boolean contains(TopicIdPartition partition) {
        return participants.containsKey(partition);
    }

    List<TopicIdPartition> all() {
        return List.copyOf(participants.keySet());
    }

    /// Returns whether `count` more participants fit the limit of the id and its owner's share.
    boolean hasCapacityFor(int count, ResourceOwner owner) {
        return count == 0
                || (!exceedsMaxCount(count)
                        && context.memory().admitsGrowth(owner, (long) PARTICIPANT_BYTES * count));
    }

    /// Returns whether `count` more participants exceed the limit of one id.
    boolean exceedsMaxCount(int count) {
        return participants.size() + count > TransactionSettings.MAX_PARTICIPANTS;
    }

    boolean hasRegistration(TopicIdPartition partition, ParticipantRegistration registration) {
        var participant = participants.get(partition);
        return participant != null && participant.registration.equals(registration);
    }

    /// Adds a participant, or raises its registration.
    void register(TopicIdPartition partition, ParticipantRegistration registration) {
        var known = participants.get(partition);
        if (known != null && known.registration.compareTo(registration) >= 0) {
            return;
        }
        replay(partition, registration);
        removed.remove(partition);
        context.write(new TransactionRecord.ParticipantSaved(keyOf(partition), registration));
    }

    /// @param mayRelease whether the participant may be removed if it asks for that
    void onAcknowledgement(TransactionMessage.Acknowledgement message, boolean mayRelease) {
        var participant = participants.get(message.participant());
        // A former leader does not know what its successor has accepted.
        if (participant == null
                || message.registration().leaderEpoch() < participant.registration.leaderEpoch()) {
            return;
        }
        participant.visibleSequence = Math.max(participant.visibleSequence, message.sequence());
        if (message.isProvisional()) {
            return;
        }
        participant.acknowledgedSequence =
                Math.max(participant.acknowledgedSequence, message.sequence());
        boolean hasRegisteredSince = participant.registration.compareTo(message.registration()) > 0;
        if (mayRelease && message.isReleased() && !hasRegisteredSince) {
            remove(message.participant());
        }
    }

    /// Removes the participants whose topic has been deleted.
    void removeDeleted() {
        all().stream()
                .filter(partition -> context.image().topics().partition(partition).isEmpty())
                .forEach(this::remove);
    }

    void removeAll() {
        all().forEach(this::remove);
    }

    private void remove(TopicIdPartition partition) {
        participants.remove(partition);
        removed.add(partition);
    }

    boolean hasUnwrittenTombstones() {
        return !removed.isEmpty();
    }

    void writeTombstones() {
        removed.forEach(
                partition -> context.write(new TransactionRecord.Removed(keyOf(partition))));
        removed.clear();
    }

    /// Returns the last decision that all participants have acknowledged.
    long minAcknowledgedSequence() {
        long sequence = Long.MAX_VALUE;
        for (var participant : participants.values()) {
            sequence = Math.min(sequence, participant.acknowledgedSequence);
        }
        return sequence;
    }

    /// Returns the outcomes that a partition has yet to acknowledge; none unless it is a
    /// participant.
    List<OutcomeRun> unacknowledgedBy(TopicIdPartition partition, TransactionState state) {
        var participant = participants.get(partition);
        return participant == null
                ? List.of()
                : state.outcomesAfter(participant.acknowledgedSequence);
    }

    /// Returns whether a participant that has a leader has yet to acknowledge an outcome.
    boolean awaitsLeaders(TransactionState state) {
        return isAnyLeaderBehind(state, participant -> participant.acknowledgedSequence);
    }

    /// Returns whether every participant that has a leader has acknowledged all outcomes, at least
    /// provisionally.
    boolean areOutcomesVisible(TransactionState state) {
        return !isAnyLeaderBehind(state, participant -> participant.visibleSequence);
    }

    private boolean isAnyLeaderBehind(
            TransactionState state, ToLongFunction<Participant> sequence) {
        return !state.outcomes().isEmpty()
                && participants.entrySet().stream()
                        .anyMatch(
                                each ->
                                        sequence.applyAsLong(each.getValue())
                                                        < state.decisionCount()
                                                && hasLeader(each.getKey(), each.getValue()));
    }

    /// Sends each participant that has a leader the outcomes that it has not acknowledged.
    void sendOutcomes(TransactionState state) {
        participants.forEach(
                (partition, participant) -> {
                    var runs = state.outcomesAfter(participant.acknowledgedSequence);
                    if (!runs.isEmpty() && hasLeader(partition, participant)) {
                        long producerId = state.identity().producerId();
                        context.emit(
                                new TransactionEffect.Send(
                                        new TransactionMessage.Outcomes(
                                                partition, producerId, runs)));
                    }
                });
    }

    /// A registration can reveal a leader that this node's metadata does not show yet.
    private boolean hasLeader(TopicIdPartition partition, Participant participant) {
        var state = context.image().topics().partition(partition).orElse(null);
        return state != null
                && (state.leader().isPresent()
                        || participant.registration.leaderEpoch() > state.leaderEpoch());
    }

    private TransactionRecord.ParticipantKey keyOf(TopicIdPartition partition) {
        return new TransactionRecord.ParticipantKey(transactionalId, partition);
    }
}
