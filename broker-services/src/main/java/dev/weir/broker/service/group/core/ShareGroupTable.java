// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DeadlineIndex;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroup;
import dev.weir.broker.service.group.share.core.ShareGroupError;
import dev.weir.broker.service.group.share.core.ShareGroupHost;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareRecord;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.broker.service.group.share.core.StoredShareGroup;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The share groups in one partition of `__consumer_offsets`. It passes inputs to each
/// [ShareGroup], and connects the group to the log and the budgets that it shares with the
/// partition's consumer groups.
///
/// Not thread-safe: driven by its [GroupCoordinatorShard].
final class ShareGroupTable {

    /// The shortest time between two searches for records that can be dropped.
    private static final int RECLAIM_INTERVAL_MS = 1_000;

    private final GroupMemoryBudget memory;
    private final GroupDiskBudget disk;
    private final Supplier<CoordinatorResult> result;
    private final Supplier<ClusterImage> image;
    private final SortedMap<String, HostedGroup> groups = new TreeMap<>();
    private final SortedSet<String> dirtyGroups = new TreeSet<>();
    private final DeadlineIndex deadlines = new DeadlineIndex();

    // Empty after the load.
    private final SortedMap<String, StoredShareGroup> replayed = new TreeMap<>();
    private final Map<String, ResourceOwner> replayedOwners = new TreeMap<>();

    private CoordinatorTimestamp time = new CoordinatorTimestamp(0, 0);
    private long lastTaskId;
    private boolean isMemoryWanted;
    private long nextReclaimMs = Long.MIN_VALUE;

    /// @param result supplies the result that the shard is accumulating
    /// @param image supplies the shard's latest metadata
    /// @param leaderEpoch distinguishes the ids of tasks from those of earlier coordinators
    ShareGroupTable(
            GroupMemoryBudget memory,
            GroupDiskBudget disk,
            Supplier<CoordinatorResult> result,
            Supplier<ClusterImage> image,
            int leaderEpoch) {
        this.memory = memory;
        this.disk = disk;
        this.result = result;
        this.image = image;
        this.lastTaskId = (long) leaderEpoch << Integer.SIZE;
    }

    boolean contains(String name) {
        return groups.containsKey(name);
    }

    ResourceOwner ownerOf(String name) {
        var hosted = groups.get(name);
        return hosted == null ? ResourceOwner.UNKNOWN : hosted.owner();
    }

    /// Applies a record from the log, and returns the change of the estimated heap usage in bytes.
    long replay(GroupStateRecord.Share record, ResourceOwner owner) {
        var name = record.group();
        var stored = replayed.computeIfAbsent(name, _ -> new StoredShareGroup());
        long growthBytes = stored.replay(record.change());
        if (stored.isEmpty()) {
            replayed.remove(name);
            replayedOwners.remove(name);
        } else if (owner.kind() != ResourceOwner.Kind.UNKNOWN) {
            replayedOwners.put(name, owner);
        }
        return growthBytes;
    }

    void onLoaded(CoordinatorTimestamp now) {
        time = now;
        while (!replayed.isEmpty()) {
            var stored = replayed.pollFirstEntry();
            var name = stored.getKey();
            change(name, replayedOwners.remove(name), group -> group.load(stored.getValue()));
        }
        onMetadataChanged(ClusterImage.EMPTY, now);
    }

    void handle(
            String name, GroupEvent.Share request, ResourceOwner sender, CoordinatorTimestamp now) {
        time = now;
        var event = request.event();
        // The node reports these, but on behalf of the group.
        boolean isOutcome =
                event instanceof ShareEvent.Scanned
                        || event instanceof ShareEvent.DeadLettersCopied;
        change(name, isOutcome ? null : sender, group -> group.handle(request.callId(), event));
    }

    void delete(String name, long callId, ResourceOwner caller, CoordinatorTimestamp now) {
        time = now;
        change(name, caller, ShareGroup::tryDelete);
        Optional<GroupError> error =
                contains(name) ? Optional.of(GroupError.GROUP_NOT_EMPTY) : Optional.empty();
        result.get().addEffect(new GroupEffect.StatusResponse(callId, error));
    }

    @SuppressWarnings("ReferenceEquality") // An unchanged part of the image keeps its identity.
    void onMetadataChanged(ClusterImage previous, CoordinatorTimestamp now) {
        if (groups.isEmpty()) {
            return;
        }
        time = now;
        var current = image.get();
        if (current.configs() != previous.configs()) {
            changeAll(ShareGroup::onConfigsChanged);
        }
        if (current.topics() != previous.topics()) {
            changeAll(ShareGroup::onTopicsChanged);
        }
        if (!current.brokers().equals(previous.brokers())) {
            var incarnations = GroupCoordinatorShard.unfencedIncarnations(current);
            changeAll(group -> group.onBrokersChanged(incarnations));
        }
    }

    void tick(CoordinatorTimestamp now) {
        time = now;
        deadlines.due(now.nowMs(), Integer.MAX_VALUE).forEach(name -> change(name, null, _ -> {}));
    }

    long deadlineMs() {
        return deadlines.firstMs();
    }

    void drain(CoordinatorTimestamp now) {
        time = now;
        drainDirtyGroups();
        if (isMemoryWanted && now.nowMs() >= nextReclaimMs) {
            nextReclaimMs = now.nowMs() + RECLAIM_INTERVAL_MS;
            reclaimMemory();
        }
        // A partition that still lacks memory asks again.
        isMemoryWanted = false;
    }

    /// Has the groups that hold more than their share drop records that they have only read ahead.
    /// A group may grow to the size of the free memory, and is shrunk only above twice that, so
    /// that groups do not take turns at dropping and reading the same records.
    private void reclaimMemory() {
        var largestFirst =
                groups.values().stream()
                        .filter(hosted -> hosted.recordCharges.totalBytes() > 0)
                        .sorted(Comparator.comparingLong(HostedGroup::activeRecordBytes).reversed())
                        .toList();
        for (var hosted : largestFirst) {
            long activeBytes = hosted.activeRecordBytes();
            long freeBytes = hosted.freeRecordBytes();
            if (activeBytes / 2 > freeBytes || memory.records().isNearlyFull(hosted.owner())) {
                long keptBytes = (activeBytes + freeBytes) / 2;
                change(hosted.name, null, group -> group.limitReadAhead(keptBytes));
                drainDirtyGroups();
            }
        }
    }

    private void drainDirtyGroups() {
        while (!dirtyGroups.isEmpty()) {
            var name = dirtyGroups.getFirst();
            change(name, null, ShareGroup::drain);
            dirtyGroups.remove(name);
        }
    }

    <T> List<T> summarize(Predicate<String> isSelected, Function<ShareGroupSnapshot, T> summarize) {
        return groups.values().stream()
                .filter(hosted -> isSelected.test(hosted.name))
                .map(hosted -> summarize.apply(hosted.group.summary()))
                .toList();
    }

    void close() {
        groups.values().forEach(HostedGroup::release);
        groups.clear();
        replayed.clear();
    }

    private void changeAll(Consumer<ShareGroup> change) {
        List.copyOf(groups.keySet()).forEach(name -> change(name, null, change));
    }

    /// Runs a group's due timeouts and then a change, which may create or delete the group.
    ///
    /// @param caller pays for the change; null if no client has requested it
    private void change(String name, @Nullable ResourceOwner caller, Consumer<ShareGroup> change) {
        var hosted = groups.computeIfAbsent(name, HostedGroup::new);
        hosted.group.expire();
        hosted.caller = caller;
        change.accept(hosted.group);
        hosted.caller = null;
        if (hosted.group.exists()) {
            dirtyGroups.add(name);
            deadlines.set(name, hosted.group.deadlineMs());
        } else {
            hosted.release();
            groups.remove(name);
            dirtyGroups.remove(name);
            deadlines.set(name, DeadlineIndex.NEVER);
        }
    }

    /// A share group and its charges.
    private final class HostedGroup implements ShareGroupHost {
        private final String name;
        private final GroupCharges stateCharges = new GroupCharges(memory::add);
        private final GroupCharges recordCharges = new GroupCharges(memory.records()::add);
        private final ShareGroup group;
        private long pendingRecordBytes;
        private @Nullable ResourceOwner caller;

        /// Pays for the disk space of the writes that are deferred to the drain.
        private @Nullable ResourceOwner lastWriter;

        HostedGroup(String name) {
            this.name = name;
            this.group = new ShareGroup(name, this);
        }

        void release() {
            stateCharges.resize(0, null);
            recordCharges.resize(0, null);
            chargePendingRecords(-pendingRecordBytes);
        }

        private ResourceOwner payer() {
            return caller == null ? owner() : caller;
        }

        @Override
        public CoordinatorTimestamp time() {
            return time;
        }

        @Override
        public ClusterImage image() {
            return image.get();
        }

        @Override
        public void write(ShareRecord record) {
            var pending = result.get();
            long beforeBytes = pending.writtenBytes();
            pending.writeShare(new GroupStateRecord.Share(name, record));
            chargeWrite(pending.writtenBytes() - beforeBytes);
        }

        @Override
        public void keepOrder() {
            result.get().keepOrder();
        }

        @Override
        public void confirmLeadership() {
            result.get().confirmLeadership(true);
            chargeWrite(GroupDiskSizes.BATCH_BYTES);
        }

        private void chargeWrite(long bytes) {
            disk.share()
                    .charge(caller == null && lastWriter != null ? lastWriter : payer(), bytes, 0);
        }

        @Override
        public void afterCommit(LongConsumer action) {
            result.get().afterCommit(action);
        }

        @Override
        public void respond(long callId, ShareResult response) {
            result.get().addEffect(new GroupEffect.ShareReply(callId, response));
        }

        @Override
        public void reject(long callId, ShareGroupError error) {
            var reason =
                    switch (error) {
                        case UNKNOWN_GROUP -> GroupError.UNKNOWN_GROUP;
                        case UNKNOWN_MEMBER -> GroupError.UNKNOWN_MEMBER;
                        case UNKNOWN_PARTITION -> GroupError.UNKNOWN_PARTITION;
                        case FENCED_EPOCH -> GroupError.FENCED_EPOCH;
                        case GROUP_FULL -> GroupError.GROUP_FULL;
                        case POSITION_CHANGED -> GroupError.POSITION_CHANGED;
                        case GROUP_NOT_EMPTY -> GroupError.GROUP_NOT_EMPTY;
                        case COORDINATOR_FULL -> GroupError.COORDINATOR_FULL;
                        case DISK_RESERVE_LOW -> GroupError.DISK_RESERVE_LOW;
                    };
            result.get().addEffect(new GroupEffect.StatusResponse(callId, Optional.of(reason)));
        }

        @Override
        public long nextTaskId() {
            return ++lastTaskId;
        }

        @Override
        public void run(ShareTask task) {
            result.get().addEffect(new GroupEffect.RunShareTask(task));
        }

        @Override
        public ResourceOwner owner() {
            return stateCharges.largest();
        }

        @Override
        public boolean admitsState(long bytes) {
            return memory.admits(payer(), bytes, !group.exists());
        }

        @Override
        public boolean admitsPartition(long bytes) {
            return memory.admits(payer(), bytes, true);
        }

        @Override
        public void chargeState(long bytes) {
            stateCharges.resize(stateCharges.totalBytes() + bytes, bytes > 0 ? payer() : caller);
        }

        @Override
        public long freeRecordBytes() {
            return memory.records().freeBytes(owner());
        }

        @Override
        public long freePendingRecordBytes() {
            return memory.records().freePendingBytes(owner());
        }

        @Override
        public long activeRecordBytes() {
            return Math.max(0, recordCharges.totalBytes() - pendingRecordBytes);
        }

        @Override
        public void chargePendingRecords(long bytes) {
            pendingRecordBytes += bytes;
            memory.records().addPending(bytes);
        }

        @Override
        public void requestRecordMemory() {
            isMemoryWanted = true;
        }

        @Override
        public void chargeRecords(long bytes) {
            recordCharges.resize(recordCharges.totalBytes() + bytes, owner());
        }

        @Override
        public boolean admitsWrite(long bytes, boolean addsState) {
            boolean isAdmitted = disk.share().admits(payer(), bytes, addsState);
            if (isAdmitted) {
                lastWriter = payer();
                disk.share().charge(payer(), 0, addsState ? bytes : 0);
            }
            return isAdmitted;
        }
    }
}
