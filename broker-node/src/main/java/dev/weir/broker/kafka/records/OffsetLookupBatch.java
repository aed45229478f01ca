// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.OffsetQuery;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs the per-partition offset lookups of one `ListOffsets` or `OffsetForLeaderEpoch` request and
/// sends the response when the last one completes.
///
/// Lookups must be started from one thread. They may complete on any thread.
final class OffsetLookupBatch {

    private final FetchService service;
    private final KafkaCall call;
    private final ApiMessage response;

    /// The number of outstanding lookups, plus one until all have been started.
    private final AtomicInteger remaining = new AtomicInteger(1);

    /// Receives the result of one lookup.
    interface Callback {

        /// Called once per lookup. `outcome` contains an offset only if `error` is `NONE`.
        void onResult(Errors error, ListOffsetsOutcome outcome);
    }

    /// Creates an empty batch.
    ///
    /// @param response filled in by the callbacks and sent when all lookups have completed
    OffsetLookupBatch(FetchService service, KafkaCall call, ApiMessage response) {
        this.service = service;
        this.call = call;
        this.response = response;
    }

    /// Starts a lookup on the local replica, which must be the leader.
    ///
    /// @param epoch the leader epoch that the client sent, or -1 if it sent none
    void lookUp(String name, int index, int epoch, OffsetQuery query, Callback callback) {
        remaining.incrementAndGet();
        try {
            var topic = new RequestedTopic.ByName(name);
            var replica = service.replicaForOffsets(call.caller(), topic, index).replica();
            var epochError = LeaderEpochValidator.check(replica, epoch, false);
            if (epochError != Errors.NONE) {
                reject(callback, epochError);
                return;
            }
            if (query == OffsetQuery.TierBoundary.EARLIEST_PENDING_UPLOAD
                    && !service.isTiered(replica)) {
                reject(callback, Errors.NONE);
                return;
            }
            var errors = new PartitionErrors(name, index, OptionalInt.empty());
            replica.listOffsets(
                    query,
                    OptionalInt.empty(),
                    call.caller().owner(),
                    outcome -> {
                        callback.onResult(error(outcome, errors), outcome);
                        countDown();
                    });
        } catch (ApiException e) {
            reject(callback, KafkaErrors.ofLookup(e.error()));
        }
    }

    private void reject(Callback callback, Errors error) {
        callback.onResult(error, new ListOffsetsOutcome.Unknown());
        countDown();
    }

    private static Errors error(ListOffsetsOutcome outcome, PartitionErrors errors) {
        return switch (outcome) {
            case ListOffsetsOutcome.Found _, ListOffsetsOutcome.Unknown _ -> Errors.NONE;
            default -> KafkaErrors.of(errors.of(outcome).reason());
        };
    }

    /// Counts one lookup as complete. The caller must also call it once after starting all lookups.
    void countDown() {
        if (remaining.decrementAndGet() == 0) {
            call.respond(response);
        }
    }
}
