// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.client.AdminResults;
import dev.weir.client.OffsetReset;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;

/// Computes the new offsets for a consumer group offset reset, without committing them.
///
/// Thread-safe. Methods block on `ListOffsets` requests.
final class OffsetResetPlanner {

    private final RetryingRpcClient rpc;
    private final Map<TopicPartition, GroupPartition> partitions;

    /// @param partitions the group's current committed offsets and owners
    OffsetResetPlanner(RetryingRpcClient rpc, List<GroupPartition> partitions) {
        this.rpc = rpc;
        this.partitions =
                partitions.stream()
                        .collect(Collectors.toMap(AdminResults::topicPartition, each -> each));
    }

    /// Plans a reset of each partition to `position`. An explicit offset is clamped to the range
    /// from the log start offset to the high watermark.
    List<OffsetReset> resetTo(Collection<TopicPartition> targets, StartPosition position) {
        return plan(
                targets,
                (partition, ignored) -> {
                    if (position instanceof StartPosition.AtOffset(long offset)) {
                        var log = listOffsets(partition, StartPosition.LATEST);
                        return Math.clamp(offset, log.getLogStartOffset(), log.getHighWatermark());
                    }
                    return listOffsets(partition, position).getOffset();
                });
    }

    /// Plans a shift of each committed offset by `records` (backwards if negative), clamped to the
    /// range from the log start offset to the high watermark. A partition without a committed
    /// offset is shifted from its log start offset.
    List<OffsetReset> shiftBy(Collection<TopicPartition> targets, long records) {
        return plan(
                targets,
                (partition, committed) -> {
                    var log = listOffsets(partition, StartPosition.LATEST);
                    long start = log.getLogStartOffset();
                    long from = committed.orElse(start);
                    return from + Math.clamp(records, start - from, log.getHighWatermark() - from);
                });
    }

    private List<OffsetReset> plan(
            Collection<TopicPartition> targets,
            ToLongBiFunction<TopicPartition, OptionalLong> newOffset) {
        return new LinkedHashSet<>(targets)
                .stream()
                        .<OffsetReset>map(
                                partition -> {
                                    var current = partitions.get(partition);
                                    var old =
                                            current == null
                                                    ? OptionalLong.empty()
                                                    : AdminResults.committedOffset(current);
                                    return new OffsetResetImpl(
                                            partition,
                                            old,
                                            newOffset.applyAsLong(partition, old),
                                            current == null ? "" : current.getOwner());
                                })
                        .toList();
    }

    private ListOffsetsResponse listOffsets(TopicPartition partition, StartPosition position) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setPosition(ProtoConverter.startPosition(position))
                        .build();
        return rpc.query(FetchServiceGrpc::newBlockingStub, stub -> stub.listOffsets(request));
    }
}
