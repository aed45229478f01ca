// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.DiskHeadroom;
import dev.weir.log.LogConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.compaction.CompactionBacklog;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.mailbox.Mailbox;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;
import dev.weir.record.TimestampRangeCheck;
import dev.weir.record.TimestampType;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.TierStatus;
import dev.weir.replica.core.RecoveredLogState;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaStateMachine;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.LogTail;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.status.LookupsAwaitingFlush;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaStateSnapshot;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntConsumer;

/// The [Partition] implementation for a replica whose log is open on this node. Connects the log,
/// the replica state machine, and the mailbox that serializes the partition's events.
///
/// A produce request is validated here, queued in the mailbox, and appended by
/// [PartitionEventProcessor]. A fetch is served by [PartitionReader] and uses the mailbox only if
/// it has to wait.
public final class LocalPartition implements Partition {

    private static final Logger LOG = LoggerFactory.getLogger(LocalPartition.class);

    /// How long after its last append a partition still recovers before the idle ones.
    private static final long IN_USE_MS = 3_000;

    private final PartitionLog log;
    private final PartitionContext services;
    private final PartitionEventProcessor processor;
    private final Mailbox<PartitionMailboxMessage> mailbox;
    private final PartitionReader reader;

    /// The limit from the newest metadata. It is kept here because batches are validated before
    /// they are queued.
    private volatile int maxBatchBytes;

    private volatile PartitionConfig config = PartitionConfig.DEFAULT;

    /// The topic's compaction settings according to the newest image.
    private volatile CompactionConfig compaction = CompactionConfig.OFF;

    private final CompactionBacklogMonitor backlogMonitor = new CompactionBacklogMonitor();
    private final RepairSource repairSource;
    private volatile boolean isRefilling;

    /// @param log an open, recovered log, which this partition uses exclusively from now on
    /// @param highWatermark the checkpointed high watermark, or 0 if there is none
    public LocalPartition(PartitionLog log, long highWatermark, PartitionContext services) {
        this.log = log;
        this.services = services;
        long nowMs = services.clocks().wallMs();
        services.ports().producerBudget().ifPresent(budget -> log.limitProducers(budget, nowMs));
        var state =
                new RecoveredLogState(
                        log.logStartOffset(),
                        log.logEndOffset(),
                        log.durableEndOffset(),
                        log.latestEpoch(),
                        highWatermark);
        var replica =
                new ReplicaStateMachine(
                        services.identity(),
                        state,
                        new PartitionLogView(log, services.ports().keyHashMemory()),
                        services.limits());
        this.processor = new PartitionEventProcessor(log, replica, services);
        this.mailbox =
                new Mailbox<>(
                        services.mailboxCapacity(),
                        processor,
                        services.threads().workers(),
                        services.clocks().source());
        this.repairSource =
                new RepairSource(log.partition(), services.ports().links(), processor::view);
        this.maxBatchBytes = services.maxBatchBytes();
        this.reader =
                new PartitionReader(
                        log,
                        services.threads(),
                        processor::view,
                        this::park,
                        services.ports(),
                        repairSource,
                        services.onLogFailure());
        processor.connect(mailbox, reader);
    }

    @Override
    public TopicIdPartition id() {
        return log.partition();
    }

    @Override
    public void produce(ProduceParams command, ProduceListener listener) {
        var queued = new QueuedProduce(command, listener);
        switch (check(command)) {
            case BatchValidationResult.Valid(RecordBatch valid) -> enqueue(command, queued, valid);
            case BatchValidationResult.WrongMaxTimestamp(
                            RecordBatch batch,
                            long maxTimestampMs) -> {
                batch.stampMaxTimestamp(TimestampType.CREATE_TIME, maxTimestampMs);
                enqueue(command, queued, batch);
            }
            case BatchValidationResult.MissingKeys(int count, List<Integer> indexes) ->
                    queued.complete(new ProduceOutcome.MissingKeys(count, indexes));
            case BatchValidationResult.Malformed(String field, String reason) ->
                    queued.complete(new ProduceOutcome.CorruptBatch(field, reason));
            case BatchValidationResult.TooLarge(int sizeBytes, int limitBytes) ->
                    queued.complete(new ProduceOutcome.BatchTooLarge(sizeBytes, limitBytes));
            case BatchValidationResult.RecordTooLarge(
                            int recordIndex,
                            int sizeBytes,
                            int limitBytes) ->
                    queued.complete(
                            new ProduceOutcome.RecordTooLarge(recordIndex, sizeBytes, limitBytes));
            case BatchValidationResult.DecompressedTooLarge(int compressedBytes, long limitBytes) ->
                    queued.complete(
                            new ProduceOutcome.DecompressedTooLarge(compressedBytes, limitBytes));
        }
    }

    private BatchValidationResult check(ProduceParams command) {
        var result = check(command, maxBatchBytes);
        var header = config.sizeExemptionHeader();
        boolean isTooLarge =
                result instanceof BatchValidationResult.TooLarge
                        || result instanceof BatchValidationResult.RecordTooLarge;
        if (isTooLarge
                && !header.isEmpty()
                && check(command, services.maxBatchBytes())
                        instanceof BatchValidationResult.Valid valid
                && isOneRecordWithHeader(valid.batch(), header)) {
            return valid;
        }
        return result;
    }

    private static boolean isOneRecordWithHeader(RecordBatch batch, String name) {
        if (batch.recordCount() != 1) {
            return false;
        }
        try (var reader = RecordReader.open(batch)) {
            return reader.next().headers().stream().anyMatch(each -> each.key().equals(name));
        }
    }

    private BatchValidationResult check(ProduceParams command, int limitBytes) {
        var batch = command.batch();
        int at = batch.position();
        int bytes = batch.remaining();
        // A batch copied from another log may contain records without a key from before its topic
        // was compacted.
        if (command.keepsOffsets()) {
            return BatchValidator.checkForCopy(batch, at, bytes, limitBytes);
        }
        return compaction.isEnabled()
                ? BatchValidator.checkForKeyedAppend(batch, at, bytes, limitBytes)
                : BatchValidator.checkForAppend(batch, at, bytes, limitBytes);
    }

    /// Applies the topic's timestamp limits. Reads the records again only if one can be outside
    /// them.
    private Optional<ProduceOutcome> checkTimestamps(RecordBatch batch, long wallMs) {
        var topic = config;
        long minMs = topic.minTimestampMs(wallMs);
        long maxMs = topic.maxTimestampMs(wallMs);
        if (topic.usesLogAppendTime() || (minMs <= 0 && batch.maxTimestampMs() <= maxMs)) {
            return Optional.empty();
        }
        return TimestampRangeCheck.findOutliers(batch, services.maxBatchBytes(), minMs, maxMs)
                .map(
                        found ->
                                new ProduceOutcome.InvalidTimestamp(
                                        found.firstMs(),
                                        found.firstMs() > maxMs ? maxMs : minMs,
                                        found.indexes()));
    }

    /// Checks the parts of a transactional batch that do not depend on its coordinator.
    private static Optional<ProduceOutcome> checkTransaction(
            ProduceParams command, RecordBatch batch) {
        String reason;
        if (batch.isTransactional() != TransactionalProducerIds.contains(batch.producerId())) {
            reason =
                    batch.isTransactional()
                            ? "producer id %d was not assigned to a transactional id"
                                    .formatted(batch.producerId())
                            : "producer id %d belongs to a transactional id, but the batch is not transactional"
                                    .formatted(batch.producerId());
        } else if (!batch.isTransactional()) {
            return Optional.empty();
        } else if (command.transactionalId().isEmpty()) {
            reason = "the request has a transactional batch, but no transactional id";
        } else if (command.acks() != Acks.ALL) {
            reason = "a transactional batch requires acks=all";
        } else {
            return Optional.empty();
        }
        return Optional.of(new ProduceOutcome.InvalidTransactionalBatch(reason));
    }

    /// Returns why the request cannot have its condition, or null if it can or has none.
    private static @Nullable String conditionError(
            ProduceParams command, boolean tracksKeys, @Nullable KeyHashes keys) {
        var condition = command.condition();
        if (condition == null) {
            return null;
        }
        if (command.acks() != Acks.ALL) {
            return "a condition requires acks=all";
        }
        if (command.keepsOffsets() || !command.transactionalId().isEmpty()) {
            return "a condition cannot be combined with keep_offsets or a transaction";
        }
        if (condition.kind() == ProduceCondition.Kind.END_OFFSET) {
            return null;
        }
        if (!tracksKeys) {
            return "a condition on keys requires the topic setting conditional.append.enable=true";
        }
        if (keys == null || keys.count() > ProduceCondition.MAX_KEYS) {
            return "a condition on keys allows at most " + ProduceCondition.MAX_KEYS + " records";
        }
        return keys.hasAllKeys() ? null : "a condition on keys requires a key in every record";
    }

    private void enqueue(ProduceParams command, QueuedProduce queued, RecordBatch batch) {
        long wallMs = services.clocks().wallMs();
        // A copied batch was checked by the log that first stored it, with that log's clock and
        // settings.
        var rejection =
                command.keepsOffsets()
                        ? Optional.<ProduceOutcome>empty()
                        : checkTransaction(command, batch).or(() -> checkTimestamps(batch, wallMs));
        if (rejection.isPresent()) {
            queued.complete(rejection.get());
            return;
        }
        boolean tracksKeys = config.tracksKeys();
        var keys = tracksKeys && !command.keepsOffsets() ? BatchKeyHasher.hash(batch) : null;
        var conditionError = conditionError(command, tracksKeys, keys);
        if (conditionError != null) {
            queued.complete(new ProduceOutcome.InvalidCondition(conditionError));
            return;
        }
        if (keys != null && !queued.tryCharge(services.ports().keyHashMemory(), keys)) {
            if (ProduceCondition.isOnKeys(command.condition())) {
                queued.complete(
                        new ProduceOutcome.Overloaded(
                                "this client's share of the memory for key hashes"));
                return;
            }
            // Unknown keys can cause conflicts, but no wrong result, so the batch need not fail.
            keys = null;
        }
        var event =
                new ReplicaEvent.Produce(
                        queued,
                        new BatchSummary(
                                batch.producerId(),
                                batch.producerEpoch(),
                                batch.baseSequence(),
                                batch.lastOffsetDelta() + 1,
                                batch.maxTimestampMs()),
                        command.acks(),
                        command.leaderEpoch(),
                        command.deadlineMs(),
                        wallMs,
                        command.keepsOffsets()
                                ? OptionalLong.of(batch.baseOffset())
                                : OptionalLong.empty(),
                        batch.isTransactional() ? command.transactionalId() : "",
                        command.allowsAnyFirstSequence(),
                        command.condition(),
                        keys);
        if (!offerAppend(new PartitionMailboxMessage.Step(event))) {
            queued.complete(new ProduceOutcome.Overloaded("partition queue"));
        }
    }

    /// The first append to a new or reopened log creates files, and one request can cause thousands
    /// of such appends. They have threads of their own, so that the event loop keeps serving other
    /// partitions.
    private boolean offerAppend(PartitionMailboxMessage append) {
        return log.hasActiveSegment()
                ? mailbox.offerInline(append)
                : mailbox.offer(append, services.threads().firstAppends());
    }

    @Override
    public void onTransactionMessage(TransactionMessage.ToParticipant message) {
        var _ =
                mailbox.offerInline(
                        new PartitionMailboxMessage.Step(
                                new ReplicaEvent.FromCoordinator(message)));
    }

    @Override
    public PendingFetch fetch(FetchParams command, FetchListener listener) {
        var fetch = new QueuedFetch(command, listener, this::unpark);
        reader.fetch(fetch);
        return fetch;
    }

    @Override
    public long localStartOffset() {
        return processor.view().localStartOffset(log.logStartOffset());
    }

    private boolean park(QueuedFetch fetch) {
        var command = fetch.command();
        return mailbox.offerInline(
                new PartitionMailboxMessage.Step(
                        new ReplicaEvent.ParkFetch(
                                fetch,
                                command.offset(),
                                command.leaderEpoch(),
                                command.allowFollower(),
                                command.isolation())));
    }

    private void unpark(QueuedFetch fetch) {
        mailbox.post(new PartitionMailboxMessage.Step(new ReplicaEvent.UnparkFetch(fetch)));
    }

    @Override
    public void listOffsets(
            OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener) {
        listOffsets(query, leaderEpoch, ResourceOwner.SYSTEM, listener);
    }

    @Override
    public void listOffsets(
            OffsetQuery query,
            OptionalInt leaderEpoch,
            ResourceOwner owner,
            ListOffsetsListener listener) {
        Runnable lookup = () -> reader.listOffsets(query, leaderEpoch, owner, listener);
        var view = processor.view();
        boolean dependsOnHighWatermark =
                !(query instanceof OffsetQuery.Earliest
                        || query instanceof OffsetQuery.EndOfEpoch
                        || query instanceof OffsetQuery.TierBoundary);
        boolean isDelayed =
                dependsOnHighWatermark
                        && LookupsAwaitingFlush.isFlushPending(view)
                        && mailbox.offerInline(
                                new PartitionMailboxMessage.AwaitFlush(
                                        view.logEndOffset(), lookup));
        if (!isDelayed) {
            lookup.run();
        }
    }

    @Override
    public CompletableFuture<ReplicaDiagnostics> report() {
        var result = new CompletableFuture<ReplicaDiagnostics>();
        return submitQuery(new PartitionMailboxMessage.QueryReport(result), result);
    }

    @Override
    public CompletableFuture<List<ActiveProducer>> producers() {
        var result = new CompletableFuture<List<ActiveProducer>>();
        return submitQuery(new PartitionMailboxMessage.QueryProducers(result), result);
    }

    private <T> CompletableFuture<T> submitQuery(
            PartitionMailboxMessage query, CompletableFuture<T> result) {
        return mailbox.offer(query)
                ? result
                : CompletableFuture.failedFuture(
                        new RejectedExecutionException("the partition's queue is full"));
    }

    @Override
    public CompletableFuture<OffsetInspection> contentAt(long offset, ResourceOwner owner) {
        return reader.remoteLookupAt(offset, owner)
                .map(RemoteLookup::inspect)
                .orElseGet(() -> contentAt(offset));
    }

    @Override
    public CompletableFuture<OffsetInspection> contentAt(long offset) {
        try {
            var startOffset = processor.view().startOffset(log.logStartOffset());
            return CompletableFuture.supplyAsync(
                    () -> {
                        // The local log comes first, because retention may move the record
                        // meanwhile.
                        var local = OffsetInspector.inspect(log, startOffset, offset);
                        return reader.remoteLookupAt(offset, ResourceOwner.SYSTEM).isPresent()
                                ? new OffsetInspection.Remote("")
                                : local;
                    },
                    services.threads().readers());
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletableFuture<Optional<Usage>> usage() {
        var nowMs = services.clocks().wallMs();
        return CompletableFuture.completedFuture(
                Optional.of(
                        new Usage(
                                log.sizeBytes(),
                                log.writtenBytesPerSecond(nowMs),
                                log.lastWriteMs())));
    }

    @Override
    public CompletableFuture<Optional<LogTail>> tail() {
        var status = status();
        // Without the epochs of the remote tier, a share group could find none in common with the
        // next leader, and would start again at the first remote record.
        long startOffset = Math.min(log.logStartOffset(), status.logStartOffset());
        var tail =
                new LogTail(
                        log.logEndOffset(),
                        status.highWatermark(),
                        log.epochs().truncateFromStart(startOffset));
        return CompletableFuture.completedFuture(
                status.offlineReason().isEmpty() ? Optional.of(tail) : Optional.empty());
    }

    @Override
    public CompletableFuture<Optional<List<SegmentInfo>>> segments() {
        return CompletableFuture.completedFuture(Optional.of(log.segments()));
    }

    @Override
    public Optional<TierStatus> tierStatus() {
        // Read first, so that it is not above the remote end because the view is older.
        long localStartOffset = log.logStartOffset();
        var view = processor.view();
        if (!PartitionReader.isLeading(view)) {
            return Optional.empty();
        }
        return Optional.of(
                new TierStatus(
                        view.role().leaderEpoch(),
                        view.remote(),
                        view.divergesFromRemote(),
                        view.uncleanEpoch(),
                        localStartOffset,
                        view.deletedEndOffset(),
                        reader.lastStableOffset(view),
                        view.logEndOffset(),
                        log.epochs(),
                        log.segments()));
    }

    @Override
    public long openLogBytes() {
        return log.sizeBytes();
    }

    @Override
    public DiskHeadroom diskHeadroom() {
        return processor.diskHeadroom();
    }

    @Override
    public long segmentHeapBytes() {
        return log.segmentHeapBytes();
    }

    @Override
    public boolean isLeader() {
        return PartitionReader.isLeading(processor.view());
    }

    @Override
    public boolean isLeaderInEpoch(int leaderEpoch) {
        var view = processor.view();
        return PartitionReader.isLeading(view) && view.role().leaderEpoch() == leaderEpoch;
    }

    @Override
    public PartitionStatus status() {
        var view = processor.view();
        return new PartitionStatus(
                id(),
                view.role().leaderId(),
                view.role().leaderEpoch(),
                view.partitionEpoch(),
                view.replicas(),
                view.isr(),
                PartitionReader.isLeading(view),
                reader.isHeldByRecovery(view)
                        ? view.deletedEndOffset()
                        : view.startOffset(log.logStartOffset()),
                view.localStartOffset(log.logStartOffset()),
                view.highWatermark(),
                reader.lastStableOffset(view),
                view.durableEndOffset(),
                view.logEndOffset(),
                offlineReason(view),
                view.isAheadOfLeader(),
                processor.isOutOfSpace(),
                log.scrub().isCorrupt());
    }

    /// Sets whether the log replaces a quarantined one and has not been in sync yet.
    public void setRefilling(boolean isRefilling) {
        this.isRefilling = isRefilling;
    }

    @Override
    public Optional<PartitionStatus.Fault> fault() {
        // It is polled for every active partition, so the common case builds no status.
        boolean isHealthy =
                offlineReason(processor.view()).isEmpty()
                        && !processor.isOutOfSpace()
                        && !log.scrub().isCorrupt();
        var fault = isHealthy ? Optional.<PartitionStatus.Fault>empty() : status().fault();
        return isRefilling && !fault.equals(Optional.of(PartitionStatus.Fault.OFFLINE))
                ? Optional.of(PartitionStatus.Fault.REFILLING)
                : fault;
    }

    /// Returns the corruption that has taken this replica offline, if any. Thread-safe.
    public Optional<LogException> fatalCorruption() {
        return processor.fatalCorruption();
    }

    private static Optional<String> offlineReason(ReplicaStateSnapshot view) {
        return view.role() instanceof ReplicaRole.Offline offline
                ? Optional.of(offline.reason())
                : Optional.empty();
    }

    /// Queues a metadata update. Updates take effect asynchronously, in the order of the calls.
    public void applyImage(
            PartitionAssignment assignment, PartitionConfig config, LogConfig logConfig) {
        mailbox.post(imageTask(assignment, config, logConfig));
    }

    /// Applies the first metadata like [#applyImage], but on the calling thread. This keeps a
    /// thousand partitions that are opened at once from delaying other partitions' records in the
    /// worker queue.
    ///
    /// @param publish makes the partition visible to other threads; their requests are processed
    ///   after the metadata
    public void start(
            PartitionAssignment assignment,
            PartitionConfig config,
            LogConfig logConfig,
            Runnable publish) {
        mailbox.postInline(imageTask(assignment, config, logConfig), publish);
    }

    private PartitionMailboxMessage imageTask(
            PartitionAssignment assignment, PartitionConfig config, LogConfig logConfig) {
        maxBatchBytes = Math.min(services.maxBatchBytes(), config.maxBatchBytes());
        compaction = logConfig.compaction();
        this.config = config;
        return new PartitionMailboxMessage.ApplyImage(
                logConfig, new ReplicaEvent.ImageChanged(assignment, config));
    }

    /// Returns the last published high watermark, for the checkpoint file.
    public long highWatermark() {
        return processor.view().highWatermark();
    }

    /// Queues a tick if the partition has pending timed work. Must be called several times a
    /// second, because ticks enforce deadlines and flush topics with durability `replicated`.
    public void tick() {
        if (processor.tryScheduleTick()) {
            mailbox.post(tickMessage());
        }
    }

    /// Returns whether the partition has a timeout or a retry pending. Thread-safe.
    public boolean wantsTicks() {
        return processor.wantsTicks();
    }

    /// Like [#tick], but may process the tick on the calling thread.
    public void tickInline() {
        if (processor.tryScheduleTick()) {
            mailbox.postInline(tickMessage());
        }
    }

    private PartitionMailboxMessage tickMessage() {
        return new PartitionMailboxMessage.Step(
                new ReplicaEvent.Tick(services.clocks().timeoutExtensionMs().getAsLong()));
    }

    /// Sets the action that runs after each turn, when the new state is visible to other threads.
    /// It must not block.
    public void setTurnListener(Runnable listener) {
        processor.setTurnListener(listener);
    }

    /// Returns whether a turn has processed [#close]. Thread-safe.
    public boolean isClosed() {
        return processor.view().closed();
    }

    /// Returns whether the replica waits for nothing and has no problem to report. Only a turn or
    /// the discovery of corruption ends that state. Thread-safe.
    public boolean isQuiescent() {
        var view = processor.view();
        return !wantsTicks()
                && view.durableEndOffset() == view.logEndOffset()
                && !(isLeader() && view.highWatermark() < view.logEndOffset())
                && !view.isAheadOfLeader()
                && !processor.isRequiredFollowerLow()
                && !isCompactionBehind()
                && log.blockingBatchOffset().isEmpty()
                && log.failure().isEmpty()
                && fault().isEmpty();
    }

    /// See [PartitionLog#nextCleanupMs]. Thread-safe.
    public long nextCleanupMs(long wallMs) {
        return log.nextCleanupMs(RetentionEnforcer.widestScopeOf(processor.view()), wallMs);
    }

    /// Calls [#clean] if that can have an effect. Must be called periodically.
    public void cleanIfDue() {
        long wallMs = services.clocks().wallMs();
        // The rebuilt index of a corrupt log is installed by the same run.
        if (nextCleanupMs(wallMs) <= wallMs || log.abortedIndex().isCorrupt()) {
            clean();
        }
    }

    /// Queues a run of retention and compaction.
    public void clean() {
        if (log.logEndOffset() > 0) {
            mailbox.post(new PartitionMailboxMessage.Clean());
        }
    }

    /// Like [#clean], but also frees the preallocated space of the active segment.
    public void freeSpace() {
        if (log.logEndOffset() > 0) {
            mailbox.post(new PartitionMailboxMessage.FreeSpace());
        }
    }

    /// Like [#cleanIfDue], but only if a compaction is due, the topic sets `max.compaction.lag.ms`,
    /// the log needs space from a low disk reserve, or it rejects appends. Must be called every few
    /// seconds, from one thread.
    public void checkCompaction() {
        var backlog = compactionBacklog();
        backlogMonitor.observe(backlog, services.clocks().monotonicMs());
        if (!backlog.isEmpty()
                || compaction.hasMaxLag()
                || log.isDiskReserveLow()
                || processor.isOutOfSpace()) {
            cleanIfDue();
        }
    }

    /// See [PartitionLog#compactionBacklog]. Thread-safe.
    public CompactionBacklog compactionBacklog() {
        return log.compactionBacklog(services.clocks().wallMs());
    }

    /// Returns whether the compaction backlog keeps growing or has stalled. Thread-safe.
    public boolean isCompactionBehind() {
        return backlogMonitor.isBehind();
    }

    /// Asks the followers for their disk space while it limits clients. Refused clients cause no
    /// acknowledgements, so the limit would otherwise outlast the shortage. Must be called every
    /// few seconds.
    public void refreshFollowerHeadroom() {
        if (processor.isRequiredFollowerLow()) {
            mailbox.post(new PartitionMailboxMessage.RequestAcks());
        }
    }

    /// Handles a message from another replica. Drops invalid messages, and drops pushes if the
    /// queue is full; the protocol resends lost data.
    ///
    /// Thread-safe. May process the message on the calling thread.
    ///
    /// @param message if it is a push, the partition takes ownership of its buffer
    public void receive(int fromNode, ReplicationLane lane, ReplicaMessage message) {
        var isValid = InboundBatchValidator.isValid(message);
        if (!isValid) {
            LOG.atError()
                    .addKeyValue("partition", id())
                    .log(
                            "Dropped an invalid replication message from node {} on lane {}",
                            fromNode,
                            lane);
        }
        var event = new PartitionMailboxMessage.Step(new ReplicaEvent.Received(fromNode, message));
        boolean isAppend =
                message instanceof ReplicaMessage.Push push && push.batches().sizeBytes() > 0;
        if (isValid && (isAppend ? offerAppend(event) : mailbox.offerInline(event))) {
            return;
        }
        if (message instanceof ReplicaMessage.Push push) {
            push.batches().release();
        } else if (isValid) {
            // These messages are small and few, so they bypass the queue limit. Clients that fill
            // the queue must not block acknowledgements.
            mailbox.post(event);
        }
    }

    /// Reports that the stream of a lane to or from a node has failed.
    public void onLinkBroken(int node, ReplicationLane lane) {
        mailbox.post(new PartitionMailboxMessage.Step(new ReplicaEvent.LinkBroken(node, lane)));
    }

    /// Like [#onLinkBroken], but a partition that is not [in use][#isInUse] handles the failure
    /// only with its next event, which is usually the change of its leader or ISR.
    ///
    /// @return whether it was deferred; the caller must then call [#processDeferred] after a delay
    public boolean deferLinkBroken(int node, ReplicationLane lane) {
        if (!isInUse() && processor.tryDefer(new ReplicaEvent.LinkBroken(node, lane))) {
            return true;
        }
        onLinkBroken(node, lane);
        return false;
    }

    /// Queues the failure of [#deferLinkBroken], unless it has been handled.
    public void processDeferred() {
        if (processor.hasDeferredEvent()) {
            mailbox.post(new PartitionMailboxMessage.ProcessDeferred());
        }
    }

    /// Returns whether the partition has queued events, uncommitted records or a recent append, so
    /// that a client is likely to wait for its recovery. Thread-safe.
    public boolean isInUse() {
        var view = processor.view();
        return mailbox.size() > 0
                || view.highWatermark() < view.logEndOffset()
                || log.hasAppendedSince(services.clocks().wallMs() - IN_USE_MS);
    }

    /// Reports a [ReplicaEvent.SlowTransfer].
    public void onSlowTransfer(int node, ReplicationLane lane) {
        mailbox.post(new PartitionMailboxMessage.Step(new ReplicaEvent.SlowTransfer(node, lane)));
    }

    /// Delivers the controller's response to an ISR proposal.
    public void onIsrResponse(long proposalNumber, AlterIsrOutcome outcome) {
        mailbox.post(
                new PartitionMailboxMessage.Step(
                        new ReplicaEvent.IsrResponse(proposalNumber, outcome)));
    }

    /// Takes the replica offline after its directory failed. It stops acknowledging writes, but
    /// still serves reads where possible.
    public void onDirectoryFailed(String reason) {
        mailbox.post(new PartitionMailboxMessage.Step(new ReplicaEvent.Failed(reason, true)));
    }

    /// Stops accepting produce requests and flushes the log, so that pending requests can complete.
    ///
    /// @return a future that completes when no produce request is pending
    public CompletableFuture<Void> drain() {
        var drained = processor.drainedFuture();
        mailbox.post(new PartitionMailboxMessage.Step(new ReplicaEvent.Drain()));
        return drained;
    }

    /// Stops accepting requests and completes the pending ones with `Closed`.
    ///
    /// @return a future that completes when no mailbox turn or flush will access the log again, so
    ///   that the caller may close it
    public CompletableFuture<Void> close() {
        var idle = processor.idleFuture();
        mailbox.post(new PartitionMailboxMessage.Step(new ReplicaEvent.Close()));
        return idle;
    }

    /// Verifies a segment and repairs corrupt ranges with data from other replicas. Blocks on the
    /// disk and on those replicas.
    ///
    /// @param baseOffset the base offset of the segment
    /// @param throttle called with the number of bytes read; may block
    public LogScrubber.ScanResult scrub(long baseOffset, IntConsumer throttle) {
        var nowMs = services.clocks().wallMs();
        long storedStart = log.logStartOffset();
        long readableStart = processor.view().localStartOffset(storedStart);
        var readers = repairSource.repairReaders(compaction.isEnabled());
        return log.scrub()
                .scan(
                        baseOffset,
                        new LogScrubber.Options(
                                readers,
                                throttle,
                                repairSource.repairsDeletedRecords() ? storedStart : readableStart,
                                nowMs));
    }

    /// Serves another node's [dev.weir.replica.ReplicaLinks#readStoredBatches]. Thread-safe; blocks
    /// on the disk.
    ///
    /// @throws LogException if the log is closed or the disk has failed
    public ByteBuffer readStored(long offset, int maxBytes) {
        return reader.readStored(offset, maxBytes);
    }

    /// Rebuilds the corrupt parts of the index of aborted transactions, and queues their
    /// installation. Blocks on the disk.
    ///
    /// @param throttle called with the number of bytes read; may block
    /// @return the number of `.aborted` files that were rebuilt
    public int rebuildAbortedIndex(IntConsumer throttle) {
        int rebuilt = log.scrub().rebuildAbortedIndex(throttle, repairSource.hasOtherReplicas());
        clean();
        return rebuilt;
    }

    /// Returns the log, so that the data directory can close it after [#close] or delete it.
    public PartitionLog log() {
        return log;
    }
}
