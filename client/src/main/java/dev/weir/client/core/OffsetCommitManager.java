// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// The offsets that a member has committed and not heard of yet.
///
/// One request is on its way at a time. What is committed meanwhile is merged to the newest offset
/// of each partition, and so is what comes back unanswered from a broken stream: a commit never
/// goes backwards by a retry, and what waits is bounded by the number of partitions.
final class OffsetCommitManager<C> {

    private record PendingOffset(long offset, long deadlineNs) {}

    private record Waiter<C>(C commit, Set<GroupTopicPartition> partitions, long deadlineNs) {}

    private static final class CommitBatch<C> {
        final Map<GroupTopicPartition, PendingOffset> offsets = new LinkedHashMap<>();
        final List<Waiter<C>> waiters = new ArrayList<>();
    }

    private final List<GroupMemberEffect<C>> effects;
    private final RetryBackoff backoff;

    /// The group's offset of each partition that only this member can commit now.
    private final Map<GroupTopicPartition, Long> committed = new LinkedHashMap<>();

    private CommitBatch<C> queued = new CommitBatch<>();
    private @Nullable CommitBatch<C> inFlight;
    private long lastRequestId;
    private long sendAtNs;

    /// @param effects where to add what is to be done
    OffsetCommitManager(List<GroupMemberEffect<C>> effects, RetryBackoff backoff, long nowNs) {
        this.effects = effects;
        this.backoff = backoff;
        this.sendAtNs = nowNs;
    }

    /// Takes offsets to store. What the group has already is not sent again.
    void add(Map<GroupTopicPartition, Long> offsets, C commit, long deadlineNs) {
        offsets.forEach(
                (partition, offset) -> {
                    if (isPending(partition) || !offset.equals(committed.get(partition))) {
                        queued.offsets.put(partition, new PendingOffset(offset, deadlineNs));
                    }
                });
        queued.waiters.add(new Waiter<>(commit, Set.copyOf(offsets.keySet()), deadlineNs));
    }

    /// Sends what waits, if it is time.
    ///
    /// @param epoch of the newest assignment; negative: there is nobody to send it to
    void send(long epoch, long nowNs) {
        if (inFlight != null) {
            return;
        }
        if (queued.offsets.isEmpty()) {
            queued.waiters.forEach(
                    waiter -> effects.add(new GroupMemberEffect.CommitSucceeded<>(waiter.commit)));
            queued.waiters.clear();
        } else if (epoch >= 0 && nowNs - sendAtNs >= 0) {
            inFlight = queued;
            queued = new CommitBatch<>();
            var offsets = new LinkedHashMap<GroupTopicPartition, Long>();
            inFlight.offsets.forEach(
                    (partition, pending) -> offsets.put(partition, pending.offset));
            effects.add(new GroupMemberEffect.Commit<>(++lastRequestId, epoch, offsets));
        }
    }

    void onResponse(long requestId, CommitOutcome outcome, long nowNs) {
        if (inFlight == null || requestId != lastRequestId) {
            return;
        }
        switch (outcome) {
            case CommitOutcome.Stored() -> {
                backoff.reset();
                complete(inFlight, Set.of(), null);
                inFlight = null;
            }
            case CommitOutcome.Rejected(
                            Set<GroupTopicPartition> rejected,
                            RuntimeException cause) -> {
                backoff.reset();
                complete(inFlight, rejected, cause);
                inFlight = null;
            }
            case CommitOutcome.Retry(long delayMs) -> {
                sendAtNs = nowNs + Math.max(delayMs, backoff.nextDelayMs()) * 1_000_000;
                requeueInFlight();
            }
        }
    }

    /// What is on its way will not be answered.
    void requeueInFlight() {
        if (inFlight != null) {
            inFlight.offsets.putAll(queued.offsets);
            inFlight.waiters.addAll(queued.waiters);
            queued = inFlight;
            inFlight = null;
        }
    }

    /// Nothing can be stored any more.
    void fail(RuntimeException cause) {
        requeueInFlight();
        queued.waiters.forEach(
                waiter -> effects.add(new GroupMemberEffect.CommitFailed<>(waiter.commit, cause)));
        queued = new CommitBatch<>();
        committed.clear();
    }

    /// Gives up what was not stored in time.
    void expire(long nowNs) {
        expire(queued, nowNs);
        if (inFlight != null) {
            expire(inFlight, nowNs);
        }
    }

    /// Whether an offset of a partition is not stored yet.
    boolean isPending(GroupTopicPartition partition) {
        return queued.offsets.containsKey(partition)
                || (inFlight != null && inFlight.offsets.containsKey(partition));
    }

    /// When to send again, if that is before another time.
    long tickAtNs(long latestNs) {
        boolean isDelayed = inFlight == null && !queued.offsets.isEmpty();
        return isDelayed && sendAtNs - latestNs < 0 ? sendAtNs : latestNs;
    }

    /// Partitions with an offset that is not stored yet.
    List<GroupTopicPartition> pending() {
        var partitions = new ArrayList<>(queued.offsets.keySet());
        if (inFlight != null) {
            partitions.addAll(inFlight.offsets.keySet());
        }
        return partitions;
    }

    /// Takes note of the offsets in an assignment: as new as the last answer on the same stream.
    void updateCommitted(Map<GroupTopicPartition, OptionalLong> assigned) {
        assigned.forEach(
                (partition, offset) -> offset.ifPresent(value -> committed.put(partition, value)));
    }

    /// From now on others may commit what is not listed.
    void retainOnly(Set<GroupTopicPartition> assigned) {
        committed.keySet().retainAll(assigned);
    }

    /// Where the group goes on in a partition, counting what is on its way.
    OptionalLong offsetOf(GroupTopicPartition partition) {
        var pending = queued.offsets.get(partition);
        if (pending == null && inFlight != null) {
            pending = inFlight.offsets.get(partition);
        }
        if (pending != null) {
            return OptionalLong.of(pending.offset);
        }
        var offset = committed.get(partition);
        return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
    }

    private void complete(
            CommitBatch<C> batch,
            Set<GroupTopicPartition> rejected,
            @Nullable RuntimeException cause) {
        batch.offsets.forEach(
                (partition, pending) -> {
                    if (!rejected.contains(partition)) {
                        committed.put(partition, pending.offset);
                    }
                });
        for (var waiter : batch.waiters) {
            boolean isStored = waiter.partitions.stream().noneMatch(rejected::contains);
            effects.add(
                    isStored
                            ? new GroupMemberEffect.CommitSucceeded<>(waiter.commit)
                            : new GroupMemberEffect.CommitFailed<>(waiter.commit, cause));
        }
    }

    private void expire(CommitBatch<C> batch, long nowNs) {
        batch.offsets
                .entrySet()
                .removeIf(
                        entry -> {
                            boolean isExpired = nowNs - entry.getValue().deadlineNs >= 0;
                            if (isExpired) {
                                // It may be stored, so nobody knows what the group has now.
                                committed.remove(entry.getKey());
                            }
                            return isExpired;
                        });
        batch.waiters.removeIf(
                waiter -> {
                    boolean isExpired = nowNs - waiter.deadlineNs >= 0;
                    if (isExpired) {
                        effects.add(new GroupMemberEffect.CommitFailed<>(waiter.commit, null));
                    }
                    return isExpired;
                });
    }
}
