// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Checks the [ShareHistory] of a run against the guarantees of share groups. It uses only
/// requests, responses and the topic's log, and does not know how the coordinator stores its state.
///
/// - `LOST`: every record is accepted or has a dead letter, unless it was removed from the log or
///   skipped by a reset. Without a dead-letter topic, it may be given up instead, but only if it
///   was rejected or the group has an explicit delivery limit.
/// - `FINISHED`: no record is acquired after a confirmed accept or reject, or after its dead
///   letter.
/// - `HOLDER`: no record is acquired while its previous lock is valid. A gRPC worker's locks stay
///   valid when its node fails or its stream breaks, and in the session that resumes them.
/// - `ACK`: only the holder's acknowledgement is confirmed, and it is not refused while the lock is
///   valid, even after a failover. The exception is a Kafka acknowledgement after an unclean
///   election, whose records may be delivered again.
/// - `REPLACED`: a member's acknowledgement never finishes or releases another record than the one
///   that it has read, unless a member that has read the current record has decided the same. Each
///   such refused decision excuses one acknowledgement.
/// - `ORDER`: with order per key, a record is acquired only after the earlier ones of its key are
///   finished.
/// - `COUNT`: the delivery count includes every delivery, excludes responses that are known to be
///   lost, and stays within the limit. A repetition after a refusal keeps the count. So may a last
///   attempt that a Kafka member has abandoned after an unclean election.
/// - `ATTEMPT`: a delivery uses no attempt if it ends because its worker stops in order or follows
///   a new leader, or because its node fails.
/// - `DELAY`: no record is acquired during the retry delay that follows its release. Without a
///   delivery limit, that is the longest delay from the fifth failure on.
/// - `ALONE`: a record that has failed that often is the only one that its poll acquires.
/// - `DEAD`: only a record that was rejected or has reached the limit becomes a dead letter.
/// - `OFFSET`: an acquired offset is that of a record in the reported leader epoch.
final class ShareInvariantChecker {

    /// The state of one record, as far as the checked part of the history determines it.
    private static final class Progress {
        final SimSharePartition.Item item;
        final List<ShareHistory.Request> requests = new ArrayList<>();

        /// The refused decisions of members that have read this record.
        final Set<Acknowledgement> refusedDecisions =
                Collections.newSetFromMap(new IdentityHashMap<>());

        /// The confirmed acknowledgements that were meant for a replaced record.
        final List<Acknowledgement> excused = new ArrayList<>();

        /// The last call that refused a decision while the lock was certainly valid.
        long refusedInCallId;

        /// The poll that last acquired the record; null once that lock has certainly ended.
        ShareEvent.@Nullable Poll holder;

        /// The other sessions that may have resumed the lock.
        final Set<ShareSessionId> resumedBy = new HashSet<>();

        /// Whether the nodes of all these sessions have failed while the lock was valid, and no
        /// worker has acknowledged the record since.
        boolean isOrphaned;

        /// Whether the last delivery has certainly ended without a failure of its worker.
        boolean isReturned;

        /// The time before which the lock is certainly valid; 0 if it may have been released.
        long lockedUntilMs;

        long delayedUntilMs;
        int count;
        int minCount;

        /// The highest possible delivery count, minus the number of unanswered polls so far. Each
        /// such poll may have acquired the record.
        int maxCountBase;

        boolean mayBeAccepted;
        boolean mayBeRejected;
        boolean mayBeRepeated;
        boolean isAccepted;
        boolean isArchiving;
        boolean hasAcquiredSuccessor;

        Progress(SimSharePartition.Item item) {
            this.item = item;
        }

        /// Returns the sessions that may hold the lock.
        Stream<ShareSessionId> sessions() {
            return holder == null
                    ? Stream.empty()
                    : Stream.concat(Stream.of(holder.session()), resumedBy.stream());
        }
    }

    private record Position(TopicIdPartition partition, long offset) {}

    private final ShareSimulation simulation;
    private final ShareSimulationPlan plan;
    private final ShareCounters counters;
    private final ShareHistory history;
    private final Map<SimSharePartition.Item, Progress> records = new HashMap<>();
    private final Map<Position, Progress> locks = new LinkedHashMap<>();
    private final Map<ShareSessionId, Long> lastSequences = new HashMap<>();
    private final Map<TopicIdPartition, Long> resetOffsets = new HashMap<>();

    /// The partitions whose last reset has no response. They are not checked until it is repeated.
    private final Set<TopicIdPartition> resetting = new HashSet<>();

    private final Set<UUID> everUnfenced = new HashSet<>();
    private Set<UUID> unfenced = Set.of();
    private int unansweredPolls;
    private long nowMs;

    ShareInvariantChecker(ShareSimulation simulation, ShareHistory history) {
        this.simulation = simulation;
        this.plan = simulation.plan();
        this.counters = simulation.counters();
        this.history = history;
    }

    /// Checks all invariants except `LOST`.
    void checkHistory(List<ShareHistory.Entry> entries) {
        for (var entry : entries) {
            switch (entry) {
                case ShareHistory.Request request -> onRequest(request);
                case ShareHistory.Unfenced(var incarnations, long atMs) -> {
                    nowMs = atMs;
                    unfenced = incarnations;
                    everUnfenced.addAll(incarnations);
                    locks.values().forEach(this::checkNodesOf);
                }
                case ShareHistory.Drained(var copies, long atMs) -> {
                    nowMs = atMs;
                    copies.forEach(this::onCopy);
                }
            }
        }
    }

    /// Checks `LOST`. Call it after [#checkHistory], if the group reports no unfinished records.
    void checkNothingIsLost() {
        nowMs = simulation.engine().nowMs();
        for (var partition : simulation.partitions()) {
            for (var item : partition.written()) {
                var record = progressOf(item);
                require(
                        mayBeFinished(record),
                        "LOST",
                        record,
                        "was neither accepted nor copied to the dead-letter topic");
            }
        }
    }

    /// Applies the failures of the nodes through which a record is locked. No node of a simulation
    /// is unfenced again without a restart.
    private void checkNodesOf(Progress record) {
        Predicate<ShareSessionId> hasFailed = session -> !unfenced.contains(session.incarnation());
        if (record.sessions().anyMatch(hasFailed)) {
            record.minCount = record.count - 1;
            record.isOrphaned |= isLocked(record) && record.sessions().allMatch(this::hasCrashed);
            if (record.sessions().anyMatch(ShareSessionId::isKafka)) {
                record.lockedUntilMs = 0;
            }
        }
    }

    /// Returns whether the coordinator has seen a session's node run, and then fail.
    private boolean hasCrashed(ShareSessionId session) {
        return everUnfenced.contains(session.incarnation())
                && !unfenced.contains(session.incarnation());
    }

    private void onRequest(ShareHistory.Request request) {
        nowMs = request.atMs();
        var response = history.responseTo(request);
        if (response instanceof GroupEffect.StatusResponse) {
            return; // A request that fails must change nothing.
        }
        if (request.event() instanceof ShareEvent.ResetOffsets(var offsets, _)) {
            offsets.forEach((partition, offset) -> onReset(partition, offset, response != null));
        } else if (request.event() instanceof ShareEvent.Poll poll) {
            onPoll(
                    request,
                    poll,
                    response instanceof GroupEffect.ShareReply(_, ShareResult.Polled polled)
                            ? polled
                            : null);
        }
    }

    private void onReset(TopicIdPartition partition, long offset, boolean isConfirmed) {
        counters.resets++;
        records.keySet().removeIf(item -> item.partition.equals(partition));
        locks.keySet().removeIf(position -> position.partition().equals(partition));
        resetOffsets.put(partition, offset);
        if (isConfirmed) {
            resetting.remove(partition);
        } else {
            resetting.add(partition);
        }
    }

    private void onPoll(
            ShareHistory.Request request,
            ShareEvent.Poll poll,
            ShareResult.@Nullable Polled result) {
        // The coordinator may ignore a poll that is repeated or overtaken, or follows a last poll.
        boolean isApplied =
                result != null && poll.sequence() > lastSequences.getOrDefault(poll.session(), 0L);
        lastSequences.merge(
                poll.session(), poll.isLast() ? Long.MAX_VALUE : poll.sequence(), Math::max);
        poll.predecessor().ifPresent(ended -> lastSequences.put(ended, Long.MAX_VALUE));
        var renewed = new HashSet<Progress>();
        var held =
                locks.values().stream()
                        .filter(
                                record ->
                                        record.holder != null
                                                && record.holder.session().equals(poll.session()))
                        .toList();
        for (var record : held) {
            long lockSequence = Objects.requireNonNull(record.holder).sequence();
            if (poll.receivedSequence() < lockSequence && lockSequence < poll.sequence()) {
                counters.undeliveredLocks++;
                record.requests.add(request);
                onUndelivered(record, isApplied && isLocked(record));
            }
        }
        for (int i = 0; i < poll.acknowledgements().size(); i++) {
            var acknowledgement = poll.acknowledgements().get(i);
            var meant =
                    locks.values().stream()
                            .filter(record -> isMeant(record, acknowledgement, poll.session()))
                            .toList();
            for (var record : meant) {
                record.requests.add(request);
                record.isOrphaned = false;
                if (acknowledgement.acquiredBy().isPresent()
                        && acknowledgement.type() == Acknowledgement.Type.RENEW) {
                    counters.resumedLocks += record.resumedBy.add(poll.session()) ? 1 : 0;
                    renewed.add(record);
                    checkNodesOf(record);
                }
            }
            boolean isHolder =
                    meant.size()
                            == acknowledgement.lastOffset() - acknowledgement.firstOffset() + 1;
            if (isHolder
                    && isAmbiguous(acknowledgement)
                    && (result == null || result.refused().contains(i))) {
                meant.forEach(record -> onPossiblyRefused(record, acknowledgement, request));
            }
            if (result != null && result.refused().contains(i)) {
                counters.refusals++;
                // Kafka's acknowledgements of a partition fail together.
                if (isHolder
                        && isApplied
                        && (!poll.session().isKafka() || result.refused().size() == 1)) {
                    require(
                            !meant.stream().allMatch(this::isLocked),
                            "ACK",
                            meant.getFirst(),
                            "is locked, but its holder was refused");
                }
            } else if (isHolder) {
                meant.forEach(record -> onAcknowledged(record, acknowledgement, result != null));
            } else if (result != null && !resetting.contains(acknowledgement.partition())) {
                throw new InvariantViolation(
                        "ACK", "confirmed without a lock: " + acknowledgement + " of " + request);
            }
        }
        for (var record : locks.values()) {
            if (!renewed.contains(record)) {
                poll.predecessor()
                        .ifPresent(ended -> onEnd(record, ended, SessionEnd.STOPPED, isApplied));
            }
            if (poll.abandoned().contains(record.item.partition)) {
                onEnd(record, poll.session(), SessionEnd.STOPPED, isApplied);
            }
            poll.end().ifPresent(cause -> onEnd(record, poll.session(), cause, isApplied));
        }
        locks.values().removeIf(record -> record.holder == null);
        if (result == null) {
            // The poll may have acquired these again, under a lock that the next poll takes back.
            held.stream()
                    .filter(record -> record.mayBeRepeated)
                    .forEach(record -> unlock(record, false));
            counters.unansweredPolls++;
            unansweredPolls++;
        } else {
            result.acquired().forEach(acquisition -> onAcquisition(request, poll, acquisition));
            checkFailingRecordIsAlone(result);
        }
    }

    /// Applies the end of a session to a record, if the session may hold it.
    private void onEnd(
            Progress record, ShareSessionId session, SessionEnd cause, boolean isApplied) {
        if (record.sessions().noneMatch(session::equals)) {
            return;
        }
        if (cause == SessionEnd.STOPPED || (cause == SessionEnd.INTERRUPTED && session.isKafka())) {
            boolean isCertain = isApplied && isLocked(record) && record.resumedBy.isEmpty();
            onUndelivered(record, isCertain);
            record.isReturned = isCertain;
        } else if (cause == SessionEnd.INTERRUPTED) {
            record.minCount = record.count - 1;
        } else if (cause == SessionEnd.FAILED) {
            record.lockedUntilMs = 0;
        }
    }

    private boolean isAmbiguous(Acknowledgement acknowledgement) {
        return acknowledgement.deliveryCount() == 0
                && acknowledgement.type() != Acknowledgement.Type.RENEW
                && simulation.partition(acknowledgement.partition()).firstUncleanElectionMs()
                        <= nowMs;
    }

    private void onPossiblyRefused(
            Progress record, Acknowledgement acknowledgement, ShareHistory.Request request) {
        record.mayBeRepeated = true;
        if (isLocked(record)) {
            record.refusedInCallId = request.callId();
        }
        if (hasRead(record, acknowledgement)) {
            record.refusedDecisions.add(acknowledgement);
        }
        onUndelivered(record, false);
    }

    /// Returns whether a member that has read the record has made this decision.
    private boolean isJustified(Progress record, Acknowledgement acknowledgement) {
        var type = acknowledgement.type();
        return type == Acknowledgement.Type.RENEW
                || hasRead(record, acknowledgement)
                || record.refusedDecisions.stream().filter(each -> each.type() == type).count()
                        > record.excused.stream().filter(each -> each.type() == type).count();
    }

    private boolean hasRead(Progress record, Acknowledgement acknowledgement) {
        var readEpoch = history.readEpochOf(acknowledgement);
        return readEpoch == null
                || record.item.equals(
                        simulation
                                .partition(record.item.partition)
                                .find(record.item.offset, readEpoch));
    }

    /// Returns whether the record is the lost one, and the member has read its replacement. A
    /// truncation of the offsets log can bring back such a lock, whose end skips nothing.
    private boolean isLostBeforeRead(Progress record, Acknowledgement acknowledgement) {
        var readEpoch = history.readEpochOf(acknowledgement);
        return readEpoch != null && record.item.isTruncatedIn(readEpoch);
    }

    private static boolean isMeant(
            Progress record, Acknowledgement acknowledgement, ShareSessionId sender) {
        return record.holder != null
                && record.holder.session().equals(acknowledgement.acquiredBy().orElse(sender))
                && record.item.partition.equals(acknowledgement.partition())
                && record.item.offset >= acknowledgement.firstOffset()
                && record.item.offset <= acknowledgement.lastOffset()
                && (acknowledgement.pollSequence() == 0
                        || acknowledgement.pollSequence() == record.holder.sequence())
                && (acknowledgement.deliveryCount() == 0
                        || acknowledgement.deliveryCount() == record.count);
    }

    private void onUndelivered(Progress record, boolean isCertain) {
        record.minCount = record.count - 1;
        if (isCertain) {
            record.isOrphaned = false;
            record.maxCountBase = record.minCount - unansweredPolls;
        }
        unlock(record, isCertain);
    }

    private static void unlock(Progress record, boolean isCertain) {
        record.lockedUntilMs = 0;
        if (isCertain) {
            record.holder = null;
        }
    }

    private void onAcknowledged(
            Progress record, Acknowledgement acknowledgement, boolean isConfirmed) {
        if (!isJustified(record, acknowledgement) && !isLostBeforeRead(record, acknowledgement)) {
            require(
                    !isConfirmed,
                    "REPLACED",
                    record,
                    "got the acknowledgement of the record that it has replaced");
            // If it has taken effect without a response, the record is reported as `LOST`.
            unlock(record, false);
            return;
        }
        if (isConfirmed) {
            if (!hasRead(record, acknowledgement)) {
                record.excused.add(acknowledgement);
            }
            // The lock still existed, so no earlier attempt took effect.
            record.mayBeAccepted = false;
            record.mayBeRejected = false;
        }
        switch (acknowledgement.type()) {
            case ACCEPT, GAP -> {
                counters.accepts += isConfirmed ? 1 : 0;
                record.mayBeAccepted = true;
                record.isAccepted = isConfirmed;
                unlock(record, isConfirmed);
            }
            case REJECT -> {
                record.mayBeRejected = true;
                record.isArchiving |= isConfirmed;
                unlock(record, isConfirmed);
            }
            case RELEASE -> {
                if (isConfirmed) {
                    record.minCount = record.count;
                    int delayMs = acknowledgement.delayMs();
                    record.delayedUntilMs =
                            nowMs
                                    + (delayMs == Acknowledgement.DEFAULT_DELAY
                                            ? backoffMs(record)
                                            : delayMs);
                }
                unlock(record, isConfirmed);
            }
            case RENEW -> {
                if (isConfirmed) {
                    counters.renewals++;
                    record.lockedUntilMs = nowMs + plan.lockMs();
                }
            }
            case UNDELIVERED -> onUndelivered(record, isConfirmed);
        }
    }

    private int backoffMs(Progress record) {
        return plan.isFailingAfter(record.count)
                ? ShareSimulation.MAX_BACKOFF_MS
                : Math.min(plan.backoffMs() << (record.count - 1), ShareSimulation.MAX_BACKOFF_MS);
    }

    private void onAcquisition(
            ShareHistory.Request request,
            ShareEvent.Poll poll,
            ShareResult.Acquisition acquisition) {
        if (resetting.contains(acquisition.partition())) {
            return;
        }
        for (var range : acquisition.ranges()) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                var item =
                        simulation
                                .partition(acquisition.partition())
                                .find(offset, acquisition.leaderEpoch());
                if (item == null) {
                    throw new InvariantViolation(
                            "OFFSET", "no record has offset " + offset + " of " + acquisition);
                }
                var record = progressOf(item);
                record.requests.add(request);
                boolean isRepetition =
                        record.mayBeRepeated
                                && record.holder != null
                                && record.holder.session().equals(poll.session());
                if (isRepetition) {
                    record.lockedUntilMs = 0;
                }
                boolean keepsCount = range.deliveryCount() == record.count;
                require(
                        keepsCount
                                || record.refusedInCallId != request.callId()
                                || poll.abandoned().contains(item.partition),
                        "COUNT",
                        record,
                        "used a delivery attempt for a refused acknowledgement");
                checkAcquirable(record, range.deliveryCount());
                lock(record, poll, range.deliveryCount());
                if (isRepetition && keepsCount) {
                    // A repetition uses no attempt unless it is acknowledged.
                    record.minCount--;
                }
            }
        }
    }

    private void checkFailingRecordIsAlone(ShareResult.Polled result) {
        var ranges = result.acquired().stream().flatMap(each -> each.ranges().stream()).toList();
        if (ranges.stream().anyMatch(range -> plan.isFailingAfter(range.deliveryCount() - 1))) {
            counters.failingDeliveries++;
            if (ranges.size() > 1
                    || ranges.getFirst().firstOffset() < ranges.getFirst().lastOffset()) {
                throw new InvariantViolation(
                        "ALONE", "a failing record was not alone in " + result);
            }
        }
    }

    private void checkAcquirable(Progress record, int count) {
        require(
                !record.isAccepted && !record.isArchiving,
                "FINISHED",
                record,
                "was acquired after it was finished");
        require(!isLocked(record), "HOLDER", record, "was acquired while it was locked");
        require(
                nowMs >= record.delayedUntilMs,
                "DELAY",
                record,
                "was acquired during its retry delay");
        if (record.isReturned || record.isOrphaned) {
            counters.returns++;
            require(
                    count <= maxCount(record) + 1,
                    "ATTEMPT",
                    record,
                    "used an attempt although its worker did not fail");
        }
        require(
                (count > record.minCount || mayBeExtraAttempt(record, count))
                        && count <= Math.min(maxCount(record) + 1, plan.deliveryLimit()),
                "COUNT",
                record,
                "has a wrong delivery count");
        if (plan.ordering() == ShareSimulationPlan.Ordering.KEY) {
            require(
                    !record.hasAcquiredSuccessor,
                    "ORDER",
                    record,
                    "was acquired after a later record of its key");
            for (var item = record.item.previousOfKey;
                    item != null && !progressOf(item).hasAcquiredSuccessor;
                    item = item.previousOfKey) {
                var earlier = progressOf(item);
                require(
                        mayBeFinished(earlier),
                        "ORDER",
                        earlier,
                        "was unfinished when a later record of its key was acquired");
                earlier.hasAcquiredSuccessor = true;
            }
        }
    }

    private boolean mayBeExtraAttempt(Progress record, int count) {
        return count == plan.deliveryLimit()
                && record.holder != null
                && record.holder.session().isKafka()
                && simulation.partition(record.item.partition).firstUncleanElectionMs() <= nowMs;
    }

    private void lock(Progress record, ShareEvent.Poll poll, int count) {
        counters.acquisitions++;
        counters.redeliveries += count > 1 ? 1 : 0;
        counters.expiredLocks += record.lockedUntilMs > 0 ? 1 : 0;
        record.holder = poll;
        record.resumedBy.clear();
        record.isOrphaned = false;
        record.isReturned = false;
        record.mayBeRepeated = false;
        record.lockedUntilMs = nowMs + plan.lockMs();
        record.count = count;
        record.minCount = count;
        record.maxCountBase = count - unansweredPolls;
        record.mayBeAccepted = false;
        record.mayBeRejected = false;
        locks.put(new Position(record.item.partition, record.item.offset), record);
        // A delayed poll can arrive after its node was fenced.
        if (!unfenced.contains(poll.session().incarnation())) {
            record.minCount--;
        }
    }

    private void onCopy(ShareTask.CopyDeadLetters task) {
        for (var letter : task.letters()) {
            if (!resetting.contains(task.partition())) {
                var item =
                        simulation
                                .partition(task.partition())
                                .find(letter.offset(), task.leaderEpoch());
                if (item == null) {
                    throw new InvariantViolation(
                            "OFFSET", "no record has offset " + letter.offset() + " of " + task);
                }
                var record = progressOf(item);
                require(
                        mayBeGivenUp(record)
                                && (record.mayBeRejected
                                        || letter.deliveryCount() >= plan.deliveryLimit()),
                        "DEAD",
                        record,
                        "became a dead letter without a cause");
                record.isArchiving = true;
                record.mayBeAccepted = false;
                unlock(record, true);
            }
        }
    }

    private Progress progressOf(SimSharePartition.Item item) {
        return records.computeIfAbsent(item, Progress::new);
    }

    private int maxCount(Progress record) {
        return record.maxCountBase + unansweredPolls - (record.isOrphaned ? 1 : 0);
    }

    private boolean isLocked(Progress record) {
        return nowMs < record.lockedUntilMs
                && !(record.item.isTruncated() && record.item.removedAtMs <= nowMs);
    }

    private boolean mayBeGivenUp(Progress record) {
        return !record.isAccepted
                && !isLocked(record)
                && (record.mayBeRejected || maxCount(record) >= plan.deliveryLimit());
    }

    private boolean mayBeFinished(Progress record) {
        var item = record.item;
        return record.mayBeAccepted
                || (plan.hasDeadLetterTopic() ? item.deadLetterAtMs <= nowMs : mayBeGivenUp(record))
                || (item.removedAtMs <= nowMs && !isLocked(record))
                || item.offset < resetOffsets.getOrDefault(item.partition, 0L);
    }

    private void require(boolean holds, String invariant, Progress record, String problem) {
        if (!holds) {
            for (var request : record.requests) {
                simulation
                        .engine()
                        .trace(
                                "history of the record: "
                                        + request
                                        + " -> "
                                        + history.responseTo(request));
            }
            throw new InvariantViolation(
                    invariant, "at %d ms, %s %s".formatted(nowMs, record.item, problem));
        }
    }
}
