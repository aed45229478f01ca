// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Handles `ListOffsets`: returns the earliest or latest offset of each partition, or the offset
/// for a timestamp.
public final class ListOffsetsHandler implements KafkaApiHandler<ListOffsetsRequestData> {

    private static final int LATEST = -1;
    private static final int EARLIEST = -2;
    private static final int MAX_TIMESTAMP = -3;
    private static final int EARLIEST_LOCAL = -4;
    private static final int LATEST_TIERED = -5;
    private static final int EARLIEST_PENDING_UPLOAD = -6;

    /// The first version whose response includes the leader epoch.
    private static final int EPOCH_VERSION = 4;

    /// The first version that supports each special timestamp: the largest timestamp (KIP-734) and
    /// the bounds of the storage tiers (KIP-405, KIP-1005, KIP-1023).
    private static final Map<Long, Integer> FIRST_VERSIONS =
            Map.of(-3L, 7, -4L, 8, -5L, 9, -6L, 11);

    private final FetchService service;

    public ListOffsetsHandler(FetchService service) {
        this.service = service;
    }

    @Override
    public void handle(ListOffsetsRequestData request, KafkaCall call) {
        var response = new ListOffsetsResponseData();
        var lookups = new OffsetLookupBatch(service, call, response);
        var isolation = KafkaIsolationLevels.of(request.isolationLevel());
        for (var topic : byTopic(request).entrySet()) {
            var result = new ListOffsetsTopicResponse().setName(topic.getKey());
            response.topics().add(result);
            for (var entries : topic.getValue().values()) {
                var partition = entries.getFirst();
                var error =
                        entries.size() > 1
                                ? Errors.INVALID_REQUEST
                                : checkVersion(partition.timestamp(), call.version());
                result.partitions()
                        .add(
                                error == Errors.NONE
                                        ? lookUp(
                                                topic.getKey(),
                                                partition,
                                                isolation,
                                                lookups,
                                                call.version())
                                        : new ListOffsetsPartitionResponse()
                                                .setPartitionIndex(partition.partitionIndex())
                                                .setErrorCode(error.code()));
            }
        }
        lookups.countDown();
    }

    /// Groups the entries by topic and partition, because a partition may be named only once.
    private static Map<String, Map<Integer, List<ListOffsetsPartition>>> byTopic(
            ListOffsetsRequestData request) {
        var topics = new LinkedHashMap<String, Map<Integer, List<ListOffsetsPartition>>>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                topics.computeIfAbsent(topic.name(), _ -> new LinkedHashMap<>())
                        .computeIfAbsent(partition.partitionIndex(), _ -> new ArrayList<>(1))
                        .add(partition);
            }
        }
        return topics;
    }

    /// Checks that `version` supports the special offset that a negative timestamp selects.
    private static Errors checkVersion(long timestamp, short version) {
        boolean isSupported =
                timestamp >= EARLIEST
                        || version >= FIRST_VERSIONS.getOrDefault(timestamp, Integer.MAX_VALUE);
        return isSupported ? Errors.NONE : Errors.UNSUPPORTED_VERSION;
    }

    /// Starts the lookup for one partition and returns its result entry, which is filled in
    /// asynchronously.
    private static ListOffsetsPartitionResponse lookUp(
            String topic,
            ListOffsetsPartition requested,
            IsolationLevel isolation,
            OffsetLookupBatch lookups,
            short version) {
        var result =
                new ListOffsetsPartitionResponse().setPartitionIndex(requested.partitionIndex());
        var query = query(requested.timestamp(), isolation);
        lookups.lookUp(
                topic,
                requested.partitionIndex(),
                requested.currentLeaderEpoch(),
                query,
                (error, outcome) -> {
                    result.setErrorCode(error.code());
                    fill(result, query, outcome, version);
                });
        return result;
    }

    /// Returns the query for a timestamp that [#checkVersion] has accepted.
    private static OffsetQuery query(long timestamp, IsolationLevel isolation) {
        return switch (Math.clamp(timestamp, Integer.MIN_VALUE, 0)) {
            case LATEST -> new OffsetQuery.Latest(isolation);
            case EARLIEST -> new OffsetQuery.Earliest();
            case MAX_TIMESTAMP -> new OffsetQuery.MaxTimestamp(isolation);
            case EARLIEST_LOCAL -> OffsetQuery.TierBoundary.EARLIEST_LOCAL;
            case LATEST_TIERED -> OffsetQuery.TierBoundary.LATEST_TIERED;
            case EARLIEST_PENDING_UPLOAD -> OffsetQuery.TierBoundary.EARLIEST_PENDING_UPLOAD;
            default -> new OffsetQuery.ForTimestamp(timestamp, isolation);
        };
    }

    private static void fill(
            ListOffsetsPartitionResponse result,
            OffsetQuery query,
            ListOffsetsOutcome outcome,
            short version) {
        if (!(outcome instanceof ListOffsetsOutcome.Found found)) {
            return;
        }
        boolean isByTime =
                query instanceof OffsetQuery.ForTimestamp
                        || query instanceof OffsetQuery.MaxTimestamp;
        if (isByTime && found.timestampMs().isEmpty()) {
            // No record matches. Clients expect offset -1, not the end offset.
            return;
        }
        result.setOffset(found.offset())
                .setLeaderEpoch(version < EPOCH_VERSION ? -1 : found.leaderEpoch())
                .setTimestamp(found.timestampMs().orElse(-1));
    }
}
