// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/// Tracks the *participants* of one transactional id: the partitions and group coordinators that
/// must be told the outcome (commit or abort) of its transactions.
///
/// A participant registers with the transaction coordinator before it accepts the producer's
/// writes, and later acknowledges each outcome. Only the registrations are stored durably, so after
/// a failover the new coordinator sends the outcomes again.
///
/// A new producer without KIP-890 part 2 ([LegacyProtocol]) may take over the id before a
/// participant has acknowledged the previous producer's outcomes. That participant is then marked
/// as *retired*: it stays in the set only until it has acknowledged them. It takes no part in the
/// new producer's transactions unless that producer adds it again.
///
/// Not thread-safe: used only on the coordinator thread.
final class ParticipantSet {
    /// The estimated heap usage of one participant.
    static final int PARTICIPANT_BYTES = 160;

    /// The registration number of a retired participant. It is below all numbers that a leader
    /// uses, so a grant replaces it.
    private static final long RETIRED = Long.MIN_VALUE;

    /// The number of a retired participant that the client has added again, until its next grant.
    private static final long ADDED_AGAIN = RETIRED + 1;

    private static final class Participant {
        ParticipantRegistration registration = ParticipantRegistration.NONE;
        long acknowledgedSequence;

        /// Like `acknowledgedSequence`, but includes provisional acknowledgements.
        long visibleSequence;

        boolean isRetired() {
            return registration.number() == RETIRED;
        }

        /// Returns the outcomes that concern this participant and follow `sequence`.
        List<OutcomeRun> outcomesAfter(long sequence, TransactionState state) {
            var runs = state.outcomesAfter(sequence);
            return isRetired() ? runs.stream().filter(run -> !run.keepsEpoch()).toList() : runs;
        }

        /// Returns whether [#outcomesAfter] has any, without copying them.
        boolean hasOutcomeAfter(long sequence, TransactionState state) {
            for (var run : state.outcomes().reversed()) {
                if (!isRetired() || !run.keepsEpoch()) {
                    return run.sequence() > sequence;
                }
            }
            return false;
        }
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
            context.topics().add(partition);
            participants.computeIfAbsent(partition, _ -> new Participant()).registration =
                    registration;
        }
    }

    boolean isEmpty() {
        return participants.isEmpty();
    }

    int count() {
        return participants.size();
    }

    long sizeBytes() {
        return (long) PARTICIPANT_BYTES * (participants.size() + removed.size());
    }

    boolean contains(TopicIdPartition partition) {
        return participants.containsKey(partition);
    }

    /// Returns whether a partition is a participant that is not retired.
    boolean isCurrent(TopicIdPartition partition) {
        var participant = participants.get(partition);
        return participant != null && !participant.isRetired();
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
        save(partition, registration);
    }

    /// Includes a partition in the transaction of a legacy client.
    void add(TopicIdPartition partition) {
        var known = participants.get(partition);
        if (known == null) {
            save(partition, ParticipantRegistration.NONE);
        } else if (known.isRetired()) {
            renumber(partition, known, ADDED_AGAIN);
        }
    }

    /// Retires the participants that have yet to acknowledge an outcome. Nothing may have been
    /// granted since the last initialization, and `state` must have no legacy outcome.
    void retireUnacknowledged(TransactionState state) {
        participants.forEach(
                (partition, each) -> {
                    if (!each.isRetired()
                            && each.hasOutcomeAfter(each.acknowledgedSequence, state)) {
                        renumber(partition, each, RETIRED);
                    }
                });
    }

    /// Keeps the leader epoch, which excludes the acknowledgements of earlier leaders.
    private void renumber(TopicIdPartition partition, Participant known, long number) {
        save(partition, new ParticipantRegistration(known.registration.leaderEpoch(), number));
    }

    private void save(TopicIdPartition partition, ParticipantRegistration registration) {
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
        all().stream().filter(this::isDeleted).forEach(this::remove);
    }

    boolean hasDeleted() {
        return participants.keySet().stream().anyMatch(this::isDeleted);
    }

    private boolean isDeleted(TopicIdPartition partition) {
        return context.image().topics().partition(partition).isEmpty();
    }

    boolean hasRetired() {
        for (var participant : participants.values()) {
            if (participant.isRetired()) {
                return true;
            }
        }
        return false;
    }

    /// Removes the retired participants that need no further outcome.
    void removeRetired(TransactionState state) {
        var finished = new ArrayList<TopicIdPartition>();
        participants.forEach(
                (partition, each) -> {
                    if (each.isRetired()
                            && !each.hasOutcomeAfter(each.acknowledgedSequence, state)) {
                        finished.add(partition);
                    }
                });
        finished.forEach(this::remove);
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

    /// Returns the outcomes that some participant has yet to acknowledge.
    List<OutcomeRun> unacknowledged(TransactionState state) {
        long byAll = minAcknowledgedSequence(true);
        long byCurrent = minAcknowledgedSequence(false);
        return state.outcomes().stream()
                .filter(run -> run.sequence() > (run.keepsEpoch() ? byCurrent : byAll))
                .toList();
    }

    private long minAcknowledgedSequence(boolean includesRetired) {
        long sequence = Long.MAX_VALUE;
        for (var participant : participants.values()) {
            if (includesRetired || !participant.isRetired()) {
                sequence = Math.min(sequence, participant.acknowledgedSequence);
            }
        }
        return sequence;
    }

    /// Returns the outcomes that a partition has yet to acknowledge; none unless it is a
    /// participant.
    List<OutcomeRun> unacknowledgedBy(TopicIdPartition partition, TransactionState state) {
        var participant = participants.get(partition);
        return participant == null
                ? List.of()
                : participant.outcomesAfter(participant.acknowledgedSequence, state);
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
        if (state.outcomes().isEmpty()) {
            return false;
        }
        for (var entry : participants.entrySet()) {
            var participant = entry.getValue();
            if (participant.hasOutcomeAfter(sequence.applyAsLong(participant), state)
                    && hasLeader(entry.getKey(), participant)) {
                return true;
            }
        }
        return false;
    }

    /// Sends each participant that has a leader the outcomes that it has not acknowledged.
    ///
    /// @return the number of messages
    int sendOutcomes(TransactionState state) {
        int sent = 0;
        for (var entry : participants.entrySet()) {
            var participant = entry.getValue();
            var runs = participant.outcomesAfter(participant.acknowledgedSequence, state);
            if (!runs.isEmpty() && hasLeader(entry.getKey(), participant)) {
                long producerId = state.identity().producerId();
                context.emit(
                        new TransactionEffect.Send(
                                new TransactionMessage.Outcomes(entry.getKey(), producerId, runs)));
                sent++;
            }
        }
        return sent;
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

    void pack(PackedFields out) {
        out.writeLong(participants.size());
        participants.forEach(
                (partition, each) -> {
                    out.writePartition(partition);
                    out.writeLong(each.registration.leaderEpoch());
                    out.writeLong(each.registration.number());
                    out.writeLong(each.acknowledgedSequence);
                    out.writeLongOr(each.acknowledgedSequence, each.visibleSequence);
                });
        out.writeLong(removed.size());
        removed.forEach(out::writePartition);
    }

    void unpack(PackedFields in) {
        for (int left = in.readInt(); left > 0; left--) {
            var each = new Participant();
            participants.put(in.readPartition(), each);
            each.registration = new ParticipantRegistration(in.readInt(), in.readLong());
            each.acknowledgedSequence = in.readLong();
            each.visibleSequence = in.readLongOr(each.acknowledgedSequence);
        }
        for (int left = in.readInt(); left > 0; left--) {
            removed.add(in.readPartition());
        }
    }
}
