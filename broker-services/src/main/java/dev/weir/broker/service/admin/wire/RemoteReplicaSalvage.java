// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import dev.weir.api.internal.v1.CheckReplicaResponse;
import dev.weir.api.internal.v1.ReadIntactRequest;
import dev.weir.api.internal.v1.ReadStoredRequest;
import dev.weir.api.internal.v1.ReplicaSalvageServiceGrpc;
import dev.weir.api.internal.v1.TakeReplicaOfflineRequest;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.time.Clock;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;

/// Calls another node to run the steps of a salvage, which rebuilds a partition from the intact
/// parts of its damaged replicas. The calls fail as described for [PeerClient#call].
public record RemoteReplicaSalvage(
        PeerClient peers, int nodeId, TopicIdPartition id, RequestContext caller)
        implements ReplicaSalvage {
    /// Bounds a scan or a rebuild whose caller has set no deadline.
    private static final long STEP_TIMEOUT_MS = TimeUnit.HOURS.toMillis(24);

    private static final long READ_TIMEOUT_MS = 60_000;

    /// The repairs of a data directory's other logs wait for such a read.
    private static final long REPAIR_READ_TIMEOUT_MS = 10_000;

    @Override
    public CompletableFuture<Boolean> isCorrupt() {
        var method = ReplicaSalvageServiceGrpc.getCheckReplicaMethod();
        return peers.call(
                nodeId,
                within(READ_TIMEOUT_MS),
                method,
                SalvageCodec.partition(id),
                CheckReplicaResponse::getCorrupt);
    }

    @Override
    public CompletableFuture<Void> takeOffline(int leaderEpoch) {
        var request =
                TakeReplicaOfflineRequest.newBuilder()
                        .setPartition(SalvageCodec.partition(id))
                        .setLeaderEpoch(leaderEpoch)
                        .build();
        var method = ReplicaSalvageServiceGrpc.getTakeReplicaOfflineMethod();
        return peers.call(nodeId, within(STEP_TIMEOUT_MS), method, request, Function.identity())
                .thenAccept(_ -> {});
    }

    @Override
    public CompletableFuture<Scan> scan() {
        var method = ReplicaSalvageServiceGrpc.getScanReplicaMethod();
        return peers.call(
                nodeId,
                within(STEP_TIMEOUT_MS),
                method,
                SalvageCodec.partition(id),
                SalvageCodec::scan);
    }

    @Override
    public CompletableFuture<ByteBuffer> read(String directory, OffsetRange range) {
        var request =
                ReadIntactRequest.newBuilder()
                        .setPartition(SalvageCodec.partition(id))
                        .setDirectory(directory)
                        .setRange(SalvageCodec.range(range));
        var method = ReplicaSalvageServiceGrpc.getReadIntactMethod();
        return peers.call(
                nodeId,
                within(READ_TIMEOUT_MS),
                method,
                request.build(),
                response -> response.getRecordBatches().asReadOnlyByteBuffer());
    }

    @Override
    public CompletableFuture<ByteBuffer> readStored(long offset, int maxBytes) {
        var request =
                ReadStoredRequest.newBuilder()
                        .setPartition(SalvageCodec.partition(id))
                        .setOffset(offset)
                        .setMaxBytes(maxBytes);
        return peers.call(
                nodeId,
                within(REPAIR_READ_TIMEOUT_MS),
                ReplicaSalvageServiceGrpc.getReadStoredMethod(),
                request.build(),
                response -> response.getRecordBatches().asReadOnlyByteBuffer());
    }

    /// Ignores `replicas`, because the remote node connects to the other replicas itself.
    @Override
    public CompletableFuture<Void> rebuild(
            int leaderEpoch, SalvagePlan plan, IntFunction<ReplicaSalvage> replicas) {
        var request = SalvageCodec.rebuild(id, leaderEpoch, plan);
        var method = ReplicaSalvageServiceGrpc.getRebuildReplicaMethod();
        return peers.call(nodeId, within(STEP_TIMEOUT_MS), method, request, Function.identity())
                .thenAccept(_ -> {});
    }

    private RequestContext within(long maxMs) {
        return caller.withTimeout(Clock.SYSTEM.monotonicMs(), maxMs);
    }
}
