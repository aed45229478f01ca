// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.recovery.LogRecovery;
import dev.weir.log.recovery.LogScrub;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.recovery.RecoveryReport;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.log.segment.SegmentReader;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/// One partition's log: batches in offset order, in segments on one disk.
///
/// **Threading:** one writer. All methods but those marked *any thread* are called by one thread at
/// a time (the partition's turn), with a happens-before between turns. None of them waits for a
/// flush except [#open], [#truncateTo], [#resetTo] and [#close].
///
/// **Durability:** nothing is durable on return of an append. Bytes become durable only through
/// [#beginFlush], [FlushTicket#run], [#complete].
///
/// **Failure:** every method may throw [LogException]. [LogException.DiskFullException] and
/// [LogException.ResourcesExhaustedException] of an append leave the log as it was, readable, and
/// the next append may succeed. Any other one ends the log: what was appended may be read, nothing
/// more is taken or proved.
///
/// **Structure:** this class is the public interface of four classes that each own part of the
/// state. [SegmentedLog] owns the segment list, the end offsets, the epochs and the producer state,
/// and lists the calls that change them. [LogStartState] owns the start offset, [LogLifecycle]
/// knows whether the log accepts changes, and [LogCleaner] decides on deletion and compaction.
public final class PartitionLog implements AutoCloseable {

    private RecoveryReport recoveryReport;
    private final LogDirectory directory;
    private final TopicIdPartition partition;
    private final Path path;
    private final LogLifecycle lifecycle;
    private final LogStartState startState;
    private final SegmentedLog log;
    private final LogCleaner cleaner;
    private final LogReader reader;
    private final LogScrub scrub;
    private final WriteRateMeter writes = new WriteRateMeter();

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
        this.lifecycle = new LogLifecycle(path);
        this.startState =
                new LogStartState(
                        lifecycle, opening.outcome().logStartOffset(), opening.startProducers());
        this.log = new SegmentedLog(directory, partition, opening, config, lifecycle, startState);
        this.cleaner = new LogCleaner(log, startState, lifecycle, files);
        this.reader = new LogReader(path, files.context(), log::segments);
        this.scrub = new LogScrub(files, log::segments);
    }

    /// Opens a partition's log and recovers it. Waits for the disk: everything kept is durable on
    /// return. Makes no file for a partition that has none.
    ///
    /// @param nowMs wall time; producers whose batches are read again count as active now
    /// @throws LogException.CorruptLogException if bytes that had been durable are damaged: nothing
    ///   was changed then, and only an operator's word may give anything up
    public static PartitionLog open(
            LogDirectory directory, TopicIdPartition partition, LogConfig config, long nowMs) {
        return open(directory, partition, config, RecoveryMode.KEEP_ALL, nowMs);
    }

    /// Opens with a given answer to damage.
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
        if (mode == RecoveryMode.DROP_UNVERIFIED) {
            var proved = Math.max(request.recoveryPoint(), log.logStartOffset());
            log.recoveryReport = opening.report().truncatedTo(log.truncateTo(proved));
        }
        directory.lowerRecoveryPoint(partition, log.logEndOffset());
        directory.onLogOpened(log);
        return log;
    }

    /// What [#open] found and did. *Any thread.*
    public RecoveryReport recoveryReport() {
        return recoveryReport;
    }

    /// Which partition this is. *Any thread.*
    public TopicIdPartition partition() {
        return partition;
    }

    /// Takes new settings; they hold from the next append on.
    public void configure(LogConfig newConfig) {
        log.updateConfig(newConfig);
    }

    /// Appends one batch as a leader does: its base offset becomes the log end offset.
    ///
    /// @param batch exactly one batch that `BatchValidator` accepted, between position and limit.
    ///   Base offset and leader epoch are stamped into it; position and limit stay
    /// @param leaderEpoch at or above the newest in the log
    /// @param nowMs wall time, for `segment.ms`
    public AppendResult append(ByteBuffer batch, int leaderEpoch, long nowMs) {
        return append(List.of(batch), leaderEpoch, nowMs);
    }

    /// Appends several batches, one a buffer, with one gathering write. All or none are appended.
    ///
    /// @param batches at least one; each as in [#append(ByteBuffer, int, long)]
    public AppendResult append(List<ByteBuffer> batches, int leaderEpoch, long nowMs) {
        return counted(log.appendAsLeader(batches, leaderEpoch, nowMs), nowMs);
    }

    /// Appends batches as a follower does: offsets and epochs are those the leader stamped.
    ///
    /// @param batches one or more whole batches that `BatchValidator` accepted, between position
    ///   and limit; the first begins at or above the log end offset, offsets rise, epochs do not
    ///   fall. All or none are appended
    /// @param nowMs wall time, for `segment.ms`
    /// @throws IllegalArgumentException if they do not follow the log's end; nothing was appended
    public AppendResult appendReplicated(ByteBuffer batches, long nowMs) {
        return appendReplicated(List.of(batches), nowMs);
    }

    /// Appends several pieces, each as in [#appendReplicated(ByteBuffer, long)] and following the
    /// one before it, with one gathering write. All or none are appended.
    public AppendResult appendReplicated(List<ByteBuffer> buffers, long nowMs) {
        return counted(log.appendAsFollower(buffers, nowMs), nowMs);
    }

    private AppendResult counted(AppendResult result, long nowMs) {
        writes.add(result.sizeBytes(), nowMs);
        return result;
    }

    /// Bytes a second that were appended in the last minute. *Any thread.*
    ///
    /// @param nowMs wall time
    public long writtenBytesPerSecond(long nowMs) {
        return writes.bytesPerSecond(nowMs);
    }

    /// Wall time of the last append; after a restart the time of the newest record, as the record
    /// says. Empty for a log without records. *Any thread.*
    public OptionalLong lastWriteMs() {
        return writes.lastWriteMs().isPresent()
                ? writes.lastWriteMs()
                : log.segments().all().stream()
                        .mapToLong(LogSegment::maxTimestampMs)
                        .filter(ms -> ms >= 0)
                        .max();
    }

    /// Judges a sequenced batch against all that is appended. Changes nothing; the leader asks
    /// before it appends.
    ///
    /// @param nowMs wall time, milliseconds since the Unix epoch
    public SequenceCheck checkSequence(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        return log.producers().check(producerId, producerEpoch, baseSequence, recordCount, nowMs);
    }

    /// First offset that is kept. *Any thread.*
    public long logStartOffset() {
        return startState.offset();
    }

    /// Exclusive end of what was appended. *Any thread.*
    public long logEndOffset() {
        return log.endOffset();
    }

    /// Exclusive end of what completed flushes prove. *Any thread.*
    public long durableEndOffset() {
        return log.durableEndOffset();
    }

    /// Bytes of batches above the last completed flush.
    public long unflushedBytes() {
        return log.segments().dirty().stream().mapToLong(LogSegment::unflushedBytes).sum();
    }

    /// Bytes of all batches kept, prepared space not counted. *Any thread.*
    public long sizeBytes() {
        return log.segments().all().stream().mapToLong(LogSegment::sizeBytes).sum();
    }

    /// All segments, lowest first. *Any thread.*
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

    /// Epoch of the last batch; -1 for a log that never had one. *Any thread.*
    public int latestEpoch() {
        return log.epochs().latestEpoch().orElse(-1);
    }

    /// Which epoch wrote which offsets. *Any thread.*
    public LeaderEpochHistory epochs() {
        return log.epochs();
    }

    /// What is known of the producers. On the log's turn, read-only.
    public ProducerStates producers() {
        return log.producers();
    }

    /// The producer states at the log start, as [ProducerStates#encodeSnapshot] gives them. On the
    /// log's turn.
    public byte[] producersAtStart() {
        return startState.producerSnapshot().clone();
    }

    /// Starts a flush: captures files, end and generation. Does not touch the disk.
    ///
    /// @return empty if everything is durable, if a ticket of this generation is not complete, or
    ///   if the log failed or was closed
    public Optional<FlushTicket> beginFlush() {
        return log.beginFlush();
    }

    /// Takes the result of a ticket whose `run` has returned. On the log's turn. Only this moves
    /// [#durableEndOffset] up.
    ///
    /// @throws IllegalStateException if it has not run, or was completed before
    public FlushResult complete(FlushTicket ticket) {
        return log.completeFlush(ticket);
    }

    /// Where the log may begin by its retention, and by what was deleted. Removes nothing.
    ///
    /// @param deletedEndOffset exclusive end of what somebody had deleted; only whole segments go
    /// @param limitOffset exclusive: what lies above it is kept in any case
    /// @param nowMs wall time
    /// @return at or above the log start offset
    public long retentionStartOffset(long deletedEndOffset, long limitOffset, long nowMs) {
        long expiredEnd = Math.max(deletedEndOffset, cleaner.expiredEndWithoutTimestamps(nowMs));
        return Math.max(
                startState.offset(),
                log.config().retention().startOffset(segments(), expiredEnd, limitOffset, nowMs));
    }

    /// Shows nothing below an offset any more. Not durable, and nothing is removed: for that
    /// [#beginLogStartCheckpoint].
    ///
    /// @param offset at most the log end; at or below the log start nothing happens
    public void advanceLogStart(long offset) {
        startState.advanceTo(offset, log.endOffset(), log.producers());
    }

    /// Starts to write the log start down, so that a restart keeps it and files may go. Does not
    /// touch the disk.
    ///
    /// @return empty if it is written down, or if the log failed, was closed, or is being cut
    public Optional<LogStartCheckpoint> beginLogStartCheckpoint() {
        return log.beginStartOffsetCheckpoint();
    }

    /// Takes the result of a record whose `run` has returned. On the log's turn.
    ///
    /// @return the log start as it is written down now
    public long complete(LogStartCheckpoint checkpoint) {
        return startState.completeCheckpoint(checkpoint);
    }

    /// Removes some of the segments that lie wholly below the written-down log start, oldest first;
    /// their files go once the last reader has. Renames files, and waits for nothing else.
    ///
    /// @return whether there are more
    public boolean deleteExpiredSegments() {
        return cleaner.removeExpiredSegments();
    }

    /// Seals the active segment if its first append is older than `max.compaction.lag.ms`, so that
    /// it can be compacted although no append rolls it. The next append starts a new segment.
    ///
    /// @param nowMs wall time
    /// @return whether it was sealed; it can then be compacted after the next flush
    public boolean sealForCompaction(long nowMs) {
        return cleaner.sealIfOverdue(nowMs);
    }

    /// Begins to compact the log, if its topic asks for it and half of what a pass would read is
    /// new or `max.compaction.lag.ms` has passed. Does not touch the disk.
    ///
    /// @param limitOffset exclusive: only what lies wholly below it. At most the high watermark
    /// @param nowMs wall time
    /// @param mayRemoveTombstones whether deletions may go that were there for their time: every
    ///   replica has them. One that has not, and still has what they deleted, would bring it back
    /// @param mayBegin asked only when a pass is due
    /// @param throttle told of bytes that were read, and may wait to hold the pass back
    /// @return a pass, to be run elsewhere and then completed, again and again until it is over
    public Optional<CompactionTask> beginCompaction(
            long limitOffset,
            long nowMs,
            boolean mayRemoveTombstones,
            BooleanSupplier mayBegin,
            IntConsumer throttle) {
        return cleaner.beginCompaction(limitOffset, nowMs, mayRemoveTombstones, mayBegin, throttle);
    }

    /// Takes what a pass has made ready. On the log's turn; waits for nothing but renamings.
    ///
    /// @return whether it is to be run again
    public boolean complete(CompactionTask run) {
        return cleaner.completeCompactionStep(run);
    }

    /// Drops everything at and above an offset, by sealing: no byte is overwritten, files above the
    /// cut are renamed away, the next append opens a segment whose base is the cut. Durable on
    /// return; flushes begun before prove nothing any more. May fall behind the offset where that
    /// lies inside a batch, because batches go as a whole.
    ///
    /// @param offset at or above the log start offset; at or above the end nothing happens
    /// @return the new log end offset, exclusive: at most the offset asked for
    /// @throws LogException.DiskFullException as [LogException.ResourcesExhaustedException]: the
    ///   cut is not finished, and nothing but another attempt at it is taken
    public long truncateTo(long offset) {
        return log.truncateTo(offset);
    }

    /// Empties the log and begins it anew, as a follower does whose leader has nothing of what it
    /// holds. Durable on return, with epochs and producers; flushes begun before prove nothing.
    /// Fails as [#truncateTo].
    ///
    /// @param startOffset first offset of the log, and its end
    /// @param history epochs up to there, from the leader
    /// @param states producer states at that offset, from the leader
    public void resetTo(long startOffset, LeaderEpochHistory history, ProducerStates states) {
        log.resetTo(startOffset, history, states);
    }

    /// Whether a truncation or a reset found no room, or no file to open, and has to be called
    /// again. What the log says of its ends means nothing meanwhile. On the log's turn.
    public boolean isTruncationIncomplete() {
        return lifecycle.pendingOperation() != LogLifecycle.PendingOperation.NONE;
    }

    /// Reads whole batches, the first one even where it is larger than asked for. *Any thread.*
    ///
    /// @param offset where to begin: the batch that holds it is the first one returned
    /// @param maxBytes most bytes returned, except for the first batch
    /// @param endOffsetLimit exclusive: no batch that reaches above it is returned. The caller's
    ///   high watermark, or [#logEndOffset] for a replica
    /// @param mayBlock whether the calling thread may wait for the disk; without, bytes that are
    ///   not mapped are answered with [ReadResult.WouldBlock]
    public ReadResult read(long offset, int maxBytes, long endOffsetLimit, boolean mayBlock) {
        lifecycle.requireOpen();
        // The end first: the list that is read after it has what lies below.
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

    /// The first batch whose largest timestamp is at or above a time. May wait for the disk. *Any
    /// thread.*
    ///
    /// @param timestampMs milliseconds since the Unix epoch
    /// @param fromOffset batches that end at or below it are not looked at
    /// @param endOffsetLimit exclusive; batches above it are not looked at
    public Optional<TimestampedOffset> offsetForTimestamp(
            long timestampMs, long fromOffset, long endOffsetLimit) {
        return reader.offsetForTimestamp(
                timestampMs, fromOffset, Math.min(log.endOffset(), endOffsetLimit));
    }

    /// Compares the log with what was written, and mends it.
    public LogScrub scrub() {
        return scrub;
    }

    /// What is durable now counts as old from here on: who reads it gets it checked. *Any thread.*
    void settle() {
        log.segments().last().ifPresent(LogSegment::settle);
    }

    /// Checks that the segments' files are still on disk under their names, at the cost of one
    /// `stat` for each. Thread-safe; waits for the disk.
    ///
    /// @return a file that another program has deleted, replaced or shortened
    public Optional<Path> findLostFile() {
        return lifecycle.failure().orElse(null) instanceof LogException.MissingFileException missing
                ? Optional.of(missing.path())
                : log.segments().all().stream()
                        .filter(LogSegment::isFileLost)
                        .map(LogSegment::path)
                        .findFirst();
    }

    /// Closes a log that has lost files, without flushing it. No turn and no ticket may run.
    ///
    /// @return the task that writes the lost segments back from their file descriptors, as far as
    ///   those are still open. It must be run once, before the log is opened again; it waits for
    ///   the disk. If it throws, recovery refuses the log unless the log is complete after all
    public Runnable closeForRestore() {
        var all = log.segments().all().stream();
        var lost =
                all.filter(it -> it.sizeBytes() > 0 && it.isFileLost() && it.tryRetain()).toList();
        var _ = lifecycle.fail(new LogException.MissingFileException(path));
        close();
        return () -> log.restore(lost);
    }

    /// Why the log takes no more appends, if it does not. *Any thread.*
    public Optional<LogException> failure() {
        return lifecycle.failure();
    }

    /// Flushes, seals the head, writes the producer snapshot, closes. Waits for the disk. After a
    /// failure it only closes. No turn and no ticket may run.
    ///
    /// @throws LogException if the last flush proved nothing; the log is closed all the same
    /// @throws IllegalStateException if a cut is not finished; the log is closed all the same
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
            closeWithoutFlush();
            directory.onLogClosed(this);
        }
    }

    /// Closes without flushing: after a failure, or before the files are deleted.
    void closeWithoutFlush() {
        log.closeWithoutFlush();
    }
}
