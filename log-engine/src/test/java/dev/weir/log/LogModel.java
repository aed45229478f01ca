// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LabeledRecords.Label;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// What one log has been told, and what it has reported: enough to judge what a crash may leave.
final class LogModel {

    private static final long NO_RESET = -1;

    private final List<Label> labels = new ArrayList<>();
    private final TreeSet<Long> batchBases = new TreeSet<>();
    private long start;
    private long durableEnd;
    private long pendingTruncation = Long.MAX_VALUE;
    private long pendingReset = NO_RESET;
    private int version;
    private int resetVersion = -1;
    private long pendingRemoval = NO_RESET;
    private Set<Integer> removedVersions = Set.of();
    private boolean producerKnown = true;
    private int leaderEpoch;

    /// What a crash now may leave.
    ///
    /// @param start offset of the first record
    /// @param mandatoryEnd records below it were reported durable and not removed
    /// @param allowed the log from its start; any of its prefixes that reaches the mandatory end
    /// @param resetTo the log may also be empty and begin here; -1 if no reset is under way
    /// @param versions how many versions of records there were
    /// @param resetVersion the producer that the last reset told of; -1 for none
    /// @param removedTo the log may also begin here; -1 if no removal is under way
    /// @param removedVersions versions of records that were removed from the start: their producers
    ///   may be known or not
    /// @param producerKnown whether the producers' states belong to the log: not in a reset
    record Expectation(
            long start,
            long mandatoryEnd,
            List<Label> allowed,
            long resetTo,
            int versions,
            int resetVersion,
            long removedTo,
            Set<Integer> removedVersions,
            boolean producerKnown) {

        /// The log as it was kept once, which must not change any more.
        Expectation exactly(long logStart, List<Label> recovered) {
            return new Expectation(
                    logStart,
                    logStart + recovered.size(),
                    recovered,
                    NO_RESET,
                    versions,
                    resetVersion,
                    NO_RESET,
                    removedVersions,
                    producerKnown);
        }

        /// Judges what a recovery kept.
        void check(long logStart, List<Label> recovered) {
            if (resetTo != NO_RESET && logStart == resetTo && recovered.isEmpty()) {
                return;
            }
            var first = logStart == removedTo ? removedTo : start;
            assertThat(logStart).as("log start").isEqualTo(first);
            assertThat(first + recovered.size())
                    .as("end of what was kept")
                    .isBetween(mandatoryEnd, start + allowed.size());
            var skipped = (int) (first - start);
            assertThat(recovered).isEqualTo(allowed.subList(skipped, skipped + recovered.size()));
        }
    }

    Expectation expectation() {
        var mandatoryEnd =
                pendingReset == NO_RESET ? Math.min(durableEnd, pendingTruncation) : start;
        return new Expectation(
                start,
                mandatoryEnd,
                List.copyOf(labels),
                pendingReset,
                version + 1,
                resetVersion,
                pendingRemoval,
                removedVersions,
                producerKnown && pendingReset == NO_RESET);
    }

    long start() {
        return start;
    }

    int version() {
        return version;
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    long end() {
        return start + labels.size();
    }

    long durableEnd() {
        return durableEnd;
    }

    void nextEpoch() {
        leaderEpoch++;
    }

    /// Notes a batch that is about to be appended.
    List<Label> beginAppend(int recordCount) {
        batchBases.add(end());
        var batch = new ArrayList<Label>();
        for (var i = 0; i < recordCount; i++) {
            var label = new Label(end(), leaderEpoch, version);
            labels.add(label);
            batch.add(label);
        }
        return batch;
    }

    /// Forgets what an append that failed would have appended.
    void abortAppend(long end) {
        labels.subList((int) (end - start), labels.size()).clear();
        batchBases.tailSet(end).clear();
    }

    void durable(long end) {
        durableEnd = end;
    }

    /// Notes a cut that is about to be made, and says where the log will end: batches go as a
    /// whole.
    long beginTruncation(long offset) {
        if (offset < end()) {
            pendingTruncation = batchBases.floor(offset);
            return pendingTruncation;
        }
        return end();
    }

    void endTruncation() {
        if (pendingTruncation < end()) {
            labels.subList((int) (pendingTruncation - start), labels.size()).clear();
            batchBases.tailSet(pendingTruncation).clear();
            durableEnd = Math.min(durableEnd, pendingTruncation);
            version++;
            leaderEpoch++;
        }
        pendingTruncation = Long.MAX_VALUE;
    }

    /// Notes that the log is about to be emptied and begun anew at an offset.
    void beginReset(long offset) {
        pendingReset = offset;
    }

    void endReset() {
        labels.clear();
        batchBases.clear();
        start = pendingReset;
        durableEnd = start;
        pendingReset = NO_RESET;
        resetVersion = version;
        removedVersions = Set.of();
        version++;
        leaderEpoch++;
    }

    /// Notes that the log is about to begin at a later batch.
    void beginRemoval(long offset) {
        pendingRemoval = offset;
        var versions = new TreeSet<>(removedVersions);
        labels.subList(0, (int) (offset - start)).forEach(label -> versions.add(label.version()));
        removedVersions = Set.copyOf(versions);
    }

    void endRemoval() {
        labels.subList(0, (int) (pendingRemoval - start)).clear();
        batchBases.headSet(pendingRemoval).clear();
        start = pendingRemoval;
        pendingRemoval = NO_RESET;
    }

    /// A log that was recovered: what it kept is all there is, and durable.
    static LogModel recovered(Expectation exact) {
        var model = new LogModel();
        model.start = exact.start();
        model.labels.addAll(exact.allowed());
        model.durableEnd = exact.mandatoryEnd();
        model.version = exact.versions();
        model.resetVersion = exact.resetVersion();
        model.removedVersions = exact.removedVersions();
        model.producerKnown = exact.producerKnown();
        model.leaderEpoch = 1_000_000;
        return model;
    }
}
