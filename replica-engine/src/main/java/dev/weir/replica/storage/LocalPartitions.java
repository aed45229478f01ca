// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.Assignment;
import dev.weir.replica.recovery.AfterFailure;
import dev.weir.replica.recovery.DamagedCopy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionServices;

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
final class LocalPartitions implements PartitionRegistry {

    private static final Logger LOG = LoggerFactory.getLogger(LocalPartitions.class);

    /// How long a removed partition's last flush may take.
    private static final long CLOSE_MS = 10_000;

    /// Up to so many partitions all are opened as soon as they are this node's, which takes a
    /// moment, and tells at once of those that are damaged.
    static final int OPENED_AT_ONCE = 200;

    /// Partitions that are opened for their retention, with each look.
    private static final int WOKEN_AT_ONCE = 500;

    private final LogDirectory directory;
    private final PartitionServices services;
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
    private final ConcurrentHashMap<TopicIdPartition, RecoveryMode> wanting =
            new ConcurrentHashMap<>();

    /// Those whose logs are damaged, and how they were to be opened. They begin anew as soon as an
    /// image says that others have everything.
    private final ConcurrentHashMap<TopicIdPartition, RecoveryMode> damaged =
            new ConcurrentHashMap<>();

    /// Offline partitions to open once this node is not their leader. Guarded by `applying`.
    private final Set<TopicIdPartition> resigning = new HashSet<>();

    private final Quarantine quarantine;
    private final LogRepairs repairs;

    /// Held by who applies, and by who opens again: an image waits for that.
    private final ReentrantLock applying = new ReentrantLock();

    /// Counts what was opened or removed, after it was.
    private final AtomicInteger changes = new AtomicInteger();

    private volatile @Nullable Locals locals;

    /// The change after which nobody has looked for files that are gone. Owned by the checkpoints.
    private int lookedAtChange;

    /// @param change when they were these
    private record Locals(int change, List<LocalPartition> partitions) {}

    private final Strays strays;
    private final Runnable onOpened;

    /// Metadata offset of this incarnation's registration; no image below it counts.
    private volatile long registeredOffset = Long.MAX_VALUE;

    private volatile boolean isFollowing;

    /// Partitions that had files when the first image was applied. Owned by who applies.
    private Set<TopicIdPartition> filesAtStart = Set.of();

    /// Whether a log could not be opened.
    private volatile boolean isOneOffline;

    /// @param highWatermarks as the checkpoint has them
    /// @param strays of the directory
    /// @param onOpened told whenever a partition is open
    LocalPartitions(
            LogDirectory directory,
            PartitionServices services,
            Executor recovery,
            Map<TopicIdPartition, Long> highWatermarks,
            Strays strays,
            Runnable onOpened) {
        this.directory = directory;
        this.services = services;
        this.recovery = recovery;
        this.highWatermarks = new ConcurrentHashMap<>(highWatermarks);
        this.strays = strays;
        this.onOpened = onOpened;
        this.quarantine = new Quarantine(directory, services);
        this.repairs = new LogRepairs(directory, this, quarantine, services);
    }

    LogRepairs repairs() {
        return repairs;
    }

    @Override
    public Optional<ReplicaSalvage> salvage(TopicIdPartition id) {
        return find(id).map(_ -> repairs.salvage(id));
    }

    void registered(long metadataOffset) {
        registeredOffset = metadataOffset;
    }

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        return Optional.ofNullable(open.get(id));
    }

    @Override
    public void markUnproven(UUID directoryId) {
        directory.markUnproven();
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
        applying.lock();
        try {
            apply(changes);
            strays.seen(assigned.keySet(), metadataOffset);
        } finally {
            applying.unlock();
        }
    }

    private void apply(List<ReplicaChange> changes) {
        // Once for all: the first image is whole. What fails later is proved by a later process.
        var unproven = !isFollowing && directory.isUnproven();
        if (!isFollowing) {
            filesAtStart = strays.onDisk();
        }
        isFollowing = true;
        var opened =
                changes.stream()
                        .map(change -> apply(change, unproven))
                        .flatMap(Optional::stream)
                        .map(opening -> CompletableFuture.supplyAsync(opening, recovery))
                        .map(starting -> unproven ? starting : starting.thenApply(Start::now))
                        .toList();
        opened.forEach(CompletableFuture::join);
        if (unproven) {
            // Before anything is acknowledged that a second recovery of this kind would drop.
            prove();
            opened.forEach(starting -> starting.join().now());
        }
    }

    private void prove() {
        if (isOneOffline) {
            LOG.warn("Not every log was recovered after a failure; the next start recovers again");
            return;
        }
        try {
            directory.proved();
        } catch (LogException e) {
            if (directory.failure().isEmpty()) {
                throw e;
            }
            // It failed again meanwhile: a later process recovers it once more.
            services.onLogFailure().accept(e);
        }
    }

    /// What lets an open partition be found.
    @FunctionalInterface
    private interface Start {

        Start NOTHING = () -> {};

        void run();

        default Start now() {
            run();
            return NOTHING;
        }
    }

    /// Does at once what is only told to a partition that is open: who leads must not wait for a
    /// log that is being recovered.
    ///
    /// @return what may wait for the disk, and must be done before the image counts as followed
    private Optional<Supplier<Start>> apply(ReplicaChange change, boolean unproven) {
        return switch (change) {
            case ReplicaChange.Assigned next -> {
                var last = assigned.put(next.id(), next);
                if (last != null) {
                    changePartition(last, next);
                    yield reopening(next);
                }
                var removal = removals.remove(next.id());
                if (removal == null && !unproven && mayRest(next)) {
                    open.put(next.id(), resting(next));
                    yield Optional.empty();
                }
                yield Optional.of(
                        () -> {
                            if (removal != null) {
                                removal.join();
                            }
                            return openPartition(
                                    next, unproven ? afterFailure(next) : RecoveryMode.KEEP_ALL);
                        });
            }
            case ReplicaChange.Removed(TopicIdPartition id) -> {
                assigned.remove(id);
                wanting.remove(id);
                damaged.remove(id);
                resigning.remove(id);
                removals.values().removeIf(CompletableFuture::isDone);
                removals.put(id, remove(id));
                yield Optional.empty();
            }
        };
    }

    private boolean mayRest(ReplicaChange.Assigned next) {
        return assigned.size() > OPENED_AT_ONCE
                && RestingPartition.mayRest(next, services.identity().nodeId());
    }

    private RestingPartition resting(ReplicaChange.Assigned next) {
        return new RestingPartition(
                next,
                services.identity().nodeId(),
                filesAtStart.contains(next.id()),
                resting -> recovery.execute(() -> open(resting)));
    }

    private void open(RestingPartition resting) {
        var next = resting.assigned();
        var opened = openOrOffline(next, RecoveryMode.KEEP_ALL);
        begin(next, opened, () -> {});
        resting.opened(opened, () -> replace(resting, opened));
        onOpened.run();
    }

    private void publish(TopicIdPartition id, Partition opened) {
        open.put(id, opened);
        changes.incrementAndGet();
    }

    /// Unless it was removed meanwhile.
    private void replace(RestingPartition resting, Partition opened) {
        open.replace(resting.id(), resting, opened);
        changes.incrementAndGet();
    }

    /// Has some of those opened that have files and that nobody has used yet: what their topics do
    /// not keep any more is to go all the same.
    private void wakeSome() {
        resting().stream()
                .filter(RestingPartition::hasFiles)
                .limit(WOKEN_AT_ONCE)
                .forEach(RestingPartition::wake);
    }

    private List<RestingPartition> resting() {
        return open.values().stream()
                .filter(RestingPartition.class::isInstance)
                .map(RestingPartition.class::cast)
                .toList();
    }

    /// From here on no partition is opened for a call. Before the open ones are closed.
    ///
    /// @return done when none is being opened any more
    List<CompletableFuture<Void>> endResting() {
        return resting().stream().map(resting -> resting.end().<Void>thenApply(_ -> null)).toList();
    }

    /// Whether some could not be opened.
    boolean hasOffline() {
        return open.values().stream().anyMatch(OfflinePartition.class::isInstance);
    }

    private Start openPartition(ReplicaChange.Assigned next, RecoveryMode mode) {
        var opened = openOrOffline(next, mode);
        return () -> {
            begin(next, opened, () -> publish(next.id(), opened));
            onOpened.run();
        };
    }

    private Partition openOrOffline(ReplicaChange.Assigned next, RecoveryMode mode) {
        Partition partition;
        try {
            partition = quarantine.open(next, mode, lastHighWatermark(next.id()));
            wanting.remove(next.id());
            damaged.remove(next.id());
        } catch (RuntimeException e) {
            // Whatever is wrong with one partition, the others are opened.
            LOG.atError()
                    .addKeyValue("partition", next.id())
                    .setCause(e)
                    .log("A partition cannot be opened; it is offline");
            if (e instanceof LogException.ResourcesExhaustedException
                    || e instanceof LogException.DiskFullException) {
                wanting.put(next.id(), mode);
            } else {
                wanting.remove(next.id());
            }
            boolean isLost = DamagedCopy.isDamage(e);
            if (isLost) {
                damaged.put(next.id(), mode);
            }
            if (e instanceof LogException failure) {
                services.onLogFailure().accept(failure);
            }
            isOneOffline = true;
            partition =
                    new OfflinePartition(next.id(), next.assignment(), e.getMessage() + "", isLost);
        }
        return partition;
    }

    private void begin(ReplicaChange.Assigned next, Partition opened, Runnable publish) {
        if (opened instanceof LocalPartition local) {
            local.begin(next.assignment(), next.config(), next.logConfig(), publish);
            // Whoever failed before this one could be found did not tell it.
            directory.failure().ifPresent(e -> local.directoryFailed(e.getMessage() + ""));
        } else {
            publish.run();
        }
    }

    private RecoveryMode afterFailure(ReplicaChange.Assigned next) {
        return AfterFailure.mode(next.assignment(), services.identity().nodeId());
    }

    /// Opens what could not be opened for want of something that may be there by now. Waits for the
    /// disk.
    void reopen() {
        if (wanting.isEmpty() || !applying.tryLock()) {
            return;
        }
        try {
            for (var one : Map.copyOf(wanting).entrySet()) {
                var next = assigned.get(one.getKey());
                if (next != null) {
                    openPartition(next, one.getValue()).now();
                }
            }
        } finally {
            applying.unlock();
        }
    }

    /// Closes a partition and then, unless it was removed meanwhile, its log. It stays offline
    /// until [#reopenAsFollower]. Waits for the disk.
    <T> Optional<T> takeOffline(LocalPartition partition, String reason, Supplier<T> closeLog) {
        partition.close().copy().orTimeout(CLOSE_MS, TimeUnit.MILLISECONDS).join();
        var id = partition.id();
        applying.lock();
        try {
            var next = assigned.get(id);
            if (next == null || !partition.equals(open.get(id))) {
                return Optional.empty();
            }
            highWatermarks.put(id, partition.highWatermark());
            publish(id, new OfflinePartition(id, next.assignment(), reason));
            return Optional.of(closeLog.get());
        } finally {
            applying.unlock();
        }
    }

    /// Opens an offline partition as soon as this node is not its leader. A leader must not resume
    /// in the same epoch, because it has forgotten the ISR changes that it proposed.
    void reopenAsFollower(TopicIdPartition id) {
        applying.lock();
        try {
            var next = assigned.get(id);
            if (next != null && open.get(id) instanceof OfflinePartition) {
                resigning.add(id);
                reopening(next).ifPresent(opening -> opening.get().now());
            }
        } finally {
            applying.unlock();
        }
    }

    private Optional<Supplier<Start>> reopening(ReplicaChange.Assigned next) {
        var mode = damaged.get(next.id());
        int nodeId = services.identity().nodeId();
        return (next.assignment().leaderId() != nodeId && resigning.remove(next.id()))
                        || (mode != null && DamagedCopy.isHeldByOthers(next.assignment(), nodeId))
                ? Optional.of(
                        () -> openPartition(next, mode == null ? RecoveryMode.KEEP_ALL : mode))
                : Optional.empty();
    }

    /// Runs an action between two images, if the partition has had no leader since an epoch.
    ReplicaChange.Assigned whileLeaderless(TopicIdPartition id, int leaderEpoch, Runnable action) {
        applying.lock();
        try {
            var next = assigned.get(id);
            if (next == null
                    || next.assignment().leaderId() != Assignment.NO_LEADER
                    || next.assignment().leaderEpoch() != leaderEpoch) {
                throw new IllegalStateException("the partition changed during the salvage");
            }
            action.run();
            return next;
        } finally {
            applying.unlock();
        }
    }

    private void changePartition(ReplicaChange.Assigned last, ReplicaChange.Assigned next) {
        if (next.equals(last)) {
            return;
        }
        switch (open.get(next.id())) {
            case LocalPartition partition -> {
                partition.applyImage(next.assignment(), next.config(), next.logConfig());
                quarantine.follow(partition, next.assignment());
            }
            case RestingPartition resting -> resting.change(next);
            case OfflinePartition offline -> open.put(next.id(), offline.with(next.assignment()));
            case null, default -> throw new IllegalStateException("not open: " + next.id());
        }
    }

    /// Closes a partition and removes its files, without anybody waiting for it.
    private CompletableFuture<Void> remove(TopicIdPartition id) {
        var last = open.remove(id);
        changes.incrementAndGet();
        var closed =
                last instanceof RestingPartition resting
                        ? resting.end().thenCompose(LocalPartitions::close)
                        : close(last);
        return closed.orTimeout(CLOSE_MS, TimeUnit.MILLISECONDS)
                .handleAsync(
                        (_, hanging) -> {
                            if (hanging == null) {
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
            services.onLogFailure().accept(e);
        }
    }

    /// The directory failed: every partition stops acknowledging.
    void directoryFailed(String reason) {
        locals().forEach(partition -> partition.directoryFailed(reason));
    }

    /// Whether there is no partition that something could happen to.
    boolean isEmpty() {
        return open.isEmpty();
    }

    /// Lets time pass for the partitions that wait for it.
    void tick() {
        locals().forEach(LocalPartition::tick);
    }

    /// Removes and compacts what topics do not keep.
    void clean() {
        locals().forEach(LocalPartition::clean);
        wakeSome();
    }

    /// Seals and compacts segments that are older than their topic's `max.compaction.lag.ms`.
    void checkCompactionLag() {
        locals().forEach(LocalPartition::checkCompactionLag);
    }

    /// Removes strays and damaged logs that are due. Waits for the disk.
    void removeStrays() {
        strays.removeDue();
        if (isFollowing) {
            quarantine.removeDue(this, strays);
        }
    }

    long lastHighWatermark(TopicIdPartition id) {
        return highWatermarks.getOrDefault(id, 0L);
    }

    /// High watermarks of all partitions that are open, and those last known of the others.
    Map<TopicIdPartition, Long> highWatermarks() {
        var now = new HashMap<TopicIdPartition, Long>();
        locals().forEach(partition -> now.put(partition.id(), partition.highWatermark()));
        var others = new HashMap<>(highWatermarks);
        others.keySet().removeAll(now.keySet());
        var change = changes.get();
        if (change != lookedAtChange && !open.keySet().containsAll(others.keySet())) {
            lookedAtChange = change;
            var onDisk = Set.copyOf(directory.partitions());
            others.keySet().removeIf(id -> !open.containsKey(id) && !onDisk.contains(id));
            highWatermarks.keySet().removeIf(id -> !others.containsKey(id) && !now.containsKey(id));
        }
        now.putAll(others);
        return now;
    }

    List<LocalPartition> locals() {
        // Asked many times a second, by timers.
        var known = locals;
        var count = changes.get();
        if (known == null || known.change() != count) {
            known =
                    new Locals(
                            count,
                            open.values().stream()
                                    .filter(LocalPartition.class::isInstance)
                                    .map(LocalPartition.class::cast)
                                    .toList());
            locals = known;
        }
        return known.partitions();
    }
}
