// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.net.TopicRefs;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuery;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.OptionalLong;
import java.util.function.Consumer;

/// Looks up an offset at a partition's leader, like Kafka's ListOffsets. The result includes the
/// log start offset and the high watermark.
///
/// @param partitions the replicas on this node
public record LeaderOffsetFetcher(ForwardingResources forwarding, PartitionRegistry partitions) {

    /// Queries the leader, on this node or another, retrying until the target's deadline.
    ///
    /// @param onResponse called once on success
    /// @param onRejected called once on failure
    public void fetch(
            OffsetQuery query,
            RetryingLeaderCall.Target target,
            Consumer<ListOffsetsOutcome.Found> onResponse,
            Consumer<ApiError> onRejected) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(TopicRefs.ref(target.partition().topicId()))
                        .setPartition(target.partition().partition())
                        .setPosition(
                                StartPositionProtos.toProto(new ReadStartPosition.Lookup(query)));
        target.errors().requestEpoch().ifPresent(request::setLeaderEpoch);
        var leaderQuery =
                new ListOffsetsLeaderQuery(
                        request.build(),
                        target.errors(),
                        response -> onResponse.accept(found(response)),
                        onRejected);
        new RetryingLeaderCall<>(forwarding, partitions, target, leaderQuery).start();
    }

    private static ListOffsetsOutcome.Found found(ListOffsetsResponse response) {
        return new ListOffsetsOutcome.Found(
                response.getOffset(),
                response.hasTimestampMs()
                        ? OptionalLong.of(response.getTimestampMs())
                        : OptionalLong.empty(),
                response.getLeaderEpoch(),
                response.getLogStartOffset(),
                response.getHighWatermark());
    }
}
