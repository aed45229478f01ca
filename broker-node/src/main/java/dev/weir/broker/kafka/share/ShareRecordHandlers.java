// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.share.model.ShareService;

import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.PartitionData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Handles `ShareFetch` and `ShareAcknowledge`, with which the members of a share group acquire and
/// acknowledge records. This class finds, opens and closes the request's session, and
/// [InFlightShareFetch] translates its partitions.
record ShareRecordHandlers(
        ShareService service, LeaderHintResolver leaders, ShareSessionRegistry sessions) {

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
        var memory = call.leaseFetchMemory();
        CompletableFuture<ShareFetchResponseData> result;
        try {
            result = execute(request, call, memory);
        } catch (ApiException e) {
            result = fail(request, ShareFailure.ofSession(e), call);
        }
        var _ =
                result.thenAccept(response -> call.respond(convert.apply(response), memory::close))
                        .exceptionally(
                                failure -> {
                                    memory.close();
                                    call.disconnect("a share fetch failed: " + failure);
                                    return null;
                                });
    }

    private CompletableFuture<ShareFetchResponseData> execute(
            SessionRequest request, KafkaCall call, FetchMemoryLimiter.Lease memory) {
        boolean isFirst = request.epoch() == SessionRequest.OPEN;
        if (request.memberId().isEmpty()) {
            return refuse(request, ShareFailure.invalid("MemberId must not be empty"), call);
        }
        if (isFirst && !request.acknowledgements().isEmpty()) {
            var problem = "a session's first request must not acknowledge records";
            return refuse(request, ShareFailure.invalid(problem), call);
        }
        var session = isFirst ? sessions.open(request, call) : sessions.find(request, call);
        if (session == null) {
            return refuse(request, ShareFailure.of(Errors.SHARE_SESSION_NOT_FOUND), call);
        }
        // A request that a gateway has relayed to the session must still reach the coordinator.
        var caller =
                call.caller().isForwarded()
                        ? call.caller().withSource(RequestContext.Source.THIS_NODE)
                        : call.caller();
        var fetch = new InFlightShareFetch(request, call, leaders);
        var result = session.tryExecute(request, fetch, caller, memory).orElse(null);
        if (result == null) {
            return refuse(request, ShareFailure.of(Errors.INVALID_SHARE_SESSION_EPOCH), call);
        }
        call.onStopping(session::wakeUp);
        boolean isLast = request.epoch() == SessionRequest.CLOSE;
        var response =
                result.thenApplyAsync(fetch::toResponse, call::runOnEventLoop)
                        .exceptionallyCompose(
                                cause -> {
                                    var failure = ShareFailure.ofSession(cause);
                                    if (failure.endsSession()) {
                                        var _ = session.close(SessionEnd.INTERRUPTED);
                                    }
                                    return fail(request, failure, call);
                                });
        return isLast
                ? response.thenCompose(
                        last -> session.close(SessionEnd.STOPPED).thenApply(_ -> last))
                : response;
    }

    /// Responds to a request that violates the protocol.
    private CompletableFuture<ShareFetchResponseData> refuse(
            SessionRequest request, ShareFailure violation, KafkaCall call) {
        // A denial takes precedence, because a new session would not help the client.
        service.requireAccess(request.group(), call.caller());
        return CompletableFuture.completedFuture(errorResponse(violation));
    }

    private static CompletableFuture<ShareFetchResponseData> fail(
            SessionRequest request, ShareFailure failure, KafkaCall call) {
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
                if (result.errorCode() != Errors.NONE.code()) {
                    // The default value would refer the client to a node with the id 0.
                    result.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                }
                results.partitions().add(result);
            }
            response.responses().add(results);
        }
        return response;
    }
}
