// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.DiskAdmission;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.TornTailException;
import dev.weir.mailbox.TurnBatch;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus.Fault;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.quarantine.QuarantinePolicy;
import dev.weir.replica.quarantine.RecordDisposer;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// The [PartitionRegistry] of one data directory. Opens, updates and removes its partitions as the
/// cluster metadata changes.
///
/// Lookups are thread-safe. [#apply] must be called by one thread at a time; [#reopen] may be
/// called by another.
final class DirectoryPartitionRegistry implements PartitionRegistry {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryPartitionRegistry.class);

    /// How long to wait for a partition to close, including its last flush.
    private static final long CLOSE_TIMEOUT_MS = 10_000;

    /// How long a step of a salvage waits for metadata that another node has already applied.
    private static final long METADATA_TIMEOUT_MS = 10_000;

    /// The number of partitions up to which all are opened as soon as they are assigned. That takes
    /// little time and reveals corruption immediately.
    static final int EAGER_OPEN_LIMIT = 200;

    private static final int LOGS_PER_PROGRESS_MESSAGE = 5_000;

    private final LogDirectory directory;
    private final PartitionContext context;
    private final Executor recovery;
    private final ActivePartitions activity;

    /// The high watermarks read from the checkpoint at startup, except those of partitions whose
    /// files are gone.
    private final ConcurrentHashMap<TopicIdPartition, Long> highWatermarks;

    private final ConcurrentHashMap<TopicIdPartition, Partition> open = new ConcurrentHashMap<>();

    /// The last applied assignment of each partition, used to detect changes.
    @GuardedBy("applyLock")
    private final HashMap<TopicIdPartition, ReplicaAssignmentChange.Assigned> assigned =
            new HashMap<>();

    /// Removals that may still be running. Modified only under `applyLock`.
    private final ConcurrentHashMap<TopicIdPartition, CompletableFuture<Void>> removals =
            new ConcurrentHashMap<>();

    /// The partitions that failed to open because of a temporary shortage of resources.
    private final Set<TopicIdPartition> pendingRetries = ConcurrentHashMap.newKeySet();

    /// The partitions whose logs are corrupt. Each is quarantined and reopened empty as soon as the
    /// metadata shows that other replicas have all committed records.
    private final Set<TopicIdPartition> corrupt = ConcurrentHashMap.newKeySet();

    /// The partitions that still need post-failure recovery, because the directory was unverified
    /// at startup and their logs have not been opened since.
    private final Set<TopicIdPartition> unverifiedLogs = ConcurrentHashMap.newKeySet();

    /// Offline partitions to open once the metadata has recorded their torn tail.
    private final Set<TopicIdPartition> tornTails = ConcurrentHashMap.newKeySet();

    /// Offline partitions to open once this node is not their leader.
    @GuardedBy("applyLock")
    private final Set<TopicIdPartition> awaitingResignation = new HashSet<>();

    /// The updates of the current image that are queued after those of the partitions in use.
    @GuardedBy("applyLock")
    private final List<Runnable> idleUpdates = new ArrayList<>();

    private final QuarantineManager quarantine;
    private final LogRepairManager repairs;

    /// Held while metadata is applied and while partitions are reopened, so a reopen delays the
    /// next image.
    private final ReentrantLock applyLock = new ReentrantLock();

    private final List<Runnable> applyListeners = new CopyOnWriteArrayList<>();

    private final Condition imageApplied = applyLock.newCondition();

    /// A version number that is incremented after each partition is opened or removed.
    private final AtomicInteger changes = new AtomicInteger();

    private volatile @Nullable OpenPartitionsCache cachedOpen;

    /// The value of `changes` at the last check for deleted partition files. Accessed only by the
    /// checkpoint task.
    private int lastCheckedVersion;

    /// @param version the value of `changes` when the list was built
    private record OpenPartitionsCache(
            int version, List<LocalPartition> partitions, List<TopicIdPartition> offline) {}

    private final StrayPartitionTracker strays;

    /// The metadata offset of this incarnation's registration. Older images are rejected.
    private volatile long registeredOffset = Long.MAX_VALUE;

    private volatile boolean hasAppliedImage;
    private volatile boolean hasCompletedFirstImage;

    /// The partitions that had files when the first image was applied.
    @GuardedBy("applyLock")
    private Set<TopicIdPartition> filesAtStart = Set.of();

    /// Whether the directory was unverified at startup and has not been marked verified since.
    @GuardedBy("applyLock")
    private boolean awaitsVerification;

    /// @param highWatermarks the checkpointed high watermarks
    /// @param onActivated called when a partition is opened or is no longer idle; must not block
    DirectoryPartitionRegistry(
            LogDirectory directory,
            PartitionContext context,
            StorageExecutors threads,
            Map<TopicIdPartition, Long> highWatermarks,
            StrayPartitionTracker strays,
            Runnable onActivated) {
        this.directory = directory;
        this.context = context;
        this.recovery = threads.recovery();
        this.highWatermarks = new ConcurrentHashMap<>(highWatermarks);
        this.strays = strays;
        this.activity = new ActivePartitions(this::isRegistered, onActivated);
        this.quarantine = new QuarantineManager(directory, context);
        this.repairs = new LogRepairManager(directory, this, quarantine, context, threads.repair());
        directory.setCorruptionListener(this::onCorruption);
    }

    private void onCorruption(TopicIdPartition id) {
        if (open.get(id) instanceof LocalPartition partition) {
            activity.activate(partition);
        }
    }

    ActivePartitions activity() {
        return activity;
    }

    /// Returns whether lookups find this instance of its partition.
    boolean isRegistered(LocalPartition partition) {
        return partition.equals(open.get(partition.id()));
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
        return Optional.ofNullable(open.get(id));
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
        return Collections.unmodifiableCollection(open.values());
    }

    @Override
    public Collection<Partition> active() {
        var partitions = new ArrayList<Partition>(activity.list());
        openCache()
                .offline()
                .forEach(
                        id ->
                                find(id).filter(OfflinePartition.class::isInstance)
                                        .ifPresent(partitions::add));
        return partitions;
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
        var unverified = isFirstImage && directory.isUnverified();
        if (isFirstImage) {
            filesAtStart = strays.onDiskAtStart();
            awaitsVerification = unverified;
        }
        hasAppliedImage = true;
        removals.values().removeIf(CompletableFuture::isDone);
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
                var activation = afterRemoval(change.id(), opening.get());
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
        maybeMarkVerified();
        if (unverified && !unverifiedLogs.isEmpty()) {
            LOG.warn(
                    "{} logs could not be recovered after an I/O error or the loss of the"
                            + " journal; until they are, every start recovers all logs again",
                    unverifiedLogs.size());
        }
        if (isFirstImage) {
            opened.forEach(activation -> activation.join().runNow());
            BackgroundLogOpener.start(lazy(), context.threads().delayed());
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
        return hasCompletedFirstImage && open.values().stream().noneMatch(Partition::isUnopened);
    }

    /// Opens a partition once the files of its previous replica are deleted, or that has timed out.
    /// No thread waits meanwhile, because the deletion needs the same pool.
    private CompletableFuture<Activation> afterRemoval(
            TopicIdPartition id, Supplier<Activation> opening) {
        var removal = removals.get(id);
        return removal == null
                ? CompletableFuture.supplyAsync(opening, recovery)
                : removal.copy()
                        .orTimeout(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .handleAsync((_, _) -> opening.get(), recovery);
    }

    private boolean isBeingRemoved(TopicIdPartition id) {
        var removal = removals.get(id);
        return removal != null && !removal.isDone();
    }

    /// Marks the directory verified once each log has been opened, removed or given its own marker.
    @GuardedBy("applyLock")
    private void maybeMarkVerified() {
        if (!awaitsVerification || !unverifiedLogs.isEmpty()) {
            return;
        }
        try {
            directory.markVerified();
            awaitsVerification = false;
        } catch (LogException e) {
            // The next image tries again, unless the directory has failed and needs the marker.
            awaitsVerification = directory.failure().isEmpty();
            context.onLogFailure().accept(e);
        }
    }

    /// The step that starts an opened partition and makes it visible to lookups.
    @FunctionalInterface
    private interface Activation {

        Activation NONE = () -> {};

        void run();

        default Activation runNow() {
            run();
            return NONE;
        }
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
                var disposal = disposal(id, successor);
                successor.ifPresent(state -> redirectRequests(id, state));
                unassign(id, disposal);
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
            return maybeReopen(next);
        }
        if (next.assignment().isNewReplica(context.identity().nodeId()) && !isBeingRemoved(id)) {
            strays.discardLeftovers(id, next.assignment().uncleanEpoch());
        }
        strays.onAssigned(id);
        if (!isBeingRemoved(id) && !unverified && mayOpenLazily(next)) {
            open.put(id, lazy(next));
            return Optional.empty();
        }
        if (unverified) {
            unverifiedLogs.add(id);
        }
        return Optional.of(() -> openPartition(next));
    }

    /// Makes the pending requests of a removed replica fail with the new leader as a hint.
    @GuardedBy("applyLock")
    private void redirectRequests(TopicIdPartition id, PartitionAssignment successor) {
        var last = assigned.get(id);
        if (last != null && open.get(id) instanceof LocalPartition partition) {
            partition.applyImage(successor, last.config(), last.logConfig());
        }
    }

    /// Returns the step that disposes of a removed replica's files, given the wall-clock time. Call
    /// it before the replica learns of its removal, when it forgets that its leader lacks records.
    private LongConsumer disposal(TopicIdPartition id, Optional<PartitionAssignment> successor) {
        if (successor.isPresent()
                && open.get(id) instanceof LocalPartition partition
                && partition.status().isAheadOfLeader()) {
            return nowMs -> RecordDisposer.quarantineReplica(directory, id, nowMs);
        }
        var uncleanEpoch = successor.stream().mapToInt(PartitionAssignment::uncleanEpoch).findAny();
        return nowMs -> RecordDisposer.removeReplica(directory, id, uncleanEpoch, nowMs);
    }

    @GuardedBy("applyLock")
    private void unassign(TopicIdPartition id, LongConsumer disposal) {
        assigned.remove(id);
        highWatermarks.remove(id);
        pendingRetries.remove(id);
        corrupt.remove(id);
        unverifiedLogs.remove(id);
        tornTails.remove(id);
        awaitingResignation.remove(id);
        quarantine.allowOpen(id);

        removals.merge(id, remove(id, disposal), CompletableFuture::allOf);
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
                lazyPartition -> recovery.execute(() -> open(lazyPartition)));
    }

    private void open(LazyPartition lazyPartition) {
        var next = lazyPartition.assigned();
        var opened = openOrOffline(next);
        start(next, opened, () -> {});
        lazyPartition.onOpened(opened, () -> replace(lazyPartition, opened));
    }

    private void publish(TopicIdPartition id, Partition opened) {
        open.put(id, opened);
        changes.incrementAndGet();
    }

    /// Replaces the lazy partition with the opened one, unless it was removed in the meantime.
    private void replace(LazyPartition lazyPartition, Partition opened) {
        open.replace(lazyPartition.id(), lazyPartition, opened);
        changes.incrementAndGet();
    }

    private List<LazyPartition> lazy() {
        return open.values().stream()
                .filter(LazyPartition.class::isInstance)
                .map(LazyPartition.class::cast)
                .toList();
    }

    /// Prevents requests from opening any more partitions. Must be called before the open
    /// partitions are closed.
    ///
    /// @return futures that complete when no partition is being opened
    List<CompletableFuture<Void>> closeLazyPartitions() {
        return lazy().stream()
                .map(lazyPartition -> lazyPartition.close().<Void>thenApply(_ -> null))
                .toList();
    }

    /// Returns whether any partition is offline because its log is not open.
    boolean hasOffline() {
        return open.values().stream().anyMatch(OfflinePartition.class::isInstance);
    }

    private Activation openPartition(ReplicaAssignmentChange.Assigned next) {
        var opened = openOrOffline(next);
        return () -> start(next, opened, () -> publish(next.id(), opened));
    }

    private Partition openOrOffline(ReplicaAssignmentChange.Assigned next) {
        if (isBeingRemoved(next.id())) {
            pendingRetries.add(next.id());
            return new OfflinePartition(
                    next.id(),
                    next.assignment(),
                    "the previous replica of the partition on this node is still being closed");
        }
        Partition partition;
        try {
            partition =
                    quarantine.open(
                            next, unverifiedLogs.contains(next.id()), lastHighWatermark(next.id()));
            pendingRetries.remove(next.id());
            corrupt.remove(next.id());
            unverifiedLogs.remove(next.id());
        } catch (TornTailException e) {
            LOG.atInfo()
                    .addKeyValue("partition", next.id())
                    .log(
                            "{}; the replica leads only after its log has been compared with"
                                    + " another",
                            e.getMessage());
            pendingRetries.remove(next.id());
            tornTails.add(next.id());
            partition =
                    new OfflinePartition(
                            next.id(), next.assignment(), e.getMessage() + "", Fault.TORN_TAIL);
        } catch (RuntimeException e) {
            // A failure of one partition must not prevent the others from opening.
            LOG.atError()
                    .addKeyValue("partition", next.id())
                    .setCause(e)
                    .log("Failed to open the partition's log; the replica is offline");
            if (e instanceof LogException.ResourcesExhaustedException
                    || e instanceof LogException.DiskFullException) {
                pendingRetries.add(next.id());
            } else {
                pendingRetries.remove(next.id());
            }
            boolean isLost = QuarantinePolicy.isCorruption(e);
            if (isLost) {
                corrupt.add(next.id());
                deferVerification(next.id());
            }
            if (e instanceof LogException failure) {
                context.onLogFailure().accept(failure);
            }
            partition =
                    new OfflinePartition(
                            next.id(),
                            next.assignment(),
                            e.getMessage() + "",
                            isLost ? Fault.LOST : Fault.OFFLINE);
        }
        return partition;
    }

    /// Gives a lost log its own marker, because it may wait for an operator. With the directory's
    /// marker, every start would report a possible loss for all the other logs again.
    private void deferVerification(TopicIdPartition id) {
        try {
            if (unverifiedLogs.contains(id)) {
                directory.markUnverified(id);
                unverifiedLogs.remove(id);
            }
        } catch (LogException e) {
            context.onLogFailure().accept(e);
        }
    }

    private void start(ReplicaAssignmentChange.Assigned next, Partition opened, Runnable publish) {
        if (opened instanceof LocalPartition local) {
            activity.add(local);
            local.start(next.assignment(), next.config(), next.logConfig(), publish);
            // The partition was not notified of a directory failure that happened before it was
            // published.
            directory.failure().ifPresent(e -> local.onDirectoryFailed(e.getMessage() + ""));
        } else {
            publish.run();
        }
    }

    /// Retries the partitions that failed to open because of a temporary shortage of resources.
    /// Blocks on the disk.
    void reopen() {
        if (pendingRetries.isEmpty() || !applyLock.tryLock()) {
            return;
        }
        try {
            for (var id : List.copyOf(pendingRetries)) {
                var next = assigned.get(id);
                if (next != null) {
                    openPartition(next).runNow();
                }
            }
            maybeMarkVerified();
        } finally {
            applyLock.unlock();
        }
    }

    /// Closes a partition and then, unless it was removed meanwhile, its log. It stays offline
    /// until [#reopenAsFollower]. Blocks on the disk.
    <T> Optional<T> takeOffline(LocalPartition partition, String reason, Supplier<T> closeLog) {
        partition.close().copy().orTimeout(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
        var id = partition.id();
        applyLock.lock();
        try {
            var next = assigned.get(id);
            if (next == null || !partition.equals(open.get(id))) {
                return Optional.empty();
            }
            highWatermarks.put(id, partition.highWatermark());
            publish(id, new OfflinePartition(id, next.assignment(), reason));
            return Optional.of(closeLog.get());
        } finally {
            applyLock.unlock();
        }
    }

    /// Treats a partition that [#takeOffline] is closing like one whose log has failed to open.
    /// Call it from `closeLog`.
    void markLost(TopicIdPartition id) {
        if (open.get(id) instanceof OfflinePartition offline) {
            corrupt.add(id);
            publish(
                    id,
                    new OfflinePartition(id, offline.assignment(), offline.reason(), Fault.LOST));
        }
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
            if (assigned.containsKey(id) && open.get(id) instanceof OfflinePartition) {
                awaitingResignation.add(id);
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
            if (next != null && open.get(id) instanceof OfflinePartition) {
                maybeReopen(next).ifPresent(opening -> opening.get().runNow());
                maybeMarkVerified();
            }
        } finally {
            applyLock.unlock();
        }
    }

    /// Returns the work that opens an offline partition, if the metadata has ended its wait.
    @GuardedBy("applyLock")
    private Optional<Supplier<Activation>> maybeReopen(ReplicaAssignmentChange.Assigned next) {
        var id = next.id();
        int nodeId = context.identity().nodeId();
        boolean hasResigned =
                awaitingResignation.contains(id) && next.assignment().leaderId() != nodeId;
        boolean isTornTailRecorded = tornTails.contains(id) && !next.mustReportTornTail();
        boolean mayOpenAgain = corrupt.contains(id) && quarantine.mayOpenAgain(next);
        if (!hasResigned && !isTornTailRecorded && !mayOpenAgain) {
            return Optional.empty();
        }
        if (hasResigned) {
            awaitingResignation.remove(id);
        }
        // If the tail still has to be reported, the open fails and adds the partition again.
        tornTails.remove(id);
        return Optional.of(() -> openPartition(next));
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
        switch (open.get(next.id())) {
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
            case OfflinePartition offline -> open.put(next.id(), offline.with(next.assignment()));
            case null, default ->
                    throw new IllegalStateException(
                            "partition " + next.id() + " is assigned but not open");
        }
    }

    /// Closes a partition and disposes of its files asynchronously.
    private CompletableFuture<Void> remove(TopicIdPartition id, LongConsumer disposal) {
        var last = open.remove(id);
        changes.incrementAndGet();
        var closed =
                last instanceof LazyPartition lazyPartition
                        ? lazyPartition.close().thenCompose(DirectoryPartitionRegistry::close)
                        : close(last);
        // The deletion has no timeout, because a running flush still uses the files. If an earlier
        // removal is pending, the log was never reopened, and that removal deletes it.
        return isBeingRemoved(id)
                ? closed
                : closed.thenRunAsync(() -> delete(id, disposal), recovery);
    }

    private static CompletableFuture<Void> close(@Nullable Partition partition) {
        return partition instanceof LocalPartition local
                ? local.close().copy()
                : CompletableFuture.completedFuture(null);
    }

    private void delete(TopicIdPartition id, LongConsumer disposal) {
        try {
            disposal.accept(context.clocks().wallMs());
        } catch (LogException e) {
            LOG.atError()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log(
                            "Failed to delete the files of a removed partition; they will be"
                                    + " deleted later as a stray partition");
            context.onLogFailure().accept(e);
        }
    }

    /// Takes all open partitions offline after the directory failed.
    void onDirectoryFailed(String reason) {
        openPartitions().forEach(partition -> partition.onDirectoryFailed(reason));
    }

    /// Returns whether the directory has no partitions.
    boolean isEmpty() {
        return open.isEmpty();
    }

    /// Returns a number that changes whenever a partition has been opened or removed.
    int version() {
        return changes.get();
    }

    /// Deletes expired stray partitions. Blocks on the disk.
    void removeStrays() {
        strays.deleteExpired();
    }

    long lastHighWatermark(TopicIdPartition id) {
        return highWatermarks.getOrDefault(id, 0L);
    }

    /// Returns the high watermarks of the open partitions, and the last known ones of the others.
    Map<TopicIdPartition, Long> highWatermarks() {
        var result = new HashMap<TopicIdPartition, Long>();
        openPartitions()
                .forEach(partition -> result.put(partition.id(), partition.highWatermark()));
        var others = new HashMap<>(highWatermarks);
        others.keySet().removeAll(result.keySet());
        var change = changes.get();
        if (change != lastCheckedVersion && !open.keySet().containsAll(others.keySet())) {
            lastCheckedVersion = change;
            var onDisk = Set.copyOf(directory.partitions());
            others.keySet().removeIf(id -> !open.containsKey(id) && !onDisk.contains(id));
            highWatermarks
                    .keySet()
                    .removeIf(id -> !others.containsKey(id) && !result.containsKey(id));
        }
        result.putAll(others);
        return result;
    }

    List<LocalPartition> openPartitions() {
        return openCache().partitions();
    }

    private OpenPartitionsCache openCache() {
        // Cached, because timers call this many times a second.
        var cached = cachedOpen;
        var count = changes.get();
        if (cached == null || cached.version() != count) {
            cached =
                    new OpenPartitionsCache(
                            count,
                            open.values().stream()
                                    .filter(LocalPartition.class::isInstance)
                                    .map(LocalPartition.class::cast)
                                    .toList(),
                            open.values().stream()
                                    .filter(OfflinePartition.class::isInstance)
                                    .map(Partition::id)
                                    .toList());
            cachedOpen = cached;
        }
        return cached;
    }
}
