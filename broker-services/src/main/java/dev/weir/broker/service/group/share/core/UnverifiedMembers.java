// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The members of a share group that may still acknowledge records that one partition has lost.
///
/// Kafka's acknowledgements name only offsets. After an unclean election, a consumer can prefetch a
/// new record while it processes the lost one with the same offset, and its acknowledgement would
/// finish the wrong record. The group cannot wait for that acknowledgement, because the client may
/// send it at any later time, or discard it.
///
/// Every member is therefore *unverified* after such an election. Its first acknowledgement of a
/// record is refused, and it receives that record again. A consumer acknowledges the records of one
/// poll before it processes the next, and prefetches at most one response. Its second
/// acknowledgement of the offset thus proves that none for a lost record can follow, and verifies
/// the member.
///
/// Not thread-safe.
final class UnverifiedMembers {

    /// How long a member that is not in the group has to join again.
    private static final int RETENTION_MS = 60_000;

    private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /// A record whose acknowledgement was refused, and the lock under which its session holds it.
    private record Repetition(UnfinishedRecord record, Status lock, boolean isDelivered) {

        boolean isLocked() {
            return record.lock != null && record.status.equals(lock);
        }
    }

    private final ShareContext context;
    private final Runnable onChanged;
    private final ShareTimers.Timer expiry;

    /// Not stored: a new coordinator refuses one more acknowledgement instead.
    private final Map<ShareSessionId, Repetition> repetitions = new HashMap<>();

    private List<Long> hashes;

    /// @param stored an earlier result of [#hashes]
    /// @param onChanged called when the hashes have to be stored
    UnverifiedMembers(ShareContext context, List<Long> stored, Runnable onChanged) {
        this.context = context;
        this.onChanged = onChanged;
        hashes = stored;
        expiry = context.timers.create(this::removeAbsent);
        scheduleExpiry();
    }

    /// Groups store these values (FNV-1a), so the function must never change.
    private static long hash(String memberId) {
        return memberId.chars()
                .asLongStream()
                .reduce(FNV_OFFSET_BASIS, (hash, next) -> (hash ^ next) * FNV_PRIME);
    }

    /// Returns the hashes of the member ids, in ascending order.
    List<Long> hashes() {
        return hashes;
    }

    boolean contains(String memberId) {
        return !hashes.isEmpty() && Collections.binarySearch(hashes, hash(memberId)) >= 0;
    }

    /// Makes all current members unverified, including those that were about to be verified.
    void addAll() {
        repetitions.clear();
        add(context.consumerIds.get());
    }

    /// Adds a member that the group had removed, and that may have missed [#addAll].
    void addReturning(String memberId) {
        if (hashes.size() < 2 * ShareLimits.MAX_MEMBERS) {
            add(List.of(memberId));
        }
    }

    private void add(Collection<String> memberIds) {
        set(Stream.concat(hashes.stream(), memberIds.stream().map(UnverifiedMembers::hash)));
    }

    void remove(String memberId) {
        if (contains(memberId)) {
            long removed = hash(memberId);
            set(hashes.stream().filter(each -> each != removed));
        }
    }

    void clear() {
        set(Stream.empty());
    }

    private void removeAbsent() {
        var present =
                context.consumerIds.get().stream()
                        .map(UnverifiedMembers::hash)
                        .collect(Collectors.toSet());
        set(hashes.stream().filter(present::contains));
    }

    private void set(Stream<Long> next) {
        hashes = next.sorted().distinct().toList();
        scheduleExpiry();
        onChanged.run();
    }

    private void scheduleExpiry() {
        expiry.set(hashes.isEmpty() ? ShareTimers.NEVER : context.nowMs() + RETENTION_MS);
    }

    /// Handles an unverified member's acknowledgement of records that its session holds, and
    /// returns whether it verifies the member. Otherwise the session has a record to repeat.
    boolean tryVerify(LockHolder holder, String memberId, List<UnfinishedRecord> acknowledged) {
        repetitions.values().removeIf(each -> !each.isLocked());
        var first = acknowledged.getFirst();
        var repetition =
                repetitions.computeIfAbsent(
                        holder.id, _ -> new Repetition(first, first.status, false));
        if (!repetition.isDelivered || !acknowledged.contains(repetition.record)) {
            return false;
        }
        repetitions.remove(holder.id);
        remove(memberId);
        return true;
    }

    /// Returns the record that a session holds and has yet to receive again, if any.
    @Nullable UnfinishedRecord recordToRepeat(LockHolder holder) {
        var repetition = repetitions.isEmpty() ? null : repetitions.get(holder.id);
        return repetition != null && !repetition.isDelivered && repetition.isLocked()
                ? repetition.record
                : null;
    }

    /// Notes that a session has acquired its [#recordToRepeat] again.
    void onRepeated(LockHolder holder, UnfinishedRecord record) {
        repetitions.put(holder.id, new Repetition(record, record.status, true));
    }
}
