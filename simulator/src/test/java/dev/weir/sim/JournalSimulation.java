// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.FlushTicket;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedCrash;
import dev.weir.log.sim.SimulatedDisk;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests the *journal*, the write-ahead file that all partition logs of a data directory share. It
/// simulates several logs with a small journal, and injects crashes at any disk operation, failed
/// flushes and damage to the journal. It checks these invariants:
///
/// - `LOST`: a durable record is never lost, unless the journal is damaged and the damage is
///   reported.
/// - `CONTENT`: a log has only records that were appended and not truncated or deleted.
/// - `RECOVERY`: every log can be opened, even if the journal is lost.
/// - `ALARM`: a crash alone does not cause a report of data loss.
/// - `SHUTDOWN`: a clean shutdown leaves no journal on disk.
final class JournalSimulation {
    private static final Path PATH = SimNodeStorage.PATH;
    private static final Path JOURNAL = PATH.resolve(JournalFile.NAME);
    private static final int LOGS = 4;
    private static final int RUNS = 6;
    private static final int MAX_STEPS_PER_RUN = 400;

    /// The event that ends a run of the process.
    private enum Ending {
        SHUTDOWN,
        PROCESS_CRASH,
        POWER_LOSS,
        FAILED_FLUSH,
        DAMAGED_JOURNAL
    }

    private final SimulationEngine engine;
    private final JournalCounters counters = new JournalCounters();
    private final LogDirectoryConfig config;
    private final List<SimJournaledLog> logs;

    /// The flushes that wait for the journal, for their own turn, and for their completion.
    private final Map<FlushTicket, SimJournaledLog> forJournal = new LinkedHashMap<>();

    private final Map<FlushTicket, SimJournaledLog> direct = new LinkedHashMap<>();
    private final Map<FlushTicket, SimJournaledLog> finished = new LinkedHashMap<>();

    private final List<DiskOperation> journalWrites = new ArrayList<>();
    private SimulatedDisk disk = new SimulatedDisk();
    private boolean hasFailedFlush;
    private boolean hasDamagedJournal;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new JournalSimulation(seed, isTracing).run(seed);
    }

    private JournalSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        config =
                new LogDirectoryConfig(1 << 20, 64, 1 << 20, engine.pick(24, 64), 512, 1_024)
                        .withJournal(new JournalConfig(512, 2_048, engine.pick(2, 6, 40)));
        logs =
                IntStream.range(0, LOGS)
                        .mapToObj(i -> new SimJournaledLog(engine, counters, i))
                        .toList();
        SimNodeStorage.format(disk, new UUID(2, 2), 1, new UUID(3, 3));
    }

    private SimulationResult run(long seed) {
        @Nullable InvariantViolation violation = null;
        try {
            for (int run = 0; run < RUNS; run++) {
                runProcess(Ending.values()[engine.pick(0, 1, 2, 2, 2, 3, 4)]);
            }
            var directory = start();
            logs.stream().filter(log -> !log.isOpen()).forEach(log -> log.open(directory));
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                config.journal().toString(),
                trace);
    }

    private void runProcess(Ending ending) {
        var directory = startDespiteCrashes();
        journalWrites.clear();
        disk.observe(this::noteJournalWrite);
        if (ending == Ending.FAILED_FLUSH) {
            failOneFlush();
        }
        if (ending != Ending.SHUTDOWN) {
            disk.crashAt(disk.operations() + 1 + engine.nextInt(2 * MAX_STEPS_PER_RUN));
        }
        try {
            for (int step = 0; step < MAX_STEPS_PER_RUN && directory.failure().isEmpty(); step++) {
                step(directory);
            }
            if (directory.failure().isEmpty()
                    && (ending == Ending.SHUTDOWN || engine.nextInt(8) == 0)) {
                shutDown(directory);
            }
        } catch (SimulatedCrash _) {
            // The process ends here.
        } catch (LogException e) {
            if (!hasFailedFlush) {
                throw e;
            }
        }
        endProcess(ending == Ending.PROCESS_CRASH);
        if (ending == Ending.DAMAGED_JOURNAL) {
            damageJournal();
        }
    }

    private LogDirectory startDespiteCrashes() {
        while (true) {
            if (engine.nextInt(3) == 0) {
                disk.crashAt(disk.operations() + 1 + engine.nextInt(40));
            }
            try {
                var directory = start();
                disk.crashAt(Long.MAX_VALUE);
                return directory;
            } catch (SimulatedCrash _) {
                counters.crashesDuringRecovery++;
                endProcess(engine.nextInt(4) == 0);
            }
        }
    }

    /// Opens the directory. Its logs are opened on first use, unless it is unverified.
    private LogDirectory start() {
        if (disk.exists(PATH.resolve(DiskFailureMarker.FILE))) {
            disk.delete(PATH.resolve(DiskFailureMarker.FILE));
        }
        var directory =
                LogDirectory.open(
                        disk, PATH, config, Runnable::run, engine.random.split()::nextLong);
        if (directory.isUnverified()) {
            if (hasDamagedJournal) {
                counters.reportedLosses++;
                logs.forEach(SimJournaledLog::onLossReported);
            } else if (!hasFailedFlush) {
                throw new InvariantViolation("ALARM", "the directory is unverified after a crash");
            }
            logs.forEach(log -> log.open(directory));
            directory.markVerified();
        }
        hasDamagedJournal = false;
        hasFailedFlush = false;
        return directory;
    }

    private void endProcess(boolean keepsPageCache) {
        if (keepsPageCache) {
            counters.processCrashes++;
            disk = disk.restarted();
        } else {
            counters.powerLosses++;
            long seed = engine.random.nextLong();
            disk = disk.crashed(seed % 3 == 0 ? CrashPolicy.none() : CrashPolicy.random(seed));
        }
        logs.forEach(SimJournaledLog::onProcessEnded);
        List.of(forJournal, direct, finished).forEach(Map::clear);
    }

    private void shutDown(LogDirectory directory) {
        writeJournal(directory);
        runDirectFlushes();
        completeFlushes();
        logs.stream().filter(SimJournaledLog::isOpen).forEach(SimJournaledLog::close);
        directory.close();
        counters.cleanShutdowns++;
        if (directory.failure().isEmpty()
                && (LogDirectoryIdentity.journalId(disk, PATH).isPresent()
                        || disk.exists(JOURNAL))) {
            throw new InvariantViolation("SHUTDOWN", "the directory still has a journal");
        }
    }

    // ---- workload

    private void step(LogDirectory directory) {
        // The later logs are used less, so that a run may end before it has opened them.
        var log = logs.get(engine.nextInt(1 + engine.nextInt(1 + engine.nextInt(LOGS + 1)) % LOGS));
        int draw = engine.nextInt(1_000);
        if (!log.isOpen()) {
            perform("open", () -> log.open(directory));
        } else if (draw < 350) {
            perform("append", () -> append(log));
        } else if (draw < 500) {
            perform("write journal", () -> writeJournal(directory));
        } else if (draw < 620) {
            perform("flush", this::runDirectFlushes);
        } else if (draw < 800) {
            perform("complete", this::completeFlushes);
        } else if (draw < 920) {
            perform("journal checkpoint", () -> checkpointJournal(directory));
        } else if (draw < 950) {
            perform("recovery points", directory::checkpoint);
        } else if (draw < 970) {
            perform("truncate", log::truncate);
        } else if (draw < 985) {
            perform("compact", log::compact);
        } else if (draw < 994) {
            perform("read", log::checkRecords);
        } else if (List.of(forJournal, direct, finished).stream()
                .noneMatch(flushes -> flushes.containsValue(log))) {
            perform("delete", () -> log.delete(directory));
        }
    }

    /// Runs an action as an event, so that it appears in the trace and the hash.
    private void perform(String label, Runnable action) {
        engine.schedule(1, label, action);
        engine.step(Long.MAX_VALUE);
    }

    private void append(SimJournaledLog log) {
        log.append();
        var queue = log.canJournalFlush() && engine.nextInt(20) > 0 ? forJournal : direct;
        log.beginFlush().ifPresent(ticket -> queue.put(ticket, log));
    }

    private void writeJournal(LogDirectory directory) {
        var refused = directory.journalFlush(List.copyOf(forJournal.keySet()));
        counters.refusedFlushes += refused.size();
        counters.journaledFlushes += forJournal.size() - refused.size();
        forJournal.forEach(
                (ticket, log) -> (refused.contains(ticket) ? direct : finished).put(ticket, log));
        forJournal.clear();
    }

    private void runDirectFlushes() {
        counters.directFlushes += direct.size();
        direct.keySet().forEach(Runnable::run);
        finished.putAll(direct);
        direct.clear();
    }

    private void completeFlushes() {
        finished.forEach((ticket, log) -> log.complete(ticket));
        finished.clear();
    }

    /// Continues after an error, as the node's periodic task does.
    private void checkpointJournal(LogDirectory directory) {
        try {
            directory.journal().checkpoint();
        } catch (LogException.DiskFailedException e) {
            if (!hasFailedFlush) {
                throw e;
            }
        }
    }

    // ---- faults

    private void failOneFlush() {
        long from = disk.operations() + engine.nextInt(MAX_STEPS_PER_RUN / 2);
        var suffix = engine.nextInt(4) == 0 ? JournalFile.NAME : ".log";
        disk.inject(
                operation -> {
                    if (hasFailedFlush
                            || operation.number() < from
                            || operation.kind() != DiskOperation.Kind.FLUSH
                            || !operation.path().toString().endsWith(suffix)) {
                        return new DiskFault.None();
                    }
                    hasFailedFlush = true;
                    counters.ioErrors++;
                    return new DiskFault.IoError();
                });
    }

    private void noteJournalWrite(DiskOperation operation) {
        if (operation.kind() == DiskOperation.Kind.WRITE && operation.path().equals(JOURNAL)) {
            journalWrites.add(operation);
        }
    }

    /// Deletes a file of the journal, or corrupts a frame. That is never the last durable frame,
    /// which cannot be told from a torn one.
    private void damageJournal() {
        hasDamagedJournal = true;
        var file = engine.nextInt(4) == 0 ? PATH.resolve(JournalFile.CHECKPOINT_NAME) : JOURNAL;
        if (!disk.exists(file)) {
            return;
        }
        if (!file.equals(JOURNAL) || engine.nextInt(3) == 0 || journalWrites.size() < 3) {
            disk.delete(file);
            disk.syncDirectory(PATH);
            return;
        }
        var frame = journalWrites.get(Math.max(0, journalWrites.size() - 3 - engine.nextInt(4)));
        int position = (int) frame.position() + engine.nextInt(150);
        boolean isOverwritten =
                journalWrites.subList(journalWrites.size() - 2, journalWrites.size()).stream()
                        .anyMatch(
                                last ->
                                        position >= last.position()
                                                && position < last.position() + last.bytes());
        if (!isOverwritten) {
            disk.corrupt(JOURNAL, position, 1 << engine.nextInt(8));
        }
    }
}
