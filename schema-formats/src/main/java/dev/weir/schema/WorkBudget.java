// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

import java.util.Optional;
import java.util.function.LongConsumer;

/// Limits the time and the temporary memory of operations on a client's schema or data.
///
/// A few bytes of input can describe much work, such as an array of a billion empty records. An
/// operation therefore spends steps before it does the work. A step stands for at most about 50 ns
/// of CPU time and 8 bytes of memory that stay in use until the operation ends. Unlike a timeout,
/// the count gives the same result on every node and under any load.
///
/// Not thread-safe.
public final class WorkBudget {

    /// Enough to parse a realistic schema of the largest size, or to compare two of them.
    public static final long SCHEMA_STEPS = 8_000_000;

    private final long limitSteps;
    private long spentSteps;

    /// The next count at which [#spend] has to act: a checkpoint, or the limit.
    private long checkpointSteps;

    private LongConsumer onCheckpoint = _ -> {};
    private Optional<RuntimeException> abortCause = Optional.empty();

    public WorkBudget(long limitSteps) {
        this.limitSteps = limitSteps;
        checkpointSteps = limitSteps;
    }

    /// Makes [#spend] call `listener` before it spends more than `firstSteps` in total, and again
    /// whenever the total has grown by a sixteenth.
    ///
    /// @param listener gets the total that can be spent before its next call; may throw to abort
    ///   the operation
    public void setCheckpoints(long firstSteps, LongConsumer listener) {
        checkpointSteps = Math.min(firstSteps, limitSteps);
        onCheckpoint = listener;
    }

    /// Throws the listener's exception again, if there was one. Code that catches all exceptions of
    /// a library must call this before it blames the input.
    public void rethrowIfAborted() {
        if (abortCause.isPresent()) {
            throw abortCause.get();
        }
    }

    /// Returns a budget that is enough to validate or convert realistic data of the given size.
    public static WorkBudget forData(long sizeBytes) {
        return new WorkBudget(20_000 + 32 * sizeBytes);
    }

    /// Like [#forData], for JSON that may omit all of a schema's fields that have defaults.
    public static WorkBudget forEncoding(long jsonBytes, ParsedSchema schema) {
        return forData(jsonBytes + schema.memoryBytes() / 1_024);
    }

    /// Spends a number of steps that is not negative.
    ///
    /// @throws ExceededException if fewer steps are left
    public void spend(long steps) {
        if (steps > checkpointSteps - spentSteps) {
            if (steps > limitSteps - spentSteps) {
                spentSteps = limitSteps;
                throw new ExceededException(limitSteps);
            }
            long totalSteps = spentSteps + steps;
            checkpointSteps = totalSteps + Math.min(totalSteps / 16, limitSteps - totalSteps);
            try {
                onCheckpoint.accept(checkpointSteps);
            } catch (RuntimeException e) {
                abortCause = Optional.of(e);
                throw e;
            }
        }
        spentSteps += steps;
    }

    public long spentSteps() {
        return spentSteps;
    }

    /// Ends an operation without a result. Unchecked, so that it can pass through a library.
    public static final class ExceededException extends RuntimeException {

        private ExceededException(long limitSteps) {
            super("the work exceeds the limit of " + limitSteps + " steps", null, false, false);
        }
    }
}
