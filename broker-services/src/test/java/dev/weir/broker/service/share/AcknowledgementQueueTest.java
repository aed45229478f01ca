// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;

/// Tests that every acknowledgement of a fetch gets its own result.
class AcknowledgementQueueTest {

    @Test
    void reportsErrorsByRequestIndexAcrossSeveralPolls() {
        var partition = new TopicIdPartition(new UUID(1, 2), 0);
        var requested =
                LongStream.rangeClosed(-1, 20_000)
                        .mapToObj(
                                offset ->
                                        Acknowledgement.of(
                                                partition,
                                                offset,
                                                offset,
                                                Acknowledgement.Type.ACCEPT))
                        .toList();
        var queue = new AcknowledgementQueue(requested, _ -> Optional.empty());
        var refusesFirst = new ShareResult.Polled(List.of(0), List.of(), 1_000);

        assertThat(queue.take()).hasSize(10_000);
        queue.settle(new SessionPoller.Reply(refusesFirst, 1, false), "g");
        assertThat(queue.take()).hasSize(10_000);
        queue.settle(new SessionPoller.Reply(refusesFirst, 3, true), "g");
        queue.failRemaining(GroupApiErrors.of(GroupError.UNKNOWN_GROUP, "g"));

        assertThat(queue.errors().keySet()).containsExactly(0, 1, 10_001, 20_001);
        assertThat(queue.errors().values())
                .extracting(ApiError::reason)
                .containsExactly(
                        ErrorReason.INVALID_REQUEST,
                        ErrorReason.INVALID_RECORD_STATE,
                        ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                        ErrorReason.UNKNOWN_GROUP);
    }
}
