// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.DiskAdmission;
import dev.weir.log.LogDirectory;
import dev.weir.mailbox.TurnBatch;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.storage.PartitionOpener.Activation;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// The [PartitionRegistry] of one data directory. It holds the last applied assignment of each
/// partition, and decides when [PartitionOpener] and [PartitionRemover] run. One lock orders the
/// changes of the metadata with those of repairs and retries.
///
/// Lookups are thread-safe. [#apply] must be called by one thread at a time; [#reopen] may be
/// called by another.
final class DirectoryPartitionRegistry implements PartitionRegistry {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryPartitionRegistry.class);

    /// How long a step of a salvage waits for metadata that another node has already applied.
    private static final long METADATA_TIMEOUT_MS = 10_000;

    /// The number of partitions up to which all are opened as soon as they are assigned. That takes
    /// little time and reveals corruption immediately.
    static final int EAGER_OPEN_LIMIT = 200;

    private static final int LOGS_PER_PROGRESS_MESSAGE = 5_000;

    private final LogDirectory directory;
    private final PartitionContext context;
    private final Executor recovery;
    private final PartitionTable partitions;
    private final HighWatermarkCheckpointer highWatermarks;
    private final StrayPartitionTracker strays;
    private final QuarantineManager quarantine;
    private final UnverifiedLogs unverifiedLogs;
    private final PartitionRemover remover;
    private final PartitionOpener opener;
    private final LogRepairManager repairs;

    /// The last applied assignment of each partition, used to detect changes.
    @GuardedBy("applyLock")
    private final HashMap<TopicIdPartition, ReplicaAssignmentChange.Assigned> assigned =
            new HashMap<>();

    /// The updates of the current image that are queued after those of the partitions in use.
    @GuardedBy("applyLock")
    private final List<Runnable> idleUpdates = new ArrayList<>();

    /// Held while metadata is applied and while partitions are reopened, so a reopen delays the
    /// next image.
    private final ReentrantLock applyLock = new ReentrantLock();

    private final List<Runnable> applyListeners = new CopyOnWriteArrayList<>();

    private final Condition imageApplied = applyLock.newCondition();

    /// The metadata offset of this incarnation's registration. Older images are rejected.
    private volatile long registeredOffset = Long.MAX_VALUE;

    private volatile boolean hasAppliedImage;
    private volatile boolean hasCompletedFirstImage;

    /// The partitions that had files when the first image was applied.
    @GuardedBy("applyLock")
    private Set<TopicIdPartition> filesAtStart = Set.of();

    DirectoryPartitionRegistry(
            LogDirectory directory,
            PartitionContext context,
            StorageExecutors threads,
            PartitionTable partitions,
            HighWatermarkCheckpointer highWatermarks,
            StrayPartitionTracker strays) {
        this.directory = directory;
        this.context = context;
        this.recovery = threads.recovery();
        this.partitions = partitions;
        this.highWatermarks = highWatermarks;
        this.strays = strays;
        quarantine = new QuarantineManager(directory, context);
        unverifiedLogs = new UnverifiedLogs(directory, context.onLogFailure());
        remover = new PartitionRemover(directory, partitions, context, recovery);
        opener =
                new PartitionOpener(
                        directory,
                        context,
                        partitions,
                        remover,
                        quarantine,
                        unverifiedLogs,
                        highWatermarks);
        repairs =
                new LogRepairManager(
                        directory,
                        this,
                        new FileCheckScheduler(directory, partitions),
                        quarantine,
                        context,
                        threads.repair());
        directory.setCorruptionListener(partitions::activate);
    }

    LogRepairManager repairs() {
        return repairs;
    }

    @Override
    public Optional<ReplicaSalvage> salvage(TopicIdPartition id) {
        return find(id).map(_ -> repairs.salvage(id));
    }

    void onRegistered(long metadataOffset) {
        registeredOffset = metadataOffset;
    }

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        return Optional.ofNullable(partitions.get(id));
    }

    @Override
    public void markUnverified(UUID directoryId) {
        directory.markUnverified();
    }

    @Override
    public long grownBytes(UUID directoryId) {
        return directory.disk().grownBytes();
    }

    @Override
    public void setAdmission(UUID directoryId, DiskAdmission admission) {
        directory.setAdmission(admission);
    }

    @Override
    public Collection<Partition> all() {
        return partitions.all();
    }

    @Override
    public Collection<Partition> active() {
        return partitions.active();
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
        if (metadataOffset < registeredOffset) {
            throw new IllegalStateException(
                    "the metadata image at offset "
                            + metadataOffset
                            + " is older than this process's registration at offset "
                            + registeredOffset);
        }
        applyLock.lock();
        try {
            apply(changes);
            strays.onImageApplied(assigned.keySet(), metadataOffset);
            imageApplied.signalAll();
        } finally {
            applyLock.unlock();
        }
        applyListeners.forEach(Runnable::run);
    }

    @Override
    public void addApplyListener(Runnable listener) {
        applyListeners.add(listener);
    }

    @GuardedBy("applyLock")
    private void apply(List<ReplicaAssignmentChange> changes) {
        // Post-failure recovery runs only for the first image, which lists all partitions. A later
        // failure is recovered after the next restart.
        boolean isFirstImage = !hasAppliedImage;
        var unverified = isFirstImage && unverifiedLogs.begin();
        if (isFirstImage) {
            filesAtStart = strays.onDiskAtStart();
        }
        hasAppliedImage = true;
        remover.removeFinished();
        for (var change : changes) {
            if (change instanceof ReplicaAssignmentChange.Removed(var id, var successor)
                    && successor.isEmpty()) {
                directory.announceDeletion(id);
            }
        }
        var opened = new ArrayList<CompletableFuture<Activation>>();
        for (var change : changes) {
            var opening = apply(change, unverified);
            if (opening.isPresent()) {
                var activation = remover.afterRemoval(change.id(), opening.get());
                // The node is fenced until all its logs are open. Replicas that started earlier
                // would slow that down with timers and attempts to reach outdated leaders.
                opened.add(isFirstImage ? activation : activation.thenApply(Activation::runNow));
            }
        }
        TurnBatch.forEach(idleUpdates, Runnable::run);
        idleUpdates.clear();
        awaitOpened(opened);
        // Clear the marker before acknowledging any write, because a second post-failure recovery
        // could drop it.
        unverifiedLogs.maybeMarkVerified();
        if (unverified && unverifiedLogs.size() > 0) {
            LOG.warn(
                    "{} logs could not be recovered after an I/O error or the loss of the"
                            + " journal; until they are, every start recovers all logs again",
                    unverifiedLogs.size());
        }
        if (isFirstImage) {
            opened.forEach(activation -> activation.join().runNow());
            BackgroundLogOpener.start(partitions.lazyPartitions(), context.threads().delayed());
            hasCompletedFirstImage = true;
        }
    }

    private void awaitOpened(List<CompletableFuture<Activation>> opened) {
        for (int count = 1; count <= opened.size(); count++) {
            opened.get(count - 1).join();
            if (count % LOGS_PER_PROGRESS_MESSAGE == 0) {
                LOG.info("Opened {} of {} logs in {}", count, opened.size(), directory.path());
            }
        }
    }

    /// Records an image that may not have reached [#apply], because it assigns nothing here.
    void onImageApplied() {
        hasCompletedFirstImage = true;
    }

    /// Returns whether this process has tried to open the log of every assigned partition.
    boolean hasOpenedAllLogs() {
        return hasCompletedFirstImage && partitions.all().stream().noneMatch(Partition::isUnopened);
    }

    /// Applies a change. An update of an open partition is queued without waiting for another log's
    /// recovery, and immediately if the partition is in use.
    ///
    /// @return the remaining work, which may block on the disk and must finish before the image
    ///   counts as applied
    @GuardedBy("applyLock")
    private Optional<Supplier<Activation>> apply(
            ReplicaAssignmentChange change, boolean unverified) {
        return switch (change) {
            case ReplicaAssignmentChange.Assigned next -> assign(next, unverified);
            case ReplicaAssignmentChange.Removed(TopicIdPartition id, var successor) -> {
                var disposal = remover.disposal(id, successor);
                successor.ifPresent(state -> redirectRequests(id, state));
                assigned.remove(id);
                highWatermarks.onRemoved(id);
                opener.onRemoved(id);
                remover.remove(id, disposal);
                yield Optional.empty();
            }
        };
    }

    @GuardedBy("applyLock")
    private Optional<Supplier<Activation>> assign(
            ReplicaAssignmentChange.Assigned next, boolean unverified) {
        var id = next.id();
        var last = assigned.put(id, next);
        if (last != null) {
            changePartition(last, next);
            return opener.maybeReopen(next);
        }
        if (next.assignment().isNewReplica(context.identity().nodeId())
                && !remover.isBeingRemoved(id)) {
            strays.discardLeftovers(id, next.assignment().uncleanEpoch());
        }
        strays.onAssigned(id);
        if (!remover.isBeingRemoved(id) && !unverified && mayOpenLazily(next)) {
            partitions.addLazy(lazy(next));
            return Optional.empty();
        }
        if (unverified) {
            unverifiedLogs.add(id);
        }
        return Optional.of(() -> opener.open(next));
    }

    /// Makes the pending requests of a removed replica fail with the new leader as a hint.
    @GuardedBy("applyLock")
    private void redirectRequests(TopicIdPartition id, PartitionAssignment successor) {
        var last = assigned.get(id);
        if (last != null && partitions.get(id) instanceof LocalPartition partition) {
            partition.applyImage(successor, last.config(), last.logConfig());
        }
    }

    @GuardedBy("applyLock")
    private boolean mayOpenLazily(ReplicaAssignmentChange.Assigned next) {
        boolean hasLostFiles =
                lastHighWatermark(next.id()) > 0 && !filesAtStart.contains(next.id());
        return Math.max(assigned.size(), filesAtStart.size()) > EAGER_OPEN_LIMIT
                && !hasLostFiles
                && LazyPartition.mayOpenLazily(next, context.identity().nodeId());
    }

    @GuardedBy("applyLock")
    private LazyPartition lazy(ReplicaAssignmentChange.Assigned next) {
        return new LazyPartition(
                next,
                context.identity().nodeId(),
                filesAtStart.contains(next.id()),
                lazyPartition -> recovery.execute(() -> opener.openLazy(lazyPartition)));
    }

    /// Retries the partitions that failed to open because of a temporary shortage of resources.
    /// Blocks on the disk.
    void reopen() {
        if (opener.pendingRetries().isEmpty() || !applyLock.tryLock()) {
            return;
        }
        try {
            for (var id : opener.pendingRetries()) {
                var next = assigned.get(id);
                if (next != null) {
                    opener.open(next).runNow();
                }
            }
            unverifiedLogs.maybeMarkVerified();
        } finally {
            applyLock.unlock();
        }
    }

    /// Closes a partition and then, unless it was removed meanwhile, its log. It stays offline
    /// until [#reopenAsFollower]. Blocks on the disk.
    <T> Optional<T> takeOffline(LocalPartition partition, String reason, Supplier<T> closeLog) {
        partition
                .close()
                .copy()
                .orTimeout(PartitionRemover.CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .join();
        var id = partition.id();
        applyLock.lock();
        try {
            var next = assigned.get(id);
            if (next == null || !partitions.isRegistered(partition)) {
                return Optional.empty();
            }
            highWatermarks.onClosed(partition);
            partitions.publish(new OfflinePartition(id, next.assignment(), reason));
            return Optional.of(closeLog.get());
        } finally {
            applyLock.unlock();
        }
    }

    /// Treats a partition that [#takeOffline] is closing like one whose log has failed to open.
    /// Call it from `closeLog`.
    void markLost(TopicIdPartition id) {
        opener.markLost(id);
    }

    /// Blocks until the partition's applied leader epoch is at least `leaderEpoch`, and returns its
    /// assignment.
    ///
    /// @throws IllegalStateException if the partition is removed, or after 10 seconds
    PartitionAssignment awaitLeaderEpoch(TopicIdPartition id, int leaderEpoch) {
        long remainingNs = TimeUnit.MILLISECONDS.toNanos(METADATA_TIMEOUT_MS);
        applyLock.lock();
        try {
            while (true) {
                var next = assigned.get(id);
                if (next != null && next.assignment().leaderEpoch() >= leaderEpoch) {
                    return next.assignment();
                }
                if (next == null || remainingNs <= 0) {
                    throw new IllegalStateException(
                            "the node has no replica in leader epoch " + leaderEpoch);
                }
                remainingNs = imageApplied.awaitNanos(remainingNs);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for metadata", e);
        } finally {
            applyLock.unlock();
        }
    }

    /// Opens an offline partition as soon as this node is not its leader. A leader must not resume
    /// in the same epoch, because it has lost track of the ISR changes that it proposed.
    void reopenAsFollower(TopicIdPartition id) {
        applyLock.lock();
        try {
            if (assigned.containsKey(id) && partitions.get(id) instanceof OfflinePartition) {
                opener.awaitResignation(id);
                reopenIfAllowed(id);
            }
        } finally {
            applyLock.unlock();
        }
    }

    /// Opens an offline partition now if the metadata that it waits for has already been applied.
    void reopenIfAllowed(TopicIdPartition id) {
        applyLock.lock();
        try {
            var next = assigned.get(id);
            if (next != null && partitions.get(id) instanceof OfflinePartition) {
                opener.maybeReopen(next).ifPresent(opening -> opening.get().runNow());
                unverifiedLogs.maybeMarkVerified();
            }
        } finally {
            applyLock.unlock();
        }
    }

    /// Runs an action while no metadata is being applied, and returns the partition's current
    /// assignment.
    ///
    /// @throws IllegalStateException unless the partition is still leaderless in `leaderEpoch`
    ReplicaAssignmentChange.Assigned whileLeaderless(
            TopicIdPartition id, int leaderEpoch, Runnable action) {
        applyLock.lock();
        try {
            var next = assigned.get(id);
            if (next == null
                    || next.assignment().leaderId() != PartitionAssignment.NO_LEADER
                    || next.assignment().leaderEpoch() != leaderEpoch) {
                throw new IllegalStateException("the partition changed during the salvage");
            }
            action.run();
            return next;
        } finally {
            applyLock.unlock();
        }
    }

    @GuardedBy("applyLock")
    private void changePartition(
            ReplicaAssignmentChange.Assigned last, ReplicaAssignmentChange.Assigned next) {
        if (next.equals(last)) {
            return;
        }
        switch (partitions.get(next.id())) {
            case LocalPartition partition -> {
                Runnable update =
                        () ->
                                partition.applyImage(
                                        next.assignment(), next.config(), next.logConfig());
                if (partition.isInUse()) {
                    update.run();
                } else {
                    idleUpdates.add(update);
                }
                quarantine.onAssignment(partition, next.assignment());
            }
            case LazyPartition lazyPartition -> lazyPartition.update(next);
            case OfflinePartition offline -> partitions.update(offline, next.assignment());
            case null, default ->
                    throw new IllegalStateException(
                            "partition " + next.id() + " is assigned but not open");
        }
    }

    /// Deletes expired stray partitions. Blocks on the disk.
    void removeStrays() {
        strays.deleteExpired();
    }

    /// See [HighWatermarkCheckpointer#lastKnown].
    long lastHighWatermark(TopicIdPartition id) {
        return highWatermarks.lastKnown(id);
    }
}
