// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.kafka.share.ConnectionShareSessions.Session;
import dev.weir.broker.service.share.model.ShareService;

import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.PartitionData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Handles `ShareFetch` and `ShareAcknowledge`, with which the members of a share group acquire and
/// acknowledge records. This class finds, opens and closes the request's session, and
/// [InFlightShareFetch] translates its partitions.
record ShareRecordHandlers(
        ShareService service, LeaderHintResolver leaders, MemoryBudget sessionMemory) {

    /// The longest delay of a failed fetch. Clients repeat it without a backoff.
    private static final int FAILURE_DELAY_MS = 500;

    /// Handles `ShareFetch`. It responds as soon as there is a record, whatever `MinBytes` is.
    void fetch(ShareFetchRequestData request, KafkaCall call) {
        boolean asksForRecords =
                request.maxRecords() != 0
                        || request.maxBytes() != 0
                        || request.minBytes() != 0
                        || request.maxWaitMs() != 0;
        if (request.isRenewAck() && asksForRecords) {
            var problem = "with IsRenewAck, MaxRecords, MaxBytes, MinBytes and MaxWaitMs must be 0";
            call.respond(errorResponse(ShareFailure.invalid(problem)));
        } else {
            handle(SessionRequest.of(request), call, response -> response);
        }
    }

    /// Handles `ShareAcknowledge`, which cannot open a session.
    void acknowledge(ShareAcknowledgeRequestData request, KafkaCall call) {
        if (request.shareSessionEpoch() == SessionRequest.OPEN) {
            call.respond(
                    acknowledgeResponse(
                            errorResponse(ShareFailure.of(Errors.INVALID_SHARE_SESSION_EPOCH))));
        } else {
            handle(SessionRequest.of(request), call, ShareRecordHandlers::acknowledgeResponse);
        }
    }

    private void handle(
            SessionRequest request,
            KafkaCall call,
            Function<ShareFetchResponseData, ApiMessage> convert) {
        var sessions =
                call.connectionAttribute(
                        ConnectionShareSessions.class, ConnectionShareSessions::new);
        var memory = call.leaseFetchMemory();
        CompletableFuture<ShareFetchResponseData> result;
        try {
            result = execute(request, sessions, call, memory);
        } catch (ApiException e) {
            result = CompletableFuture.failedFuture(e);
        }
        var _ =
                result.exceptionallyComposeAsync(
                                cause -> fail(request, sessions, cause, call), call::runOnEventLoop)
                        .thenAccept(
                                response -> call.respond(convert.apply(response), memory::close))
                        .exceptionally(
                                failure -> {
                                    memory.close();
                                    call.disconnect("a share fetch failed: " + failure);
                                    return null;
                                });
    }

    private CompletableFuture<ShareFetchResponseData> execute(
            SessionRequest request,
            ConnectionShareSessions sessions,
            KafkaCall call,
            FetchMemoryLimiter.Lease memory) {
        var existing = sessions.find(request);
        var violation = findViolation(request, existing);
        if (violation != null) {
            // A denial takes precedence, because a new session would not help the client.
            service.requireAccess(request.group(), call.caller());
            return CompletableFuture.completedFuture(errorResponse(violation));
        }
        var session = existing == null ? open(request, sessions, call) : existing;
        session.advance(request);
        var fetch = new InFlightShareFetch(request, call, leaders);
        var response =
                session.records()
                        .fetch(fetch.toServiceRequest(session.partitions()), call.caller(), memory)
                        .thenApplyAsync(fetch::toResponse, call::runOnEventLoop);
        call.onStopping(session.records()::wakeUp);
        return request.epoch() == SessionRequest.CLOSE
                ? response.thenCompose(last -> session.close().thenApply(_ -> last))
                : response;
    }

    private static @Nullable ShareFailure findViolation(
            SessionRequest request, @Nullable Session session) {
        if (request.memberId().isEmpty()) {
            return ShareFailure.invalid("MemberId must not be empty");
        }
        if (request.epoch() == SessionRequest.OPEN) {
            return request.acknowledgements().isEmpty()
                    ? null
                    : ShareFailure.invalid(
                            "a session's first request must not acknowledge records");
        }
        if (session == null) {
            return ShareFailure.of(Errors.SHARE_SESSION_NOT_FOUND);
        }
        return session.accepts(request.epoch())
                ? null
                : ShareFailure.of(Errors.INVALID_SHARE_SESSION_EPOCH);
    }

    private Session open(SessionRequest request, ConnectionShareSessions sessions, KafkaCall call) {
        var records = service.openSession(request.group(), request.memberId(), true, call.caller());
        return sessions.add(request, records, sessionMemory.forOwner(call.caller().owner()));
    }

    private static CompletableFuture<ShareFetchResponseData> fail(
            SessionRequest request,
            ConnectionShareSessions sessions,
            Throwable cause,
            KafkaCall call) {
        var failure = ShareFailure.ofSession(cause);
        var session = sessions.find(request);
        if (session != null && (failure.endsSession() || request.epoch() == SessionRequest.CLOSE)) {
            var _ = session.close();
        }
        var delayed = new CompletableFuture<ShareFetchResponseData>();
        Runnable respond = () -> delayed.complete(errorResponse(failure));
        int delayMs = Math.min(request.limits().maxWaitMs(), FAILURE_DELAY_MS);
        var _ = call.eventLoop().schedule(respond, delayMs, TimeUnit.MILLISECONDS);
        call.onStopping(respond);
        return delayed;
    }

    private static ShareFetchResponseData errorResponse(ShareFailure failure) {
        return new ShareFetchResponseData()
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message());
    }

    private static ShareAcknowledgeResponseData acknowledgeResponse(
            ShareFetchResponseData fetched) {
        var response =
                new ShareAcknowledgeResponseData()
                        .setErrorCode(fetched.errorCode())
                        .setErrorMessage(fetched.errorMessage())
                        .setAcquisitionLockTimeoutMs(fetched.acquisitionLockTimeoutMs());
        for (var topic : fetched.responses()) {
            var results = new ShareAcknowledgeTopicResponse().setTopicId(topic.topicId());
            for (var partition : topic.partitions()) {
                var result =
                        new PartitionData()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(partition.acknowledgeErrorCode())
                                .setErrorMessage(partition.acknowledgeErrorMessage());
                results.partitions().add(result);
            }
            response.responses().add(results);
        }
        return response;
    }
}
