// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import dev.weir.api.internal.v1.LogRef;
import dev.weir.api.internal.v1.NodeStorageServiceGrpc;
import dev.weir.api.internal.v1.ReadLogEndsRequest;
import dev.weir.api.internal.v1.ReadLogEndsResponse;
import dev.weir.api.v1.ReplicaLogEnd;
import dev.weir.api.v1.ReplicaLogState;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.replica.core.replication.LogTail;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Converts the data for previewing an unclean leader election to and from protobuf. This covers
/// the `ReadLogEnds` RPC, which asks a node where its replicas' logs end, and the preview that is
/// returned to the operator. Stateless.
public final class ElectionPreviewCodec {

    private ElectionPreviewCodec() {}

    /// Asks another node for the ends of its logs; see [PeerClient#call].
    public static CompletableFuture<Map<TopicIdPartition, LogTail>> call(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            List<TopicIdPartition> partitions) {
        var request = ReadLogEndsRequest.newBuilder();
        partitions.forEach(id -> request.addPartitions(ref(id)));
        var method = NodeStorageServiceGrpc.getReadLogEndsMethod();
        return peers.call(nodeId, caller, method, request.build(), ElectionPreviewCodec::tails);
    }

    public static List<TopicIdPartition> partitions(ReadLogEndsRequest request) {
        return request.getPartitionsList().stream().map(ElectionPreviewCodec::id).toList();
    }

    public static ReadLogEndsResponse response(Map<TopicIdPartition, LogTail> tails) {
        var response = ReadLogEndsResponse.newBuilder();
        tails.forEach(
                (id, tail) -> {
                    var log =
                            response.addLogsBuilder()
                                    .setPartition(ref(id))
                                    .setEndOffset(tail.endOffset())
                                    .setHighWatermark(tail.highWatermark());
                    for (var entry : tail.epochs().entries()) {
                        log.addEpochsBuilder()
                                .setLeaderEpoch(entry.leaderEpoch())
                                .setStartOffset(entry.startOffset());
                    }
                });
        return response.build();
    }

    private static Map<TopicIdPartition, LogTail> tails(ReadLogEndsResponse response) {
        var tails = new HashMap<TopicIdPartition, LogTail>();
        for (var log : response.getLogsList()) {
            var entries =
                    log.getEpochsList().stream()
                            .map(
                                    each ->
                                            new LeaderEpochHistory.Entry(
                                                    each.getLeaderEpoch(), each.getStartOffset()))
                            .toList();
            tails.put(
                    id(log.getPartition()),
                    new LogTail(
                            log.getEndOffset(),
                            log.getHighWatermark(),
                            new LeaderEpochHistory(entries)));
        }
        return tails;
    }

    private static LogRef ref(TopicIdPartition id) {
        return LogRef.newBuilder()
                .setTopicId(TopicRefs.bytes(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    private static TopicIdPartition id(LogRef ref) {
        return TopicIdPartition.validated(TopicRefs.id(ref.getTopicId()), ref.getPartition());
    }

    public static dev.weir.api.v1.UncleanElectionPreview preview(UncleanElectionPreview preview) {
        var message =
                dev.weir.api.v1.UncleanElectionPreview.newBuilder()
                        .setTopic(preview.topic())
                        .setPartition(preview.partition())
                        .setKeepsLeader(preview.currentLeader().isPresent());
        preview.replicas().forEach(replica -> message.addReplicas(replica(replica)));
        preview.leader().ifPresent(message::setLeader);
        preview.highWatermark().ifPresent(message::setHighWatermark);
        preview.minLostRecords().ifPresent(message::setMinLostRecords);
        return message.build();
    }

    private static ReplicaLogEnd.Builder replica(UncleanElectionPreview.Replica replica) {
        var message = ReplicaLogEnd.newBuilder().setNodeId(replica.nodeId());
        return switch (replica) {
            case UncleanElectionPreview.Reported(_, var tail) ->
                    message.setState(ReplicaLogState.REPLICA_LOG_STATE_REPORTED)
                            .setLogEndOffset(tail.endOffset())
                            .setLastLeaderEpoch(tail.lastEpoch())
                            .setHighWatermark(tail.highWatermark());
            case UncleanElectionPreview.NodeDown _ ->
                    message.setState(ReplicaLogState.REPLICA_LOG_STATE_NODE_DOWN);
            case UncleanElectionPreview.LogOffline _ ->
                    message.setState(ReplicaLogState.REPLICA_LOG_STATE_LOG_OFFLINE);
            case UncleanElectionPreview.NoResponse _ ->
                    message.setState(ReplicaLogState.REPLICA_LOG_STATE_NO_RESPONSE);
        };
    }
}
