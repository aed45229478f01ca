// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.log.producer.ProducerOwner;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/// Allocates producer ids from blocks that the controller reserves for this process, and bumps the
/// epochs of the ids that this process allocated.
///
/// An id consists of a number from the block and the [tag of its owner][ProducerOwner]. The unused
/// numbers of a block are lost when the process ends, which is harmless.
///
/// Thread-safe. Callbacks run on the caller's or the controller's thread and must not block.
public final class ProducerIdAllocator {

    /// The number of producers whose epoch is cached. The least recently used is evicted first.
    private static final int MAX_TRACKED_PRODUCERS = 100_000;

    private static final int MAX_WAITERS = 10_000;

    /// The timeout doubles with each request that gets no response, up to this many times. Every
    /// request allocates a new block, so a controller that is slower than the timeout would never
    /// deliver one.
    private static final int MAX_TIMEOUT_DOUBLINGS = 3;

    private final ControllerGateway gateway;
    private final int nodeId;
    private final UUID incarnation;
    private final Duration timeout;
    private final ArrayDeque<Waiter> waiting = new ArrayDeque<>();
    private final Map<Long, Integer> lastEpochs = new EpochCache();
    private long next;
    private long end;
    private boolean isRequestInFlight;
    private volatile int timeoutDoublings;

    private record Waiter(ProducerOwner owner, Consumer<Result> callback) {}

    /// The result of an allocation.
    public sealed interface Result {

        /// A producer id and epoch that no other producer has.
        record Allocated(long producerId, int epoch) implements Result {}

        /// The caller's epoch is not the latest epoch of the producer id.
        record Fenced(int lastEpoch) implements Result {}

        /// The controller did not allocate a block.
        record Failed(CommandOutcome outcome) implements Result {}

        /// Too many callers are already waiting for a block.
        record Busy() implements Result {}
    }

    /// @param incarnation the incarnation id with which this process registered
    /// @param timeout the timeout of the first request to the controller
    public ProducerIdAllocator(
            ControllerGateway gateway, int nodeId, UUID incarnation, Duration timeout) {
        this.gateway = gateway;
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.timeout = timeout;
    }

    /// Allocates a new producer id with epoch 0.
    public void allocate(ProducerOwner owner, Consumer<Result> callback) {
        Result result;
        boolean shouldRequest = false;
        synchronized (this) {
            if (next < end) {
                result = takeNextId(owner);
            } else if (waiting.size() >= MAX_WAITERS) {
                result = new Result.Busy();
            } else {
                waiting.add(new Waiter(owner, callback));
                result = null;
                shouldRequest = !isRequestInFlight;
                isRequestInFlight = true;
            }
        }
        if (result != null) {
            callback.accept(result);
        } else if (shouldRequest) {
            requestBlock();
        }
    }

    /// Bumps the epoch of a producer id. Only the process that issued the last epoch may issue the
    /// next, so this allocates a new id with epoch 0 if the id was not allocated here, belongs to
    /// another owner, has been evicted, or has exhausted its epochs.
    ///
    /// @param lastEpoch the producer's current epoch
    public void nextEpoch(
            ProducerOwner owner, long producerId, int lastEpoch, Consumer<Result> callback) {
        Result result = null;
        synchronized (this) {
            var known = owner.owns(producerId) ? lastEpochs.get(producerId) : null;
            if (known != null && known != lastEpoch) {
                result = new Result.Fenced(known);
            } else if (known != null && known < Short.MAX_VALUE) {
                lastEpochs.put(producerId, known + 1);
                result = new Result.Allocated(producerId, known + 1);
            }
        }
        if (result == null) {
            allocate(owner, callback);
        } else {
            callback.accept(result);
        }
    }

    private void requestBlock() {
        gateway.submit(
                        new ControllerCommand.AllocateProducerIds(nodeId, incarnation),
                        timeout.multipliedBy(1L << timeoutDoublings))
                .thenAccept(this::onBlock);
    }

    private void onBlock(CommandOutcome outcome) {
        var completions = new ArrayList<Runnable>();
        boolean needsAnotherBlock;
        synchronized (this) {
            boolean hasBlock = false;
            if (outcome
                    instanceof
                    CommandOutcome.Committed(CommandResult.ProducerIds(var first, var count), _)) {
                next = first;
                end = first + count;
                hasBlock = true;
            }
            timeoutDoublings =
                    outcome instanceof CommandOutcome.Unknown
                            ? Math.min(MAX_TIMEOUT_DOUBLINGS, timeoutDoublings + 1)
                            : 0;
            while (!waiting.isEmpty() && (!hasBlock || next < end)) {
                var waiter = waiting.remove();
                var result = hasBlock ? takeNextId(waiter.owner()) : new Result.Failed(outcome);
                completions.add(() -> waiter.callback().accept(result));
            }
            needsAnotherBlock = !waiting.isEmpty();
            isRequestInFlight = needsAnotherBlock;
        }
        if (needsAnotherBlock) {
            requestBlock();
        }
        completions.forEach(Runnable::run);
    }

    private Result takeNextId(ProducerOwner owner) {
        long id = owner.idempotentId(next++);
        lastEpochs.put(id, 0);
        return new Result.Allocated(id, 0);
    }

    private static final class EpochCache extends LinkedHashMap<Long, Integer> {

        private static final long serialVersionUID = 1L;

        EpochCache() {
            super(16, 0.75f, true);
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Integer> eldest) {
            return size() > MAX_TRACKED_PRODUCERS;
        }
    }
}
