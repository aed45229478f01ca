// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LabeledRecords.Label;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Tracks the operations applied to a log and the offsets it reported as durable, to determine
/// which contents are valid after a crash.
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

    /// The valid states of the log after a crash at one point in time.
    ///
    /// @param start the log start offset
    /// @param mandatoryEnd the offset below which records were reported durable and must survive
    /// @param allowed the records from `start` on; any prefix that reaches `mandatoryEnd` is valid
    /// @param resetTo the target of a reset in progress, or -1; an empty log at this offset is also
    ///   valid
    /// @param versions the number of record versions so far
    /// @param resetVersion the producer ID in the state that the last reset installed, or -1
    /// @param removedTo the target of a log start advance in progress, or -1; the log may also
    ///   start here
    /// @param removedVersions the versions of records deleted from the start of the log; their
    ///   producers may or may not be known
    /// @param producerKnown whether the producer state must match the log; false during a reset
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

        /// Returns an expectation that allows only the given recovered contents.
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

        /// Asserts that the recovered log is one of the valid states.
        void check(long logStart, List<Label> recovered) {
            if (resetTo != NO_RESET && logStart == resetTo && recovered.isEmpty()) {
                return;
            }
            var first = logStart == removedTo ? removedTo : start;
            assertThat(logStart).as("log start").isEqualTo(first);
            assertThat(first + recovered.size())
                    .as("end offset of the recovered log")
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

    /// Records a batch that is about to be appended and returns its labels.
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

    /// Discards the records of a failed append, from offset `end` on.
    void abortAppend(long end) {
        labels.subList((int) (end - start), labels.size()).clear();
        batchBases.tailSet(end).clear();
    }

    void durable(long end) {
        durableEnd = end;
    }

    /// Records a truncation that is about to start. Returns the new log end offset, which is
    /// rounded down to a batch boundary.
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

    /// Records that the log is about to be emptied and restarted at `offset`.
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

    /// Records that the log start offset is about to advance to `offset`.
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

    /// Returns the model of a recovered log, which contains exactly the records of `exact`, all
    /// durable.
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
