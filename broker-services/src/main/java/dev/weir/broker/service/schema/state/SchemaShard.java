// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.LogConfirmation;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/// The state machine of the schema registry's coordinator, for the only partition of
/// `__weir_schemas`.
///
/// Unlike the other coordinators, it applies records only after they are committed, and writes one
/// change at a time. Reads therefore never wait for a write. If the partition refuses a write, for
/// lack of disk space or of in-sync replicas, only that change fails.
///
/// Not thread-safe: used only on the coordinator thread.
public final class SchemaShard
        implements CoordinatorShard<SchemaShard.Event, SchemaShard.Response, SchemaRecord> {

    /// A request to the shard, which gets one [Response].
    public record Event(long callId, Request request) {}

    /// The kinds of requests.
    public sealed interface Request {}

    /// Requests a [Snapshot].
    public record Read() implements Request {}

    /// Requests a change. The sender must limit the number of waiting ones.
    public record Write(RegistryChange<?> change, ResourceOwner owner) implements Request {}

    /// The outcome of a request.
    public sealed interface Outcome {}

    /// The committed state of a shard.
    ///
    /// @param isComplete false if another replica may have further committed records
    public record Snapshot(RegistryState state, int leaderEpoch, boolean isComplete)
            implements Outcome {}

    /// The change is committed, or needed no records.
    public record Written() implements Outcome {}

    /// The change has failed.
    public record Failed(ApiError error) implements Outcome {}

    /// As an outcome, asks the sender to reserve a block and to repeat its change. As a request,
    /// reports that the block is reserved.
    ///
    /// @param shardId the shard that may use the block
    public record Reservation(long shardId, IdBlock block) implements Outcome, Request {}

    /// The response to an [Event].
    public record Response(long recipient, Outcome outcome) implements CoordinatorShard.Effect {
        @Override
        public boolean isFinal() {
            return true;
        }
    }

    private record QueuedWrite(long callId, Write write) {}

    private final long shardId;
    private final int leaderEpoch;
    private final ToLongFunction<ClusterImage> maxBytes;
    private final HeapReservation memory;
    private final long maxReservedBytes;
    private final IdAllocator allocator;
    private final LogConfirmation confirmation;
    private final ArrayDeque<QueuedWrite> writes = new ArrayDeque<>();
    private final List<Response> immediate = new ArrayList<>();
    private RegistryState state = RegistryState.EMPTY;
    private ClusterImage image = ClusterImage.EMPTY;

    /// Never restored from the log, which may have lost the records of the block's assigned ids.
    private IdBlock ids = IdBlock.NONE;

    /// @param shardId distinguishes the shards of this process
    /// @param maxBytes returns the size limit of the registry
    /// @param memory follows the size of the state until the shard is closed
    /// @param maxReservedBytes the limit of `memory`, which is the largest registry that this
    ///   node's heap admits. The state of a larger heap may exceed it; see [#usedBytes].
    public SchemaShard(
            long shardId,
            TopicIdPartition partition,
            int leaderEpoch,
            ToLongFunction<ClusterImage> maxBytes,
            HeapReservation memory,
            long maxReservedBytes,
            IdAllocator allocator) {
        this.shardId = shardId;
        this.leaderEpoch = leaderEpoch;
        this.maxBytes = maxBytes;
        this.memory = memory;
        this.maxReservedBytes = maxReservedBytes;
        this.allocator = allocator;
        confirmation = new LogConfirmation(partition, leaderEpoch);
    }

    /// Returns the committed state.
    public RegistryState state() {
        return state;
    }

    private void setState(RegistryState next) {
        state = next;
        memory.resize(reservedBytes(state));
    }

    private long reservedBytes(RegistryState registry) {
        return Math.min(registry.usage().totalBytes(), maxReservedBytes);
    }

    @Override
    public void replay(SchemaRecord record) {
        setState(state.with(List.of(record)));
    }

    @Override
    public void onReplayed(int lastEpoch) {
        confirmation.onReplayed(lastEpoch);
        setState(state.withoutDanglingVersions());
    }

    @Override
    public void onLoaded(ClusterImage latest, CoordinatorTimestamp time) {
        onMetadataChanged(latest, time);
    }

    @Override
    public void onMetadataChanged(ClusterImage latest, CoordinatorTimestamp time) {
        image = latest;
        confirmation.onMetadataChanged(latest);
    }

    @Override
    public void handle(Event event, CoordinatorTimestamp time) {
        switch (event.request()) {
            case Read _ ->
                    immediate.add(
                            new Response(
                                    event.callId(),
                                    new Snapshot(
                                            state,
                                            leaderEpoch,
                                            !confirmation.mayHaveLostRecords(image))));
            case Write write -> writes.add(new QueuedWrite(event.callId(), write));
            case Reservation(long target, var block) -> {
                if (target == shardId && block.lastId() > ids.lastId()) {
                    ids = block;
                }
                immediate.add(new Response(event.callId(), new Written()));
            }
        }
    }

    @Override
    public List<Response> takeImmediateEffects() {
        var taken = List.copyOf(immediate);
        immediate.clear();
        return taken;
    }

    @Override
    public Result<Response, SchemaRecord> drain(CoordinatorTimestamp time) {
        var responses = new ArrayList<Response>();
        while (!writes.isEmpty()) {
            var next = writes.remove();
            try {
                switch (decide(next.write)) {
                    case RegistryChange.NeedsIds<?> needs -> {
                        var block =
                                allocator.next(state, image, ids, needs.floorId(), time.wallMs());
                        responses.add(new Response(next.callId, new Reservation(shardId, block)));
                    }
                    case RegistryChange.Accepted<?> accepted when accepted.records().isEmpty() ->
                            responses.add(new Response(next.callId, new Written()));
                    case RegistryChange.Accepted<?> accepted -> {
                        return new Append(
                                next.callId,
                                admit(accepted.records(), next.write.owner),
                                responses);
                    }
                }
            } catch (ApiException e) {
                responses.add(new Response(next.callId, new Failed(e.error())));
            }
        }
        return new Append(Effect.NO_CALL, List.of(), responses);
    }

    private RegistryChange.Decision<?> decide(Write write) {
        if (confirmation.mayHaveLostRecords(image)) {
            throw SchemaErrors.unavailable("its coordinator waits for another replica; retry");
        }
        return write.change.decide(state, ids);
    }

    /// Adds the retirements of unused ids to the records of a change, and checks the size limit.
    private List<SchemaRecord> admit(List<SchemaRecord> change, ResourceOwner owner) {
        var changed = state.with(change);
        var retirements = changed.retirements();
        var next = changed.with(retirements);
        next.usage().requireAllowedGrowth(state.usage(), owner, maxBytes.applyAsLong(image));
        if (!memory.tryResize(Math.max(reservedBytes(state), reservedBytes(next)))) {
            throw SchemaErrors.unavailable(
                    "partitions and requests leave its coordinator no heap for more schemas; retry,"
                            + " or increase WEIR_HEAP");
        }
        var records = new ArrayList<>(change);
        records.addAll(retirements);
        return records;
    }

    /// The records of at most one change, and the responses to the changes before it.
    private final class Append implements Result<Response, SchemaRecord> {
        private final long callId;
        private final List<SchemaRecord> records;
        private final List<Response> responses;
        private int committedCount;

        Append(long callId, List<SchemaRecord> records, List<Response> responses) {
            this.callId = callId;
            this.records = records;
            this.responses = responses;
            committedCount = records.size();
        }

        @Override
        public List<SchemaRecord> records() {
            return records;
        }

        @Override
        public boolean areRecordsOptional() {
            return true;
        }

        @Override
        public void onRefused(int count) {
            committedCount = count;
        }

        @Override
        public List<Response> onCommitted(CoordinatorTimestamp time) {
            if (!records.isEmpty()) {
                setState(state.with(records.subList(0, committedCount)));
                responses.add(new Response(callId, outcome()));
            }
            return responses;
        }

        private Outcome outcome() {
            if (committedCount == records.size()) {
                return new Written();
            }
            var failure =
                    committedCount > 0
                            ? SchemaErrors.outcomeUnknown()
                            : SchemaErrors.unavailable(
                                    "it cannot store changes, because a disk is full or too few"
                                            + " replicas are in sync; see 'weir cluster health'");
            return new Failed(failure.error());
        }
    }

    @Override
    public boolean isDisconnect(Event event) {
        return false;
    }

    @Override
    public void tick(CoordinatorTimestamp time) {}

    @Override
    public long deadlineMs() {
        return Long.MAX_VALUE;
    }

    @Override
    public long usedBytes() {
        return state.usage().totalBytes() - reservedBytes(state);
    }

    @Override
    public void close() {
        setState(RegistryState.EMPTY);
        writes.clear();
    }
}
