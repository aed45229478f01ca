// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.OffsetQuery;

import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;

/// Handles `OffsetForLeaderEpoch`: returns the end offset of a leader epoch. Consumers send it
/// after a leader change to detect log truncation (KIP-320).
public final class OffsetForLeaderEpochHandler
        implements KafkaApiHandler<OffsetForLeaderEpochRequestData> {

    private static final int NO_EPOCH = -1;

    private final FetchService service;

    public OffsetForLeaderEpochHandler(FetchService service) {
        this.service = service;
    }

    @Override
    public void handle(OffsetForLeaderEpochRequestData request, KafkaCall call) {
        var response = new OffsetForLeaderEpochResponseData();
        var lookups = new OffsetLookupBatch(service, call, response);
        for (var topic : request.topics()) {
            var topicResult = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(topicResult);
            for (var partition : topic.partitions()) {
                var result = new EpochEndOffset().setPartition(partition.partition());
                topicResult.partitions().add(result);
                lookups.lookUp(
                        topic.topic(),
                        partition.partition(),
                        partition.currentLeaderEpoch(),
                        new OffsetQuery.EndOfEpoch(partition.leaderEpoch()),
                        (error, outcome) -> {
                            result.setErrorCode(error.code());
                            if (outcome instanceof ListOffsetsOutcome.Found found
                                    && partition.leaderEpoch() != NO_EPOCH) {
                                result.setLeaderEpoch(found.leaderEpoch())
                                        .setEndOffset(
                                                Math.max(found.offset(), found.logStartOffset()));
                            }
                        });
            }
        }
        lookups.countDown();
    }
}
