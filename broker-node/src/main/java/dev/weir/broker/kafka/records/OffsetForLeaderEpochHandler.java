// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuestion;

import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;

/// Where an epoch ends: consumers ask after each change of the leader, to learn whether they have
/// read what is not in the log any more.
public final class OffsetForLeaderEpochHandler implements Handler<OffsetForLeaderEpochRequestData> {

    private static final int NO_EPOCH = -1;

    private final PartitionRouter router;

    public OffsetForLeaderEpochHandler(PartitionRouter router) {
        this.router = router;
    }

    @Override
    public void handle(OffsetForLeaderEpochRequestData request, Call call) {
        var response = new OffsetForLeaderEpochResponseData();
        var questions = new OffsetQuestions(router, call, response);
        for (var topic : request.topics()) {
            var told = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(told);
            for (var partition : topic.partitions()) {
                var place = new EpochEndOffset().setPartition(partition.partition());
                told.partitions().add(place);
                questions.ask(
                        topic.topic(),
                        partition.partition(),
                        partition.currentLeaderEpoch(),
                        new OffsetQuestion.EndOfEpoch(partition.leaderEpoch()),
                        (error, outcome) -> {
                            place.setErrorCode(error.code());
                            if (outcome instanceof ListOffsetsOutcome.Found found
                                    && partition.leaderEpoch() != NO_EPOCH) {
                                place.setLeaderEpoch(found.leaderEpoch())
                                        .setEndOffset(
                                                Math.max(found.offset(), found.logStartOffset()));
                            }
                        });
            }
        }
        questions.end();
    }
}
