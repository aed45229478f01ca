// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.recovery.PostFailureRecovery;
import dev.weir.replica.recovery.QuarantinePolicy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// The open partitions of one data directory.
///
/// **Threading:** lookups by any thread; [#apply] by one at a time, [#reopen] by another.
final class DirectoryPartitions implements PartitionRegistry {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryPartitions.class);

    /// How long a removed partition's last flush may take.
    private static final long CLOSE_TIMEOUT_MS = 10_000;

    /// Up to so many partitions all are opened as soon as they are this node's, which takes a
    /// moment, and tells at once of those that are damaged.
    static final int EAGER_OPEN_LIMIT = 200;

    /// Partitions that are opened for their retention, with each look.
    private static final int MAX_LAZY_OPENS_PER_CHECK = 500;

    private final LogDirectory directory;
    private final PartitionContext context;
    private final Executor recovery;

    /// As the checkpoint had them at the start; without those whose files are gone.
    private final ConcurrentHashMap<TopicIdPartition, Long> highWatermarks;

    private final ConcurrentHashMap<TopicIdPartition, Partition> open = new ConcurrentHashMap<>();

    /// What was last applied, to tell a change from a repetition. Owned by who applies.
    private final HashMap<TopicIdPartition, ReplicaChange.Assigned> assigned = new HashMap<>();

    /// Removals that may be under way. Owned by who applies.
    private final HashMap<TopicIdPartition, CompletableFuture<Void>> removals = new HashMap<>();

    /// Those that could not be opened for want of something that may be there later, and how they
    /// are to be opened then.
    private final ConcurrentHashMap<TopicIdPartition, RecoveryMode> pendingRetries =
            new ConcurrentHashMap<>();

    /// Those whose logs are damaged, and how they were to be opened. They begin anew as soon as an
    /// image says that others have everything.
    private final ConcurrentHashMap<TopicIdPartition, RecoveryMode> corrupt =
            new ConcurrentHashMap<>();

    /// Offline partitions to open once this node is not their leader. Guarded by `applying`.
    private final Set<TopicIdPartition> awaitingResignation = new HashSet<>();

    private final QuarantineManager quarantine;
    private final LogRepairManager repairs;

    /// Held by who applies, and by who opens again: an image waits for that.
    private final ReentrantLock applyLock = new ReentrantLock();

    /// Counts what was opened or removed, after it was.
    private final AtomicInteger changes = new AtomicInteger();

    private volatile @Nullable OpenPartitionsCache cachedOpen;

    /// The change after which nobody has looked for files that are gone. Owned by the checkpoints.
    private int lastCheckedVersion;

    /// @param version when they were these
    private record OpenPartitionsCache(int version, List<LocalPartition> partitions) {}

    private final StrayPartitionTracker strays;
    private final Runnable onOpened;

    /// Metadata offset of this incarnation's registration; no image below it counts.
    private volatile long registeredOffset = Long.MAX_VALUE;

    private volatile boolean hasAppliedImage;

    /// Partitions that had files when the first image was applied. Owned by who applies.
    private Set<TopicIdPartition> filesAtStart = Set.of();

    /// Whether a log could not be opened.
    private volatile boolean hasOpenFailed;

    /// @param highWatermarks as the checkpoint has them
    /// @param strays of the directory
    /// @param onOpened told whenever a partition is open
    DirectoryPartitions(
            LogDirectory directory,
            PartitionContext context,
            Executor recovery,
            Map<TopicIdPartition, Long> highWatermarks,
            StrayPartitionTracker strays,
            Runnable onOpened) {
        this.directory = directory;
        this.context = context;
        this.recovery = recovery;
        this.highWatermarks = new ConcurrentHashMap<>(highWatermarks);
        this.strays = strays;
        this.onOpened = onOpened;
        this.quarantine = new QuarantineManager(directory, context);
        this.repairs = new LogRepairManager(directory, this, quarantine, context);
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
    public Collection<Partition> all() {
        return Collections.unmodifiableCollection(open.values());
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaChange> changes) {
        if (metadataOffset < registeredOffset) {
            throw new IllegalStateException(
                    "image "
                            + metadataOffset
                            + " is older than this incarnation's registration at "
                            + registeredOffset);
        }
        applyLock.lock();
        try {
            apply(changes);
            strays.onImageApplied(assigned.keySet(), metadataOffset);
        } finally {
            applyLock.unlock();
        }
    }

    private void apply(List<ReplicaChange> changes) {
        // Once for all: the first image is whole. What fails later is proved by a later process.
        var unverified = !hasAppliedImage && directory.isUnverified();
        if (!hasAppliedImage) {
            filesAtStart = strays.onDisk();
        }
        hasAppliedImage = true;
        var opened =
                changes.stream()
                        .map(change -> apply(change, unverified))
                        .flatMap(Optional::stream)
                        .map(opening -> CompletableFuture.supplyAsync(opening, recovery))
                        .map(
                                activation ->
                                        unverified
                                                ? activation
                                                : activation.thenApply(Activation::runNow))
                        .toList();
        opened.forEach(CompletableFuture::join);
        if (unverified) {
            // Before anything is acknowledged that a second recovery of this kind would drop.
            markVerified();
            opened.forEach(activation -> activation.join().runNow());
        }
    }

    private void markVerified() {
        if (hasOpenFailed) {
            LOG.warn("Not every log was recovered after a failure; the next start recovers again");
            return;
        }
        try {
            directory.markVerified();
        } catch (LogException e) {
            if (directory.failure().isEmpty()) {
                throw e;
            }
            // It failed again meanwhile: a later process recovers it once more.
            context.onLogFailure().accept(e);
        }
    }

    /// What lets an open partition be found.
    @FunctionalInterface
    private interface Activation {

        Activation NONE = () -> {};

        void run();

        default Activation runNow() {
            run();
            return NONE;
        }
    }

    /// Does at once what is only told to a partition that is open: who leads must not wait for a
    /// log that is being recovered.
    ///
    /// @return what may wait for the disk, and must be done before the image counts as followed
    private Optional<Supplier<Activation>> apply(ReplicaChange change, boolean unverified) {
        return switch (change) {
            case ReplicaChange.Assigned next -> {
                var last = assigned.put(next.id(), next);
                if (last != null) {
                    changePartition(last, next);
                    yield maybeReopen(next);
                }
                var removal = removals.remove(next.id());
                if (removal == null && !unverified && mayOpenLazily(next)) {
                    open.put(next.id(), lazy(next));
                    yield Optional.empty();
                }
                yield Optional.of(
                        () -> {
                            if (removal != null) {
                                removal.join();
                            }
                            return openPartition(
                                    next,
                                    unverified ? postFailureMode(next) : RecoveryMode.KEEP_ALL);
                        });
            }
            case ReplicaChange.Removed(TopicIdPartition id) -> {
                assigned.remove(id);
                pendingRetries.remove(id);
                corrupt.remove(id);
                awaitingResignation.remove(id);
                removals.values().removeIf(CompletableFuture::isDone);
                removals.put(id, remove(id));
                yield Optional.empty();
            }
        };
    }

    private boolean mayOpenLazily(ReplicaChange.Assigned next) {
        return assigned.size() > EAGER_OPEN_LIMIT
                && LazyPartition.mayOpenLazily(next, context.identity().nodeId());
    }

    private LazyPartition lazy(ReplicaChange.Assigned next) {
        return new LazyPartition(
                next,
                context.identity().nodeId(),
                filesAtStart.contains(next.id()),
                lazyPartition -> recovery.execute(() -> open(lazyPartition)));
    }

    private void open(LazyPartition lazyPartition) {
        var next = lazyPartition.assigned();
        var opened = openOrOffline(next, RecoveryMode.KEEP_ALL);
        start(next, opened, () -> {});
        lazyPartition.onOpened(opened, () -> replace(lazyPartition, opened));
        onOpened.run();
    }

    private void publish(TopicIdPartition id, Partition opened) {
        open.put(id, opened);
        changes.incrementAndGet();
    }

    /// Unless it was removed meanwhile.
    private void replace(LazyPartition lazyPartition, Partition opened) {
        open.replace(lazyPartition.id(), lazyPartition, opened);
        changes.incrementAndGet();
    }

    /// Has some of those opened that have files and that nobody has used yet: what their topics do
    /// not keep any more is to go all the same.
    private void openSomeLazyPartitions() {
        lazy().stream()
                .filter(LazyPartition::hasFiles)
                .limit(MAX_LAZY_OPENS_PER_CHECK)
                .forEach(LazyPartition::open);
    }

    private List<LazyPartition> lazy() {
        return open.values().stream()
                .filter(LazyPartition.class::isInstance)
                .map(LazyPartition.class::cast)
                .toList();
    }

    /// From here on no partition is opened for a call. Before the open ones are closed.
    ///
    /// @return done when none is being opened any more
    List<CompletableFuture<Void>> closeLazyPartitions() {
        return lazy().stream()
                .map(lazyPartition -> lazyPartition.close().<Void>thenApply(_ -> null))
                .toList();
    }

    /// Whether some could not be opened.
    boolean hasOffline() {
        return open.values().stream().anyMatch(OfflinePartition.class::isInstance);
    }

    private Activation openPartition(ReplicaChange.Assigned next, RecoveryMode mode) {
        var opened = openOrOffline(next, mode);
        return () -> {
            start(next, opened, () -> publish(next.id(), opened));
            onOpened.run();
        };
    }

    private Partition openOrOffline(ReplicaChange.Assigned next, RecoveryMode mode) {
        Partition partition;
        try {
            partition = quarantine.open(next, mode, lastHighWatermark(next.id()));
            pendingRetries.remove(next.id());
            corrupt.remove(next.id());
        } catch (RuntimeException e) {
            // Whatever is wrong with one partition, the others are opened.
            LOG.atError()
                    .addKeyValue("partition", next.id())
                    .setCause(e)
                    .log("A partition cannot be opened; it is offline");
            if (e instanceof LogException.ResourcesExhaustedException
                    || e instanceof LogException.DiskFullException) {
                pendingRetries.put(next.id(), mode);
            } else {
                pendingRetries.remove(next.id());
            }
            boolean isLost = QuarantinePolicy.isCorruption(e);
            if (isLost) {
                corrupt.put(next.id(), mode);
            }
            if (e instanceof LogException failure) {
                context.onLogFailure().accept(failure);
            }
            hasOpenFailed = true;
            partition =
                    new OfflinePartition(next.id(), next.assignment(), e.getMessage() + "", isLost);
        }
        return partition;
    }

    private void start(ReplicaChange.Assigned next, Partition opened, Runnable publish) {
        if (opened instanceof LocalPartition local) {
            local.start(next.assignment(), next.config(), next.logConfig(), publish);
            // Whoever failed before this one could be found did not tell it.
            directory.failure().ifPresent(e -> local.onDirectoryFailed(e.getMessage() + ""));
        } else {
            publish.run();
        }
    }

    private RecoveryMode postFailureMode(ReplicaChange.Assigned next) {
        return PostFailureRecovery.mode(next.assignment(), context.identity().nodeId());
    }

    /// Opens what could not be opened for want of something that may be there by now. Waits for the
    /// disk.
    void reopen() {
        if (pendingRetries.isEmpty() || !applyLock.tryLock()) {
            return;
        }
        try {
            for (var entry : Map.copyOf(pendingRetries).entrySet()) {
                var next = assigned.get(entry.getKey());
                if (next != null) {
                    openPartition(next, entry.getValue()).runNow();
                }
            }
        } finally {
            applyLock.unlock();
        }
    }

    /// Closes a partition and then, unless it was removed meanwhile, its log. It stays offline
    /// until [#reopenAsFollower]. Waits for the disk.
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

    /// Opens an offline partition as soon as this node is not its leader. A leader must not resume
    /// in the same epoch, because it has forgotten the ISR changes that it proposed.
    void reopenAsFollower(TopicIdPartition id) {
        applyLock.lock();
        try {
            var next = assigned.get(id);
            if (next != null && open.get(id) instanceof OfflinePartition) {
                awaitingResignation.add(id);
                maybeReopen(next).ifPresent(opening -> opening.get().runNow());
            }
        } finally {
            applyLock.unlock();
        }
    }

    private Optional<Supplier<Activation>> maybeReopen(ReplicaChange.Assigned next) {
        var mode = corrupt.get(next.id());
        int nodeId = context.identity().nodeId();
        return (next.assignment().leaderId() != nodeId && awaitingResignation.remove(next.id()))
                        || (mode != null
                                && QuarantinePolicy.mayQuarantine(next.assignment(), nodeId))
                ? Optional.of(
                        () -> openPartition(next, mode == null ? RecoveryMode.KEEP_ALL : mode))
                : Optional.empty();
    }

    /// Runs an action between two images, if the partition has had no leader since an epoch.
    ReplicaChange.Assigned whileLeaderless(TopicIdPartition id, int leaderEpoch, Runnable action) {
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

    private void changePartition(ReplicaChange.Assigned last, ReplicaChange.Assigned next) {
        if (next.equals(last)) {
            return;
        }
        switch (open.get(next.id())) {
            case LocalPartition partition -> {
                partition.applyImage(next.assignment(), next.config(), next.logConfig());
                quarantine.onAssignment(partition, next.assignment());
            }
            case LazyPartition lazyPartition -> lazyPartition.update(next);
            case OfflinePartition offline -> open.put(next.id(), offline.with(next.assignment()));
            case null, default -> throw new IllegalStateException("not open: " + next.id());
        }
    }

    /// Closes a partition and removes its files, without anybody waiting for it.
    private CompletableFuture<Void> remove(TopicIdPartition id) {
        var last = open.remove(id);
        changes.incrementAndGet();
        var closed =
                last instanceof LazyPartition lazyPartition
                        ? lazyPartition.close().thenCompose(DirectoryPartitions::close)
                        : close(last);
        return closed.orTimeout(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .handleAsync(
                        (_, timeout) -> {
                            if (timeout == null) {
                                delete(id);
                            } else {
                                // Its flush still has the files. They are strays at the next start.
                                LOG.atError()
                                        .addKeyValue("partition", id)
                                        .log(
                                                "A removed partition could not be closed; its files"
                                                        + " stay");
                            }
                            return null;
                        },
                        recovery);
    }

    private static CompletableFuture<Void> close(@Nullable Partition partition) {
        return partition instanceof LocalPartition local
                ? local.close().copy()
                : CompletableFuture.completedFuture(null);
    }

    private void delete(TopicIdPartition id) {
        try {
            directory.delete(id);
        } catch (LogException e) {
            LOG.atError()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log("A removed partition's files stay; they are tried again as strays");
            context.onLogFailure().accept(e);
        }
    }

    /// The directory failed: every partition stops acknowledging.
    void onDirectoryFailed(String reason) {
        openPartitions().forEach(partition -> partition.onDirectoryFailed(reason));
    }

    /// Whether there is no partition that something could happen to.
    boolean isEmpty() {
        return open.isEmpty();
    }

    /// Lets time pass for the partitions that wait for it.
    void tick() {
        openPartitions().forEach(LocalPartition::tick);
    }

    /// Removes and compacts what topics do not keep.
    void clean() {
        openPartitions().forEach(LocalPartition::clean);
        openSomeLazyPartitions();
    }

    /// Seals and compacts segments that are older than their topic's `max.compaction.lag.ms`.
    void checkCompactionLag() {
        openPartitions().forEach(LocalPartition::checkCompactionLag);
    }

    /// Removes strays and damaged logs that are due. Waits for the disk.
    void removeStrays() {
        strays.deleteExpired();
        if (hasAppliedImage) {
            quarantine.deleteExpired(this, strays);
        }
    }

    long lastHighWatermark(TopicIdPartition id) {
        return highWatermarks.getOrDefault(id, 0L);
    }

    /// High watermarks of all partitions that are open, and those last known of the others.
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
        // Asked many times a second, by timers.
        var cached = cachedOpen;
        var count = changes.get();
        if (cached == null || cached.version() != count) {
            cached =
                    new OpenPartitionsCache(
                            count,
                            open.values().stream()
                                    .filter(LocalPartition.class::isInstance)
                                    .map(LocalPartition.class::cast)
                                    .toList());
            cachedOpen = cached;
        }
        return cached.partitions();
    }
}
