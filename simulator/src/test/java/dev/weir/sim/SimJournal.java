// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.journal.JournalConfig;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.JournalQueue;

import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Configures the write-ahead journal that the partition logs in a simulated data directory share.
/// About half of all simulation runs use a journal. It is deliberately small, so that the runs also
/// test a full journal.
final class SimJournal {
    private static final JournalConfig CONFIG = new JournalConfig(512, 4 << 10, 8);

    private static final ScopedValue<Boolean> IS_DISABLED = ScopedValue.newInstance();

    private SimJournal() {}

    /// Adds the journal in every second seed. The others stand for loads with large batches.
    static LogDirectoryConfig configure(LogDirectoryConfig directory, SimulationEngine engine) {
        return isEnabled(engine) ? directory.withJournal(CONFIG) : directory;
    }

    private static boolean isEnabled(SimulationEngine engine) {
        return !IS_DISABLED.isBound() && engine.independentRandom(41).nextBoolean();
    }

    /// Runs a seed without journals. A journal changes the order of events, so a seed that was
    /// recorded without one would no longer reproduce its scenario.
    static SimulationResult disabledIn(Supplier<SimulationResult> seed) {
        return ScopedValue.where(IS_DISABLED, true).call(seed::get);
    }

    static FlushScheduler newScheduler(LogDirectory directory, Executor flushes) {
        return new FlushScheduler(
                flushes,
                2,
                new JournalQueue(flushes, directory::journalFlush, JournalQueue.Timer.NONE));
    }
}
