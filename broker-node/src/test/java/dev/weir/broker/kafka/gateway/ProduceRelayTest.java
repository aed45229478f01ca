// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;

import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Tests the errors that a producer gets when a node relays its batches to a leader that does not
/// respond.
class ProduceRelayTest {

    @ParameterizedTest
    @CsvSource({
        "NO_LEADER, NOT_LEADER_OR_FOLLOWER",
        "OUTCOME_UNKNOWN, REQUEST_TIMED_OUT",
        "INTERNAL_ERROR, REQUEST_TIMED_OUT"
    })
    void errorIsRetriableAndTellsWhetherTheBatchMayBeStored(ErrorReason reason, Errors expected) {
        var request = new ProduceRequestData();
        var batch = new PartitionProduceData().setIndex(7);
        request.topicData()
                .add(new TopicProduceData().setName("t").setPartitionData(List.of(batch)));

        var reply = ProduceRelay.errors(request, new ApiException(ApiError.of(reason, "test")));

        assertThat(reply.response().responses().iterator().next().partitionResponses())
                .containsExactly(
                        new PartitionProduceResponse()
                                .setIndex(7)
                                .setBaseOffset(-1)
                                .setErrorCode(expected.code()));
    }
}
