// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.ReadIntactResponse;
import dev.weir.api.internal.v1.ReadStoredResponse;
import dev.weir.api.internal.v1.RebuildReplicaRequest;
import dev.weir.api.internal.v1.SalvagePiece;
import dev.weir.api.internal.v1.SalvagedPartition;
import dev.weir.api.internal.v1.ScanReplicaResponse;
import dev.weir.api.internal.v1.ScannedLog;
import dev.weir.api.v1.SalvagePartitionResponse;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.service.admin.model.SalvageOutcome;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.salvage.IntactOffsetsSummary;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.replica.ReplicaSalvage;

import java.nio.ByteBuffer;

/// Converts the scan results and plans of a partition salvage (rebuilding a replica from the intact
/// parts of corrupt ones) to and from protobuf messages.
public final class SalvageCodec {

    private SalvageCodec() {}

    static SalvagedPartition partition(TopicIdPartition id) {
        return SalvagedPartition.newBuilder()
                .setTopicId(TopicRefs.bytes(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    public static TopicIdPartition partition(SalvagedPartition message) {
        return TopicIdPartition.validated(
                TopicRefs.id(message.getTopicId()), message.getPartition());
    }

    static dev.weir.api.v1.OffsetRange range(OffsetRange range) {
        return dev.weir.api.v1.OffsetRange.newBuilder()
                .setStartOffset(range.from())
                .setEndOffset(range.to())
                .build();
    }

    public static OffsetRange range(dev.weir.api.v1.OffsetRange message) {
        return new OffsetRange(message.getStartOffset(), message.getEndOffset());
    }

    public static ScanReplicaResponse scan(ReplicaSalvage.Scan scan) {
        var response = ScanReplicaResponse.newBuilder().setHasLostData(scan.hasLostData());
        for (var log : scan.logs()) {
            response.addLogs(
                    ScannedLog.newBuilder()
                            .setDirectory(log.directory())
                            .setStartOffset(log.startOffset())
                            .setKnownEndOffset(log.knownEndOffset())
                            .setEpochHistory(ByteString.copyFrom(log.epochs().encode()))
                            .addAllIntact(log.intact().stream().map(SalvageCodec::range).toList()));
        }
        return response.build();
    }

    static ReplicaSalvage.Scan scan(ScanReplicaResponse response) {
        return new ReplicaSalvage.Scan(
                response.getHasLostData(),
                response.getLogsList().stream().map(SalvageCodec::log).toList());
    }

    private static IntactOffsetsSummary log(ScannedLog log) {
        return new IntactOffsetsSummary(
                log.getDirectory(),
                log.getStartOffset(),
                log.getKnownEndOffset(),
                LeaderEpochHistory.decode(log.getEpochHistory().asReadOnlyByteBuffer()),
                log.getIntactList().stream().map(SalvageCodec::range).toList());
    }

    static RebuildReplicaRequest rebuild(TopicIdPartition id, int leaderEpoch, SalvagePlan plan) {
        var request =
                RebuildReplicaRequest.newBuilder()
                        .setPartition(partition(id))
                        .setLeaderEpoch(leaderEpoch)
                        .setNodeId(plan.nodeId())
                        .setStartOffset(plan.startOffset())
                        .setEndOffset(plan.endOffset())
                        .setEpochHistory(ByteString.copyFrom(plan.epochs().encode()));
        for (var piece : plan.sourceRanges()) {
            request.addPieces(
                    SalvagePiece.newBuilder()
                            .setRange(range(piece.range()))
                            .setNodeId(piece.nodeId())
                            .setDirectory(piece.directory()));
        }
        return request.build();
    }

    public static SalvagePlan plan(RebuildReplicaRequest request) {
        return new SalvagePlan(
                request.getNodeId(),
                request.getStartOffset(),
                request.getEndOffset(),
                LeaderEpochHistory.decode(request.getEpochHistory().asReadOnlyByteBuffer()),
                request.getPiecesList().stream()
                        .map(
                                it ->
                                        new SalvagePlan.SourceRange(
                                                range(it.getRange()),
                                                it.getNodeId(),
                                                it.getDirectory()))
                        .toList());
    }

    public static SalvagePartitionResponse response(SalvageOutcome result) {
        var plan = result.plan();
        return SalvagePartitionResponse.newBuilder()
                .setNodeId(plan.nodeId())
                .setLogStartOffset(plan.startOffset())
                .setNextOffset(plan.endOffset())
                .addAllLost(plan.lostRanges().stream().map(SalvageCodec::range).toList())
                .setSkippedOffsets(plan.skippedOffsets())
                .addAllUnavailableNodes(result.unavailableNodes())
                .build();
    }

    public static ReadIntactResponse batches(ByteBuffer batches) {
        return ReadIntactResponse.newBuilder()
                .setRecordBatches(ByteString.copyFrom(batches))
                .build();
    }

    public static ReadStoredResponse storedBatches(ByteBuffer batches) {
        return ReadStoredResponse.newBuilder()
                .setRecordBatches(ByteString.copyFrom(batches))
                .build();
    }
}
