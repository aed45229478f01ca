// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// A share group's position in one partition: the next offset to examine, and the unfinished
/// records below it.
///
/// The coordinator does not have the partition's log. While sessions ask for records, this class
/// requests *scans* from the leader, and *admits* the reported records to [PartitionDeliveries]
/// until a limit is reached. It also requests the copies to the dead-letter topic.
///
/// The records at the end that no worker holds or has attempted are a cache. The partition drops
/// them, and moves its position back, when its workers stop or other groups need the memory.
///
/// After an unclean election, an offset can belong to another record. Nothing is therefore acquired
/// or copied until a scan has validated the position with the current leader; see
/// [PositionValidation]. Kafka's consumers also wait for an operator; see [LossHold].
///
/// Not thread-safe.
final class SharePartition {

    /// The next offset of a partition in which the group has not started.
    static final long NO_POSITION = -1;

    /// How long scans continue after a demand. It exceeds [ShareLimits#MAX_WAIT_MS].
    private static final int DEMAND_LIFETIME_MS = 60_000;

    /// Replaces [#DEMAND_LIFETIME_MS] while the group has no members and no waiting sessions.
    private static final int IDLE_DEMAND_LIFETIME_MS = 2_000;

    /// A group without workers may keep this many records that it has read ahead, so that the lag
    /// of a short backlog excludes transaction markers and filtered records.
    private static final int IDLE_READ_AHEAD = 256;

    private static final int RETENTION_CHECK_INTERVAL_MS = 60_000;
    private static final int MEMORY_RETRY_MS = 1_000;
    private static final int SCAN_TIMEOUT_MARGIN_MS = 15_000;
    private static final int COPY_TIMEOUT_MS = 45_000;
    private static final int MAX_DEAD_LETTERS_PER_TASK = 500;

    final TopicIdPartition id;
    final int stateEpoch;
    final PartitionDeliveries deliveries;

    /// Orders the partitions of a group by their last acquisition.
    long lastAcquisition;

    private final ShareContext context;
    private final Supplier<ShareRecord.Topic> topic;
    private final PositionValidation validation;
    private final UnrecordedLoss unrecordedLoss;
    private final UnfinishedRecords records;
    private final ReadAheadLimits limits;
    private final PartitionPages pages;
    private final TaskAttempts scans;
    private final TaskAttempts copies;
    private final ShareTimers.Timer revisit;

    private ShareRecord.Header storedHeader;
    private long nextOffset;
    private long lastDemandMs;
    private boolean hasHadDemand;
    private int wantedRecords;
    private long lastScanMs;

    /// The heap to which the next [#persist] reduces the records that were read ahead.
    private long maxReadAheadBytes = Long.MAX_VALUE;

    /// Whether the partition has dropped all that it had read ahead, and has not found it again.
    private boolean hasDroppedBacklog;

    /// While order per key is starting, the records below this offset have their key hashes.
    private long hashedEndOffset;

    /// @param topic supplies the group's current entry for the topic
    SharePartition(
            ShareContext context, ShareRecord.Header header, Supplier<ShareRecord.Topic> topic) {
        this.context = context;
        this.topic = topic;
        id = header.partition();
        stateEpoch = header.stateEpoch();
        storedHeader = header;
        nextOffset = header.nextOffset();
        validation = new PositionValidation(header);
        unrecordedLoss = new UnrecordedLoss(context, header, validation);
        lastScanMs = context.nowMs();
        lastDemandMs = context.nowMs();
        pages = new PartitionPages(context, id, stateEpoch);
        records =
                new UnfinishedRecords(
                        context,
                        header.isOrdered() && context.config.isOrdered,
                        pages::onRecordChanged);
        limits = new ReadAheadLimits(context, records);
        deliveries = new PartitionDeliveries(context, header, records, unrecordedLoss);
        scans = new TaskAttempts(context, 100, 5_000, this::markDirty);
        copies = new TaskAttempts(context, 1_000, 10_000, this::markDirty);
        revisit = context.timers.create(this::markDirty);
    }

    /// Restores a stored page. Pages must be restored in ascending order.
    void restore(ShareRecord.Page page, LockHolders holders) {
        deliveries.restore(page, nextOffset, holders);
        pages.onLoaded(page, nextOffset);
    }

    /// Must follow the last call of [#restore].
    void onRestored() {
        records.onRestored(nextOffset);
        updateCharge();
    }

    private void updateCharge() {
        deliveries.updateCharge();
        limits.updateCharge();
    }

    void markDirty() {
        context.dirtyPartitions.add(id);
    }

    /// Has the group visit this partition again after at most `delayMs`.
    void revisitIn(long delayMs) {
        revisit.setAtLatest(context.nowMs() + delayMs);
    }

    void updateLeader(PartitionState state) {
        if (validation.updateLeader(state)) {
            scans.abandon();
            markDirty();
        }
    }

    void onConfigChanged(ShareGroupConfig previous) {
        if (!context.config.scansLike(previous)) {
            scans.abandon();
            hashedEndOffset = 0;
            limitReadAhead(0);
        }
        records.onConfigChanged();
        markDirty();
    }

    /// Has the next [#persist] drop the records that were read ahead beyond this much heap.
    void limitReadAhead(long bytes) {
        maxReadAheadBytes = Math.min(maxReadAheadBytes, bytes);
        markDirty();
    }

    /// Notes that a session asks for records. With 0, the partition only finds its start offset.
    void want(int maxRecords) {
        if (!isWanted() || maxRecords > wantedRecords) {
            markDirty();
        }
        lastDemandMs = context.nowMs();
        hasHadDemand = true;
        wantedRecords = maxRecords;
    }

    private boolean isWanted() {
        return hasHadDemand && untilIdleMs() > 0;
    }

    /// Returns the time until the workers count as stopped. It also starts when the partition is
    /// loaded, so that they can find their new coordinator.
    private long untilIdleMs() {
        int lifetimeMs = context.hasWorkers ? DEMAND_LIFETIME_MS : IDLE_DEMAND_LIFETIME_MS;
        return lastDemandMs + lifetimeMs - context.nowMs();
    }

    /// Returns whether order per key is configured, but the unfinished records were admitted
    /// without their keys. None is delivered until further scans have reported those.
    private boolean lacksKeys() {
        return context.config.isOrdered && !records.isOrdered();
    }

    /// Returns how many records all sessions together could acquire now.
    int acquirableCount() {
        return validation.isReadable() && !lacksKeys()
                ? Math.min(records.availableCount(), records.freeLocks())
                : 0;
    }

    /// Returns whether a poll of this session would acquire a record.
    boolean hasRecordFor(LockHolder holder) {
        return acquirableCount() > 0
                && !holder.hasEnded()
                && (!records.ordinary.isEmpty() || deliveries.hasIsolatedRecordFor(holder))
                && !deliveries.isOnHoldFor(holder);
    }

    /// Returns whether the next scan will find records again that the partition has dropped.
    boolean hasDroppedBacklog() {
        return hasDroppedBacklog;
    }

    int validatedEpoch() {
        return validation.validatedEpoch();
    }

    void onScanned(ShareTask.Scan task, ScanOutcome outcome) {
        if (!scans.isOutstanding(task)) {
            return;
        }
        markDirty();
        switch (outcome) {
            case ScanOutcome.Failed(var cause) -> scans.fail(cause);
            case ScanOutcome.Truncated(long offset, var version) ->
                    ifFromCurrentLeader(version, () -> onTruncated(offset, version));
            case ScanOutcome.Summary summary when task.query().hashesKeys() && lacksKeys() ->
                    ifFromCurrentLeader(summary.log(), () -> onKeys(task.query(), summary));
            case ScanOutcome.Summary summary ->
                    ifFromCurrentLeader(summary.log(), () -> onSummary(summary));
        }
    }

    /// Applies the outcome of a scan. That of an unknown leader is ignored, because its election
    /// may have been unclean. [#updateLeader] then repeats the scan.
    private void ifFromCurrentLeader(LogVersion version, Runnable apply) {
        if (validation.isFormerLeader(version.leaderEpoch())) {
            scans.fail("a former leader of the partition responded");
        } else if (!validation.isUnknownLeader(version.leaderEpoch())) {
            apply.run();
        }
    }

    private void onKeys(ScanQuery query, ScanOutcome.Summary summary) {
        if (summary.nextOffset() <= query.offset()) {
            scans.fail("the partition's leader cannot read the unfinished records yet");
            return;
        }
        summary.runs().forEach(records::setKeyHashes);
        hashedEndOffset = summary.nextOffset();
        scans.clear();
    }

    private void onSummary(ScanOutcome.Summary summary) {
        hasDroppedBacklog &= summary.nextOffset() <= nextOffset;
        int storable = storableRecords(summary);
        if (storable == 0 && !summary.runs().isEmpty()) {
            scans.fail("the disk of the group's coordinator is nearly full; free space on it");
            return;
        }
        long unscanned =
                nextOffset == NO_POSITION ? 0 : Math.max(0, summary.logStartOffset() - nextOffset);
        deliveries.removeBelow(summary.logStartOffset(), unscanned);
        nextOffset = Math.max(nextOffset, admit(summary, storable));
        updateCharge();
        onValidated(summary.log());
    }

    /// Returns for how many of a summary's records the disk has space. On a full disk, a client's
    /// allowance may never be enough for all of them.
    private int storableRecords(ScanOutcome.Summary summary) {
        int count = summary.runs().stream().mapToInt(ScanOutcome.Run::count).sum();
        long bytes = summary.runs().stream().mapToLong(ShareSizes::ofStoredRun).sum();
        // Pages are removed again, and the memory budget bounds their total size.
        while (count > 0 && !context.hasDiskSpaceForDeliveries(bytes)) {
            count /= 2;
            bytes /= 2;
        }
        return count;
    }

    /// Admits the records that fit, and returns the offset at which the next scan starts.
    private long admit(ScanOutcome.Summary summary, int maxRecords) {
        updateCharge();
        int capacity = Math.min(maxRecords, limits.capacity());
        int maxPending = records.pendingCount() + pendingCapacity();
        for (var run : summary.runs()) {
            for (int i = 0; i < run.count(); i++) {
                if (capacity == 0 || records.pendingCount() >= maxPending) {
                    return run.firstOffset() + i;
                }
                records.admit(UnfinishedRecord.of(run, i));
                capacity--;
            }
        }
        return summary.nextOffset();
    }

    /// Returns by how many records the pending ones may grow, within the setting and the memory.
    private int pendingCapacity() {
        int configured = context.config.maxPendingRecords - records.pendingCount();
        return Math.clamp(configured, 0, limits.pendingCapacity());
    }

    private void onTruncated(long offset, LogVersion version) {
        if (validation.provesUnrecordedLoss(version, nextOffset)) {
            unrecordedLoss.onFound(version.leaderEpoch());
        }
        nextOffset = Math.min(nextOffset, offset);
        deliveries.removeFrom(nextOffset);
        records.onTruncated(nextOffset);
        copies.abandon();
        onValidated(version);
        // Without the lower next offset, records that are missing from the pages count as finished.
        writeHeader();
        pages.write(records);
        context.host.keepOrder();
    }

    private void onValidated(LogVersion version) {
        validation.onValidated(version);
        lastScanMs = context.nowMs();
        scans.clear();
    }

    void onDeadLettersCopied(ShareEvent.DeadLettersCopied outcome) {
        if (!copies.isOutstanding(outcome.task())) {
            return;
        }
        markDirty();
        outcome.copied().forEach(deliveries::onDeadLetterCommitted);
        if (outcome.failure().isEmpty()) {
            copies.clear();
        } else {
            copies.fail(outcome.failure());
        }
    }

    /// Drops all records and timers. The caller must first write a record that invalidates the
    /// stored pages: the header's tombstone, or a header with a higher state epoch.
    void discard() {
        deliveries.removeFrom(0);
        updateCharge();
        pages.write(records);
        context.host.keepOrder();
        scans.clear();
        copies.clear();
        revisit.cancel();
    }

    /// Writes the changes since the last call.
    void persist() {
        deliveries.discardWithoutDeadLetterTopic();
        maybeStartOrdering();
        // A header that was stored without its pages would skip the newly admitted records.
        pages.write(records);
        writeHeader();
        dropReadAhead();
        updateCharge();
    }

    private void maybeStartOrdering() {
        if (lacksKeys() && records.byOffset.ceilingKey(hashedEndOffset) == null) {
            scans.abandon();
            records.startOrdering();
        }
    }

    /// Drops the records that were read ahead and are not to be kept. All other changes must have
    /// been written, because the header is written before its pages here.
    private void dropReadAhead() {
        long kept = maxReadAheadBytes / records.recordBytes();
        maxReadAheadBytes = Long.MAX_VALUE;
        long idleLimit =
                untilIdleMs() > 0 ? Long.MAX_VALUE : IDLE_READ_AHEAD / context.partitionCount;
        if (records.size() <= Math.min(kept, idleLimit)) {
            return;
        }
        var readAhead = records.readAhead();
        if (readAhead.size() > idleLimit) {
            kept = 0;
        }
        if (readAhead.size() > kept) {
            var dropped = readAhead.subList((int) kept, readAhead.size());
            nextOffset = dropped.getFirst().offset;
            records.drop(dropped);
            hasDroppedBacklog = kept == 0;
            scans.abandon();
            context.host.keepOrder();
            // Until the next offset is lower, records that the pages lack count as finished.
            writeHeader();
            context.host.keepOrder();
            pages.write(records);
            context.host.keepOrder();
            maybeStartOrdering();
            writeHeader();
        }
    }

    private void writeHeader() {
        var header =
                new ShareRecord.Header(
                        id,
                        stateEpoch,
                        nextOffset,
                        validation.validatedEpoch(),
                        validation.log(),
                        unrecordedLoss.foundInEpoch(),
                        records.isOrdered(),
                        deliveries.totals(),
                        deliveries.lastRemovalMs(),
                        deliveries.lastDiscardMs());
        if (nextOffset != NO_POSITION && !header.equals(storedHeader)) {
            storedHeader = header;
            context.host.write(header);
        }
    }

    /// Starts the tasks that are due. Must follow [#persist], so that a task never depends on state
    /// that could be lost.
    ///
    /// @param readAhead the number of available records to aim for
    void startTasks(int readAhead) {
        if (scans.isReady()) {
            maybeScan(Math.max(readAhead, wantedRecords));
        }
        if (untilIdleMs() > 0 && records.size() > IDLE_READ_AHEAD / context.partitionCount) {
            revisitIn(untilIdleMs());
        }
        if (unrecordedLoss.exists()) {
            unrecordedLoss.maybeReport();
            revisitIn(UnrecordedLoss.REPORT_INTERVAL_MS);
        }
        if (records.archiving.isEmpty()) {
            copies.clear();
        } else if (copies.isReady() && validation.isReadable()) {
            var letters =
                    records.archiving.stream()
                            .limit(MAX_DEAD_LETTERS_PER_TASK)
                            .map(SharePartition::toDeadLetter)
                            .toList();
            copies.start(
                    new ShareTask.CopyDeadLetters(
                            context.group,
                            context.host.nextTaskId(),
                            id,
                            validation.validatedEpoch(),
                            letters),
                    COPY_TIMEOUT_MS);
        }
    }

    private static ShareTask.DeadLetter toDeadLetter(UnfinishedRecord record) {
        var reason = ((Status.Archiving) record.status).reason();
        return new ShareTask.DeadLetter(record.offset, record.deliveryCount, reason);
    }

    private boolean needsValidation() {
        return validation.isDue(isWanted() || !records.archiving.isEmpty() || lacksKeys());
    }

    private void maybeScan(int target) {
        if (!isWanted() && records.isEmpty() && !needsValidation()) {
            scans.clear();
            revisit.cancel();
            return;
        }
        if (nextOffset == NO_POSITION) {
            findStart();
            return;
        }
        if (lacksKeys() && validation.isReadable()) {
            scanKeys();
            return;
        }
        if (isWanted()
                && wantedRecords > 0
                && records.availableCount() < Math.max(target / 2, wantedRecords)
                && admissionLimit() == Limit.NONE
                && tryReadAhead(target)) {
            return;
        }
        long untilCheckMs = lastScanMs + RETENTION_CHECK_INTERVAL_MS - context.nowMs();
        if (needsValidation() || untilCheckMs <= 0) {
            scan(Optional.empty(), 0);
        } else {
            revisitIn(untilCheckMs);
        }
    }

    /// Starts a scan, unless it could admit too few records to be worth the leader's time. At a
    /// limit, each finished record would otherwise cause one.
    private boolean tryReadAhead(int target) {
        int capacity = limits.capacity();
        int pendingCapacity = pendingCapacity();
        if (capacity < target / 2 || pendingCapacity == 0) {
            context.host.requestRecordMemory();
        }
        boolean hasWaited = context.nowMs() >= lastScanMs + MEMORY_RETRY_MS;
        if (capacity > records.availableCount() / 2
                && pendingCapacity > (hasWaited ? 0 : records.pendingCount() / 16)) {
            scan(Optional.empty(), Math.min(target, capacity));
            return true;
        }
        revisitIn(MEMORY_RETRY_MS);
        return false;
    }

    /// Scans the unfinished records again for their keys. The filter and the isolation level may
    /// have changed since they were admitted, so neither applies.
    private void scanKeys() {
        var unhashed = records.byOffset.tailMap(hashedEndOffset, true);
        long span = unhashed.lastKey() - unhashed.firstKey() + 1;
        startScan(
                new ScanQuery(
                        id,
                        Optional.empty(),
                        unhashed.firstKey(),
                        validation.validatedEpoch(),
                        validation.log(),
                        Math.clamp(span, 1, ShareLimits.MAX_RECORDS),
                        0,
                        IsolationLevel.READ_UNCOMMITTED,
                        true,
                        ""));
    }

    private void findStart() {
        boolean isKafka = topic.get().hasKafkaDefaults();
        // All records of a later partition were written after the subscription (KAFKA-20742).
        Optional<OffsetQuery> start =
                topic.get().includes(id)
                        ? context.config.start(isKafka, context.wallMs())
                        : Optional.of(new OffsetQuery.Earliest());
        if (start.isPresent()) {
            scan(start, 0);
        } else {
            scans.fail(
                    "share.auto.offset.reset="
                            + context.config.offsetReset(isKafka)
                            + " has no valid duration; use a value such as by_duration:PT1H");
        }
    }

    private void scan(Optional<OffsetQuery> start, int maxRecords) {
        int maxWaitMs = maxRecords == 0 ? 0 : ShareLimits.MAX_WAIT_MS;
        startScan(
                new ScanQuery(
                        id,
                        start,
                        Math.max(0, nextOffset),
                        validation.validatedEpoch(),
                        validation.log(),
                        maxRecords,
                        maxWaitMs,
                        context.config.isolation(topic.get().hasKafkaDefaults()),
                        records.isOrdered(),
                        context.config.filter()));
    }

    private void startScan(ScanQuery query) {
        var host = context.host;
        scans.start(
                new ShareTask.Scan(context.group, host.nextTaskId(), host.owner(), query),
                query.maxWaitMs() + SCAN_TIMEOUT_MARGIN_MS);
    }

    /// Returns the setting that pauses admission, if any.
    private Limit admissionLimit() {
        if (records.isAtPendingLimit()) {
            return Limit.PENDING_RECORDS;
        }
        return lacksKeys() && !records.isEmpty() ? Limit.ORDERING_CHANGE : Limit.NONE;
    }

    private Limit limit() {
        if (context.isLimitedByDisk()) {
            return Limit.DISK;
        }
        if (records.freeLocks() == 0) {
            return Limit.LOCKS;
        }
        var limit = admissionLimit();
        boolean lacksMemory = limits.capacity() == 0 || limits.pendingCapacity() == 0;
        return limit == Limit.NONE && records.availableCount() == 0 && lacksMemory
                ? Limit.MEMORY
                : limit;
    }

    ShareGroupSnapshot.PartitionState snapshot() {
        return new ShareGroupSnapshot.PartitionState(
                topic.get().name(),
                id,
                records.isEmpty() ? nextOffset : records.byOffset.firstKey(),
                nextOffset,
                records.counts(),
                deliveries.totals(),
                limit(),
                readFailure(),
                copies.failure(),
                deliveries.lastRemovalMs(),
                deliveries.lastDiscardMs(),
                deliveries.failing());
    }

    private String readFailure() {
        if (!scans.failure().isEmpty()) {
            return scans.failure();
        }
        return unrecordedLoss.exists()
                ? unrecordedLoss.describe(topic.get().name())
                : deliveries.readFailures.cause();
    }

    ShareResult.Inspected inspect(long offset) {
        if (nextOffset == NO_POSITION) {
            return withoutRecord(RecordState.NOT_STARTED);
        }
        var record = records.byOffset.get(offset);
        if (record == null) {
            return withoutRecord(
                    offset < nextOffset ? RecordState.FINISHED : RecordState.NOT_ADMITTED);
        }
        var lock = record.lock;
        long delayMs = record.state == RecordState.DELAYED ? record.dueMs - context.nowMs() : 0;
        return new ShareResult.Inspected(
                record.state,
                record.deliveryCount,
                lock == null ? "" : lock.holder.memberId,
                lock == null ? delayMs : lock.expiryMs() - context.nowMs(),
                record.state == RecordState.BLOCKED
                        ? OptionalLong.of(records.blockingOffset(record))
                        : OptionalLong.empty());
    }

    static ShareResult.Inspected withoutRecord(RecordState state) {
        return new ShareResult.Inspected(state, 0, "", 0, OptionalLong.empty());
    }
}
