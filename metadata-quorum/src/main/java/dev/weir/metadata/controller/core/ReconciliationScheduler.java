// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Decides in which order partitions get new leaders and ISRs after an event that affects many of
/// them, such as the failure of a broker (ADR 0053).
///
/// The controller writes these changes in metadata batches, and a change takes effect on a node
/// only when the node has applied the whole batch. One large batch would thus make busy partitions
/// wait for idle ones. The first batch is therefore for the partitions that brokers have reported
/// as recently written.
///
/// The remaining partitions follow after a short delay, which leaves CPU time for the clients of
/// the busy partitions to recover. Their batches are written one at a time, so that broker
/// heartbeats and other controller requests are not held up.
///
/// The order does not affect safety (ADR 0011): a waiting partition simply keeps the state that it
/// had before the failure was detected. Used only by the controller; nothing is persisted.
///
/// Each broker's heartbeat names up to 512 recently written partitions. A user who writes to more
/// partitions of a broker than that can displace the partitions of other users from the report.
/// These then recover with the remaining partitions.
final class ReconciliationScheduler {
    /// Up to this many changes are made in one batch, regardless of writes.
    static final int SMALL_BATCH_RECORDS = 256;

    /// The time between the changes of the written partitions and those of the others.
    static final long BACKLOG_DELAY_MS = 300;

    /// A node does not delay a metadata response that has more partitions.
    private static final int MAX_AWAITED_PARTITIONS = 1_000;

    /// A long backlog has larger batches, so that slow commits do not add up.
    private static final int TARGET_BATCH_COUNT = 16;

    /// A report must outlast the session of its broker.
    private static final long REPORT_RETENTION_MS = 30_000;

    private record Report(List<TopicIdPartition> written, long receivedMs) {}

    /// The latest report of each broker, unless it is empty.
    private final TreeMap<Integer, Report> reports = new TreeMap<>();

    private Iterator<TopicIdPartition> backlog = Collections.emptyIterator();
    private int batchRecords;

    /// The ISR members that were inactive or had a failed directory at the last [#start].
    private SortedSet<Integer> failedBrokers = new TreeSet<>();

    /// Whether the candidates must be listed again once the backlog is empty.
    private boolean needsSearch;

    /// Whether the backlog has had its delay. There is only one, so that it cannot starve.
    private boolean wasDelayed;

    private long notBeforeMs = Long.MIN_VALUE;
    private long lastSeq;

    /// Stores a broker's report, and returns the partitions that should overtake the backlog.
    List<TopicIdPartition> onReport(int nodeId, List<TopicIdPartition> written, long nowMs) {
        var previous =
                written.isEmpty()
                        ? reports.remove(nodeId)
                        : reports.put(nodeId, new Report(written, nowMs));
        return isComplete() || (previous != null && previous.written().equals(written))
                ? List.of()
                : written;
    }

    void expireReports(long nowMs) {
        reports.values().removeIf(report -> nowMs - report.receivedMs() > REPORT_RETENTION_MS);
    }

    /// Starts to reconcile all partitions, and returns at most `max` records for the first batch.
    List<MetadataRecord> start(DecisionContext context, int max, long nowMs) {
        var candidates = new ReconciliationCandidates(context);
        boolean isFirst = isComplete();
        if (!failedBrokers.containsAll(candidates.impairedMembers())) {
            // The partitions of a further failure must not wait for all those of the previous one.
            backlog = Collections.emptyIterator();
        }
        failedBrokers = candidates.impairedMembers();
        if (candidates.maxCount() <= SMALL_BATCH_RECORDS || (isFirst && reports.isEmpty())) {
            discardBacklog();
            var found = candidates.findAll();
            backlog =
                    found.size() > max
                            ? internalTopicsFirst(found, context.image().topics()).iterator()
                            : found.iterator();
            batchRecords = ControllerMaintenance.MAX_RECORDS;
            return takeFromBacklog(candidates, max);
        }
        wasDelayed &= !isFirst;
        needsSearch = true;
        var records = reconcileWritten(candidates, max);
        addElectionsOfSameTopics(records, candidates, context.image().topics(), max);
        if (!records.isEmpty() && !wasDelayed && !mayOmitWrittenPartitions()) {
            wasDelayed = true;
            notBeforeMs = nowMs + BACKLOG_DELAY_MS;
        }
        return List.copyOf(records.values());
    }

    private SortedMap<TopicIdPartition, MetadataRecord> reconcileWritten(
            ReconciliationCandidates candidates, int max) {
        var records = new TreeMap<TopicIdPartition, MetadataRecord>();
        for (var report : reports.values()) {
            for (var id : report.written()) {
                if (records.size() < max && !records.containsKey(id)) {
                    candidates.reconcile(id).ifPresent(record -> records.put(id, record));
                }
            }
        }
        return records;
    }

    /// Kafka's clients request the metadata of whole topics, and a node delays its response until
    /// all their partitions have leaders. An idle partition would thus hold up a written one.
    private static void addElectionsOfSameTopics(
            SortedMap<TopicIdPartition, MetadataRecord> records,
            ReconciliationCandidates candidates,
            TopicsImage topics,
            int max) {
        int limit = Math.min(max, records.size() + MAX_AWAITED_PARTITIONS);
        var topicIds = new TreeSet<UUID>();
        for (var id : records.keySet()) {
            topicIds.add(id.topicId());
        }
        for (var topicId : topicIds) {
            var partitions = topics.topic(topicId).orElseThrow().partitions();
            if (partitions.size() > MAX_AWAITED_PARTITIONS) {
                continue;
            }
            for (int index = 0; index < partitions.size() && records.size() < limit; index++) {
                var id = new TopicIdPartition(topicId, index);
                if (candidates.mayLackLeader(partitions.get(index)) && !records.containsKey(id)) {
                    candidates.reconcile(id).ifPresent(record -> records.put(id, record));
                }
            }
        }
    }

    private boolean mayOmitWrittenPartitions() {
        for (var report : reports.values()) {
            if (report.written().size() >= Heartbeat.MAX_WRITTEN_PARTITIONS) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether every partition has been reconciled since the last [#start].
    boolean isComplete() {
        return !needsSearch && !backlog.hasNext();
    }

    boolean isBatchDue(PendingProposals pending, long nowMs) {
        return !isComplete() && nowMs >= notBeforeMs && !pending.isInFlight(lastSeq);
    }

    /// Returns the next batch of the backlog. It is empty only if the reconciliation is complete.
    List<MetadataRecord> nextBatch(DecisionContext context) {
        var candidates = new ReconciliationCandidates(context);
        var records = takeFromBacklog(candidates, batchRecords);
        if (!records.isEmpty() || !needsSearch) {
            return records;
        }
        needsSearch = false;
        var found = internalTopicsFirst(candidates.findAll(), context.image().topics());
        backlog = found.iterator();
        batchRecords =
                Math.clamp(
                        found.size() / TARGET_BATCH_COUNT,
                        SMALL_BATCH_RECORDS,
                        ControllerMaintenance.MAX_RECORDS);
        return takeFromBacklog(candidates, batchRecords);
    }

    private List<MetadataRecord> takeFromBacklog(ReconciliationCandidates candidates, int max) {
        var records = candidates.reconcile(backlog, max);
        if (!backlog.hasNext()) {
            // Releases the collection.
            backlog = Collections.emptyIterator();
        }
        return records;
    }

    /// The members of a group wait for their coordinator even if it has written nothing recently.
    private static List<TopicIdPartition> internalTopicsFirst(
            SortedSet<TopicIdPartition> partitions, TopicsImage topics) {
        var internalIds =
                TopicNameValidator.internalNames().stream()
                        .flatMap(name -> topics.topic(name).stream())
                        .map(TopicImage::topicId)
                        .toList();
        var ordered = new ArrayList<>(partitions);
        ordered.sort(Comparator.comparing(id -> !internalIds.contains(id.topicId())));
        return ordered;
    }

    /// Makes the backlog wait until the batch with this sequence number has been applied.
    void onProposed(long seq) {
        lastSeq = seq;
    }

    /// Forgets the work of the previous activation. The caller must call [#start].
    void onActivated() {
        discardBacklog();
        lastSeq = 0;
    }

    void clear() {
        discardBacklog();
        reports.clear();
    }

    private void discardBacklog() {
        backlog = Collections.emptyIterator();
        needsSearch = false;
        wasDelayed = false;
        notBeforeMs = Long.MIN_VALUE;
    }
}
