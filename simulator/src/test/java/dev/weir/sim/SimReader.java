// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.client.internal.core.FetchPosition;
import dev.weir.record.RecordBatches;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.shell.LocalPartition;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/// A simulated consumer of one partition that checks everything it reads. It fetches from the
/// presumed leader or, in some seeds, from followers, sends the highest leader epoch that it has
/// seen, and also queries the latest offset.
final class SimReader {

    private static final int TIMEOUT_MS = 1_500;

    /// The time for which a node tries to read a corrupt range from another replica.
    private static final int REPAIR_TIMEOUT_MS = 2_000;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final int partition;
    private final int paceMs;
    private final SplittableRandom random;
    private final boolean readsFromFollowers;
    private FetchPosition cursor = new FetchPosition();
    private int epochSeen = -1;
    private long latestSeen;
    private int presumedLeader = 1;
    private long requestId;

    /// The offset below which records had been deleted when the request was sent. The response must
    /// not include them.
    private long deletedEnd;

    SimReader(ClusterSimulation simulation, int partition, int paceMs) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.partition = partition;
        this.paceMs = paceMs;
        this.random = engine.independentRandom(100 + partition);
        // Enabled in some seeds. The independent draw leaves the other seeds unchanged.
        this.readsFromFollowers = engine.independentRandom(4).nextInt(2) == 0;
        seekToBeginning();
    }

    private void seekToBeginning() {
        cursor = new FetchPosition();
        cursor.onResponse(0, -1, OptionalLong.of(0));
    }

    void start() {
        engine.schedule(engine.nextInt(1_000), "reader", this::sendRequest);
    }

    int partition() {
        return partition;
    }

    /// Returns the next offset to read.
    long position() {
        return cursor.position().orElse(0);
    }

    private void sendRequest() {
        long id = ++requestId;
        simulation.counters().clientOperations++;
        if (engine.nextInt(12) == 0) {
            presumedLeader = 1 + engine.nextInt(simulation.plan().nodes());
        }
        if (simulation.net().isFaulty() && engine.nextInt(40) == 0) {
            seekToBeginning();
        }
        var isLatest = engine.nextInt(3) == 0;
        var fromFollower = !isLatest && readsFromFollowers && random.nextInt(3) == 0;
        // A follower may not have applied the deletion yet.
        deletedEnd = fromFollower ? 0 : simulation.checker().deletedEnd(partition, epochSeen);
        var node =
                simulation.node(
                        fromFollower
                                ? 1 + random.nextInt(simulation.plan().nodes())
                                : presumedLeader);
        simulation.sendRequest(
                node,
                isLatest ? "list offsets" : "fetch",
                broker ->
                        broker.storage()
                                .local(simulation.partition(partition))
                                .ifPresentOrElse(
                                        local -> serve(node, local, isLatest, fromFollower, id),
                                        () -> tryOtherNode(node, id)));
        engine.schedule(
                TIMEOUT_MS,
                "reader timeout",
                () -> {
                    if (requestId == id) {
                        presumedLeader = 1 + engine.nextInt(simulation.plan().nodes());
                        sendRequest();
                    }
                });
    }

    private void tryOtherNode(SimNode node, long id) {
        simulation.sendResponse(node, "wrong node", () -> next(id, true));
    }

    private void next(long id, boolean isWrongNode) {
        if (requestId != id) {
            return;
        }
        if (isWrongNode) {
            presumedLeader = simulation.anyLeader(partition, presumedLeader);
        }
        requestId++;
        var pace = simulation.net().isFaulty() ? paceMs : 10;
        engine.schedule(1 + engine.nextInt(2 * pace), "reader", this::sendRequest);
    }

    private void serve(
            SimNode node, LocalPartition local, boolean isLatest, boolean fromFollower, long id) {
        if (engine.nextInt(16) == 0) {
            checkFutureEpochIsRejected(node, local);
        }
        var epoch = epochSeen < 0 ? OptionalInt.empty() : OptionalInt.of(epochSeen);
        if (isLatest) {
            local.listOffsets(
                    new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED),
                    epoch,
                    outcome ->
                            simulation.sendResponse(
                                    node, "latest", () -> onLatestOffset(node, outcome, id)));
        } else {
            var waits = engine.nextInt(2) == 0;
            long sentMs = engine.nowMs();
            local.fetch(
                    new FetchParams(
                            position(),
                            2_000,
                            epoch,
                            waits,
                            fromFollower,
                            IsolationLevel.READ_COMMITTED),
                    outcome -> {
                        if (outcome instanceof FetchOutcome.Data
                                && local.status().leaderId() != node.id()) {
                            simulation.counters().followerReads++;
                        }
                        if (outcome instanceof FetchOutcome.Corrupt corrupt) {
                            onCorruption(node, local, corrupt, sentMs);
                        }
                        onFetchOutcome(node, outcome, id);
                    });
        }
    }

    /// Checks that a request with a newer leader epoch than the replica's is rejected.
    private void checkFutureEpochIsRejected(SimNode node, LocalPartition local) {
        var future = OptionalInt.of(local.status().leaderEpoch() + 1);
        local.listOffsets(
                new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED),
                future,
                outcome -> {
                    simulation.counters().staleEpochRejections++;
                    // The request may have waited until the same node led the next epoch.
                    if (outcome instanceof ListOffsetsOutcome.Found found
                            && found.leaderEpoch() < future.getAsInt()) {
                        simulation
                                .checker()
                                .fail(
                                        "E",
                                        "node "
                                                + node.id()
                                                + " served a request with a newer leader epoch than"
                                                + " its own");
                    }
                });
    }

    private void onLatestOffset(SimNode node, ListOffsetsOutcome outcome, long id) {
        if (requestId != id) {
            return;
        }
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            simulation.counters().reads++;
            checkNotDeleted(found.logStartOffset(), node);
            if (found.highWatermark() < latestSeen && !hadStaleDisk(node)) {
                simulation
                        .checker()
                        .fail(
                                "C",
                                "latest offset of partition "
                                        + partition
                                        + " fell from "
                                        + latestSeen
                                        + " to "
                                        + found.highWatermark()
                                        + " at node "
                                        + node.id());
            }
            latestSeen = Math.max(latestSeen, found.highWatermark());
            epochSeen = Math.max(epochSeen, found.leaderEpoch());
        }
        next(id, outcome instanceof ListOffsetsOutcome.Rejected);
    }

    /// Runs on the node: copies and releases the fetched bytes, then sends the response.
    private void onFetchOutcome(SimNode node, FetchOutcome outcome, long id) {
        switch (outcome) {
            case FetchOutcome.Data(var slice, var highWatermark, _, _, var epoch, _) -> {
                var source = slice.buffer();
                var bytes = new byte[source.remaining()];
                source.get(bytes);
                slice.release();
                simulation.sendResponse(
                        node, "data", () -> onData(node, bytes, highWatermark, epoch, id));
            }
            case FetchOutcome.OffsetOutOfRange range ->
                    simulation.sendResponse(
                            node,
                            "out of range",
                            () -> {
                                if (requestId == id) {
                                    onOutOfRange(node, range);
                                    next(id, false);
                                }
                            });
            case FetchOutcome.Failed _ when node.isDying() -> {
                // The power loss has interrupted a read that had to write buffered appends first.
            }
            case FetchOutcome.Failed _ ->
                    simulation
                            .checker()
                            .fail(
                                    "I",
                                    "a fetch from node "
                                            + node.id()
                                            + " failed with an internal error");
            case FetchOutcome.Rejected _,
                    FetchOutcome.Closed _,
                    FetchOutcome.LogDirOffline _,
                    FetchOutcome.Corrupt _ ->
                    tryOtherNode(node, id);
            case FetchOutcome.Overloaded _, FetchOutcome.RemoteUnavailable _ ->
                    simulation.sendResponse(node, "overloaded", () -> next(id, false));
        }
    }

    /// Checks that corruption reaches the reader only if no other replica is in sync or the repair
    /// timeout has passed.
    private void onCorruption(
            SimNode node, LocalPartition local, FetchOutcome.Corrupt corrupt, long sentMs) {
        var isAlone = local.status().isr().equals(List.of(node.id()));
        if (!isAlone && engine.nowMs() - sentMs < REPAIR_TIMEOUT_MS) {
            simulation
                    .checker()
                    .fail(
                            "M",
                            "node "
                                    + node.id()
                                    + " returned "
                                    + corrupt
                                    + " before the repair timeout");
        }
    }

    private void checkNotDeleted(long offset, SimNode node) {
        if (offset < deletedEnd && !hadStaleDisk(node)) {
            var message =
                    "node "
                            + node.id()
                            + " exposes offset "
                            + offset
                            + " of partition "
                            + partition;
            simulation
                    .checker()
                    .fail(
                            "J",
                            message
                                    + ", although the records below "
                                    + deletedEnd
                                    + " were deleted");
        }
    }

    private boolean hadStaleDisk(SimNode node) {
        return simulation.checker().hadStaleDisk(partition, node);
    }

    /// Checks that the position is below the log start offset, and resumes from that offset.
    private void onOutOfRange(SimNode node, FetchOutcome.OffsetOutOfRange range) {
        if (range.logStartOffset() <= position() && !hadStaleDisk(node)) {
            simulation
                    .checker()
                    .fail(
                            "D",
                            "node "
                                    + node.id()
                                    + " returned "
                                    + range
                                    + " for an offset that was not deleted");
        }
        // Adopt the epoch, because an earlier leader may not have applied the deletion.
        epochSeen = Math.max(epochSeen, range.leaderEpoch());
        cursor = new FetchPosition();
        cursor.onResponse(0, -1, OptionalLong.of(range.logStartOffset()));
    }

    private void onData(SimNode node, byte[] bytes, long highWatermark, int epoch, long id) {
        if (requestId != id) {
            return;
        }
        simulation.counters().reads++;
        if (bytes.length > 0) {
            checkNotDeleted(position(), node);
        }
        epochSeen = Math.max(epochSeen, epoch);
        cursor.onResponse(highWatermark, epoch, OptionalLong.empty());
        if (simulation.corruptionInjector().isEnabled()) {
            ShadowReplicaLog.requireValid(ByteBuffer.wrap(bytes), "a fetch from node", node.id());
        }
        for (var batch : RecordBatches.in(ByteBuffer.wrap(bytes))) {
            simulation.checker().onRead(partition, node, batch);
            if (batch.nextOffset() > highWatermark) {
                simulation.checker().fail("D", "read beyond the high watermark " + highWatermark);
            }
            if (cursor.onBatch(batch) == FetchPosition.BatchAction.CORRUPT) {
                simulation.checker().fail("I", "a corrupt batch was read from " + node.id());
            }
            cursor.advanceTo(batch.nextOffset());
        }
        next(id, false);
    }
}
