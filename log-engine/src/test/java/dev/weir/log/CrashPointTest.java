// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LabeledRecords.Label;
import dev.weir.log.LogModel.Expectation;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Simulates a power loss after every disk operation of a seeded workload and checks recovery.
///
/// For any subset of unsynced sectors, file sizes and directory entries that survives, the
/// recovered log must contain every record that was reported durable, only records that were
/// appended, and no record removed by a completed truncation. The recovered records must survive
/// any further power loss.
class CrashPointTest {

    private static final int STEPS = 220;
    private static final int MIN_OPERATIONS = 500;
    private static final int RANDOM_POLICIES = 4;
    private static final int SECOND_CRASH_EVERY = 101;

    private long operations;
    private long cases;
    private long secondCrashes;
    private boolean hasJournal;

    private LogConfig config = LogCrashWorkload.SMALL_SEGMENTS;

    @Test
    @Tag("long")
    void recoversFlushedRecordsAfterPowerLossAtEveryOperation() {
        var small = crashAtEveryOperation(LogCrashWorkload.SMALL_SEGMENTS, 1);
        var alsoSmall = crashAtEveryOperation(LogCrashWorkload.SMALL_SEGMENTS, 2);
        var large = crashAtEveryOperation(LogCrashWorkload.MANY_ENTRIES, 3);
        var unsynced = crashAtEveryOperation(LogCrashWorkload.UNSYNCED_SPACE, 1);
        assertThat(small.removals + alsoSmall.removals + unsynced.removals)
                .as("log start advances and segment deletions")
                .isGreaterThan(5);
        assertThat(small.truncationsAcrossSegments + alsoSmall.truncationsAcrossSegments)
                .as("truncations across several segments")
                .isGreaterThan(5);
        assertThat(small.truncationsAtSegmentBase + alsoSmall.truncationsAtSegmentBase)
                .as("truncations at a segment's base offset")
                .isGreaterThan(5);
        assertThat(large.truncationsInsideSegment)
                .as("truncations inside a large segment")
                .isGreaterThan(5);
        System.out.printf(
                "crash points: %d disk operations, %d recoveries, %d crashes during recovery%n",
                operations, cases, secondCrashes);
    }

    /// Deleted data reappears after a replay (influxdata/influxdb 14232). Reported in
    /// cockroachdb/pebble 580. Reported in apache/bookkeeper 4844.
    @Test
    @Tag("long")
    void recoversJournaledRecordsAfterPowerLossAtEveryOperation() {
        hasJournal = true;

        var large = crashAtEveryOperation(LogCrashWorkload.MANY_ENTRIES, 3);
        var small = crashAtEveryOperation(LogCrashWorkload.SMALL_SEGMENTS, 1);

        assertThat(large.journaledFlushes + small.journaledFlushes).isGreaterThan(15);
        assertThat(large.bufferedSteps + small.bufferedSteps).isGreaterThan(15);
    }

    private LogCrashWorkload crashAtEveryOperation(LogConfig logConfig, long seed) {
        config = logConfig;
        var disk = new SimulatedDisk();
        LogCrashWorkload.format(disk);
        var formatted = disk.operations();
        var script = new LogCrashWorkload(disk, config, seed, hasJournal);
        var ends = new HashMap<Path, Long>();
        disk.observe(
                operation -> {
                    assertNoOverwrite(operation, ends);
                    crash(disk, script, operation, seed);
                });
        for (var step = 0; step < STEPS; step++) {
            script.step();
        }
        script.close();
        var ran = disk.operations() - formatted;
        assertThat(ran).as("operations").isGreaterThanOrEqualTo(MIN_OPERATIONS);
        assertThat(script.supersededFlushes).as("flushes superseded").isPositive();
        assertThat(script.rolls).as("rolls").isGreaterThan(10);
        assertThat(script.restarts).as("restarts").isPositive();
        assertThat(script.resets).as("resets").isPositive();
        operations += ran;
        return script;
    }

    /// Asserts that no byte of a segment file is ever written twice, because a reader or a socket
    /// may still reference it.
    private static void assertNoOverwrite(DiskOperation operation, Map<Path, Long> ends) {
        var path = operation.path();
        switch (operation.kind()) {
            case CREATE, RENAME, DELETE -> ends.remove(path);
            case WRITE -> {
                if (path.toString().endsWith(".log")) {
                    assertThat(operation.position())
                            .as(operation.toString())
                            .isGreaterThanOrEqualTo(ends.getOrDefault(path, 0L));
                    ends.put(path, operation.position() + operation.bytes());
                }
            }
            case ALLOCATE, FLUSH, TRIM, CREATE_DIRECTORY, SYNC_DIRECTORY, SYNC_ALL -> {}
        }
    }

    private PartitionLog openLog(LogDirectory directory) {
        return LogCrashWorkload.openLog(directory, config);
    }

    private void crash(
            SimulatedDisk disk, LogCrashWorkload script, DiskOperation operation, long seed) {
        var expectation = script.model.expectation();
        var policies = new ArrayList<CrashPolicy>();
        policies.add(CrashPolicy.all());
        policies.add(CrashPolicy.none());
        policies.add(CrashPolicy.onlyMetadata());
        for (var i = 0; i < RANDOM_POLICIES; i++) {
            policies.add(CrashPolicy.random(operation.number() * RANDOM_POLICIES + i));
        }
        for (var policy : policies) {
            try {
                recover(disk, policy, expectation, operation.number() + policies.indexOf(policy));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        "script seed %d, crash after %s, %s, log from %d, durable to %d: %s"
                                .formatted(
                                        seed,
                                        operation,
                                        policy,
                                        expectation.start(),
                                        expectation.mandatoryEnd(),
                                        e),
                        e);
            }
        }
    }

    private void recover(
            SimulatedDisk disk, CrashPolicy policy, Expectation expectation, long number) {
        cases++;
        var crashed = crash(disk, policy);
        if (number % SECOND_CRASH_EVERY == 0) {
            crashDuringRecovery(disk, policy, expectation);
        }
        var directory = LogCrashWorkload.openDirectory(crashed);
        assertThat(directory.isUnverified()).as("a reported loss").isFalse();
        assertThat(directory.quarantine().list()).isEmpty();
        var log = openLog(directory);
        var exact = check(log, expectation);

        // Everything that recovery kept must be durable when `open` returns.
        checkRecovered(crashed.crashed(CrashPolicy.none()), exact);

        appendAndCrash(crashed, log, exact, number);
    }

    /// Returns the disk after a crash. If the policy keeps everything, only the process crashes:
    /// the data stays unsynced, and recovery must sync what it keeps.
    private static SimulatedDisk crash(SimulatedDisk disk, CrashPolicy policy) {
        return policy.equals(CrashPolicy.all()) ? disk.restarted() : disk.crashed(policy);
    }

    /// Checks a recovered log against `expectation`.
    ///
    /// @return the exact contents of the log, which every later recovery must find
    private static Expectation check(PartitionLog log, Expectation expectation) {
        var start = log.logStartOffset();
        var recovered = LabeledRecords.readAll(log);
        expectation.check(start, recovered);
        assertThat(log.logEndOffset()).isEqualTo(start + recovered.size());
        assertThat(log.durableEndOffset()).isEqualTo(start + recovered.size());
        checkEpochs(log, recovered);
        if (expectation.producerKnown()) {
            checkSequences(log, recovered, expectation);
        }
        return expectation.exactly(start, recovered);
    }

    private static void checkEpochs(PartitionLog log, List<Label> recovered) {
        if (recovered.isEmpty()) {
            return;
        }
        assertThat(log.latestEpoch()).isEqualTo(recovered.getLast().leaderEpoch());
        for (var i = 1; i <= recovered.size(); i++) {
            var epoch = recovered.get(i - 1).leaderEpoch();
            if (i == recovered.size() || recovered.get(i).leaderEpoch() != epoch) {
                assertThat(log.epochs().endOffsetFor(epoch, log.logEndOffset()))
                        .hasValue(new EpochEnd(epoch, log.logStartOffset() + i));
            }
        }
    }

    /// Checks the recovered producer state. Each version of the log has its own producer, whose
    /// sequence numbers equal the offsets. The last producer must continue at the log end offset,
    /// and producers whose records were all truncated must be unknown.
    private static void checkSequences(
            PartitionLog log, List<Label> recovered, Expectation expected) {
        var end = (int) log.logEndOffset();
        var isBegunByRemoval = recovered.isEmpty() && !expected.removedVersions().isEmpty();
        if (end == 0 || isBegunByRemoval) {
            return;
        }
        var versions = recovered.stream().map(Label::version).collect(Collectors.toSet());
        var last = recovered.isEmpty() ? expected.resetVersion() : recovered.getLast().version();
        assertThat(sequence(log, last, end)).isEqualTo(new SequenceCheck.InOrder());
        assertThat(sequence(log, last, end + 1)).isEqualTo(new SequenceCheck.OutOfOrder(end));
        for (var version = 0; version < expected.versions(); version++) {
            if (!versions.contains(version)
                    && version != expected.resetVersion()
                    && !expected.removedVersions().contains(version)) {
                assertThat(sequence(log, version, end))
                        .as("producer %d", version)
                        .isEqualTo(new SequenceCheck.UnknownProducer());
            }
        }
    }

    private static SequenceCheck sequence(PartitionLog log, int producerId, int baseSequence) {
        return log.producers()
                .check(
                        producerId,
                        LabeledRecords.PRODUCER_EPOCH,
                        baseSequence,
                        1,
                        LogCrashWorkload.NOW_MS);
    }

    private void checkRecovered(SimulatedDisk disk, Expectation exact) {
        var directory = LogCrashWorkload.openDirectory(disk);
        var log = openLog(directory);
        check(log, exact);
        log.close();
        directory.close();
    }

    /// Appends batches of the same size at the positions where lost batches may remain, flushes,
    /// and simulates another power loss.
    private void appendAndCrash(
            SimulatedDisk disk, PartitionLog log, Expectation exact, long number) {
        var model = LogModel.recovered(exact);
        for (var i = 0; i < 2; i++) {
            log.append(
                    LabeledRecords.batch(model.beginAppend(1)),
                    model.leaderEpoch(),
                    LogCrashWorkload.NOW_MS);
        }
        var ticket = log.beginFlush().orElseThrow();
        ticket.run();
        assertThat(log.complete(ticket)).isEqualTo(new FlushResult.Durable(model.end()));
        model.durable(model.end());
        log.append(
                LabeledRecords.batch(model.beginAppend(1)),
                model.leaderEpoch(),
                LogCrashWorkload.NOW_MS);
        var policy = number % 2 == 0 ? CrashPolicy.none() : CrashPolicy.random(number);
        var again = LogCrashWorkload.openDirectory(disk.crashed(policy));
        check(openLog(again), model.expectation());
    }

    /// Simulates a second power loss after each disk operation of the recovery itself.
    private void crashDuringRecovery(
            SimulatedDisk disk, CrashPolicy policy, Expectation expectation) {
        var crashed = crash(disk, policy);
        crashed.observe(
                operation -> {
                    for (var second :
                            List.of(
                                    CrashPolicy.none(),
                                    CrashPolicy.random(operation.number()),
                                    CrashPolicy.random(-operation.number()))) {
                        secondCrashes++;
                        var twice = crashed.crashed(second);
                        var exact =
                                check(openLog(LogCrashWorkload.openDirectory(twice)), expectation);
                        checkRecovered(twice.crashed(CrashPolicy.none()), exact);
                    }
                });
        openLog(LogCrashWorkload.openDirectory(crashed));
    }
}
