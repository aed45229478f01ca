// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.diskspace.DiskSpace;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.replica.Partition;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/// Keeps a [LedPartition] for each tiered partition that this node leads, and checks it when its
/// metadata changes, a job ends, it is written to, or a deadline passes. An idle partition is not
/// visited otherwise.
///
/// The methods are thread-safe and do not block. The work runs on the scheduler's only thread,
/// which never waits for the store.
final class RemoteLogManager implements ImageListener {

    private static final Logger LOG = LoggerFactory.getLogger(RemoteLogManager.class);
    private static final long TICK_MS = 1_000;

    /// Combines events that are close to each other.
    private static final long WAKE_DELAY_MS = 5;

    private record Entry(
            TopicIdPartition id, LedPartition partition, TierSizes sizes, long nextCheckMs) {}

    private record Turn(Entry entry, long lastTurnMs) {}

    private final UploadDependencies node;
    private final Scheduler scheduler;
    private final CopyRateLimiter rate;
    private final CommitSender commits;
    private final TombstonePurger purger;
    private final HeartbeatPoller heartbeat;
    private final DiskFillEstimator disks;

    private final Set<TopicIdPartition> changed = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean needsScan = new AtomicBoolean(true);
    private final AtomicBoolean isWakeScheduled = new AtomicBoolean();

    private final Map<TopicIdPartition, Entry> entries = new ConcurrentHashMap<>();
    private final NavigableSet<Entry> byDeadline =
            new TreeSet<>(Comparator.comparingLong(Entry::nextCheckMs).thenComparing(Entry::id));
    private final Map<TopicIdPartition, PartitionReport> troubled = new HashMap<>();
    private TierSizes totalSizes = TierSizes.ZERO;
    private volatile TierSizes publishedSizes = TierSizes.ZERO;
    private volatile List<NodeProblem> problems = List.of();
    private boolean hasTieredTopics;
    private long nextTickMs = Long.MIN_VALUE;
    private @Nullable Future<?> timer;

    RemoteLogManager(UploadDependencies node, Scheduler scheduler) {
        this.node = node;
        this.scheduler = scheduler;
        rate = new CopyRateLimiter(node.clock());
        commits = new CommitSender(node.nodeId(), node.metadata().gateway());
        heartbeat = new HeartbeatPoller(node);
        purger = new TombstonePurger(node, heartbeat);
        var threads = new NamedThreadFactory("remote-disk-space");
        disks =
                new DiskFillEstimator(
                        () -> node.dataDirectories().stream().map(DiskSpace::of).toList(),
                        task -> threads.newThread(task).start());
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        needsScan.set(true);
        wake();
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        if (!delta.changedConfigs().isEmpty()
                || !delta.deletedTopics().isEmpty()
                || delta.records().stream().anyMatch(RemoteLogTombstoneRemoved.class::isInstance)
                || !delta.changedBrokers().isEmpty()) {
            onSnapshot(image);
        }
        for (var id : delta.changedPartitions()) {
            if (TopicTieringConfig.isEnabled(image.configs(), id.topicId())) {
                onChanged(id);
            }
        }
    }

    /// See [LedPartition#isStartOffsetKnown].
    boolean isStartOffsetKnown(TopicIdPartition id, int leaderEpoch) {
        return find(id, leaderEpoch).filter(LedPartition::isStartOffsetKnown).isPresent();
    }

    /// See [LedPartition#allowsLocalRetention].
    boolean allowsLocalRetention(TopicIdPartition id, int leaderEpoch) {
        return find(id, leaderEpoch).filter(LedPartition::allowsLocalRetention).isPresent();
    }

    /// See [LedPartition#onObjectUnreadable].
    void onObjectUnreadable(TopicIdPartition id, long offset) {
        var entry = entries.get(id);
        if (entry != null) {
            entry.partition().onObjectUnreadable(offset);
            onChanged(id);
        }
    }

    private Optional<LedPartition> find(TopicIdPartition id, int leaderEpoch) {
        return Optional.ofNullable(entries.get(id))
                .map(Entry::partition)
                .filter(partition -> partition.leaderEpoch() == leaderEpoch);
    }

    List<NodeProblem> problems() {
        return problems;
    }

    TierSizes sizes() {
        return publishedSizes;
    }

    /// Makes the jobs end. The scheduler must have been shut down.
    void close() {
        entries.values().forEach(entry -> entry.partition().close());
        purger.close();
    }

    private void onChanged(TopicIdPartition id) {
        changed.add(id);
        wake();
    }

    private void wake() {
        if (isWakeScheduled.compareAndSet(false, true)) {
            var _ =
                    scheduler.schedule(
                            WAKE_DELAY_MS,
                            () -> {
                                isWakeScheduled.set(false);
                                run();
                            });
        }
    }

    private void run() {
        long nowMs = node.clock().monotonicMs();
        long nextMs = nowMs + TICK_MS;
        try {
            nextMs = runOnce(nowMs);
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to check the remote logs because of an internal error", e);
            needsScan.set(true);
            problems =
                    List.of(
                            new NodeProblem(
                                    HealthCode.REMOTE_UPLOAD_STUCK,
                                    "uploads are stuck because of an internal error",
                                    "See the node's log."));
        }
        if (timer != null) {
            timer.cancel(false);
        }
        timer =
                nextMs == Long.MAX_VALUE
                        ? null
                        : scheduler.schedule(
                                Math.max(WAKE_DELAY_MS, nextMs - node.clock().monotonicMs()),
                                this::run);
    }

    /// Returns the time of the next run, or [Long#MAX_VALUE] if only an event can cause work.
    private long runOnce(long nowMs) {
        boolean isTick = nowMs >= nextTickMs;
        var due = new HashSet<TopicIdPartition>();
        if (isTick) {
            nextTickMs = (Math.floorDiv(nowMs, TICK_MS) + 1) * TICK_MS;
            if (needsScan.getAndSet(false)) {
                scan();
            }
            node.partitions().active().stream()
                    .map(Partition::id)
                    .filter(entries::containsKey)
                    .forEach(due::add);
        }
        for (var id : List.copyOf(changed)) {
            changed.remove(id);
            reconcile(id);
            due.add(id);
        }
        byDeadline.stream()
                .takeWhile(entry -> entry.nextCheckMs() <= nowMs)
                .forEach(entry -> due.add(entry.id()));
        // Under the rate limit, only the first jobs in the queue can upload.
        due.stream()
                .map(entries::get)
                .filter(Objects::nonNull)
                .map(entry -> new Turn(entry, entry.partition().lastTurnMs()))
                .sorted(Comparator.comparingLong(Turn::lastTurnMs))
                .forEach(turn -> check(turn.entry()));
        publishedSizes = totalSizes;
        if (isTick) {
            problems =
                    RemoteLogProblems.of(
                            troubled.values(),
                            totalSizes.backlogBytes(),
                            diskTrend(nowMs),
                            purger.check());
        }
        boolean hasTombstones = !node.metadata().image().topics().tombstones().isEmpty();
        long heartbeatMs =
                hasTieredTopics || hasTombstones ? heartbeat.check(nowMs) : Long.MAX_VALUE;
        if (entries.isEmpty()) {
            return isTick && !hasTombstones ? heartbeatMs : nextTickMs;
        }
        return Math.min(
                Math.min(nextTickMs, commits.send(nowMs)), byDeadline.getFirst().nextCheckMs());
    }

    private String diskTrend(long nowMs) {
        if (troubled.values().stream()
                .anyMatch(
                        report ->
                                report.stuck().isPresent() || report.isLocalRetentionSuspended())) {
            return disks.update(nowMs);
        }
        disks.reset();
        return "";
    }

    /// Marks all tiered partitions as changed, because their settings may have.
    private void scan() {
        var configs = node.configs();
        rate.setRate(configs.forBroker(TieringConfigKeys.COPY_BYTES_PER_SECOND).number());
        changed.addAll(entries.keySet());
        hasTieredTopics = false;
        for (var topic : configs.image().topics().all()) {
            if (TopicTieringConfig.isEnabled(configs.configs(), topic.topicId())) {
                hasTieredTopics = true;
                IntStream.range(0, topic.partitions().size())
                        .forEach(
                                index -> changed.add(new TopicIdPartition(topic.topicId(), index)));
            }
        }
    }

    /// Starts or ends the work for a partition, according to the current metadata.
    private void reconcile(TopicIdPartition id) {
        var image = node.metadata().image();
        var state =
                image.topics()
                        .partition(id)
                        .filter(
                                each ->
                                        each.isLedBy(node.nodeId())
                                                && TopicTieringConfig.isEnabled(
                                                        image.configs(), id.topicId()))
                        .orElse(null);
        var entry = entries.get(id);
        if (entry != null
                && (state == null || state.leaderEpoch() != entry.partition().leaderEpoch())) {
            entry.partition().close();
            commits.offer(id, Optional.empty());
            entries.remove(id);
            unindex(entry);
        }
        if (state != null && !entries.containsKey(id)) {
            var owner = image.topics().topic(id.topicId()).orElseThrow().payer();
            put(
                    new Entry(
                            id,
                            new LedPartition(
                                    id,
                                    state.leaderEpoch(),
                                    owner,
                                    node,
                                    rate,
                                    heartbeat,
                                    () -> onChanged(id)),
                            TierSizes.ZERO,
                            Long.MIN_VALUE));
        }
    }

    private void check(Entry entry) {
        var result = entry.partition().check();
        unindex(entry);
        put(new Entry(entry.id(), entry.partition(), result.sizes(), result.nextCheckMs()));
        if (result.report().hasProblem()) {
            troubled.put(entry.id(), result.report());
        }
        commits.offer(entry.id(), result.commit());
    }

    private void put(Entry entry) {
        entries.put(entry.id(), entry);
        byDeadline.add(entry);
        totalSizes = totalSizes.plus(entry.sizes());
    }

    private void unindex(Entry entry) {
        byDeadline.remove(entry);
        troubled.remove(entry.id());
        totalSizes = totalSizes.minus(entry.sizes());
    }
}
