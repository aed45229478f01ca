// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/// Handles `Fetch`: returns committed record batches exactly as they are stored. Supports
/// incremental fetch sessions (KIP-227).
public final class FetchHandler implements KafkaApiHandler<FetchRequestData> {

    /// The maximum number of cached sessions. One client's share is at least Kafka's 1,000.
    private static final int MAX_SESSIONS = HeapScale.of(1_334);

    /// The first version that names topics by id.
    private static final int BY_ID_VERSION = 13;

    private final FetchSessionCache sessions;

    /// Creates the handler.
    ///
    /// @param sessionMemory is charged for cached fetch sessions
    public FetchHandler(
            FetchService service,
            LeaderHintResolver leaders,
            Scheduler timers,
            RequestMeters meters,
            MemoryBudget sessionMemory) {
        this(
                new FetchSessionCache(
                        new FetchSession.Context(
                                new FetchReplicaResolver(service, leaders), timers, meters),
                        MAX_SESSIONS,
                        sessionMemory,
                        Clock.SYSTEM));
    }

    FetchHandler(FetchSessionCache sessions) {
        this.sessions = sessions;
    }

    @Override
    public void handle(FetchRequestData request, KafkaCall call) {
        if (call.isStopping()) {
            respondEmpty(call);
            return;
        }
        int epoch = request.sessionEpoch();
        if (epoch != FetchSessionCache.INITIAL_EPOCH && epoch != FetchSessionCache.FINAL_EPOCH) {
            handleIncremental(request, call);
            return;
        }
        var principal = call.caller().principal();
        if (request.sessionId() != 0 && sessions.find(request.sessionId(), principal) != null) {
            sessions.close(request.sessionId());
        }
        // A request without partitions only closes a session.
        boolean isCached = epoch == FetchSessionCache.INITIAL_EPOCH && !request.topics().isEmpty();
        var slot =
                isCached
                        ? sessions.open(call.caller(), isById(call), partitionCount(request))
                        : null;
        if (slot == null) {
            sessions.sessionless().handle(new InFlightFetch(request, call, true, 0));
        } else {
            slot.session().handle(new InFlightFetch(request, call, true, slot.id()));
        }
    }

    private void handleIncremental(FetchRequestData request, KafkaCall call) {
        var slot = sessions.find(request.sessionId(), call.caller().principal());
        if (slot == null || !sessions.resize(slot, partitionCount(request))) {
            // The session was evicted or belongs to another node. The client starts over with a
            // full fetch.
            reject(call, Errors.FETCH_SESSION_ID_NOT_FOUND);
        } else if (slot.isById() != isById(call)) {
            reject(call, Errors.FETCH_SESSION_TOPIC_ID_ERROR);
        } else if (sessions.isRepeated(slot, request.sessionEpoch())) {
            // Two fetches of the client share the session. After an error, as in Kafka, the loser
            // would collide again with every retry.
            respondEmpty(call);
        } else if (!sessions.advance(slot, request.sessionEpoch())) {
            reject(call, Errors.INVALID_FETCH_SESSION_EPOCH);
        } else {
            slot.session().handle(new InFlightFetch(request, call, false, slot.id()));
        }
    }

    private static int partitionCount(FetchRequestData request) {
        int count = 0;
        for (var topic : request.topics()) {
            count += topic.partitions().size();
        }
        return count;
    }

    private static boolean isById(KafkaCall call) {
        return call.version() >= BY_ID_VERSION;
    }

    /// Responds without partitions and without a session, which makes the client build a full fetch
    /// from its current metadata. After an error, some clients repeat the same request instead.
    private static void respondEmpty(KafkaCall call) {
        call.respond(new FetchResponseData());
    }

    private static void reject(KafkaCall call, Errors error) {
        call.respond(new FetchResponseData().setErrorCode(error.code()));
    }
}
