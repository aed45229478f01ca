// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import dev.weir.broker.foundation.limits.memory.MemoryPool.Demand;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// Limits the bytes that a node holds for one purpose, across all connections and protocols, and
/// divides them among their owners. An instance charges one owner: a new budget charges
/// [ResourceOwner#SYSTEM], and [#forOwner] returns the same budget for another owner.
///
/// 1. A request is admitted if it fits into its owner's [FairShare] of this budget and of the
///    parent. Otherwise it waits, and its connection or stream is not read in the meantime.
/// 2. Each owner has its own FIFO queue, and the queues are served in turn. A request therefore
///    never waits behind one of another owner.
/// 3. A request that is larger than all else that its owner holds, or is partly received, may
///    exceed the share while all owners together exceed theirs by at most a sixteenth of the limit.
///    Every request can thus complete, and the excess is at most that plus one request. It does not
///    reduce the shares of other owners. Only one budget at a time may have such a request beyond
///    its owner's share of the parent.
/// 4. A complete request of `SYSTEM` may use the whole limit. If it is larger than three quarters
///    of the limit, it is admitted as soon as that much is free. It may exceed the limit by rule 3
///    if only other owners keep it from fitting, and a large one has the first turn.
///
/// Thread-safe. A continuation runs outside the lock, on any thread, and must not block.
public final class MemoryBudget {

    private static final int AHEAD_FACTOR = 4;

    private final MemoryPool pool;
    private final ResourceOwner owner;

    /// The result of [#acquire].
    public enum Admission {
        /// The bytes are counted; the caller must release them.
        ADMITTED,
        /// The continuation will run once the bytes are counted.
        QUEUED,
        /// Nothing is counted and nothing will run.
        REJECTED
    }

    /// The activity of the users and addresses since the previous [#pollActivity].
    ///
    /// @param refused those that [#tryAcquireWithinShare] has refused
    /// @param progressing those that have released memory while the budget was filling
    /// @param waiting those that have a queued request now
    public record Activity(
            Set<ResourceOwner> refused,
            Set<ResourceOwner> progressing,
            Set<ResourceOwner> waiting) {}

    /// A queued request for memory.
    public final class Waiter {

        private final MemoryPool.Claim claim;

        private Waiter(MemoryPool.Claim claim) {
            this.claim = claim;
        }

        /// Leaves the queue. Has no effect after admission: the continuation then still runs and
        /// must release the bytes.
        public void cancel() {
            pool.cancel(claim);
        }
    }

    /// A request that is charged in steps, as its bytes arrive. A step is admitted only if the rest
    /// of the request would fit too, so that incomplete requests do not fill the budget and then
    /// wait for each other. The rest is not reserved. The caller releases the bytes to the budget.
    public final class PartialRequest {

        private final long sizeBytes;
        private volatile boolean hasExceeded;

        private PartialRequest(long sizeBytes) {
            this.sizeBytes = sizeBytes;
        }

        long sizeBytes() {
            return sizeBytes;
        }

        void markExceeded() {
            hasExceeded = true;
        }

        /// Returns whether this is a large request beyond its owner's share, and a request of
        /// another owner or budget waits for it.
        public boolean isDelayingOthers() {
            return hasExceeded
                    && sizeBytes > excessBytes(limitBytes())
                    && pool.isExcessAwaited(owner);
        }

        /// Counts `bytes` more if they are admitted now.
        ///
        /// @param heldBytes the sum of the earlier steps
        public boolean tryGrow(long heldBytes, long bytes) {
            return pool.tryAcquire(step(heldBytes, bytes));
        }

        /// Like [#tryGrow], but waits as [MemoryBudget#await] does.
        public Waiter awaitGrowth(long heldBytes, long bytes, Runnable continuation) {
            return new Waiter(pool.await(step(heldBytes, bytes), continuation));
        }

        private Demand step(long heldBytes, long bytes) {
            return bytes == sizeBytes
                    ? Demand.of(owner, bytes)
                    : new Demand(owner, bytes, sizeBytes - heldBytes, this, false);
        }
    }

    /// Creates a budget without a parent.
    ///
    /// @param limitBytes the number of bytes that may be held at once; above 0
    public MemoryBudget(long limitBytes) {
        this(limitBytes, null);
    }

    /// @param limitBytes the number of bytes that may be held at once; above 0
    /// @param parent is charged too, also for waiting requests that are already in memory
    public MemoryBudget(long limitBytes, @Nullable ParentMemoryBudget parent) {
        this(new MemoryPool(limitBytes, parent, false), ResourceOwner.SYSTEM);
    }

    /// Creates a budget that leaves a fifth of each owner's share of the parent to the other
    /// budgets. Suits memory that is held for long, which would otherwise starve requests.
    ///
    /// @param limitBytes the number of bytes that may be held at once; above 0
    public static MemoryBudget lowPriority(long limitBytes, ParentMemoryBudget parent) {
        return new MemoryBudget(new MemoryPool(limitBytes, parent, true), ResourceOwner.SYSTEM);
    }

    private MemoryBudget(MemoryPool pool, ResourceOwner owner) {
        this.pool = pool;
        this.owner = owner;
    }

    /// Returns by how much the owners may exceed their shares of a limit, apart from one request.
    public static long excessBytes(long limitBytes) {
        return limitBytes / MemoryPool.EXCESS_DIVISOR;
    }

    /// Returns this budget as it is used by `other`. An owner must release what it has acquired.
    public MemoryBudget forOwner(ResourceOwner other) {
        return new MemoryBudget(pool, other);
    }

    /// Admits, queues or rejects a request that is already in memory. The owners share a second
    /// amount of the size of the limit for such requests, and it is rejected if it does not fit.
    ///
    /// @param continuation run once, later, and only after [Admission#QUEUED]
    public Admission acquire(long bytes, Runnable continuation) {
        return pool.acquire(owner, bytes, continuation);
    }

    /// Queues a request for memory that has not been allocated yet. It is never rejected.
    ///
    /// @param continuation run once the bytes are counted, possibly before this method returns
    public Waiter await(long bytes, Runnable continuation) {
        return new Waiter(pool.await(Demand.of(owner, bytes), continuation));
    }

    /// Returns a request that will need `sizeBytes` when it is complete. Counts nothing yet.
    public PartialRequest partialRequest(long sizeBytes) {
        return new PartialRequest(sizeBytes);
    }

    /// Counts the bytes if they are admitted now and no request of the owner is waiting.
    public boolean tryAcquire(long bytes) {
        return pool.tryAcquire(Demand.of(owner, bytes));
    }

    /// Counts the bytes if they fit into the owner's share. Suits memory that is held for long, or
    /// whose size has no other limit.
    public boolean tryAcquireWithinShare(long bytes) {
        return pool.tryAcquireWithinShare(owner, bytes);
    }

    /// Returns whether the bytes fit into the owner's share. Counts nothing.
    public boolean hasSpace(long bytes) {
        return pool.hasSpace(owner, bytes);
    }

    /// Returns whether the owner holds less than about a seventh of its share.
    public boolean isAmple() {
        return pool.isAmple(owner);
    }

    /// Counts the bytes of a small request ahead of its owner's waiting requests. One large request
    /// can take more than the limit once it is parsed, and can hold it for as long as its client
    /// chooses; that must not stop the heartbeats of the owner's other clients.
    public boolean tryAcquireAhead(long bytes) {
        return tryOverdraw(bytes, AHEAD_FACTOR);
    }

    /// Counts the bytes if they fit into the owner's share, or if at most `factor` times the limit
    /// is then in use. They must fit into the owner's share of the parent in any case.
    public boolean tryOverdraw(long bytes, int factor) {
        return pool.tryAcquireWithin(owner, bytes, factor * limitBytes());
    }

    /// Counts bytes that are already in memory, even above the limit.
    public void charge(long bytes) {
        pool.charge(owner, bytes);
    }

    /// Releases bytes without running continuations.
    ///
    /// @return whether a waiting request was admitted; another thread must then call `release(0)`
    public boolean discharge(long bytes) {
        return pool.discharge(owner, bytes);
    }

    /// Releases bytes, and admits the waiting requests that fit.
    ///
    /// @throws IllegalStateException if the owner releases more bytes than it holds
    public void release(long bytes) {
        pool.release(owner, bytes);
    }

    /// Returns whether a request of any owner is waiting.
    public boolean hasWaiters() {
        return pool.hasWaiters();
    }

    /// Returns the bytes that all owners hold, excluding those of waiting requests.
    public long usedBytes() {
        return pool.usedBytes();
    }

    /// Returns the limit for all owners together, in bytes.
    public long limitBytes() {
        return pool.limitBytes();
    }

    /// Changes the limit for all owners. Held and waiting bytes are kept, and waiting requests are
    /// admitted by the next release.
    ///
    /// @param limitBytes above 0
    public void setLimit(long limitBytes) {
        pool.setLimit(limitBytes);
    }

    /// Returns who holds the memory, under the name `resource`.
    public ResourceUsage usage(String resource) {
        return ResourceUsage.of(resource, totals());
    }

    /// Returns the activity since the previous call. Only one caller may use it.
    public Activity pollActivity() {
        return pool.pollActivity();
    }

    /// Returns a snapshot of the bytes that each owner holds.
    FairShare totals() {
        return pool.totals();
    }

    Set<ResourceOwner> waitingOwners() {
        return pool.waitingOwners();
    }
}
