// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Semaphore;

/// Reserves the heap for one operation on a schema, such as a parse or a validation, from the
/// node's [SchemaWorkMemory]. The memory is held until the permit is closed.
///
/// An operation of up to 256 KiB is not charged, because the number of threads limits such work.
/// Large operations could grow side by side until all of them are refused. An operation above 2 MB
/// therefore first blocks until it is one of the few that may run at once.
///
/// A lack of memory is an [ApiException] with the retriable `SCHEMA_REGISTRY_UNAVAILABLE`.
///
/// Not thread-safe. A thread may have only one open permit, and an event loop may only call [#use].
public final class SchemaMemoryPermit implements AutoCloseable {

    private static final long UNCHARGED_BYTES = 256 << 10;
    private static final int BYTES_PER_STEP = 8;

    private final SchemaWorkMemory memory;
    private final Semaphore largeOperations;
    private final RequestContext caller;

    private SchemaWorkMemory.@Nullable Charge charge;
    private @Nullable ParsedSchema chargedSchema;
    private long keptBytes;
    private boolean isLarge;

    SchemaMemoryPermit(SchemaWorkMemory memory, Semaphore largeOperations, RequestContext caller) {
        this.memory = memory;
        this.largeOperations = largeOperations;
        this.caller = caller;
    }

    /// Charges the steps of a budget before they are spent, and returns that budget. It reuses the
    /// memory of earlier budgets, whose work must have ended.
    public WorkBudget attach(WorkBudget budget) {
        // The budget of a large record has more steps, but its JSON has a separate limit.
        budget.setCheckpoints(
                Math.max(0, UNCHARGED_BYTES - keptBytes) / BYTES_PER_STEP,
                steps ->
                        hold(
                                keptBytes
                                        + BYTES_PER_STEP
                                                * Math.min(steps, WorkBudget.SCHEMA_STEPS)));
        return budget;
    }

    /// Charges data that stays in use during the later budgets.
    public void keep(long bytes) {
        hold(keptBytes + bytes);
        keptBytes += bytes;
    }

    /// Returns the parsed form of the operation's only schema. If the cache does not hold it, it is
    /// charged, because the JVM cannot reclaim it during the operation. Never blocks.
    public ParsedSchema use(ResolvedSchema schema) {
        var form = schema.form();
        var parsed = form.parsed();
        if (parsed.memoryBytes() > UNCHARGED_BYTES && !form.isCached()) {
            memory.retain(parsed, caller);
            chargedSchema = parsed;
        }
        return parsed;
    }

    private void hold(long bytes) {
        if (bytes <= UNCHARGED_BYTES) {
            return;
        }
        if (bytes > SchemaWorkMemory.LARGE_BYTES && !isLarge) {
            largeOperations.acquireUninterruptibly();
            isLarge = true;
        }
        if (charge == null) {
            charge = memory.newCharge(caller);
        }
        charge.growTo(bytes);
    }

    @Override
    public void close() {
        if (charge != null) {
            charge.release();
            charge = null;
        }
        if (chargedSchema != null) {
            memory.release(chargedSchema);
            chargedSchema = null;
        }
        if (isLarge) {
            isLarge = false;
            largeOperations.release();
        }
    }
}
