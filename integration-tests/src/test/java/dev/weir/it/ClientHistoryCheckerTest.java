// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.TopicPartition;
import dev.weir.it.ClientHistory.Assignment;
import dev.weir.it.ClientHistory.Commit;
import dev.weir.it.ClientHistory.Outcome;
import dev.weir.it.ClientHistory.ReadRecord;
import dev.weir.it.ClientHistory.RecordId;
import dev.weir.it.ClientHistory.SentRecord;
import dev.weir.it.ClientHistory.StoredRecord;
import dev.weir.it.ClientHistoryChecker.Invariant;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests [ClientHistoryChecker] with handwritten histories: valid ones, and at least one violation
/// of each invariant.
class ClientHistoryCheckerTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final List<SentRecord> sent = new ArrayList<>();
    private final List<ReadRecord> read = new ArrayList<>();
    private final List<StoredRecord> stored = new ArrayList<>();
    private final List<Assignment> assignments = new ArrayList<>();
    private final List<Commit> commits = new ArrayList<>();

    @Test
    void acceptsValidHistoryOfTwoProducers() {
        acknowledged(1, 0, 0, 10, 20);
        acknowledged(2, 0, 1, 12, 22);
        acknowledged(1, 1, 2, 21, 30);
        unknown(2, 1, 23);
        unknown(2, 2, 24);
        stored(0, 1, 0);
        stored(1, 2, 0);
        stored(2, 1, 1);
        stored(3, 2, 1);
        read(1, 0, 1, 0);
        read(1, 1, 2, 0);
        read(2, 1, 2, 0);
        read(2, 2, 1, 1);
        read(2, 3, 2, 1);

        assertThat(check()).isEmpty();
    }

    @Test
    void detectsLostAcknowledgedRecord() {
        acknowledged(1, 0, 0, 10, 20);
        acknowledged(1, 1, 1, 10, 20);
        stored(0, 1, 0);

        assertThat(check()).containsExactly(Invariant.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void detectsLossOfWholePartition() {
        acknowledged(1, 0, 0, 10, 20);

        assertThat(check()).containsExactly(Invariant.NO_ACKNOWLEDGED_LOSS);
    }

    @Test
    void detectsAcknowledgedRecordAtDifferentOffset() {
        acknowledged(1, 0, 0, 10, 20);
        stored(5, 1, 0);

        assertThat(check()).containsExactly(Invariant.ACKNOWLEDGED_RECORDS_UNCHANGED);
    }

    @Test
    void detectsAcknowledgedRecordWithChangedBytes() {
        acknowledged(1, 0, 0, 10, 20);
        stored.add(new StoredRecord(0, new RecordId(1, 0), 4711));

        assertThat(check())
                .containsExactly(
                        Invariant.ACKNOWLEDGED_RECORDS_UNCHANGED, Invariant.NO_PHANTOM_RECORDS);
    }

    @Test
    void detectsDuplicateRecord() {
        acknowledged(1, 0, 0, 10, 20);
        stored(0, 1, 0);
        stored(1, 1, 0);

        assertThat(check()).containsExactly(Invariant.NO_DUPLICATE);
    }

    @Test
    void detectsReorderedRecordsOfOneProducer() {
        unknown(1, 0, 10);
        unknown(1, 1, 11);
        stored(0, 1, 1);
        stored(1, 1, 0);

        assertThat(check()).containsExactly(Invariant.PRODUCER_ORDER);
    }

    @Test
    void acceptsMissingUnacknowledgedRecord() {
        unknown(1, 0, 10);
        unknown(1, 1, 11);
        unknown(1, 2, 12);
        stored(0, 1, 0);
        stored(1, 1, 2);

        assertThat(check()).isEmpty();
    }

    @Test
    void detectsReadRecordThatWasLost() {
        unknown(1, 0, 10);
        read(1, 0, 1, 0);

        assertThat(check()).containsExactly(Invariant.READ_RECORDS_UNCHANGED);
    }

    @Test
    void detectsReadRecordThatWasReplaced() {
        unknown(1, 0, 10);
        unknown(1, 1, 10);
        stored(0, 1, 1);
        read(1, 0, 1, 0);

        assertThat(check()).containsExactly(Invariant.READ_RECORDS_UNCHANGED);
    }

    @Test
    void detectsReaderMovingBackwards() {
        unknown(1, 0, 10);
        unknown(1, 1, 11);
        stored(0, 1, 0);
        stored(1, 1, 1);
        read(1, 1, 1, 1);
        read(1, 0, 1, 0);

        assertThat(check()).containsExactly(Invariant.READS_ARE_CONTIGUOUS);
    }

    @Test
    void detectsReaderReceivingDuplicate() {
        unknown(1, 0, 10);
        stored(0, 1, 0);
        read(1, 0, 1, 0);
        read(1, 0, 1, 0);

        assertThat(check()).containsExactly(Invariant.READS_ARE_CONTIGUOUS);
    }

    @Test
    void detectsReaderSkippingRecord() {
        unknown(1, 0, 10);
        unknown(1, 1, 11);
        unknown(1, 2, 12);
        stored(0, 1, 0);
        stored(1, 1, 1);
        stored(2, 1, 2);
        read(1, 0, 1, 0);
        read(1, 2, 1, 2);

        assertThat(check()).containsExactly(Invariant.READS_ARE_CONTIGUOUS);
    }

    @Test
    void acceptsOffsetGaps() {
        unknown(1, 0, 10);
        unknown(1, 1, 11);
        stored(0, 1, 0);
        stored(7, 1, 1);
        read(1, 0, 1, 0);
        read(1, 7, 1, 1);

        assertThat(check()).isEmpty();
    }

    @Test
    void detectsRealTimeOrderViolation() {
        acknowledged(1, 0, 1, 10, 20);
        acknowledged(2, 0, 0, 21, 30);
        stored(0, 2, 0);
        stored(1, 1, 0);

        assertThat(check()).containsExactly(Invariant.REAL_TIME_ORDER);
    }

    @Test
    void detectsRealTimeOrderViolationOfUnacknowledgedRecord() {
        acknowledged(1, 0, 1, 10, 20);
        unknown(2, 0, 21);
        stored(0, 2, 0);
        stored(1, 1, 0);

        assertThat(check()).containsExactly(Invariant.REAL_TIME_ORDER);
    }

    @Test
    void acceptsAnyOrderOfConcurrentRecords() {
        acknowledged(1, 0, 1, 10, 20);
        acknowledged(2, 0, 0, 19, 30);
        stored(0, 2, 0);
        stored(1, 1, 0);

        assertThat(check()).isEmpty();
    }

    @Test
    void detectsTwoRecordsAcknowledgedAtSameOffset() {
        acknowledged(1, 0, 0, 10, 20);
        acknowledged(2, 0, 0, 10, 20);
        stored(0, 1, 0);

        assertThat(check()).containsExactly(Invariant.ACKNOWLEDGED_RECORDS_UNCHANGED);
    }

    @Test
    void detectsRecordThatWasNeverSent() {
        stored(0, 1, 0);

        assertThat(check()).containsExactly(Invariant.NO_PHANTOM_RECORDS);
    }

    @Test
    void detectsStoredRecordThatWasRejected() {
        var id = new RecordId(1, 0);
        sent.add(
                new SentRecord(
                        PARTITION, id, crc(id), 10, new Outcome.Rejected("NOT_ENOUGH_REPLICAS")));
        stored(0, 1, 0);

        assertThat(check()).containsExactly(Invariant.NO_REJECTED_RECORD_STORED);
    }

    @Test
    void detectsRepeatedOffsetInFinalRead() {
        unknown(1, 0, 10);
        unknown(2, 0, 10);
        stored(0, 1, 0);
        stored(0, 2, 0);

        assertThat(check()).containsExactly(Invariant.OFFSETS_INCREASE);
    }

    @Test
    void checksPartitionsIndependently() {
        var other = new TopicPartition("t", 1);
        var id = new RecordId(1, 0);
        sent.add(new SentRecord(other, id, crc(id), 10, new Outcome.Acknowledged(0, 20)));
        stored(0, 1, 0);
        unknown(1, 0, 10);

        assertThat(ClientHistoryChecker.check(history()))
                .singleElement()
                .satisfies(violation -> assertThat(violation.partition()).isEqualTo(other));
    }

    @Test
    void acceptsAMemberThatRereadsUncommittedRecords() {
        acknowledgedAndStored(4);
        member("g", 1, 100, 0, 3);
        commit("g", 2, true, 110);
        commit("g", 3, false, 120);
        member("g", 2, 130, 2, 4);

        assertThat(check()).isEmpty();
    }

    @Test
    void detectsMemberStartingAfterUnreadRecord() {
        acknowledgedAndStored(4);
        member("other", 3, 90, 0, 4);
        member("g", 1, 100, 0, 2);
        member("g", 2, 130, 3, 4);

        assertThat(check()).containsExactly(Invariant.GROUP_SKIPS_NO_RECORD);
    }

    @Test
    void detectsGroupSkippingFirstRecord() {
        acknowledgedAndStored(2);
        member("g", 1, 100, 1, 2);

        assertThat(check()).containsExactly(Invariant.GROUP_SKIPS_NO_RECORD);
    }

    @Test
    void detectsMemberStartingBeforeAcknowledgedCommit() {
        acknowledgedAndStored(4);
        member("g", 1, 100, 0, 3);
        commit("g", 2, true, 110);
        commit("g", 3, true, 120);
        member("g", 2, 130, 2, 4);

        assertThat(check()).containsExactly(Invariant.GROUP_RESUMES_AT_COMMIT);
    }

    @Test
    void ignoresCommitsOfOtherGroupsAndCommitsAfterTheAssignment() {
        acknowledgedAndStored(4);
        commit("other", 4, true, 90);
        member("g", 1, 100, 0, 4);
        commit("g", 4, true, 110);

        assertThat(check()).isEmpty();
    }

    @Test
    void acceptsAStartAtATimedOutCommitThatArrivedLate() {
        acknowledgedAndStored(4);
        member("g", 1, 100, 0, 3);
        commit("g", 2, false, 110);
        commit("g", 3, true, 120);
        member("g", 2, 130, 2, 4);

        assertThat(check()).isEmpty();
    }

    @Test
    void detectsGroupThatNeverReceivesLastRecord() {
        acknowledgedAndStored(4);
        member("g", 1, 100, 0, 3);

        assertThat(check()).containsExactly(Invariant.GROUP_REACHES_THE_END);
    }

    private void acknowledgedAndStored(int records) {
        for (var i = 0; i < records; i++) {
            acknowledged(1, i, i, 10, 20);
            stored(i, 1, i);
        }
    }

    /// Adds an assignment that reads the offsets `from` (inclusive) to `to` (exclusive).
    private void member(String group, int reader, long assignedNs, long from, long to) {
        assignments.add(new Assignment(group, reader, PARTITION, assignedNs));
        for (var offset = from; offset < to; offset++) {
            read(reader, offset, 1, offset);
        }
    }

    private void commit(String group, long offset, boolean isAcknowledged, long atNs) {
        commits.add(new Commit(group, PARTITION, offset, isAcknowledged, atNs));
    }

    private ClientHistory history() {
        return new ClientHistory(sent, read, Map.of(PARTITION, stored), assignments, commits);
    }

    private List<Invariant> check() {
        return ClientHistoryChecker.check(history()).stream()
                .map(ClientHistoryChecker.Violation::invariant)
                .toList();
    }

    private void acknowledged(int producer, long number, long offset, long sentNs, long ackedNs) {
        var id = new RecordId(producer, number);
        var outcome = new Outcome.Acknowledged(offset, ackedNs);
        sent.add(new SentRecord(PARTITION, id, crc(id), sentNs, outcome));
    }

    private void unknown(int producer, long number, long sentNs) {
        var id = new RecordId(producer, number);
        sent.add(new SentRecord(PARTITION, id, crc(id), sentNs, new Outcome.Unknown()));
    }

    private void stored(long offset, int producer, long number) {
        var id = new RecordId(producer, number);
        stored.add(new StoredRecord(offset, id, crc(id)));
    }

    private void read(int reader, long offset, int producer, long number) {
        var id = new RecordId(producer, number);
        read.add(new ReadRecord(reader, PARTITION, offset, id, crc(id)));
    }

    private static int crc(RecordId id) {
        return id.hashCode();
    }
}
