// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.core.GroupTopicPartition;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Reads a group's share of its topics: every record at least once, in order per partition, each
/// partition by one member at a time. One thread at a time, but for [#wakeup].
///
/// Partitions come and go inside of polls. The place in the group does not depend on them: a
/// program that is busy with a batch keeps its partitions, and only when others wait for one must
/// it poll within `rebalanceTimeout`.
public final class Consumer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Consumer.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    /// For a node to have heard that the consumer leaves.
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(1);

    /// How long a run sleeps if nobody has anything for it.
    private static final long IDLE_NS = TimeUnit.HOURS.toNanos(1);

    private static final long METRICS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final ConsumerConfig config;
    private final ConsumerRebalanceListener listener;
    private final Reader reader;
    private final MembershipManager membership;

    /// What the group lets this consumer read.
    private final Map<TopicPartition, GroupTopicPartition> assigned = new LinkedHashMap<>();

    /// Those of `assigned` that wait for a seek: the reader does not know them.
    private final Set<TopicPartition> withoutPosition = new HashSet<>();

    private final AtomicBoolean isWakeupRequested = new AtomicBoolean();
    private final ConsumerStats stats = new ConsumerStats();
    private ProcessingProgress progress;

    /// What the last poll returned; `null` since the program has said itself how far it is.
    private @Nullable PolledRecords lastPolled;

    private long commitAtNs;
    private long metricsUpdateAtNs = System.nanoTime();
    private boolean isClosed;

    Consumer(
            ConsumerConfig config,
            ConsumerRebalanceListener listener,
            ConnectionConfig connection,
            NodeConnections nodes) {
        this.config = config;
        this.listener = listener;
        this.reader =
                new Reader(
                        config.reader(),
                        new FetchErrorPolicy(true, config.autoOffsetReset()),
                        connection,
                        nodes);
        this.progress = reader::position;
        this.membership =
                new MembershipManager(config, connection.requestTimeout(), nodes, reader::wakeup);
        scheduleCommit(System.nanoTime());
    }

    /// The records of the next batch. Whatever earlier polls returned counts as processed: with
    /// automatic commits it is committed when the interval has passed.
    ///
    /// @param timeout how long to wait for one; a second more while the cluster cannot be reached
    /// @return in offset order, one partition; empty if none came in time
    /// @throws ClientException `NoOffsetForPartition`; `CorruptBatch` at a batch that is damaged:
    ///   what was before it is returned first, nothing after it is committed, and the next poll
    ///   tries it again; `Refused` if the group does not take this consumer, or a partition cannot
    ///   be read: the next poll tries again
    public List<ConsumerRecord> poll(Duration timeout) {
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        lastPolled = null;
        while (true) {
            var next = nextBatch(deadlineNs);
            if (next.isEmpty()) {
                return List.of();
            }
            var records = reader.takeRecords(next.get());
            if (!records.isEmpty()) {
                stats.recordBatch(next.get());
                lastPolled = new PolledRecords(records);
                return lastPolled;
            }
        }
    }

    /// The next batch as it is stored, CRC checked, not decoded: for programs that read much.
    ///
    /// @param timeout how long to wait for one; a second more while the cluster cannot be reached
    /// @return empty if none came in time
    /// @throws ClientException as [#poll]
    public Optional<FetchedBatch> pollBatch(Duration timeout) {
        return nextBatch(System.nanoTime() + timeout.toNanos()).map(this::takeBatch);
    }

    private FetchedBatch takeBatch(FetchedBatch batch) {
        stats.recordBatch(batch);
        return reader.takeBatch(batch);
    }

    /// Has a handler process the records, many partitions at a time, until another thread calls
    /// [#wakeup] or interrupts this one.
    ///
    /// The handler runs on virtual threads. It gets a batch after the other of each partition, in
    /// order; what it returned from is committed every `autoCommitInterval`, when a partition goes
    /// to another member, and at the end. Each partition has at most a few batches waiting.
    ///
    /// @param concurrency most calls of the handler at a time
    /// @throws RuntimeException what the handler threw: nothing more is handled then, and the next
    ///   poll or run begins with the records that it failed at
    /// @throws ClientException as [#poll] and [#commitSync]
    /// @throws IllegalStateException if the program is to commit by itself
    public void run(RecordHandler handler, int concurrency) {
        requireOpen();
        if (config.autoCommitInterval() == null) {
            throw new IllegalStateException(
                    "a run commits by itself, so autoCommitInterval is needed");
        }
        var lanes =
                new PartitionDispatcher(reader, handler, concurrency, config.rebalanceTimeout());
        progress = lanes;
        try (lanes) {
            while (lanes.resumeDrainedLanes()
                    && !isWakeupRequested.getAndSet(false)
                    && !Thread.currentThread().isInterrupted()) {
                tryNextBatch(System.nanoTime() + IDLE_NS)
                        .map(this::takeBatch)
                        .ifPresent(lanes::add);
            }
        } finally {
            progress = reader::position;
            maybeAutoCommit();
        }
        lanes.rethrowFailure();
    }

    /// Ends a run, or a poll that waits for records, or the next one that would. Any thread.
    public void wakeup() {
        isWakeupRequested.set(true);
        reader.wakeup();
    }

    /// Commits what polls have returned so far.
    ///
    /// @throws ClientException as [#commitAsync()] fails
    public void commitSync() {
        await(commitAsync());
    }

    /// Commits given offsets.
    ///
    /// @param offsets of the next record to read
    /// @throws ClientException as [#commitAsync()] fails
    public void commitSync(Map<TopicPartition, Long> offsets) {
        await(commitAsync(offsets));
    }

    /// Commits what polls have returned so far, and does not wait.
    ///
    /// Commits are tried again until the client's request timeout has passed, over broken
    /// connections too, and never overtake each other. What depends on the answer runs on the
    /// consumer's thread: it must not block.
    ///
    /// @return fails with a [ClientException]: `Refused` with `FENCED_MEMBER_EPOCH` or
    ///   `UNKNOWN_MEMBER` if a partition is another member's by now, `Unreachable` if nobody
    ///   answered in time
    public CompletableFuture<Void> commitAsync() {
        requireOpen();
        lastPolled = null;
        return membership.commit(positions(assigned.keySet()));
    }

    /// Commits given offsets, and does not wait.
    ///
    /// @param offsets of the next record to read
    /// @return fails as [#commitAsync()]; if one partition is not assigned, nothing is committed
    public CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> offsets) {
        requireOpen();
        lastPolled = null;
        var unassigned =
                offsets.keySet().stream().filter(each -> !assigned.containsKey(each)).toList();
        if (!unassigned.isEmpty()) {
            return CompletableFuture.failedFuture(GroupMemberMessages.fenced(unassigned));
        }
        var groupOffsets = new LinkedHashMap<GroupTopicPartition, Long>();
        offsets.forEach((partition, offset) -> groupOffsets.put(groupPartition(partition), offset));
        return membership.commit(groupOffsets);
    }

    /// The partitions that this consumer reads now, the paused ones too.
    public Set<TopicPartition> assignment() {
        return Set.copyOf(assigned.keySet());
    }

    /// Goes on elsewhere in a partition; what the group has committed stays until the next commit.
    public void seek(TopicPartition partition, StartPosition position) {
        var topicId = GroupMemberMessages.topicId(groupPartition(partition));
        lastPolled = null;
        withoutPosition.remove(partition);
        reader.assign(partition, position, topicId);
    }

    /// Reads nothing of these until [#resume]. They stay this consumer's.
    public void pause(Collection<TopicPartition> partitions) {
        partitions.forEach(reader::pause);
    }

    /// Reads on where these were paused.
    public void resume(Collection<TopicPartition> partitions) {
        partitions.forEach(reader::resume);
    }

    /// Offset of the next record that a poll returns; empty until a node has said what the start
    /// stands for.
    public OptionalLong position(TopicPartition partition) {
        return withoutPosition.contains(partition)
                ? OptionalLong.empty()
                : reader.position(partition);
    }

    /// Records between position and high watermark; empty until both are known.
    public OptionalLong lag(TopicPartition partition) {
        return withoutPosition.contains(partition) ? OptionalLong.empty() : reader.lag(partition);
    }

    /// Damaged batches that were left out because [ConsumerConfig.Builder#skipCorrupt] says so. Any
    /// thread.
    public long skippedBatches() {
        return reader.skippedBatches();
    }

    ConsumerStats stats() {
        return stats;
    }

    /// Waits for up to 30 s for what is still to be committed.
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /// Stops reading, commits if that is automatic, and leaves the group, so that others have the
    /// partitions at once. Those of a static member wait for it instead.
    ///
    /// A loop over the last poll's records that was left early, by an exception or `break`, counts
    /// as processed up to the record before: the group reads on at the one that it was left at.
    ///
    /// @param timeout how long to wait for commits
    /// @return `false` if one was not answered in time, or refused
    public boolean close(Duration timeout) {
        if (isClosed) {
            return true;
        }
        notifyListener("onRevoked", assigned.keySet(), listener::onPartitionsRevoked);
        boolean isAutoCommit = config.autoCommitInterval() != null;
        var last = membership.commit(isAutoCommit ? finalPositions() : Map.of());
        isClosed = true;
        reader.close();
        boolean isCommitted =
                last.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                        .handle((ignored, failure) -> failure == null)
                        .join();
        membership.close(config.groupInstanceId().isEmpty(), LEAVE_TIMEOUT);
        return isCommitted;
    }

    private Optional<FetchedBatch> nextBatch(long deadlineNs) {
        requireOpen();
        while (true) {
            var batch = tryNextBatch(deadlineNs);
            if (batch.isPresent()
                    || isWakeupRequested.getAndSet(false)
                    || System.nanoTime() - deadlineNs >= 0
                    || Thread.currentThread().isInterrupted()) {
                return batch;
            }
        }
    }

    /// @return empty also if something else than a batch is to be looked at
    private Optional<FetchedBatch> tryNextBatch(long deadlineNs) {
        if (membership.isChanged()) {
            applyAssignmentChange();
        }
        if (!withoutPosition.isEmpty()) {
            throw new ClientException.NoOffsetForPartition(withoutPosition);
        }
        long nowNs = System.nanoTime();
        if (nowNs - commitAtNs >= 0) {
            maybeAutoCommit();
            scheduleCommit(nowNs);
        }
        if (nowNs - metricsUpdateAtNs >= 0) {
            updateMetrics();
            metricsUpdateAtNs = nowNs + METRICS_INTERVAL_NS;
        }
        long nextTaskAtNs = commitAtNs - metricsUpdateAtNs < 0 ? commitAtNs : metricsUpdateAtNs;
        return reader.nextBatch(nextTaskAtNs - deadlineNs < 0 ? nextTaskAtNs : deadlineNs);
    }

    private void updateMetrics() {
        long lag = 0;
        for (var partition : assigned.keySet()) {
            lag += reader.lag(partition).orElse(0);
        }
        stats.lagRecords = lag;
        stats.assignedPartitions = assigned.size();
    }

    /// Does what the group says.
    private void applyAssignmentChange() {
        var change = membership.pollChange();
        if (!change.lost().isEmpty()) {
            var topicPartitions = topicPartitions(change.lost());
            stats.lostPartitions.add(topicPartitions.size());
            topicPartitions.forEach(this::stopPartition);
            notifyListener("onLost", topicPartitions, listener::onPartitionsLost);
        }
        if (!change.revoked().isEmpty()) {
            var topicPartitions = topicPartitions(change.revoked());
            progress.drain(topicPartitions);
            notifyListener("onRevoked", topicPartitions, listener::onPartitionsRevoked);
            if (config.autoCommitInterval() != null) {
                logFailure(membership.commit(positions(topicPartitions)));
            }
            topicPartitions.forEach(this::stopPartition);
            membership.onPartitionsReleased();
        }
        if (!change.added().isEmpty()) {
            change.added()
                    .forEach(
                            (partition, committed) ->
                                    startPartition(
                                            partition,
                                            committed,
                                            change.createdAfterSubscription().contains(partition)));
            notifyListener(
                    "onAssigned",
                    topicPartitions(change.added().keySet()),
                    listener::onPartitionsAssigned);
        }
        var rejection = membership.rejection();
        if (rejection != null) {
            throw rejection;
        }
    }

    /// @param isCreatedAfterSubscription than the group: nothing in it was ever there to be left
    ///   out
    private void startPartition(
            GroupTopicPartition partition,
            OptionalLong committed,
            boolean isCreatedAfterSubscription) {
        var topicPartition = topicPartition(partition);
        assigned.put(topicPartition, partition);
        var defaultStart =
                isCreatedAfterSubscription ? StartPosition.EARLIEST : config.autoOffsetReset();
        var start = committed.isPresent() ? StartPosition.at(committed.getAsLong()) : defaultStart;
        if (start == null) {
            withoutPosition.add(topicPartition);
        } else {
            reader.assign(topicPartition, start, GroupMemberMessages.topicId(partition));
        }
    }

    private void stopPartition(TopicPartition partition) {
        assigned.remove(partition);
        withoutPosition.remove(partition);
        progress.remove(partition);
        reader.unassign(partition);
    }

    private void scheduleCommit(long nowNs) {
        var interval = config.autoCommitInterval();
        commitAtNs = nowNs + (interval == null ? Long.MAX_VALUE / 2 : interval.toNanos());
    }

    private void maybeAutoCommit() {
        if (config.autoCommitInterval() != null) {
            logFailure(membership.commit(positions(assigned.keySet())));
        }
    }

    private void logFailure(CompletableFuture<Void> commit) {
        var unused =
                commit.exceptionally(
                        failure -> {
                            LOG.warn(
                                    "group {}: what was read is not committed, and may be read"
                                            + " again: {}",
                                    config.groupId(),
                                    failure.getMessage());
                            return null;
                        });
    }

    /// How far the program is.
    private Map<GroupTopicPartition, Long> positions(Collection<TopicPartition> partitions) {
        var positions = new LinkedHashMap<GroupTopicPartition, Long>();
        for (var partition : partitions) {
            if (!withoutPosition.contains(partition)) {
                progress.processedOffset(partition)
                        .ifPresent(offset -> positions.put(groupPartition(partition), offset));
            }
        }
        return positions;
    }

    /// How far the program got before it closed.
    private Map<GroupTopicPartition, Long> finalPositions() {
        var positions = positions(assigned.keySet());
        var records = lastPolled;
        if (records != null && assigned.containsKey(records.partition())) {
            records.interruptedOffset()
                    .ifPresent(
                            offset -> positions.put(groupPartition(records.partition()), offset));
        }
        return positions;
    }

    private GroupTopicPartition groupPartition(TopicPartition partition) {
        var known = assigned.get(partition);
        if (known == null) {
            throw new IllegalArgumentException(partition + " is not assigned");
        }
        return known;
    }

    private void requireOpen() {
        if (isClosed) {
            throw new ClientException.Closed("the consumer is closed");
        }
    }

    private void notifyListener(
            String callbackName,
            Set<TopicPartition> partitions,
            java.util.function.Consumer<Set<TopicPartition>> call) {
        if (partitions.isEmpty()) {
            return;
        }
        try {
            call.accept(Set.copyOf(partitions));
        } catch (RuntimeException e) {
            LOG.warn(
                    "group {}: {} of a rebalance listener threw",
                    config.groupId(),
                    callbackName,
                    e);
        }
    }

    private static Set<TopicPartition> topicPartitions(Collection<GroupTopicPartition> partitions) {
        var topicPartitions = new HashSet<TopicPartition>();
        partitions.forEach(partition -> topicPartitions.add(topicPartition(partition)));
        return topicPartitions;
    }

    private static TopicPartition topicPartition(GroupTopicPartition partition) {
        return new TopicPartition(partition.topic(), partition.partition());
    }

    private static void await(CompletableFuture<Void> commit) {
        try {
            var unused = commit.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof ClientException known
                    ? known
                    : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ClientException.Unreachable("interrupted", e);
        }
    }
}
