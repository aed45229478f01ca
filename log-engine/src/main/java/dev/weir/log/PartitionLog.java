// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.compaction.CompactionBacklog;
import dev.weir.log.compaction.CompactionStateInference;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.compaction.CopiedGap;
import dev.weir.log.compaction.UncertainAborts;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.quarantine.ReplacedLog;
import dev.weir.log.recovery.LogRecovery;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.recovery.RecoveryReport;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.retention.RetentionScope;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.log.segment.SegmentReader;
import dev.weir.log.segment.TimestampedOffset;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/// The on-disk log of one partition replica: record batches in offset order, stored in segment
/// files in one data directory.
///
/// The log has a single writer. Methods that are not marked thread-safe must be called by one
/// thread at a time, with a happens-before relation between calls; the partition's mailbox provides
/// this. Of the writer's methods, only [#open], [#truncateTo], [#resetTo] and [#close] wait for a
/// flush.
///
/// An append is not durable when it returns. Data becomes durable only through [#beginFlush],
/// [FlushTicket#run] and [#complete(FlushTicket)].
///
/// Every method may throw [LogException]. If an append throws [LogException.DiskFullException] or
/// [LogException.ResourcesExhaustedException], the log is unchanged and the next append may
/// succeed. Any other [LogException] from an append fails the log permanently: it remains readable,
/// but accepts no more appends or flushes.
///
/// This class is a facade over five classes that each own part of the state. [SegmentedLog] owns
/// the segment list, the end offsets and the epochs, and lists the calls that change them.
/// [ProducerStateManager] owns the producer state, and [LogStartState] the start offset.
/// [LogWritabilityState] tracks whether the log accepts changes, and [LogCleanupPlanner] decides on
/// deletion and compaction.
///
/// An idle partition is not visited by timers, and wakes for retention or compaction at
/// [#nextCleanupMs] (ADR 0051). If you add a cleanup rule that depends on the time, include it in
/// that method, or idle partitions will not wake for it.
public final class PartitionLog implements AutoCloseable {

    private final RecoveryReport recoveryReport;
    private final LogDirectory directory;
    private final TopicIdPartition partition;
    private final Path path;
    private final LogWritabilityState lifecycle;
    private final LogStartState startState;
    private final ProducerStateManager producerState;
    private final SegmentedLog log;
    private final LogCleanupPlanner cleaner;
    private final LogReader reader;
    private final LogScrubber scrub;
    private final WriteRateMeter writes = new WriteRateMeter();
    private volatile int markedEpoch;
    private volatile int checkpointedEpoch;

    private PartitionLog(
            LogDirectory directory,
            TopicIdPartition partition,
            RecoveredLog opening,
            LogConfig config) {
        this.recoveryReport = opening.report();
        var files = opening.files();
        this.directory = directory;
        this.partition = partition;
        this.path = files.directory();
        this.lifecycle = new LogWritabilityState(path);
        this.startState =
                new LogStartState(
                        lifecycle, opening.outcome().logStartOffset(), opening.startProducers());
        this.producerState = new ProducerStateManager(files, startState, opening.producers());
        this.log =
                new SegmentedLog(
                        directory,
                        partition,
                        opening,
                        config,
                        lifecycle,
                        startState,
                        producerState);
        this.scrub = new LogScrubber(files, log::segments, producerState::aborted);
        this.cleaner =
                new LogCleanupPlanner(
                        log,
                        producerState,
                        startState,
                        lifecycle,
                        files,
                        scrub,
                        directory.config().maxOffsetMapBytes());
        this.reader = new LogReader(path, files.context(), log::segments);
    }

    /// Opens and recovers a partition's log. Blocks on disk I/O; all recovered data is durable on
    /// return. Creates no files for a partition that has none.
    ///
    /// @param nowMs the wall-clock time; producers whose batches are replayed count as active at
    ///   this time
    /// @throws LogException.CorruptLogException if data that was already durable is corrupt; no
    ///   records are discarded in that case
    public static PartitionLog open(
            LogDirectory directory, TopicIdPartition partition, LogConfig config, long nowMs) {
        return open(directory, partition, config, RecoveryMode.KEEP_ALL, nowMs);
    }

    /// Opens and recovers a partition's log, handling corruption and unflushed data as `mode`
    /// specifies.
    public static PartitionLog open(
            LogDirectory directory,
            TopicIdPartition partition,
            LogConfig config,
            RecoveryMode mode,
            long nowMs) {
        var request =
                new LogRecovery.Request(
                        directory.recoveryPoint(partition), mode, config.indexIntervalBytes());
        var opening = RecoveredLog.open(directory.files(partition), request, nowMs);
        var log = new PartitionLog(directory, partition, opening, config);
        try {
            log.checkpointedEpoch = opening.files().readCheckpointedEpoch();
            directory.recoveryPoints().lower(partition, log.logEndOffset());
            directory.onLogOpened(log);
            return log;
        } catch (RuntimeException e) {
            log.log.closeWithoutFlush();
            throw e;
        }
    }

    /// Returns what recovery found and repaired during [#open]. Thread-safe.
    public RecoveryReport recoveryReport() {
        return recoveryReport;
    }

    /// Returns the partition that this log stores. Thread-safe.
    public TopicIdPartition partition() {
        return partition;
    }

    /// Returns the data directory that holds this log. Thread-safe.
    public LogDirectory directory() {
        return directory;
    }

    /// Replaces the configuration, with effect from the next append.
    public void configure(LogConfig newConfig) {
        log.updateConfig(newConfig);
    }

    /// Sets whether the following small appends may stay on the heap until their segment is
    /// flushed. Reads find them, but a crash of the process loses them until they are durable. Off
    /// at first. An append without it also writes all earlier ones.
    public void setWriteBehind(boolean isAllowed) {
        log.setWriteBehind(isAllowed);
    }

    /// Returns whether [#drain] may have anything to write.
    public boolean mayHaveBufferedAppends() {
        return log.segments().last().filter(LogSegment::mayHaveBufferedAppends).isPresent();
    }

    /// Writes the appends that are only on the heap to their segment, without a flush.
    ///
    /// @return `false` if the disk has failed, which the next append or flush reports
    public boolean drain() {
        return log.segments().last().map(LogSegment::drain).orElse(true);
    }

    /// Appends one batch as the leader, assigning the log end offset as its base offset.
    ///
    /// @param batch exactly one batch, between position and limit, that `BatchValidator` has
    ///   accepted. The base offset and leader epoch are written into it; its position and limit are
    ///   not changed.
    /// @param leaderEpoch the current leader epoch, which must not be below the latest one in the
    ///   log
    /// @param nowMs the wall-clock time, for `segment.ms`
    public AppendResult append(ByteBuffer batch, int leaderEpoch, long nowMs) {
        return append(List.of(batch), leaderEpoch, nowMs);
    }

    /// Appends several batches as the leader, with one gathering write. Either all or none are
    /// appended.
    ///
    /// @param batches at least one buffer, each with one batch as in [#append(ByteBuffer, int,
    ///   long)]
    public AppendResult append(List<ByteBuffer> batches, int leaderEpoch, long nowMs) {
        return append(batches, List.of(), leaderEpoch, nowMs);
    }

    /// Like [#append(List, int, long)], and charges each batch's producer state to its writer.
    ///
    /// @param writers one for each batch, or empty if they are not known
    public AppendResult append(
            List<ByteBuffer> batches, List<ProducerOwner> writers, int leaderEpoch, long nowMs) {
        return counted(log.appendAsLeader(batches, writers, leaderEpoch, nowMs), nowMs);
    }

    /// Appends batches as a follower, keeping the offsets and epochs that the leader assigned.
    /// Either all or none are appended.
    ///
    /// @param batches one or more complete batches, between position and limit, that
    ///   `BatchValidator` has accepted. The first must start at or above the log end offset,
    ///   offsets must increase, and epochs must not decrease.
    /// @param nowMs the wall-clock time, for `segment.ms`
    /// @throws IllegalArgumentException if the offsets or epochs are out of order
    public AppendResult appendReplicated(ByteBuffer batches, long nowMs) {
        return appendReplicated(List.of(batches), nowMs);
    }

    /// Like [#appendReplicated(ByteBuffer, long)], for several consecutive buffers, with one
    /// gathering write. Either all or none are appended.
    public AppendResult appendReplicated(List<ByteBuffer> buffers, long nowMs) {
        return counted(log.appendAsFollower(buffers, 0, markedEpoch, false, nowMs), nowMs);
    }

    /// Like [#appendReplicated(ByteBuffer, long)], for a follower that may be catching up.
    ///
    /// @param highWatermark the leader's high watermark. The producers of the batches below it
    ///   count as active at the batches' timestamps, so that they do not displace recent ones.
    public AppendResult appendReplicated(ByteBuffer batches, long highWatermark, long nowMs) {
        return appendReplicated(batches, highWatermark, false, nowMs);
    }

    /// Like [#appendReplicated(ByteBuffer, long, long)].
    ///
    /// @param isNeeded whether the ISR is below its minimum size. The batches may then use a part
    ///   of a full disk's reserve if a transaction has not ended.
    public AppendResult appendReplicated(
            ByteBuffer batches, long highWatermark, boolean isNeeded, long nowMs) {
        var result =
                log.appendAsFollower(List.of(batches), highWatermark, markedEpoch, isNeeded, nowMs);
        if (result.baseOffset() >= highWatermark) {
            return counted(result, nowMs);
        }
        // These records were committed without this replica, so they are copied and not new.
        writes.onCopied(nowMs);
        return result;
    }

    private AppendResult counted(AppendResult result, long nowMs) {
        writes.add(result.sizeBytes(), nowMs);
        return result;
    }

    /// Returns the average append rate during the last minute, in bytes per second. Records that a
    /// follower copies to catch up do not count. Thread-safe.
    ///
    /// @param nowMs the wall-clock time
    public long writtenBytesPerSecond(long nowMs) {
        return writes.bytesPerSecond(nowMs);
    }

    /// Returns whether the log has a segment that accepts appends. If not, the next append creates
    /// files. Thread-safe.
    public boolean hasActiveSegment() {
        var segments = log.segments().all();
        return !segments.isEmpty() && !segments.getLast().isSealed();
    }

    /// Returns whether this process has appended at or after a wall-clock time. Thread-safe.
    public boolean hasAppendedSince(long timeMs) {
        return writes.lastAppendMs().orElse(Long.MIN_VALUE) >= timeMs;
    }

    /// Returns the wall-clock time of the last append. If there has been none since the log was
    /// opened, or it only copied older records, returns the largest record timestamp, or empty if
    /// no record has one. Thread-safe.
    public OptionalLong lastWriteMs() {
        var written = writes.lastWriteMs();
        return written.isPresent()
                ? written
                : log.segments().all().stream()
                        .mapToLong(LogSegment::maxTimestampMs)
                        .filter(ms -> ms >= 0)
                        .max();
    }

    /// Checks the sequence numbers of an idempotent producer's batch against all appended batches.
    /// Does not change any state. The leader calls this before it appends the batch.
    ///
    /// @param nowMs the wall-clock time, in milliseconds since the Unix epoch
    public SequenceCheck checkSequence(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        return producerState
                .states()
                .check(producerId, producerEpoch, baseSequence, recordCount, nowMs);
    }

    /// Charges the producer state to a node's budget until the log is closed. Evicts producers of
    /// this or other logs if the node is then above its limit. Must be called at most once.
    ///
    /// @param nowMs the wall-clock time
    public void limitProducers(ProducerStateBudget budget, long nowMs) {
        producerState.limit(budget, nowMs);
    }

    /// Evicts idle producers of this or other logs if the node's budget is nearly used up. Every
    /// append does the same, but a truncation or a reset does not, so this must follow them.
    ///
    /// @param nowMs the wall-clock time
    public void evictProducers(long nowMs) {
        producerState.evict(nowMs);
    }

    /// Returns whether the node's budget allows the leader to append a producer's batch; see
    /// [ProducerStates#admit]. Always `true` without [#limitProducers].
    ///
    /// @param nowMs the wall-clock time
    public boolean admitProducer(
            ProducerOwner writer, long producerId, boolean isTransactional, long nowMs) {
        return producerState.admit(writer, producerId, isTransactional, nowMs);
    }

    /// Returns the first offset that can be read. Thread-safe.
    public long logStartOffset() {
        return startState.offset();
    }

    /// Returns the offset after the last appended record. Thread-safe.
    public long logEndOffset() {
        return log.endOffset();
    }

    /// Returns the durable end offset: all records below it are known to be on stable storage.
    /// Thread-safe.
    public long durableEndOffset() {
        return log.durableEndOffset();
    }

    /// Returns the size in bytes of the batches appended since the last completed flush.
    public long unflushedBytes() {
        return log.segments().dirty().stream().mapToLong(LogSegment::unflushedBytes).sum();
    }

    /// Returns the total size of all batches in bytes, excluding preallocated space. Thread-safe.
    public long sizeBytes() {
        return log.segments().all().stream().mapToLong(LogSegment::sizeBytes).sum();
    }

    /// Returns the heap for the segments that count towards the [SegmentCountLimit], in bytes.
    /// Thread-safe.
    public long segmentHeapBytes() {
        return (long) SegmentCountLimit.countOf(log.segments())
                * SegmentCountLimit.SEGMENT_HEAP_BYTES;
    }

    /// Returns whether this is a coordinator's log that should be compacted as soon as possible,
    /// because its disk is full and the reserve is running low. Thread-safe.
    public boolean isDiskReserveLow() {
        return cleaner.isReserveLow();
    }

    /// Returns the space that the log's disk has left for groups. Thread-safe; does not block.
    public DiskHeadroom diskHeadroom() {
        var disk = directory.disk();
        return new DiskHeadroom(
                directory.directoryId(),
                disk.headroomBytes(WritePriority.GROUP_STATE),
                disk.headroomBytes(WritePriority.GROUP_COORDINATOR));
    }

    /// Returns all segments in offset order. Thread-safe.
    public List<SegmentInfo> segments() {
        return log.segments().all().stream()
                .map(
                        segment ->
                                new SegmentInfo(
                                        segment.path(),
                                        segment.baseOffset(),
                                        segment.endOffset(),
                                        segment.sizeBytes(),
                                        segment.maxTimestampMs(),
                                        segment.isSealed()))
                .toList();
    }

    /// Returns the latest epoch in the leader epoch history, or -1 if the history is empty.
    /// Thread-safe.
    public int latestEpoch() {
        return log.epochs().latestEpoch().orElse(-1);
    }

    /// Returns the leader epoch history. Thread-safe.
    public LeaderEpochHistory epochs() {
        return log.epochs();
    }

    /// Returns the producer state at the log end. The caller must not modify it.
    public ProducerStates producers() {
        return producerState.states();
    }

    /// Returns the last stable offset: the high watermark, or the first offset of the earliest
    /// transaction that has no marker below it. The outcome of every record below the result is
    /// known and replicated. An open transaction does not hold the result below the log start.
    ///
    /// @param highWatermark the replica's actual high watermark, because the log forgets where the
    ///   transactions that ended below it began
    public long lastStableOffset(long highWatermark) {
        var producers = producerState.states();
        if (!producers.hasTransactions()) {
            return highWatermark;
        }
        producers.onReplicated(Math.min(highWatermark, log.durableEndOffset()));
        long stable = producers.stableOffset(highWatermark);
        return Math.min(highWatermark, Math.max(stable, startState.offset()));
    }

    /// Returns the current index of aborted transactions. It is final below any last stable offset
    /// that was determined before the call. Thread-safe.
    ///
    /// To filter a read, get the index first: retention and compaction drop entries once their
    /// batches are gone, but a slice that was read earlier still contains those batches.
    public AbortedIndex abortedIndex() {
        return producerState.aborted();
    }

    /// Puts the result of [LogScrubber#rebuildAbortedIndex] into use. Performs no I/O; the new
    /// chunks stay on the heap until the next producer snapshot is written.
    public void installRebuiltAbortedIndex() {
        producerState.installRebuiltChunks();
    }

    /// Returns the producer state at the log start offset, encoded by
    /// [ProducerStates#encodeForFollower].
    public byte[] producersAtStart() {
        return startState.producers().encodeForFollower(producerState.states());
    }

    /// Returns whether a flush that begins now can go to [LogDirectory#journalFlush].
    public boolean canJournalFlush() {
        return log.canJournalFlush();
    }

    /// Returns the offset below which the segments are durable without the journal. Thread-safe.
    long recoveryPoint() {
        return log.recoveryPoint();
    }

    /// Returns whether the stored recovery point is the log end offset. Thread-safe; blocks while
    /// the checkpoint file is written.
    public boolean isCheckpointed() {
        return directory.recoveryPoint(partition) == logEndOffset();
    }

    /// Begins a flush of everything that has been appended so far. Performs no I/O.
    ///
    /// @return empty if everything is durable, a flush that no truncation or reset has superseded
    ///   is in flight, or the log is not writable
    public Optional<FlushTicket> beginFlush() {
        return log.beginFlush();
    }

    /// Applies the result of a flush whose `run` has returned. Apart from [#resetTo] and [#close],
    /// only this method raises [#durableEndOffset].
    ///
    /// @throws IllegalStateException if the flush has not run, or was already completed
    public FlushResult complete(FlushTicket ticket) {
        return log.completeFlush(ticket);
    }

    /// Returns the offset to which retention and deleted records allow the log start to advance, in
    /// whole segments. Does not delete anything.
    ///
    /// @param deletedEndOffset the exclusive end of the records that `DeleteRecords` has deleted
    /// @param limitOffset the highest offset to which retention may advance the start; records at
    ///   and above it are always kept, as are transactions that have no marker below it
    /// @param nowMs the wall-clock time
    /// @return an offset at or above the log start offset
    public long retentionStartOffset(long deletedEndOffset, long limitOffset, long nowMs) {
        return retentionStartOffset(
                RetentionScope.untiered(deletedEndOffset), limitOffset, true, nowMs);
    }

    /// Like [#retentionStartOffset(long, long, long)].
    ///
    /// @param keepsOpenTransactions `false` to let the records of open transactions expire too
    public long retentionStartOffset(
            RetentionScope scope, long limitOffset, boolean keepsOpenTransactions, long nowMs) {
        long expiredEnd =
                Math.max(
                        scope.deletedEndOffset(),
                        cleaner.expiredEndWithoutTimestamps(scope, nowMs));
        long stableOffset =
                keepsOpenTransactions
                        ? producerState.states().stableOffset(limitOffset)
                        : limitOffset;
        return Math.max(
                startState.offset(),
                cleaner.policy(scope)
                        .startOffset(
                                segments(),
                                expiredEnd,
                                Math.min(stableOffset, scope.limitOffset()),
                                nowMs));
    }

    /// Returns the earliest wall-clock time at which retention, compaction or [#evictProducers] can
    /// have work in this log, unless the log or its configuration changes. Thread-safe; does not
    /// block.
    ///
    /// @return at most `nowMs` if there is work now, even if something blocks it; [Long#MAX_VALUE]
    ///   if there will be none
    public long nextCleanupMs(RetentionScope scope, long nowMs) {
        long expiredEnd =
                cleaner.policy(scope)
                        .startOffset(
                                segments(), scope.deletedEndOffset(), scope.limitOffset(), nowMs);
        return expiredEnd > startState.offset() || producerState.states().hasDropped()
                ? nowMs
                : Math.min(cleaner.nextDeletionMs(scope, nowMs), cleaner.nextCompactionMs(nowMs));
    }

    /// Advances the log start offset in memory, which hides the records below it from readers. Use
    /// [#beginLogStartCheckpoint] to make the change durable and allow segments to be deleted.
    ///
    /// @param offset at most the log end offset; has no effect if it is at or below the log start
    ///   offset
    public void advanceLogStart(long offset) {
        startState.advanceTo(offset, log.endOffset(), producerState.states());
    }

    /// Returns a task that persists the log start offset, so that it survives a restart and the
    /// segments below it can be deleted. Performs no I/O.
    ///
    /// @return empty if the offset is already checkpointed, or the log has failed, is closed or has
    ///   an incomplete truncation
    public Optional<LogStartCheckpoint> beginLogStartCheckpoint() {
        return log.beginStartOffsetCheckpoint();
    }

    /// Applies the result of a checkpoint task whose `run` has returned.
    ///
    /// @return the checkpointed log start offset
    public long complete(LogStartCheckpoint checkpoint) {
        long checkpointed = startState.completeCheckpoint(checkpoint);
        producerState.onLogStartCheckpointed(checkpointed);
        return checkpointed;
    }

    /// Deletes a limited number of the segments that lie entirely below the checkpointed log start
    /// offset, oldest first. This only renames their files, which are deleted after the last reader
    /// has released them.
    ///
    /// @return whether more segments can be deleted
    public boolean deleteExpiredSegments() {
        return cleaner.removeExpiredSegments();
    }

    /// Returns whether [#deleteExpiredSegments] needs a flush first. No append causes one for a
    /// segment that a restart or a full disk has sealed, so the caller must.
    public boolean isDeletionAwaitingFlush() {
        return cleaner.isRemovalAwaitingFlush();
    }

    /// Like [#isDeletionAwaitingFlush], for [#beginCompaction].
    public boolean isCompactionAwaitingFlush() {
        return cleaner.isCompactionAwaitingFlush();
    }

    /// Seals the active segment if its first append is older than `max.compaction.lag.ms`, so that
    /// it can be compacted although no append rolls it. The next append starts a new segment.
    ///
    /// @param nowMs the wall-clock time
    /// @return whether it was sealed; it can then be compacted after the next flush
    public boolean sealForCompaction(long nowMs) {
        return cleaner.sealIfOverdue(nowMs);
    }

    /// Seals the active segment if that frees preallocated space, which happens in the background.
    /// The next append starts a new segment.
    ///
    /// @return whether it was sealed; the log then needs a flush
    public boolean sealToFreeSpace() {
        return cleaner.sealIf(LogSegment::hasUnusedSpace);
    }

    /// Returns the segments that are due for compaction, including those that something keeps from
    /// being compacted, such as an open transaction. Thread-safe; does not block.
    ///
    /// @param nowMs the wall-clock time
    public CompactionBacklog compactionBacklog(long nowMs) {
        return cleaner.backlog(nowMs);
    }

    /// Returns the base offset of a batch that compaction cannot rewrite, if expired tombstones
    /// stay because of it. Empty until a pass since the opening of the log has found it.
    /// Thread-safe; does not block.
    public OptionalLong blockingBatchOffset() {
        return cleaner.blockingBatchOffset();
    }

    /// Returns whether the pass that has just ended should be followed by another at full speed: it
    /// had no space for all keys, or half of the log, and more than a segment, is dirty again.
    ///
    /// @param nowMs the wall-clock time
    public boolean isCompactionCatchingUp(long nowMs) {
        return cleaner.isCatchingUp(nowMs);
    }

    /// Begins a compaction if one is due: the topic is compacted, and half of the compactable bytes
    /// are dirty, `max.compaction.lag.ms` has passed, or the last pass had no space for all keys.
    /// Performs no I/O.
    ///
    /// @param limitOffset only segments entirely below this offset are compacted; at most the high
    ///   watermark. Compaction also stops before a transaction that has no marker below it.
    /// @param nowMs the wall-clock time
    /// @param mayRemoveTombstones whether expired tombstones may be removed, which requires that
    ///   every replica has them. A replica that has the deleted record but not its tombstone would
    ///   bring the record back.
    /// @param firstCompleteEpoch see [UncertainAborts]
    /// @param reopenedEpoch see [UncertainAborts]
    /// @param mayBegin decides whether to start; called only when a compaction is due
    /// @param throttle receives the number of bytes read, and may block to limit the rate
    /// @return a task to run on another thread and then pass to [#complete(CompactionTask)],
    ///   repeatedly until that returns `false`; empty if no compaction begins
    public Optional<CompactionTask> beginCompaction(
            long limitOffset,
            long nowMs,
            boolean mayRemoveTombstones,
            int firstCompleteEpoch,
            int reopenedEpoch,
            BooleanSupplier mayBegin,
            IntConsumer throttle) {
        var uncertain =
                new UncertainAborts(
                        directory.quarantine(),
                        partition,
                        epochs(),
                        firstCompleteEpoch,
                        reopenedEpoch);
        return cleaner.beginCompaction(
                limitOffset, nowMs, mayRemoveTombstones, uncertain, mayBegin, throttle);
    }

    /// Begins a compaction of a partition that has never lost committed records.
    public Optional<CompactionTask> beginCompaction(
            long limitOffset,
            long nowMs,
            boolean mayRemoveTombstones,
            BooleanSupplier mayBegin,
            IntConsumer throttle) {
        return beginCompaction(limitOffset, nowMs, mayRemoveTombstones, 0, 0, mayBegin, throttle);
    }

    /// Installs the segment that a compaction task has prepared, if any. The only disk operations
    /// that this waits for are renames.
    ///
    /// @return whether the task must be run again
    public boolean complete(CompactionTask run) {
        return cleaner.completeCompactionStep(run);
    }

    /// Records that this log is a prefix of the log of a leader of `leaderEpoch` or later. Performs
    /// no I/O.
    public void markReconciled(int leaderEpoch) {
        if (leaderEpoch > markedEpoch) {
            markedEpoch = leaderEpoch;
        }
    }

    /// Stores the value of [#markReconciled], unless the log's last batch implies it. Call it
    /// regularly, from one thread at a time; blocks on disk I/O if there is something to store.
    public void checkpointReconciledEpoch() {
        int epoch = markedEpoch;
        if (epoch > checkpointedEpoch && epoch > latestEpoch() && sizeBytes() > 0) {
            directory.files(partition).writeReconciledEpoch(epoch);
            checkpointedEpoch = epoch;
        }
    }

    /// Returns the highest leader epoch whose leader is known to have had all records of this log,
    /// or 0. Thread-safe.
    public int reconciledEpoch() {
        int storedEpoch =
                Math.max(checkpointedEpoch, log.compactionFile().copiedGap().reconciledEpoch());
        return Math.max(Math.max(markedEpoch, storedEpoch), latestEpoch());
    }

    /// Adds the batches from the one that contains `offset` to the quarantine, without changing the
    /// log. Durable on return.
    ///
    /// @param offset below the log end offset
    /// @param nowMs the wall-clock time
    /// @return the new entry's directory
    /// @throws LogException.DiskFullException if they do not fit; the call may be repeated
    public Path quarantineFrom(long offset, Reason reason, long nowMs) {
        return directory
                .quarantine()
                .addTail(partition, segments(), offset, reason, Optional.empty(), nowMs);
    }

    /// Like [#quarantineFrom], for a log that is about to be reset and copied again.
    public Path keepAsReplaced(long offset, ReplacedLog.Origin origin, long nowMs) {
        return directory
                .quarantine()
                .addTail(
                        partition, segments(), offset, Reason.REPLACED, Optional.of(origin), nowMs);
    }

    /// Removes all records at and above `offset`. Durable on return; flushes that began earlier are
    /// superseded.
    ///
    /// No bytes are overwritten: the segment that contains the offset is sealed, later segments are
    /// renamed for deletion, and the next append starts a new segment. A batch that contains the
    /// offset is removed as a whole.
    ///
    /// @param offset at or above the log start offset; has no effect if it is at or above the log
    ///   end offset
    /// @return the new log end offset, which is at most `offset`
    /// @throws LogException.DiskFullException if the truncation is incomplete because the disk is
    ///   full. The log then accepts no other change until the call has been retried. The same
    ///   applies to [LogException.ResourcesExhaustedException].
    public long truncateTo(long offset) {
        return log.truncateTo(offset);
    }

    /// Deletes all records and restarts the log at `startOffset`. A follower does this when its log
    /// does not overlap with the leader's. Durable on return, including the epochs and the producer
    /// state; flushes that began earlier are superseded. Fails like [#truncateTo].
    ///
    /// @param startOffset the new log start offset and log end offset
    /// @param history the leader's epoch history up to that offset
    /// @param states the leader's producer state at that offset
    /// @param purgeOffset the leader's [#purgeOffset]
    public void resetTo(
            long startOffset, LeaderEpochHistory history, ProducerStates states, long purgeOffset) {
        log.resetTo(startOffset, history, states, purgeOffset);
    }

    /// Resets the log for a copy from a leader that has removed no tombstone.
    public void resetTo(long startOffset, LeaderEpochHistory history, ProducerStates states) {
        resetTo(startOffset, history, states, 0);
    }

    /// Returns the offset, exclusive, below which this log, or the one that it was copied from, may
    /// have removed tombstones. The log has no record that a removed tombstone deletes.
    /// [#requireRecopyIfCompacted] and a salvage also raise the offset; see
    /// [dev.weir.log.salvage.LogRebuilder].
    ///
    /// The offset is durable, and visible here, before a read can miss a tombstone. It exceeds the
    /// log end offset while the log is being copied, and after a salvage. Only a reset lowers it.
    /// Thread-safe.
    public long purgeOffset() {
        return log.compactionFile().purgeOffset();
    }

    /// Returns the leader's high watermark when this log last copied a gap that compaction had
    /// left, or 0 if it has copied none. The missing records were removed in favor of records below
    /// this offset, which an unfinished copy does not have yet. The next flush makes the value
    /// durable. Only a reset and [#boundCopiedHighWatermark] lower it. Thread-safe.
    public long copiedHighWatermark() {
        return log.compactionFile().copiedGap().highWatermark();
    }

    /// Returns whether [#inferLostCompactionState] has found no bound for [#copiedHighWatermark].
    public boolean isCopiedHighWatermarkUnknown() {
        return copiedHighWatermark() == CopiedGap.UNKNOWN.highWatermark();
    }

    /// Sets [#copiedHighWatermark] to the log end offset. Call it only if the log has every record
    /// that was committed when it was opened and that the partition still has. Performs no I/O.
    public void boundCopiedHighWatermark() {
        log.compactionFile().setCopiedHighWatermark(logEndOffset());
    }

    /// Replaces the values that a compacted log may have lost with upper bounds. Call it after
    /// opening the log. Blocks on disk I/O.
    ///
    /// If the log has gaps but no valid `compaction` file, [#purgeOffset] rises above them. In that
    /// case, or if a gap may not have been flushed, [#copiedHighWatermark] becomes that of
    /// [CopiedGap#UNKNOWN].
    ///
    /// @param highWatermark the last one known on this node, or 0 if none is known
    public void inferLostCompactionState(long highWatermark) {
        log.compactionInference()
                .ifPresent(it -> it.inferLostState(recoveryReport.recoveryPoint(), highWatermark));
    }

    /// Raises [#purgeOffset] above the log end offset if compaction may have removed records from
    /// this log or from one that it was copied from, so that a leader resets the log. Durable on
    /// return; blocks on disk I/O.
    public void requireRecopyIfCompacted() {
        log.compactionInference().ifPresent(CompactionStateInference::requireRecopyIfCompacted);
    }

    /// Returns whether a truncation or reset ran out of disk space or file descriptors and must be
    /// retried. Until then, the log's start and end offsets are not reliable.
    public boolean isTruncationIncomplete() {
        return lifecycle.pendingOperation() != LogWritabilityState.PendingOperation.NONE;
    }

    /// Reads complete batches. The first batch is returned even if it exceeds `maxBytes`.
    /// Thread-safe.
    ///
    /// @param offset the offset to read from; the first batch returned is the one that contains it
    /// @param maxBytes the maximum number of bytes, except for the first batch
    /// @param endOffsetLimit the exclusive limit that no returned batch extends beyond: the high
    ///   watermark for a consumer, or [#logEndOffset] for a follower
    /// @param mayBlock whether the calling thread may block on disk I/O. If not, the result for
    ///   data that is not memory-mapped, or not in the page cache, is [ReadResult.WouldBlock].
    public ReadResult read(long offset, int maxBytes, long endOffsetLimit, boolean mayBlock) {
        lifecycle.requireOpen();
        // Read the end offset before the segment list, so that the list covers all offsets below
        // it.
        var end = log.endOffset();
        var start = startState.offset();
        if (offset < start || offset > end) {
            return new ReadResult.OutOfRange(start, end);
        }
        var limit = Math.min(end, endOffsetLimit);
        return offset >= limit
                ? LogReader.emptyResult(offset)
                : reader.read(new SegmentReader.Request(offset, maxBytes, limit), mayBlock);
    }

    /// Finds the first batch whose maximum timestamp is at or above `timestampMs`. Thread-safe; may
    /// block on disk I/O.
    ///
    /// @param timestampMs the time in milliseconds since the Unix epoch
    /// @param fromOffset batches that lie entirely below this offset are skipped
    /// @param endOffsetLimit batches that extend beyond this exclusive limit are ignored
    public Optional<TimestampedOffset> offsetForTimestamp(
            long timestampMs, long fromOffset, long endOffsetLimit) {
        return reader.offsetForTimestamp(
                timestampMs, fromOffset, Math.min(log.endOffset(), endOffsetLimit));
    }

    /// Returns the scrubber, which detects and repairs corruption in this log.
    public LogScrubber scrub() {
        return scrub;
    }

    /// Marks the data that is durable now as settled: it may be evicted from the page cache, so
    /// reads verify its checksums from now on. Thread-safe.
    void settle() {
        log.segments().last().ifPresent(LogSegment::settle);
    }

    /// Checks that the segments' files are still on disk under their names, at the cost of one
    /// `stat` for each. Thread-safe; blocks on disk I/O.
    ///
    /// @return a file that another process has deleted, replaced or shortened
    public Optional<Path> findLostFile() {
        return lifecycle.failure().orElse(null) instanceof LogException.MissingFileException missing
                ? Optional.of(missing.path())
                : log.segments().all().stream()
                        .filter(LogSegment::isFileLost)
                        .map(LogSegment::path)
                        .findFirst();
    }

    /// Closes a log that has lost files, without flushing it. No other call of the writer and no
    /// flush may be running.
    ///
    /// @return a task that restores the lost segments from their file descriptors, if those are
    ///   still open. It blocks on disk I/O and must be run once before the log is reopened. If it
    ///   throws, recovery rejects the log unless the log turns out to be complete.
    public Runnable closeForRestore() {
        var all = log.segments().all().stream();
        var lost =
                all.filter(it -> it.sizeBytes() > 0 && it.isFileLost() && it.tryRetain()).toList();
        var _ = lifecycle.fail(new LogException.MissingFileException(path));
        close();
        return log.restorerOf(lost);
    }

    /// Rejects a log that has just been opened if it ends below an offset that it is known to have
    /// reached. The log is then closed, and fails every later recovery too, until it is salvaged.
    /// Blocks on disk I/O.
    ///
    /// @throws LogException.CorruptLogException if the log ends below `offset`
    public void requireEndOffset(long offset) {
        long endOffset = logEndOffset();
        if (endOffset < offset) {
            close();
            directory.recoveryPoints().raise(partition, offset);
            throw LogException.CorruptLogException.missingSegment(path, endOffset, offset);
        }
    }

    /// Fails the log if opening or truncating it had to guess the header of a corrupt batch, so
    /// that its producer state may be wrong. The writer calls it after both, unless no other
    /// replica can replace the log. A failed log writes no snapshot of that state. Performs no I/O.
    ///
    /// @throws LogException.CorruptLogException which names the batch
    public void requireVerifiedProducerState() {
        var corruption = producerState.unverifiedBatch();
        if (corruption.isPresent()) {
            throw lifecycle.fail(corruption.get());
        }
    }

    /// Returns the error that failed the log permanently, if any. Thread-safe.
    public Optional<LogException> failure() {
        return lifecycle.failure();
    }

    /// Seals the active segment, flushes it with a producer snapshot, and closes the log. A log
    /// that has failed is closed without a flush. Blocks on disk I/O. No other call of the writer
    /// and no flush may be running.
    ///
    /// @throws LogException if the final flush fails; the log is still closed
    /// @throws IllegalStateException if a truncation or reset is incomplete; the log is still
    ///   closed
    @Override
    public void close() {
        if (lifecycle.isClosed()) {
            return;
        }
        try {
            if (lifecycle.failure().isEmpty()) {
                lifecycle.requireWritable();
                log.flushForClose();
            }
        } finally {
            log.tryStoreJournaledEpochs();
            closeWithoutFlush();
            directory.recoveryPoints().onLogClosed(this);
        }
    }

    /// Closes the log without flushing it, after a failure or before its files are deleted.
    void closeWithoutFlush() {
        log.closeWithoutFlush();
    }
}
