// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.core.GroupCoordinatorShard.Input;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionParticipant;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Tracks the transactions that commit offsets for the groups in one partition of
/// `__consumer_offsets`. A [TransactionParticipant] exchanges messages with the transaction
/// coordinators.
///
/// While an open transaction contains an offset for a partition, the partition's next consumer must
/// wait to learn where to resume. If the group member that sent the offset has left, that wait
/// could last until the transaction times out. This class therefore asks the transaction
/// coordinator to abort early, depending on who sent the offset:
///
/// - A member that uses gRPC: the abort is requested as soon as the member has left.
/// - A Kafka consumer: the member must have left, and another request must be waiting for the
///   offset. The abort is requested [#ABORT_DELAY_MS] later. A rebalance alone causes no abort,
///   because the application's producer may still commit, and most applications stop if a commit
///   fails.
/// - A client that is not a group member: no abort is requested.
///
/// The transaction coordinator ignores the request if it has already logged a commit. With either
/// outcome, the next consumer resumes at the correct offset.
///
/// If the shard's log has lost an application's last transaction, the shard would give the
/// restarted application outdated offsets. After a provisional acknowledgement (see
/// [TransactionParticipant]), it therefore returns no offsets until it knows that its log is
/// complete; see `LogConfirmation`. All groups of the shard must wait, because it cannot tell which
/// groups took part in a lost transaction.
///
/// Not thread-safe: driven by its [GroupCoordinatorShard], which creates it on first use.
final class GroupTransactions implements TransactionParticipant.Host<GroupTransactions.Write> {

    /// The time in which an application that has closed its consumer can still commit. It is below
    /// [DelayedRequests#MAX_DELAY_MS], so that the waiting request usually succeeds.
    static final long ABORT_DELAY_MS = 1_000;

    /// The groups of the shard.
    interface Groups {

        /// Returns a group, or null if it does not exist.
        @Nullable Group find(String name);

        /// Passes an event to its group.
        void apply(Input input, CoordinatorTimestamp time);

        /// Commits or discards a producer's pending offsets in a group.
        void endTransaction(
                String name, long producerId, boolean isCommit, CoordinatorTimestamp time);

        /// Returns the shard's latest metadata image.
        ClusterImage image();

        /// Returns whether the shard's log may lack committed records; see `LogConfirmation`.
        boolean mayHaveLostRecords();

        /// Returns the result that is being accumulated.
        CoordinatorResult result();
    }

    /// @param mayWait whether the commit may still wait for room among the pending offsets
    record Write(
            String group,
            GroupEvent.TransactionalCommit commit,
            ResourceOwner owner,
            boolean mayWait) {}

    private final TopicIdPartition partition;
    private final Groups groups;
    private final TransactionParticipant<Write> participant;
    private final DelayedRequests delayed = new DelayedRequests();

    /// The groups in which each producer has pending offsets.
    private final Map<Long, SortedSet<String>> groupsByProducer = new HashMap<>();

    /// The monotonic time at which to request the abort of a producer's open transaction.
    private final SortedMap<Long, Long> abortTimesMs = new TreeMap<>();

    /// The transactional commits that have stopped waiting. Their own transaction may have ended
    /// meanwhile, so the participant must admit them again.
    private final List<Write> resumed = new ArrayList<>();

    /// The number of each producer's transactions whose end is not committed to the log yet.
    private final Map<Long, Integer> uncommittedEnds = new HashMap<>();

    private final List<GroupEffect> immediateEffects = new ArrayList<>();
    private boolean hasCommittedAnEnd;
    private boolean hasAcknowledgedProvisionally;
    private CoordinatorTimestamp time;

    GroupTransactions(
            TopicIdPartition partition, int leaderEpoch, Groups groups, CoordinatorTimestamp time) {
        this.partition = partition;
        this.groups = groups;
        this.time = time;
        this.participant = new TransactionParticipant<>(partition, leaderEpoch, this);
    }

    /// Continues the transactions that have pending offsets in the replayed log.
    void recover(SortedMap<String, Group> loaded, CoordinatorTimestamp now) {
        time = now;
        var open = new TreeSet<ProducerIdentity>();
        loaded.forEach(
                (name, group) -> {
                    for (var pending : group.transactionalOffsets(groups.image()).all()) {
                        open.add(pending.producer());
                        index(pending.producerId(), name);
                    }
                });
        participant.recover(open, time.nowMs());
    }

    /// Handles an event: passes it to the participant or its group, or delays it.
    void handle(Input input, CoordinatorTimestamp now) {
        time = now;
        switch (input.event()) {
            case GroupEvent.MessageReceived(var message) -> onMessage(message);
            case GroupEvent.TransactionalCommit commit ->
                    admit(new Write(input.group(), commit, input.owner(), true));
            case GroupEvent.OffsetFetch _ when isRecovering(input.group()) ->
                    delayed.add(input, now.nowMs());
            default -> {
                if (!delayIfBlocked(input)) {
                    groups.apply(input, now);
                }
            }
        }
        resumeExpired();
    }

    private void onMessage(TransactionMessage.ToParticipant message) {
        var recovering = delayed.isEmpty() ? List.<String>of() : recoveringGroups(message);
        participant.onMessage(message, time.nowMs());
        for (var name : recovering) {
            if (delayed.contains(name) && !isRecovering(name)) {
                delayed.takeReady(name, GroupTransactions::isPlainFetch).forEach(this::resume);
            }
        }
    }

    /// Returns the groups whose recovery a message may end.
    private List<String> recoveringGroups(TransactionMessage.ToParticipant message) {
        var producerIds =
                message instanceof TransactionMessage.Outcomes outcomes
                        ? outcomes.runs().stream().map(OutcomeRun::producerId).distinct()
                        : Stream.of(message.producerId());
        return producerIds
                .filter(participant::isRecovering)
                .flatMap(id -> Objects.requireNonNull(groupsByProducer.get(id)).stream())
                .toList();
    }

    /// Lets an initialization complete although the shard cannot load. Once it has, it returns no
    /// offsets of a group whose transactions are still recovering.
    void onOutcomesWhileLoading(
            TransactionMessage.Outcomes outcomes, ClusterImage image, CoordinatorTimestamp now) {
        if (isBelowMinIsr(image)) {
            participant.postpone(outcomes, now.nowMs()).ifPresent(this::sendProvisionally);
        }
    }

    private static boolean isPlainFetch(Input input) {
        return input.event() instanceof GroupEvent.OffsetFetch;
    }

    /// Returns whether a group's offsets may lack a transaction that was committed before its
    /// application restarted, which would then process its input again. Either the transaction is
    /// still pending in the replayed log, or this log may have lost it.
    private boolean isRecovering(String name) {
        if (hasAcknowledgedProvisionally && mayHaveLostRecords()) {
            return true;
        }
        var group = groups.find(name);
        return group != null
                && group.hasPendingOffsets()
                && group.transactionalOffsets(groups.image()).all().stream()
                        .anyMatch(pending -> participant.isRecovering(pending.producerId()));
    }

    private void admit(Write write) {
        var commit = write.commit();
        if (TransactionalProducerIds.contains(commit.producer().producerId())) {
            participant.onWrite(write, commit.transactionalId(), commit.producer(), time.nowMs());
        } else {
            reject(write, TransactionRejection.UNKNOWN_PRODUCER);
        }
    }

    private boolean delayIfBlocked(Input input) {
        var group = groups.find(input.group());
        if (group == null || !group.hasPendingOffsets()) {
            return false;
        }
        var offsets = group.transactionalOffsets(groups.image());
        var blocking = offsets.blocking(input.event());
        if (blocking.isEmpty()) {
            return false;
        }
        for (var pending : blocking) {
            if (offsets.isMemberGone(pending)) {
                scheduleAbort(pending);
            }
        }
        delayed.add(input, time.nowMs());
        return true;
    }

    private void scheduleAbort(PendingOffset pending) {
        abortTimesMs.putIfAbsent(pending.producerId(), time.nowMs() + ABORT_DELAY_MS);
    }

    private void resume(Input input) {
        if (input.event() instanceof GroupEvent.TransactionalCommit commit) {
            resumed.add(new Write(input.group(), commit, input.owner(), false));
        } else if (input.event() instanceof GroupEvent.OffsetFetch(long callId)
                && isRecovering(input.group())) {
            groups.result()
                    .addEffect(
                            new GroupEffect.StatusResponse(
                                    callId, Optional.of(GroupError.TRANSACTIONS_RECOVERING)));
        } else {
            groups.apply(input, time);
        }
    }

    private void resumeExpired() {
        if (!delayed.isEmpty()) {
            delayed.takeExpired(time.nowMs()).forEach(this::resume);
        }
        while (!resumed.isEmpty()) {
            admit(resumed.removeFirst());
        }
    }

    /// Looks for pending offsets whose member is gone. Called after a group was reconciled.
    void onReconciled(Group group, CoordinatorTimestamp now) {
        time = now;
        var offsets = group.transactionalOffsets(groups.image());
        for (var pending : offsets.all()) {
            if (pending.isStreamMember() && offsets.isMemberGone(pending)) {
                participant.requestAbort(pending.producerId(), now.nowMs());
            }
        }
        offsets.blockingAssignment().forEach(this::scheduleAbort);
    }

    /// Repeats queries, requests the aborts that are due, and ends waits that have lasted too long.
    void tick(CoordinatorTimestamp now) {
        time = now;
        for (var entry : abortTimesMs.entrySet()) {
            if (entry.getValue() <= now.nowMs()) {
                participant.requestAbort(entry.getKey(), now.nowMs());
                // The participant repeats the request until the transaction ends.
                entry.setValue(Long.MAX_VALUE);
            }
        }
        participant.tick(now.nowMs());
        resumeExpired();
    }

    /// Returns the monotonic time at which a [#tick] is next needed, or [Long#MAX_VALUE] if never.
    long deadlineMs() {
        long deadlineMs = Math.min(participant.deadlineMs(), delayed.deadlineMs());
        return abortTimesMs.values().stream().reduce(deadlineMs, Math::min);
    }

    @Override
    public ProducerOwner writerOf(Write write) {
        return new ProducerOwner(write.owner());
    }

    @Override
    public boolean write(Write write) {
        var input = new Input(write.group(), write.commit(), write.owner());
        if (write.mayWait() && delayIfBlocked(input)) {
            return false;
        }
        groups.apply(input, time);
        long producerId = write.commit().producer().producerId();
        var group = groups.find(write.group());
        boolean isPending =
                group != null
                        && group.transactionalOffsets(groups.image()).all().stream()
                                .anyMatch(pending -> pending.producerId() == producerId);
        if (isPending) {
            index(producerId, write.group());
        }
        return isPending;
    }

    private void index(long producerId, String group) {
        groupsByProducer.computeIfAbsent(producerId, _ -> new TreeSet<>()).add(group);
    }

    @Override
    public void reject(Write write, TransactionRejection reason) {
        groups.result()
                .addEffect(new GroupEffect.TransactionRejected(write.commit().callId(), reason));
    }

    @Override
    public void end(ProducerIdentity next, boolean isCommitted) {
        long producerId = next.producerId();
        abortTimesMs.remove(producerId);
        var names = Objects.requireNonNull(groupsByProducer.remove(producerId));
        names.forEach(name -> groups.endTransaction(name, producerId, isCommitted, time));
        // Otherwise a prefix of the log could have pending offsets of this transaction and of the
        // producer's next one, which would then share one outcome.
        groups.result().keepOrder();
        uncommittedEnds.merge(producerId, 1, Integer::sum);
        groups.result().afterCommit(_ -> onEndCommitted(producerId));
        // The participant admits the producer's next offsets as soon as this method returns.
        for (var name : names) {
            var offsets =
                    Objects.requireNonNull(groups.find(name)).transactionalOffsets(groups.image());
            delayed.takeReady(
                            name,
                            input ->
                                    !isPlainFetch(input)
                                            && offsets.blocking(input.event()).isEmpty())
                    .forEach(this::resume);
        }
    }

    private void onEndCommitted(long producerId) {
        uncommittedEnds.computeIfPresent(producerId, (_, count) -> count == 1 ? null : count - 1);
        hasCommittedAnEnd = true;
    }

    @Override
    public void send(TransactionMessage.Query query) {
        groups.result().send(query);
    }

    @Override
    public void sendWhenCommitted(
            TransactionMessage.Acknowledgement acknowledgement, List<OutcomeRun> runs) {
        if (runs.stream().anyMatch(run -> uncommittedEnds.containsKey(run.producerId()))) {
            groups.result().send(acknowledgement);
            if (mayHaveLostRecords() && isBelowMinIsr(groups.image())) {
                // The end may have been committed long ago. Reads of offsets wait for its commit.
                sendProvisionally(acknowledgement);
            }
        } else if (mayHaveLostRecords()) {
            sendProvisionally(acknowledgement);
        } else {
            // The shard was loaded only after all records of earlier leaders were committed.
            immediateEffects.add(new GroupEffect.SendMessage(acknowledgement));
        }
    }

    private void sendProvisionally(TransactionMessage.Acknowledgement acknowledgement) {
        hasAcknowledgedProvisionally = true;
        immediateEffects.add(new GroupEffect.SendMessage(acknowledgement.asProvisional()));
    }

    private boolean isBelowMinIsr(ClusterImage image) {
        var state = image.topics().partition(partition).orElse(null);
        return state != null
                && state.isr().size()
                        < TopicReplicationConfig.minInsyncReplicas(
                                image.configs(), partition.topicId(), state.replicationFactor());
    }

    private boolean mayHaveLostRecords() {
        return !hasCommittedAnEnd && groups.mayHaveLostRecords();
    }

    /// Removes and returns the acknowledgements that need not wait for the log.
    List<GroupEffect> takeImmediateEffects() {
        var taken = List.copyOf(immediateEffects);
        immediateEffects.clear();
        return taken;
    }
}
