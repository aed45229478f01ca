// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.TopicPartition;
import dev.weir.it.ClientHistory.Assignment;
import dev.weir.it.ClientHistory.Commit;
import dev.weir.it.ClientHistory.Outcome;
import dev.weir.it.ClientHistory.ReadRecord;
import dev.weir.it.ClientHistory.RecordId;
import dev.weir.it.ClientHistory.SentRecord;
import dev.weir.it.ClientHistory.StoredRecord;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Checks a [ClientHistory] for lost, duplicated and reordered records and for violations of
/// consumer group guarantees.
///
/// Unlike a linearizability check of a register, this needs no search for a valid order: the
/// offsets are the order, so each invariant takes one pass. The check uses only the history and
/// performs no I/O.
final class ClientHistoryChecker {

    /// The guarantees that a history must satisfy.
    enum Invariant {
        /// Every acknowledged record is in the log.
        NO_ACKNOWLEDGED_LOSS,
        /// Every acknowledged record is at its acknowledged offset, with unchanged bytes.
        ACKNOWLEDGED_RECORDS_UNCHANGED,
        /// No record is stored more than once.
        NO_DUPLICATE,
        /// The records of a producer are stored in the order in which they were sent.
        PRODUCER_ORDER,
        /// Every record that was read is still at the same offset, with the same bytes.
        READ_RECORDS_UNCHANGED,
        /// A reader receives records in offset order, without duplicates or omissions.
        READS_ARE_CONTIGUOUS,
        /// A record that was acknowledged before another one was sent has the lower offset.
        REAL_TIME_ORDER,
        /// Every stored record was sent, with the same bytes.
        NO_PHANTOM_RECORDS,
        /// No rejected record is stored.
        NO_REJECTED_RECORD_STORED,
        /// The final read of a partition returns strictly increasing offsets.
        OFFSETS_INCREASE,
        /// A group member never starts after a record that no member has received.
        GROUP_SKIPS_NO_RECORD,
        /// A group member never starts before a commit that was acknowledged before its assignment.
        GROUP_RESUMES_AT_COMMIT,
        /// Every group receives every acknowledged record.
        GROUP_REACHES_THE_END
    }

    /// A violation of an invariant in one partition.
    record Violation(Invariant invariant, TopicPartition partition, String text) {}

    private final ClientHistory history;
    private final List<Violation> violations = new ArrayList<>();

    private ClientHistoryChecker(ClientHistory history) {
        this.history = history;
    }

    /// Returns all violations, grouped by partition.
    static List<Violation> check(ClientHistory history) {
        var checker = new ClientHistoryChecker(history);
        var partitions =
                new TreeSet<>(
                        Comparator.comparing(TopicPartition::topic)
                                .thenComparing(TopicPartition::partition));
        partitions.addAll(history.stored().keySet());
        history.sent().forEach(sent -> partitions.add(sent.partition()));
        history.read().forEach(read -> partitions.add(read.partition()));
        partitions.forEach(checker::checkPartition);
        return List.copyOf(checker.violations);
    }

    private void checkPartition(TopicPartition partition) {
        var sent = history.sent().stream().filter(s -> s.partition().equals(partition)).toList();
        var stored = history.stored().getOrDefault(partition, List.of());
        var byOffset = new TreeMap<Long, StoredRecord>();
        var offsets = new HashMap<RecordId, Long>();
        checkStored(partition, stored, byOffset, offsets);
        checkSent(partition, sent, byOffset, offsets);
        checkNoPhantomRecords(partition, sent, byOffset);
        checkReads(partition, byOffset);
        checkRealTimeOrder(partition, sent, offsets);
        history.assignments().stream()
                .map(Assignment::group)
                .distinct()
                .forEach(group -> checkGroup(group, partition, sent, byOffset));
    }

    /// Checks the stored records for offset order, duplicates and producer order. Fills `byOffset`
    /// and `offsets`.
    private void checkStored(
            TopicPartition partition,
            List<StoredRecord> stored,
            TreeMap<Long, StoredRecord> byOffset,
            Map<RecordId, Long> offsets) {
        var lastNumber = new HashMap<Integer, Long>();
        for (var record : stored) {
            if (!byOffset.isEmpty() && record.offset() <= byOffset.lastKey()) {
                report(
                        Invariant.OFFSETS_INCREASE,
                        partition,
                        record + " came after " + byOffset.lastKey());
            }
            byOffset.putIfAbsent(record.offset(), record);
            var first = offsets.putIfAbsent(record.id(), record.offset());
            if (first != null) {
                report(Invariant.NO_DUPLICATE, partition, record + " is also at offset " + first);
                continue;
            }
            var previous = lastNumber.put(record.id().producer(), record.id().number());
            if (previous != null && previous > record.id().number()) {
                report(
                        Invariant.PRODUCER_ORDER,
                        partition,
                        record + " is stored after record number " + previous);
            }
        }
    }

    private void checkSent(
            TopicPartition partition,
            List<SentRecord> sent,
            Map<Long, StoredRecord> byOffset,
            Map<RecordId, Long> offsets) {
        for (var record : sent) {
            switch (record.outcome()) {
                case Outcome.Acknowledged acknowledged ->
                        checkAcknowledged(
                                partition,
                                record,
                                byOffset.get(acknowledged.offset()),
                                offsets.get(record.id()));
                case Outcome.Rejected _ -> {
                    if (offsets.containsKey(record.id())) {
                        report(
                                Invariant.NO_REJECTED_RECORD_STORED,
                                partition,
                                record + " is at offset " + offsets.get(record.id()));
                    }
                }
                case Outcome.Unknown _ -> {}
            }
        }
    }

    private void checkAcknowledged(
            TopicPartition partition,
            SentRecord record,
            @Nullable StoredRecord actual,
            @Nullable Long actualOffset) {
        if (actual == null && actualOffset == null) {
            report(Invariant.NO_ACKNOWLEDGED_LOSS, partition, record + " is missing");
        } else if (actual == null
                || !actual.id().equals(record.id())
                || actual.crc() != record.crc()) {
            report(
                    Invariant.ACKNOWLEDGED_RECORDS_UNCHANGED,
                    partition,
                    record
                            + " has changed: its offset holds "
                            + actual
                            + ", and its id is at offset "
                            + actualOffset);
        }
    }

    private void checkNoPhantomRecords(
            TopicPartition partition, List<SentRecord> sent, TreeMap<Long, StoredRecord> byOffset) {
        var crcs = new HashMap<RecordId, Integer>();
        sent.forEach(record -> crcs.put(record.id(), record.crc()));
        for (var record : byOffset.values()) {
            var crc = crcs.get(record.id());
            if (crc == null || crc != record.crc()) {
                report(
                        Invariant.NO_PHANTOM_RECORDS,
                        partition,
                        record + " was " + (crc == null ? "never sent" : "sent with crc " + crc));
            }
        }
    }

    private void checkReads(TopicPartition partition, TreeMap<Long, StoredRecord> byOffset) {
        var last = new HashMap<Integer, Long>();
        for (var read : history.read()) {
            if (!read.partition().equals(partition)) {
                continue;
            }
            var actual = byOffset.get(read.offset());
            if (actual == null || !actual.id().equals(read.id()) || actual.crc() != read.crc()) {
                report(Invariant.READ_RECORDS_UNCHANGED, partition, read + " is now " + actual);
            }
            var previous = last.put(read.reader(), read.offset());
            if (previous != null && !follows(byOffset, previous, read)) {
                report(
                        Invariant.READS_ARE_CONTIGUOUS,
                        partition,
                        read + " came right after offset " + previous);
            }
        }
    }

    private static boolean follows(
            TreeMap<Long, StoredRecord> byOffset, long previous, ReadRecord read) {
        return previous < read.offset()
                && byOffset.subMap(previous, false, read.offset(), false).isEmpty();
    }

    /// Checks, in time order, that no record is stored at or below the highest offset that was
    /// acknowledged before the record was sent.
    private void checkRealTimeOrder(
            TopicPartition partition, List<SentRecord> sent, Map<RecordId, Long> offsets) {
        var acknowledged = new ArrayList<Outcome.Acknowledged>();
        for (var record : sent) {
            if (record.outcome() instanceof Outcome.Acknowledged outcome) {
                acknowledged.add(outcome);
            }
        }
        acknowledged.sort(Comparator.comparingLong(Outcome.Acknowledged::timeNs));
        var bySendTime = new ArrayList<>(sent);
        bySendTime.sort(Comparator.comparingLong(SentRecord::timeNs));
        var next = 0;
        var highest = -1L;
        var reported = new HashSet<RecordId>();
        for (var record : bySendTime) {
            while (next < acknowledged.size()
                    && acknowledged.get(next).timeNs() < record.timeNs()) {
                highest = Math.max(highest, acknowledged.get(next).offset());
                next++;
            }
            var offset =
                    record.outcome() instanceof Outcome.Acknowledged outcome
                            ? Long.valueOf(outcome.offset())
                            : offsets.get(record.id());
            if (offset != null && offset <= highest && reported.add(record.id())) {
                report(
                        Invariant.REAL_TIME_ORDER,
                        partition,
                        record
                                + " at offset "
                                + offset
                                + " was sent after offset "
                                + highest
                                + " was acknowledged");
            }
        }
    }

    /// Checks the offset at which each assignment starts, and that the group reaches the end. The
    /// invariants for readers cover the reads in between.
    private void checkGroup(
            String group,
            TopicPartition partition,
            List<SentRecord> sent,
            TreeMap<Long, StoredRecord> byOffset) {
        var assignments = new HashMap<Integer, Assignment>();
        history.assignments().stream()
                .filter(each -> each.group().equals(group) && each.partition().equals(partition))
                .forEach(each -> assignments.put(each.reader(), each));
        var commits =
                history.commits().stream()
                        .filter(each -> each.group().equals(group))
                        .filter(each -> each.partition().equals(partition))
                        .toList();
        var started = new HashSet<Integer>();
        var highest = -1L;
        for (var read : history.read()) {
            var assignment = assignments.get(read.reader());
            if (assignment == null) {
                continue;
            }
            if (started.add(read.reader())) {
                var unread = byOffset.higherKey(highest);
                if (unread != null && unread < read.offset()) {
                    report(
                            Invariant.GROUP_SKIPS_NO_RECORD,
                            partition,
                            assignment + " starts at " + read.offset() + " and skips " + unread);
                }
                checkStart(assignment, read.offset(), commits);
            }
            highest = Math.max(highest, read.offset());
        }
        for (var record : sent) {
            if (record.outcome() instanceof Outcome.Acknowledged ack && ack.offset() > highest) {
                report(
                        Invariant.GROUP_REACHES_THE_END,
                        partition,
                        group + " never received " + record);
                return;
            }
        }
    }

    private void checkStart(Assignment assignment, long start, List<Commit> commits) {
        // A commit that timed out can arrive after a later one and replace it, as in Kafka.
        if (commits.stream().anyMatch(each -> !each.isAcknowledged() && each.offset() == start)) {
            return;
        }
        commits.stream()
                .filter(each -> each.isAcknowledged() && each.timeNs() < assignment.timeNs())
                .filter(each -> each.offset() > start)
                .max(Comparator.comparingLong(Commit::offset))
                .ifPresent(
                        commit ->
                                report(
                                        Invariant.GROUP_RESUMES_AT_COMMIT,
                                        assignment.partition(),
                                        assignment + " starts at " + start + " after " + commit));
    }

    private void report(Invariant invariant, TopicPartition partition, String text) {
        violations.add(new Violation(invariant, partition, text));
    }
}
