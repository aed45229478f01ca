// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Queues, merges and retries a group member's offset commits until they are acknowledged or time
/// out.
///
/// At most one request is in flight. Commits made in the meantime are merged, keeping the latest
/// offset per partition, and so is a request that was lost with its stream. A retry therefore never
/// overwrites a later commit, and the queued offsets are bounded by the number of partitions.
final class OffsetCommitManager<C> {

    private record PendingOffset(OffsetAndEpoch offset, long deadlineNs) {}

    private record Waiter<C>(C commit, Set<GroupTopicPartition> partitions, long deadlineNs) {}

    private static final class CommitBatch<C> {
        final Map<GroupTopicPartition, PendingOffset> offsets = new LinkedHashMap<>();
        final List<Waiter<C>> waiters = new ArrayList<>();
    }

    private final List<GroupMemberEffect<C>> effects;
    private final RetryBackoff backoff;

    /// The known committed offsets of the partitions that only this member can currently commit.
    private final Map<GroupTopicPartition, OffsetAndEpoch> committed = new LinkedHashMap<>();

    private CommitBatch<C> queued = new CommitBatch<>();
    private @Nullable CommitBatch<C> inFlight;
    private long lastRequestId;
    private long sendAtNs;

    /// @param effects the list to which effects are appended
    OffsetCommitManager(List<GroupMemberEffect<C>> effects, RetryBackoff backoff, long nowNs) {
        this.effects = effects;
        this.backoff = backoff;
        this.sendAtNs = nowNs;
    }

    /// Queues offsets. An offset that matches the known committed offset is not sent again.
    void add(Map<GroupTopicPartition, OffsetAndEpoch> offsets, C commit, long deadlineNs) {
        offsets.forEach(
                (partition, offset) -> {
                    var known = committed.get(partition);
                    if (isPending(partition) || known == null || !offset.matches(known)) {
                        queued.offsets.put(partition, new PendingOffset(offset, deadlineNs));
                    }
                });
        queued.waiters.add(new Waiter<>(commit, Set.copyOf(offsets.keySet()), deadlineNs));
    }

    /// Sends the queued offsets, unless a request is in flight or a backoff is running.
    ///
    /// @param epoch the epoch of the latest assignment, or a negative value if the member has not
    ///   joined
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
            var offsets = new LinkedHashMap<GroupTopicPartition, OffsetAndEpoch>();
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

    /// Moves the in-flight request back into the queue, to be sent again.
    void requeueInFlight() {
        if (inFlight != null) {
            inFlight.offsets.putAll(queued.offsets);
            inFlight.waiters.addAll(queued.waiters);
            queued = inFlight;
            inFlight = null;
        }
    }

    /// Fails all queued and in-flight commits.
    void fail(RuntimeException cause) {
        requeueInFlight();
        queued.waiters.forEach(
                waiter -> effects.add(new GroupMemberEffect.CommitFailed<>(waiter.commit, cause)));
        queued = new CommitBatch<>();
        committed.clear();
    }

    /// Fails the commits whose deadline has passed.
    void expire(long nowNs) {
        expire(queued, nowNs);
        if (inFlight != null) {
            expire(inFlight, nowNs);
        }
    }

    /// Returns whether a partition has a queued or in-flight offset.
    boolean isPending(GroupTopicPartition partition) {
        return queued.offsets.containsKey(partition)
                || (inFlight != null && inFlight.offsets.containsKey(partition));
    }

    /// Returns the time of the next retry if that is before `latestNs`, otherwise `latestNs`.
    long tickAtNs(long latestNs) {
        boolean isDelayed = inFlight == null && !queued.offsets.isEmpty();
        return isDelayed && sendAtNs - latestNs < 0 ? sendAtNs : latestNs;
    }

    /// Returns the partitions that have a queued or in-flight offset.
    List<GroupTopicPartition> pending() {
        var partitions = new ArrayList<>(queued.offsets.keySet());
        if (inFlight != null) {
            partitions.addAll(inFlight.offsets.keySet());
        }
        return partitions;
    }

    /// Records the committed offsets in an assignment. They are at least as recent as the last
    /// commit response on the same stream.
    void updateCommitted(Map<GroupTopicPartition, Optional<OffsetAndEpoch>> assigned) {
        assigned.forEach(
                (partition, offset) -> offset.ifPresent(value -> committed.put(partition, value)));
    }

    /// Discards the cached offsets of unassigned partitions, which other members may now commit.
    void retainOnly(Set<GroupTopicPartition> assigned) {
        committed.keySet().retainAll(assigned);
    }

    /// Discards the cached offsets of partitions that a transaction may commit.
    void forget(Set<GroupTopicPartition> partitions) {
        committed.keySet().removeAll(partitions);
    }

    /// Returns a partition's latest offset, whether queued, in flight or committed, or empty if it
    /// is unknown.
    Optional<OffsetAndEpoch> offsetOf(GroupTopicPartition partition) {
        var pending = queued.offsets.get(partition);
        if (pending == null && inFlight != null) {
            pending = inFlight.offsets.get(partition);
        }
        if (pending != null) {
            return Optional.of(pending.offset);
        }
        return Optional.ofNullable(committed.get(partition));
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
                                // The offset may or may not have been stored, so the committed
                                // offset is now unknown.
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
