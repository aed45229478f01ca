// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.group.GroupMemberFields;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// A `ShareFetch` or `ShareAcknowledge` request. The latter is treated as a fetch that neither
/// changes the session's partitions nor asks for records.
///
/// @param epoch [#OPEN], [#CLOSE], or the number of earlier requests in the session
/// @param added the partitions to add to the session
/// @param forgotten the partitions to remove from the session
record SessionRequest(
        String group,
        String memberId,
        int epoch,
        SortedMap<TopicIdPartition, PartitionAcknowledgements> acknowledgements,
        List<TopicIdPartition> added,
        List<TopicIdPartition> forgotten,
        Limits limits) {

    static final int OPEN = 0;
    static final int CLOSE = -1;

    /// The acquire mode in which `MaxRecords` is a strict limit (KIP-1206).
    private static final byte RECORD_LIMIT = 1;

    /// How much to acquire, and how long to wait for it. No value is negative.
    record Limits(int maxRecords, int maxBytes, int maxWaitMs, boolean completesBatch) {
        static final Limits NONE = new Limits(0, 0, 0, false);
    }

    static SessionRequest of(ShareFetchRequestData request) {
        var acknowledgements = new TreeMap<TopicIdPartition, PartitionAcknowledgements>();
        var added = new ArrayList<TopicIdPartition>();
        for (var topic : request.topics()) {
            var topicId = KafkaUuids.toJava(topic.topicId());
            for (var partition : topic.partitions()) {
                var id = new TopicIdPartition(topicId, partition.partitionIndex());
                added.add(id);
                for (var batch : partition.acknowledgementBatches()) {
                    acknowledgements
                            .computeIfAbsent(
                                    id,
                                    _ -> new PartitionAcknowledgements(id, request.isRenewAck()))
                            .add(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes());
                }
            }
        }
        var forgotten = new ArrayList<TopicIdPartition>();
        for (var topic : request.forgottenTopicsData()) {
            var topicId = KafkaUuids.toJava(topic.topicId());
            topic.partitions()
                    .forEach(number -> forgotten.add(new TopicIdPartition(topicId, number)));
        }
        return new SessionRequest(
                GroupMemberFields.orEmpty(request.groupId()),
                GroupMemberFields.orEmpty(request.memberId()),
                request.shareSessionEpoch(),
                acknowledgements,
                added,
                forgotten,
                limits(request));
    }

    static SessionRequest of(ShareAcknowledgeRequestData request) {
        var acknowledgements = new TreeMap<TopicIdPartition, PartitionAcknowledgements>();
        for (var topic : request.topics()) {
            var topicId = KafkaUuids.toJava(topic.topicId());
            for (var partition : topic.partitions()) {
                var entry =
                        acknowledgements.computeIfAbsent(
                                new TopicIdPartition(topicId, partition.partitionIndex()),
                                id -> new PartitionAcknowledgements(id, request.isRenewAck()));
                for (var batch : partition.acknowledgementBatches()) {
                    entry.add(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes());
                }
            }
        }
        return new SessionRequest(
                GroupMemberFields.orEmpty(request.groupId()),
                GroupMemberFields.orEmpty(request.memberId()),
                request.shareSessionEpoch(),
                acknowledgements,
                List.of(),
                List.of(),
                Limits.NONE);
    }

    private static Limits limits(ShareFetchRequestData request) {
        if (request.maxRecords() <= 0 || request.shareSessionEpoch() == CLOSE) {
            return Limits.NONE;
        }
        return new Limits(
                Math.min(request.maxRecords(), ShareLimits.MAX_RECORDS),
                Math.max(0, request.maxBytes()),
                Math.max(0, request.maxWaitMs()),
                request.shareAcquireMode() != RECORD_LIMIT);
    }
}
