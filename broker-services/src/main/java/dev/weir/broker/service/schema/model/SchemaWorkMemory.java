// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.schema.ParsedSchema;

import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/// Charges the heap for parsing and comparing schemas, and for validating and converting records,
/// to the users who cause that work. Each operation has a [SchemaMemoryPermit].
///
/// An operation learns its size only as it runs, and operations that wait for more memory could
/// deadlock. An operation is therefore refused when it outgrows its owner's share. A large
/// operation may also become the one request that is allowed to exceed the parent budget.
///
/// Clients keep retrying an operation that can never fit, and one owner can have many clients. A
/// large operation therefore leaves enough of the owner's share free for a small one.
///
/// Thread-safe.
public final class SchemaWorkMemory {

    /// An operation above this size needs one of the permits for large operations.
    static final long LARGE_BYTES = 2_000_000;

    /// An operation above this fraction of the memory for clients may never fit.
    private static final int OVERSIZED_DIVISOR = 4;

    private static final String OVERSIZED = "heap_too_small";

    /// The memory for work on schemas.
    ///
    /// @param work a child of `heap`
    /// @param overdraftBytes by how much one request may overdraw `heap`; above 0
    /// @param maxLargeOperations the number of large operations that run at once
    public record Limits(
            ParentMemoryBudget heap,
            MemoryBudget work,
            long overdraftBytes,
            int maxLargeOperations) {}

    private record SchemaUse(Charge charge, int operations) {}

    private final Limits limits;
    private final MemoryBudget overdrafts;
    private final Semaphore largeOperations;
    private final Consumer<ResourceOwner> onOversized;

    @GuardedBy("this")
    private final IdentityHashMap<ParsedSchema, SchemaUse> uses = new IdentityHashMap<>();

    /// @param onOversized gets the owner of each [oversized][#isOversized] operation
    public SchemaWorkMemory(Limits limits, Consumer<ResourceOwner> onOversized) {
        this.limits = limits;
        this.onOversized = onOversized;
        overdrafts = new MemoryBudget(limits.overdraftBytes, limits.heap);
        largeOperations = new Semaphore(limits.maxLargeOperations, true);
    }

    /// Starts an operation. Charges nothing yet.
    public SchemaMemoryPermit open(RequestContext caller) {
        return new SchemaMemoryPermit(this, largeOperations, caller);
    }

    /// Returns whether an operation was refused at a size that may need a larger heap, as opposed
    /// to one that fits when other requests have ended.
    public static boolean isOversized(ApiException refusal) {
        return Boolean.parseBoolean(refusal.error().metadata().get(OVERSIZED));
    }

    Charge newCharge(RequestContext caller) {
        // The parent does not limit super users, so they count as ordinary ones.
        var owner = caller.owner();
        return new Charge(
                owner.kind() == ResourceOwner.Kind.SYSTEM
                        ? ResourceOwner.user(caller.principal().name())
                        : owner.withoutClientId());
    }

    /// Charges a schema to the first of the operations that use it at the same time.
    synchronized void retain(ParsedSchema schema, RequestContext caller) {
        var use = uses.get(schema);
        if (use == null) {
            use = new SchemaUse(newCharge(caller), 0);
            use.charge.growTo(schema.memoryBytes());
        }
        uses.put(schema, new SchemaUse(use.charge, use.operations + 1));
    }

    synchronized void release(ParsedSchema schema) {
        var use = Objects.requireNonNull(uses.remove(schema));
        if (use.operations == 1) {
            use.charge.release();
        } else {
            uses.put(schema, new SchemaUse(use.charge, use.operations - 1));
        }
    }

    /// The memory of one operation or schema. Not thread-safe.
    final class Charge {
        private final ResourceOwner owner;
        private long shareBytes;
        private long overdraftBytes;

        private Charge(ResourceOwner owner) {
            this.owner = owner;
        }

        /// Holds at least `bytes`, or throws a retriable error and stays unchanged.
        void growTo(long bytes) {
            long missingBytes = bytes - shareBytes - overdraftBytes;
            if (missingBytes <= 0) {
                return;
            }
            var share = limits.work.forOwner(owner);
            var overdraft = overdrafts.forOwner(owner);
            long headroomBytes = bytes > LARGE_BYTES ? LARGE_BYTES : 0;
            boolean startsOverdraft =
                    bytes > LARGE_BYTES
                            && overdraftBytes == 0
                            && !share.hasSpace(missingBytes + headroomBytes)
                            && overdraft.tryAcquire(limits.overdraftBytes);
            long borrowedBytes = startsOverdraft ? limits.overdraftBytes : 0;
            long growthBytes = Math.max(0, missingBytes - borrowedBytes);
            if (growthBytes > 0
                    && !(share.hasSpace(growthBytes + headroomBytes)
                            && share.tryAcquireWithinShare(growthBytes))) {
                overdraft.release(borrowedBytes);
                throw refusal(bytes);
            }
            shareBytes += growthBytes;
            overdraftBytes += borrowedBytes;
        }

        private ApiException refusal(long bytes) {
            boolean isOversized = bytes > limits.heap.unreservedBytes() / OVERSIZED_DIVISOR;
            if (isOversized) {
                onOversized.accept(owner);
            }
            return new ApiException(
                    ApiError.of(
                                    ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                                    "a schema or record needs at least "
                                            + Math.ceilDiv(bytes, 1 << 20)
                                            + " MiB of the node's heap, which exceeds your share of"
                                            + " the budget schema-work; retry, or increase"
                                            + " WEIR_HEAP")
                            .with(OVERSIZED, isOversized));
        }

        void release() {
            overdrafts.forOwner(owner).release(overdraftBytes);
            limits.work.forOwner(owner).release(shareBytes);
        }
    }
}
