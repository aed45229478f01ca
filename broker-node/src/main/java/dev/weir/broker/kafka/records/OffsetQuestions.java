// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.TopicKey;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuestion;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;

/// The questions of one request, each to one partition's leader. The request is answered with the
/// last of them.
///
/// **Threading:** questions are asked by one thread and answered by any.
final class OffsetQuestions {

    private final PartitionRouter router;
    private final Call call;
    private final ApiMessage response;

    /// Questions without an answer, and one for who asks them.
    private final AtomicInteger left = new AtomicInteger(1);

    /// Where one answer goes.
    interface Place {

        /// @param error `NONE` with what was found; anything else comes without it
        void answer(Errors error, ListOffsetsOutcome outcome);
    }

    /// @param response sent when all is answered
    OffsetQuestions(PartitionRouter router, Call call, ApiMessage response) {
        this.router = router;
        this.call = call;
        this.response = response;
    }

    /// Asks the replica here.
    ///
    /// @param epoch the leader epoch that the client knows, or -1 if it sent none
    void ask(String name, int number, int epoch, OffsetQuestion question, Place place) {
        left.incrementAndGet();
        try {
            var topic = router.topic(new TopicKey.ByName(name), call.caller(), Operation.DESCRIBE);
            int partition = PartitionRouter.partition(topic, number);
            var replica = router.replica(topic, partition, OptionalInt.empty());
            var refusal = LeaderEpochs.check(replica, epoch, false);
            if (refusal != Errors.NONE) {
                refuse(place, refusal);
                return;
            }
            var errors = new PartitionErrors(name, partition, OptionalInt.empty());
            replica.listOffsets(
                    question,
                    OptionalInt.empty(),
                    outcome -> {
                        place.answer(error(outcome, errors), outcome);
                        end();
                    });
        } catch (ApiException e) {
            refuse(place, KafkaErrors.ofLookup(e.error()));
        }
    }

    private void refuse(Place place, Errors error) {
        place.answer(error, new ListOffsetsOutcome.Unknown());
        end();
    }

    private static Errors error(ListOffsetsOutcome outcome, PartitionErrors errors) {
        return switch (outcome) {
            case ListOffsetsOutcome.Found _, ListOffsetsOutcome.Unknown _ -> Errors.NONE;
            default -> KafkaErrors.of(errors.of(outcome).reason());
        };
    }

    /// One more is answered, or all are asked.
    void end() {
        if (left.decrementAndGet() == 0) {
            call.answer(response);
        }
    }
}
