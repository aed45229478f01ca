// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.wire;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.internal.v1.GroupPartitionKey;
import dev.weir.api.internal.v1.ShareReadResponse;
import dev.weir.api.internal.v1.ShareRunMessage;
import dev.weir.api.internal.v1.ShareScanRequest;
import dev.weir.api.internal.v1.ShareScanResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.wire.LogVersionCodec;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.RecordBatch;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Optional;

/// Converts the scans and reads of share groups to and from the messages between nodes. Stateless.
public final class ShareLogMessages {

    private ShareLogMessages() {}

    static GroupPartitionKey encode(TopicIdPartition id) {
        return GroupPartitionKey.newBuilder()
                .setTopicId(TopicRefs.bytes(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    static ShareScanRequest encode(ScanQuery query, ResourceOwner owner) {
        var message =
                ShareScanRequest.newBuilder()
                        .setPartition(encode(query.partition()))
                        .setOffset(query.offset())
                        .setLeaderEpoch(query.leaderEpoch())
                        .setLog(LogVersionCodec.encode(query.log()))
                        .setMaxRecords(query.maxRecords())
                        .setMaxWaitMs(query.maxWaitMs())
                        .setReadCommitted(query.isolation() == IsolationLevel.READ_COMMITTED)
                        .setHashesKeys(query.hashesKeys())
                        .setFilter(query.filter())
                        .setResourceOwner(owner.encode());
        if (query.start().isPresent()) {
            switch (query.start().get()) {
                case OffsetQuery.Earliest _ -> message.setEarliest(true);
                case OffsetQuery.Latest _ -> message.setLatest(true);
                case OffsetQuery.ForTimestamp(long timestampMs, _) ->
                        message.setTimestampMs(timestampMs);
                case OffsetQuery other ->
                        throw new IllegalArgumentException(
                                "a share group cannot start at " + other);
            }
        }
        return message.build();
    }

    /// Encodes the outcome of a scan, which must not be a failure.
    public static ShareScanResponse encode(ScanOutcome outcome) {
        var message = ShareScanResponse.newBuilder();
        if (outcome instanceof ScanOutcome.Truncated(long offset, var log)) {
            return message.setTruncated(true)
                    .setNextOffset(offset)
                    .setLeaderEpoch(log.leaderEpoch())
                    .setLog(LogVersionCodec.encode(log))
                    .build();
        }
        var summary = (ScanOutcome.Summary) outcome;
        for (var run : summary.runs()) {
            message.addRuns(
                    ShareRunMessage.newBuilder()
                            .setFirstOffset(run.firstOffset())
                            .setCount(run.count())
                            .setRecordBytes(run.recordBytes())
                            .setEndsBatch(run.endsBatch())
                            .setUndecided(run.isUndecided())
                            .addAllKeyHashes(run.keyHashes()));
        }
        return message.setNextOffset(summary.nextOffset())
                .setLogStartOffset(summary.logStartOffset())
                .setLeaderEpoch(summary.leaderEpoch())
                .setLog(LogVersionCodec.encode(summary.log()))
                .build();
    }

    /// Encodes a read. The message shares the memory of the batches.
    public static ShareReadResponse encode(PartitionBatches read) {
        var message =
                ShareReadResponse.newBuilder()
                        .setLogStartOffset(read.logStartOffset())
                        .setHighWatermark(read.highWatermark())
                        .setLeaderEpoch(read.leaderEpoch());
        read.batches()
                .forEach(
                        batch ->
                                message.addBatches(UnsafeByteOperations.unsafeWrap(batch.bytes())));
        return message.build();
    }

    /// Decodes a partition.
    public static TopicIdPartition decode(GroupPartitionKey key) {
        return new TopicIdPartition(TopicRefs.id(key.getTopicId()), key.getPartition());
    }

    /// Decodes a query.
    public static ScanQuery decode(ShareScanRequest message) {
        var isolation =
                message.getReadCommitted()
                        ? IsolationLevel.READ_COMMITTED
                        : IsolationLevel.READ_UNCOMMITTED;
        Optional<OffsetQuery> start =
                switch (message.getPositionCase()) {
                    case OFFSET -> Optional.empty();
                    case EARLIEST -> Optional.of(new OffsetQuery.Earliest());
                    case LATEST -> Optional.of(new OffsetQuery.Latest(isolation));
                    case TIMESTAMP_MS ->
                            Optional.of(
                                    new OffsetQuery.ForTimestamp(
                                            message.getTimestampMs(), isolation));
                    case POSITION_NOT_SET ->
                            throw new ApiException(ApiError.badField("position", "must be set"));
                };
        return new ScanQuery(
                decode(message.getPartition()),
                start,
                message.getOffset(),
                message.getLeaderEpoch(),
                LogVersionCodec.decode(
                        message.hasLog(), message.getLog(), message.getLeaderEpoch()),
                message.getMaxRecords(),
                message.getMaxWaitMs(),
                isolation,
                message.getHashesKeys(),
                message.getFilter());
    }

    static ScanOutcome decode(ShareScanResponse message) {
        var log =
                LogVersionCodec.decode(
                        message.hasLog(), message.getLog(), message.getLeaderEpoch());
        if (message.getTruncated()) {
            return new ScanOutcome.Truncated(message.getNextOffset(), log);
        }
        var runs = new ArrayList<ScanOutcome.Run>();
        for (var run : message.getRunsList()) {
            runs.add(
                    new ScanOutcome.Run(
                            run.getFirstOffset(),
                            run.getCount(),
                            run.getRecordBytes(),
                            run.getEndsBatch(),
                            run.getKeyHashesList(),
                            run.getUndecided()));
        }
        return new ScanOutcome.Summary(
                runs, message.getNextOffset(), message.getLogStartOffset(), log);
    }

    static PartitionBatches decode(ShareReadResponse message) {
        var batches =
                message.getBatchesList().stream()
                        .map(bytes -> RecordBatch.at(ByteBuffer.wrap(bytes.toByteArray()), 0))
                        .toList();
        return new PartitionBatches(
                batches,
                message.getLogStartOffset(),
                message.getHighWatermark(),
                message.getLeaderEpoch());
    }
}
