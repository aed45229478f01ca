// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import dev.weir.api.v1.TransactionOffsets;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.FetchedBatch;
import dev.weir.client.ProducerConfig;
import dev.weir.client.RecordHandler;
import dev.weir.client.RecordTransformer;
import dev.weir.client.RemovedRecords;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.TransactionConfig;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.GroupTopicPartition;
import dev.weir.client.internal.core.OffsetAndEpoch;
import dev.weir.client.internal.reader.DefaultReader;
import dev.weir.client.internal.reader.FetchErrorPolicy;
import dev.weir.client.internal.stats.ConsumerStats;
import dev.weir.client.internal.transaction.DefaultTransactions;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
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
import java.util.function.Function;
import java.util.function.Supplier;

/// Implements [Consumer]. It applies the assignments from a [MembershipManager] to a
/// [DefaultReader], and commits the offsets that the application has processed. Its state is
/// confined to the polling thread.
public final class DefaultConsumer implements Consumer, ConsumerStats.Source {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultConsumer.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    /// How long to wait for the request to leave the group to reach a node.
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(1);

    /// How long [#run] waits when there are no records or events.
    private static final long IDLE_NS = TimeUnit.HOURS.toNanos(1);

    private static final long METRICS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final ConsumerConfig config;
    private final ConsumerRebalanceListener listener;
    private final DefaultReader reader;
    private final MembershipManager membership;
    private final Function<TransactionConfig, DefaultTransactions> newTransactions;

    /// The partitions that the group has assigned to this consumer.
    private final Map<TopicPartition, GroupTopicPartition> assigned = new LinkedHashMap<>();

    /// The assigned partitions that need a seek before they can be read. They are not assigned to
    /// the reader yet.
    private final Set<TopicPartition> withoutPosition = new HashSet<>();

    /// The partitions in [#withoutPosition] that are paused. The seek pauses them in the reader.
    private final Set<TopicPartition> pausedWithoutPosition = new HashSet<>();

    /// The latest offset that was passed to a transaction, for each assigned or last revoked
    /// partition.
    private final Map<GroupTopicPartition, Long> transactionalOffsets = new HashMap<>();

    private final AtomicBoolean isWakeupRequested = new AtomicBoolean();
    private final ConsumerStats stats = new ConsumerStats();
    private ProcessingProgress progress;

    /// The records of the last poll, or `null` once the application has committed or called `seek`
    /// since.
    private @Nullable PolledRecords lastPolled;

    /// Whether automatic commits are configured and [#transform] has not disabled them.
    private boolean isAutoCommit;

    private long commitAtNs;
    private long metricsUpdateAtNs = System.nanoTime();
    private boolean isClosed;

    public DefaultConsumer(
            ConsumerConfig config,
            ConsumerRebalanceListener listener,
            ConnectionConfig connection,
            NodeConnections nodes,
            Function<TransactionConfig, DefaultTransactions> newTransactions) {
        this.config = config;
        this.newTransactions = newTransactions;
        this.isAutoCommit = config.autoCommitInterval() != null;
        this.listener = listener;
        this.reader =
                new DefaultReader(config.reader(), FetchErrorPolicy.of(config), connection, nodes);
        this.progress = reader::position;
        this.membership =
                new MembershipManager(config, connection.requestTimeout(), nodes, reader::wakeup);
        scheduleCommit(System.nanoTime());
    }

    @Override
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
                stats.recordBatch(next.get().batch());
                lastPolled = new PolledRecords(records);
                return lastPolled;
            }
        }
    }

    @Override
    public Optional<FetchedBatch> pollBatch(Duration timeout) {
        return nextBatch(System.nanoTime() + timeout.toNanos()).map(this::takeBatch);
    }

    /// Advances the position past a batch that the reader has returned.
    FetchedBatch takeBatch(FetchedBatch batch) {
        stats.recordBatch(batch.batch());
        return reader.takeBatch(batch);
    }

    @Override
    public void run(RecordHandler handler, int concurrency) {
        requireOpen();
        if (!isAutoCommit) {
            throw new IllegalStateException(
                    "run() requires automatic commits; set autoCommitInterval");
        }
        var lanes =
                new RecordHandlerDispatcher(
                        reader, handler, concurrency, config.rebalanceTimeout());
        progress = lanes;
        try (lanes) {
            while (lanes.resumeDrainedLanes()
                    && !isWakeupRequested.getAndSet(false)
                    && !Thread.currentThread().isInterrupted()) {
                dispatchNextBatch(lanes);
            }
        } finally {
            progress = reader::position;
            maybeAutoCommit();
        }
        lanes.rethrowFailure();
    }

    private void dispatchNextBatch(RecordHandlerDispatcher lanes) {
        try {
            tryNextBatch(System.nanoTime() + IDLE_NS).map(this::takeBatch).ifPresent(lanes::add);
        } catch (ClientException.Rejected e) {
            if (RemovedRecords.of(e).isPresent()) {
                // The queued batches precede the lost range, so they cannot be fetched again.
                lanes.finishQueued();
                lanes.rethrowFailure();
            }
            throw e;
        }
    }

    @Override
    public void transform(RecordTransformer transformer, int concurrency) {
        transform(transformer, concurrency, ProducerConfig.DEFAULT);
    }

    @Override
    public void transform(RecordTransformer transformer, int concurrency, ProducerConfig producer) {
        requireOpen();
        Supplier<TransactionConfig> withNewId =
                () -> TransactionConfig.forGroup(config.groupId()).withProducer(producer);
        var unused = withNewId.get(); // Validates the settings before anything changes.
        var pipeline =
                new TransformPipeline(
                        this,
                        new TransformQueue(reader.decoder(), transformer, concurrency),
                        () -> newTransactions.apply(withNewId.get()));
        try (pipeline) {
            endPlainCommits();
            progress = pipeline;
            while (!isWakeupRequested.getAndSet(false) && !Thread.currentThread().isInterrupted()) {
                pipeline.runOnce(reader, runDueTasks(System.nanoTime() + IDLE_NS));
            }
        } finally {
            progress = reader::position;
        }
    }

    /// Commits earlier polls and disables automatic commits. Afterwards, no commit is in flight
    /// that could overwrite a transaction's offsets.
    private void endPlainCommits() {
        maybeAutoCommit();
        isAutoCommit = false;
        try {
            await(membership.commit(Map.of()));
        } catch (ClientException e) {
            // A commit that timed out may still arrive. The group rejects it from a former member.
            rejoin(e);
        }
    }

    @Override
    public TransactionOffsets transactionOffsets(Map<TopicPartition, Long> offsets) {
        requireOpen();
        if (isAutoCommit) {
            throw new IllegalStateException(
                    "automatic commits would bypass the transaction; configure the consumer with"
                            + " manualCommit()");
        }
        var unassigned = unassigned(offsets);
        if (!unassigned.isEmpty()) {
            throw GroupMemberMessages.fenced(unassigned);
        }
        var groupOffsets = groupOffsets(offsets);
        var member = membership.prepareTransactionalCommit(groupOffsets.keySet());
        if (member == null) {
            throw GroupMemberMessages.fenced(List.copyOf(offsets.keySet()));
        }
        groupOffsets.forEach(
                (partition, sent) -> transactionalOffsets.put(partition, sent.offset()));
        return GroupMemberMessages.transactionOffsets(config, member, groupOffsets);
    }

    /// Gives up all partitions, to resume at the group's committed offsets as a new member.
    void rejoin(ClientException cause) {
        membership.rejoin(cause);
    }

    @Override
    public void wakeup() {
        isWakeupRequested.set(true);
        reader.wakeup();
    }

    @Override
    public void commitSync() {
        await(commitAsync());
    }

    @Override
    public void commitSync(Map<TopicPartition, Long> offsets) {
        await(commitAsync(offsets));
    }

    @Override
    public CompletableFuture<Void> commitAsync() {
        requireOpen();
        lastPolled = null;
        return membership.commit(positions(assigned.keySet()));
    }

    @Override
    public CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> offsets) {
        requireOpen();
        lastPolled = null;
        var unassigned = unassigned(offsets);
        if (!unassigned.isEmpty()) {
            return CompletableFuture.failedFuture(GroupMemberMessages.fenced(unassigned));
        }
        return membership.commit(groupOffsets(offsets));
    }

    private List<TopicPartition> unassigned(Map<TopicPartition, Long> offsets) {
        return offsets.keySet().stream().filter(each -> !assigned.containsKey(each)).toList();
    }

    private Map<GroupTopicPartition, OffsetAndEpoch> groupOffsets(
            Map<TopicPartition, Long> offsets) {
        var groupOffsets = new LinkedHashMap<GroupTopicPartition, OffsetAndEpoch>();
        offsets.forEach(
                (partition, offset) ->
                        groupOffsets.put(groupPartition(partition), supplied(partition, offset)));
        return groupOffsets;
    }

    /// Adds the leader epoch to an offset that the application supplies. Unless it is the current
    /// progress, it may belong to a record that was returned before the log diverged.
    private OffsetAndEpoch supplied(TopicPartition partition, long offset) {
        if (withoutPosition.contains(partition)) {
            return OffsetAndEpoch.of(offset);
        }
        return progress.processedOffset(partition).equals(OptionalLong.of(offset))
                ? reached(partition, offset)
                : new OffsetAndEpoch(offset, reader.cursor(partition).earliestEpochAt(offset));
    }

    /// Adds the leader epoch to an offset that the reader has reached in the current log.
    private OffsetAndEpoch reached(TopicPartition partition, long offset) {
        return new OffsetAndEpoch(offset, reader.cursor(partition).epochAt(offset));
    }

    @Override
    public Set<TopicPartition> assignment() {
        return Set.copyOf(assigned.keySet());
    }

    @Override
    public void seek(TopicPartition partition, StartPosition position) {
        var topicId = GroupMemberMessages.topicId(groupPartition(partition));
        lastPolled = null;
        withoutPosition.remove(partition);
        reader.seek(partition, position, topicId);
        if (pausedWithoutPosition.remove(partition)) {
            reader.pause(partition);
        }
    }

    @Override
    public void pause(Collection<TopicPartition> partitions) {
        for (var partition : partitions) {
            if (withoutPosition.contains(partition)) {
                pausedWithoutPosition.add(partition);
            } else {
                reader.pause(partition);
            }
        }
    }

    @Override
    public void resume(Collection<TopicPartition> partitions) {
        for (var partition : partitions) {
            if (withoutPosition.contains(partition)) {
                pausedWithoutPosition.remove(partition);
            } else {
                reader.resume(partition);
            }
        }
    }

    @Override
    public OptionalLong position(TopicPartition partition) {
        return withoutPosition.contains(partition)
                ? OptionalLong.empty()
                : reader.position(partition);
    }

    @Override
    public OptionalLong lag(TopicPartition partition) {
        return withoutPosition.contains(partition) ? OptionalLong.empty() : reader.lag(partition);
    }

    @Override
    public long skippedBatches() {
        return reader.skippedBatches();
    }

    @Override
    public ConsumerStats stats() {
        return stats;
    }

    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    @Override
    public boolean close(Duration timeout) {
        return shutDown(timeout, config.groupInstanceId().isEmpty());
    }

    @Override
    public boolean closeAndLeave(Duration timeout) {
        return shutDown(timeout, true);
    }

    private boolean shutDown(Duration timeout, boolean leavesGroup) {
        if (isClosed) {
            return true;
        }
        notifyListener("onPartitionsRevoked", assigned.keySet(), listener::onPartitionsRevoked);
        var last = membership.commit(isAutoCommit ? finalPositions() : Map.of());
        isClosed = true;
        reader.close();
        boolean isCommitted =
                last.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                        .handle((ignored, failure) -> failure == null)
                        .join();
        membership.close(leavesGroup, LEAVE_TIMEOUT);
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

    /// Returns the next batch, or empty at the deadline or when other work, such as a commit or an
    /// assignment change, is due.
    private Optional<FetchedBatch> tryNextBatch(long deadlineNs) {
        return reader.nextBatch(runDueTasks(deadlineNs));
    }

    /// Applies assignment changes, commits and updates the metrics.
    ///
    /// @return the time at which the next task is due, or `deadlineNs` if that is earlier
    private long runDueTasks(long deadlineNs) {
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
        return nextTaskAtNs - deadlineNs < 0 ? nextTaskAtNs : deadlineNs;
    }

    private void updateMetrics() {
        long lag = 0;
        for (var partition : assigned.keySet()) {
            lag += reader.lag(partition).orElse(0);
        }
        stats.lagRecords = lag;
        stats.assignedPartitions = assigned.size();
    }

    /// Applies the group's pending assignment changes and calls the rebalance listener.
    private void applyAssignmentChange() {
        var change = membership.pollChange();
        if (!change.lost().isEmpty()) {
            var topicPartitions = topicPartitions(change.lost());
            stats.lostPartitions.add(topicPartitions.size());
            transactionalOffsets.clear();
            topicPartitions.forEach(this::stopPartition);
            notifyListener("onPartitionsLost", topicPartitions, listener::onPartitionsLost);
        }
        if (!change.revoked().isEmpty()) {
            var topicPartitions = topicPartitions(change.revoked());
            progress.drain(topicPartitions);
            notifyListener("onPartitionsRevoked", topicPartitions, listener::onPartitionsRevoked);
            if (isAutoCommit) {
                logFailure(membership.commit(positions(topicPartitions)));
            }
            transactionalOffsets.keySet().retainAll(Set.copyOf(assigned.values()));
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
                    "onPartitionsAssigned",
                    topicPartitions(change.added().keySet()),
                    listener::onPartitionsAssigned);
        }
        var rejection = membership.rejection();
        if (rejection != null) {
            throw rejection;
        }
        if (change.added().entrySet().stream().anyMatch(this::precedesTransaction)) {
            // The assignment of a new member waits for the outcomes of the group's transactions.
            rejoin(GroupMemberMessages.fenced(List.copyOf(assigned.keySet())));
            applyAssignmentChange();
        }
    }

    /// Returns whether a partition has returned with an offset below that of this member's last
    /// transaction. The assignment may be older than the commit, so its offset is not safe to
    /// resume at.
    private boolean precedesTransaction(
            Map.Entry<GroupTopicPartition, Optional<OffsetAndEpoch>> added) {
        var sent = transactionalOffsets.get(added.getKey());
        return sent != null && added.getValue().map(OffsetAndEpoch::offset).orElse(-1L) < sent;
    }

    /// Starts reading a newly assigned partition.
    ///
    /// @param isCreatedAfterSubscription whether the partition was created after the group
    ///   subscribed. Without a committed offset, it is then read from the beginning, because none
    ///   of its records predates the group.
    private void startPartition(
            GroupTopicPartition partition,
            Optional<OffsetAndEpoch> committed,
            boolean isCreatedAfterSubscription) {
        var topicPartition = topicPartition(partition);
        assigned.put(topicPartition, partition);
        var defaultStart =
                isCreatedAfterSubscription ? StartPosition.EARLIEST : config.startPosition();
        var topicId = GroupMemberMessages.topicId(partition);
        if (committed.isPresent()) {
            reader.assign(topicPartition, committed.get(), topicId);
        } else if (defaultStart == null) {
            withoutPosition.add(topicPartition);
        } else {
            reader.assign(topicPartition, defaultStart, topicId);
        }
    }

    private void stopPartition(TopicPartition partition) {
        assigned.remove(partition);
        withoutPosition.remove(partition);
        pausedWithoutPosition.remove(partition);
        progress.remove(partition);
        reader.unassign(partition);
    }

    private void scheduleCommit(long nowNs) {
        var interval = config.autoCommitInterval();
        commitAtNs = nowNs + (interval == null ? Long.MAX_VALUE / 2 : interval.toNanos());
    }

    private void maybeAutoCommit() {
        if (isAutoCommit) {
            logFailure(membership.commit(positions(assigned.keySet())));
        }
    }

    private void logFailure(CompletableFuture<Void> commit) {
        var unused =
                commit.exceptionally(
                        failure -> {
                            LOG.warn(
                                    "Automatic offset commit failed for group {}; some records may"
                                            + " be delivered again: {}",
                                    config.groupId(),
                                    failure.getMessage());
                            return null;
                        });
    }

    /// Returns the offsets up to which the application has processed these partitions.
    private Map<GroupTopicPartition, OffsetAndEpoch> positions(
            Collection<TopicPartition> partitions) {
        var positions = new LinkedHashMap<GroupTopicPartition, OffsetAndEpoch>();
        for (var partition : partitions) {
            if (!withoutPosition.contains(partition)) {
                progress.processedOffset(partition)
                        .ifPresent(
                                offset ->
                                        positions.put(
                                                groupPartition(partition),
                                                reached(partition, offset)));
            }
        }
        return positions;
    }

    /// Returns the offsets to commit on close, excluding the unprocessed records of an interrupted
    /// loop.
    private Map<GroupTopicPartition, OffsetAndEpoch> finalPositions() {
        var positions = positions(assigned.keySet());
        var records = lastPolled;
        if (records != null && assigned.containsKey(records.partition())) {
            records.interruptedOffset()
                    .ifPresent(
                            offset ->
                                    positions.put(
                                            groupPartition(records.partition()),
                                            reached(records.partition(), offset)));
        }
        return positions;
    }

    private GroupTopicPartition groupPartition(TopicPartition partition) {
        var known = assigned.get(partition);
        if (known == null) {
            throw new IllegalArgumentException(partition + " is not assigned to this consumer");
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
                    "The rebalance listener of group {} threw an exception in {}",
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
