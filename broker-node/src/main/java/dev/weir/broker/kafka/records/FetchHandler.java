// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Leaders;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.turns.StreamTimers;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/// Reads committed batches, as they are stored.
public final class FetchHandler implements Handler<FetchRequestData> {

    /// As many as Kafka's own brokers keep.
    private static final int SESSIONS_MAX = 1_000;

    /// The estimated heap for one partition of a session.
    private static final int PARTITION_BYTES = 400;

    /// The first version that names topics by id.
    private static final int BY_ID_VERSION = 13;

    private final FetchSessions sessions;

    /// @param memoryBytes the heap that cached fetch sessions may take
    public FetchHandler(
            PartitionRouter router,
            Leaders leaders,
            StreamTimers timers,
            RequestMeters meters,
            long memoryBytes) {
        this(
                new FetchSessions(
                        new FetchSession.Context(new FetchSources(router, leaders), timers, meters),
                        SESSIONS_MAX,
                        Math.clamp(memoryBytes / PARTITION_BYTES, 1, Integer.MAX_VALUE),
                        StreamTimers::nowMs));
    }

    FetchHandler(FetchSessions sessions) {
        this.sessions = sessions;
    }

    @Override
    public void handle(FetchRequestData request, Call call) {
        int epoch = request.sessionEpoch();
        if (epoch != FetchSessions.INITIAL_EPOCH && epoch != FetchSessions.FINAL_EPOCH) {
            goOn(request, call);
            return;
        }
        if (request.sessionId() != 0) {
            sessions.close(request.sessionId());
        }
        // Without partitions it only ends a session.
        boolean isKept = epoch == FetchSessions.INITIAL_EPOCH && !request.topics().isEmpty();
        var slot = isKept ? sessions.open(isById(call), partitionCount(request)) : null;
        if (slot == null) {
            sessions.once().poll(new FetchPoll(request, call, true, 0));
        } else {
            slot.session().poll(new FetchPoll(request, call, true, slot.id()));
        }
    }

    private void goOn(FetchRequestData request, Call call) {
        var slot = sessions.find(request.sessionId());
        if (slot == null || !sessions.resize(slot, partitionCount(request))) {
            // It had to make room, or was another node's: the client begins again.
            refuse(call, Errors.FETCH_SESSION_ID_NOT_FOUND);
        } else if (slot.isById() != isById(call)) {
            refuse(call, Errors.FETCH_SESSION_TOPIC_ID_ERROR);
        } else if (!sessions.advance(slot, request.sessionEpoch())) {
            refuse(call, Errors.INVALID_FETCH_SESSION_EPOCH);
        } else {
            slot.session().poll(new FetchPoll(request, call, false, slot.id()));
        }
    }

    private static int partitionCount(FetchRequestData request) {
        int count = 0;
        for (var topic : request.topics()) {
            count += topic.partitions().size();
        }
        return count;
    }

    private static boolean isById(Call call) {
        return call.version() >= BY_ID_VERSION;
    }

    private static void refuse(Call call, Errors error) {
        call.answer(new FetchResponseData().setErrorCode(error.code()));
    }
}
