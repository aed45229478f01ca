// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.FairThreadPool;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.transaction.session.ResultCommitter;
import dev.weir.broker.service.transaction.session.TransactService;
import dev.weir.time.Clock;

import java.util.function.Function;
import java.util.function.UnaryOperator;

/// Serves the gRPC `Consume` call, in which the broker joins a consumer group, fetches records and
/// commits offsets on behalf of a client. Each call is a [ConsumeStream] that runs on its own
/// virtual thread. Every stream reserves memory for prefetched records from a shared budget, which
/// therefore limits the number of streams.
///
/// This service checks no permissions. A stream's joins, fetches and commits are authorized by the
/// services that handle them.
///
/// Thread-safe; never blocks.
public final class ConsumeService {

    /// Creates the committer of a stream when its client sends the first result.
    @FunctionalInterface
    public interface CommitterFactory {

        /// See [TransactService#openResults].
        ResultCommitter open(RequestContext caller, String group, String clientId);
    }

    // Shared with the streams.
    final Function<RequestContext, ConsumeBackend> backends;
    final CommitterFactory committers;
    final UnaryOperator<String> groupFilters;
    final MemoryBudget filterMemory;
    final FetchMemoryLimiter largeBatches;
    final RequestResources resources;
    final FairThreadPool decompressionThreads =
            new FairThreadPool(
                    "decompress",
                    Math.min(Runtime.getRuntime().availableProcessors(), HeapScale.of(4)),
                    2);
    final SchemaDecoders decoders;
    final Clock clock;
    final long sessionTimeoutMs;

    private final MemoryBudget readAheadMemory;
    private final OpenStreamRegistry streams;

    /// @param backends creates the backend of one stream, on that stream's thread
    /// @param groupFilters returns the current filter of a group, or an empty string; must not
    ///   block
    /// @param filterMemory is charged for the compiled filter of each stream
    /// @param readAheadMemory limits the read-ahead of all streams together
    /// @param largeBatches limits the batches that are larger than a stream's read-ahead
    /// @param streams ends the streams at shutdown
    /// @param sessionTimeoutMs applies to the clients that send heartbeats
    public ConsumeService(
            Function<RequestContext, ConsumeBackend> backends,
            CommitterFactory committers,
            UnaryOperator<String> groupFilters,
            MemoryBudget filterMemory,
            MemoryBudget readAheadMemory,
            FetchMemoryLimiter largeBatches,
            RequestResources resources,
            OpenStreamRegistry streams,
            Clock clock,
            long sessionTimeoutMs,
            SchemaDecoders decoders) {
        this.backends = backends;
        this.committers = committers;
        this.groupFilters = groupFilters;
        this.filterMemory = filterMemory;
        this.readAheadMemory = readAheadMemory;
        this.largeBatches = largeBatches;
        this.resources = resources;
        this.streams = streams;
        this.clock = clock;
        this.sessionTimeoutMs = sessionTimeoutMs;
        this.decoders = decoders;
    }

    /// Creates a stream, which holds no resources until [ConsumeStream#start].
    ///
    /// @param silence the stream's timer, to which the adapter reports every request
    public ConsumeStream openStream(
            RequestContext caller,
            ConsumeOptions options,
            SilenceTimer silence,
            ConsumeStream.Responder responder) {
        return new ConsumeStream(this, caller, options, silence, responder);
    }

    /// Counts a failed stream in the metrics. An adapter calls this only if it could not open a
    /// stream, because an open stream counts its own error.
    public void recordRejection(RequestContext caller, ApiError error) {
        resources.meters(caller).rejected("group", error.reason().name());
    }

    /// Reserves the stream's memory and starts its thread.
    ///
    /// @return false if the caller's share of the memory is exhausted
    boolean tryRun(ConsumeStream stream, RequestContext caller) {
        var share = readAheadMemory.forOwner(caller.owner());
        if (!share.tryAcquireWithinShare(ConsumeOptions.CREDIT_BYTES)) {
            return false;
        }
        streams.add(stream);
        resources.meters(caller).streams("group", 1);
        Runnable task =
                () -> {
                    try {
                        stream.run();
                    } finally {
                        resources.meters(caller).streams("group", -1);
                        streams.remove(stream);
                        share.release(ConsumeOptions.CREDIT_BYTES);
                    }
                };
        var _ = Thread.ofVirtual().name("weir-consume").start(task);
        return true;
    }
}
