// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.security.QuotaKey;

import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

import java.util.Map;

/// Applies `controller_mutation_rate` to the Kafka requests that create and delete partitions
/// (KIP-599). Requests whose version predates `THROTTLING_QUOTA_EXCEEDED` are never rejected.
/// Instead, they are delayed until the client is within its quota again. Stateless.
public final class MutationThrottle {

    /// Limits `throttle_time_ms`, because a client's own pause does not end when its quota is
    /// raised.
    private static final long MAX_THROTTLE_TIME_MS = 10_000;

    private static final QuotaKey KEY = QuotaKey.CONTROLLER_MUTATION_RATE;

    private static final Map<KafkaApi, Integer> FIRST_VERSION_WITH_ERROR =
            Map.of(
                    KafkaApi.CREATE_TOPICS, 6,
                    KafkaApi.CREATE_PARTITIONS, 3,
                    KafkaApi.DELETE_TOPICS, 5);

    private MutationThrottle() {}

    /// Returns whether the client expects `THROTTLING_QUOTA_EXCEEDED` for its request.
    public static boolean mayReject(KafkaApi api, KafkaCall call) {
        return call.version() >= FIRST_VERSION_WITH_ERROR.getOrDefault(api, 0);
    }

    static void wrapHandlers(KafkaHandlerRegistry handlers) {
        for (var api : FIRST_VERSION_WITH_ERROR.keySet()) {
            if (handlers.find(api.key()).isPresent()) {
                handlers.<ApiMessage>wrap(
                        api,
                        next ->
                                (request, call) ->
                                        handle(api, request, (InFlightRequest) call, next));
            }
        }
    }

    private static void handle(
            KafkaApi api,
            ApiMessage request,
            InFlightRequest call,
            KafkaApiHandler<ApiMessage> next) {
        var quotas = call.throttle().quotas();
        if (!quotas.isActive(KEY) || mayReject(api, call)) {
            next.handle(request, call);
            return;
        }
        var throttle = quotas.throttle(KEY, call.caller(), call.clientId());
        Runnable work = () -> call.runGuarded(() -> next.handle(request, call));
        if (throttle.tryAdmit(() -> call.runOnEventLoop(work))) {
            work.run();
            return;
        }
        call.onStopping(
                () -> {
                    if (throttle.remainingWaitMs() > 0) {
                        throttle.close();
                        call.disconnect("the request was still waiting for its quota");
                    }
                });
    }

    /// Returns the time for which the client should pause after this response, in milliseconds.
    static long throttleTimeMs(ApiMessage response, QuotaEnforcer quotas, RequestContext caller) {
        boolean isMutation =
                response instanceof CreateTopicsResponseData
                        || response instanceof CreatePartitionsResponseData
                        || response instanceof DeleteTopicsResponseData;
        return isMutation
                ? Math.min(
                        quotas.throttle(KEY, caller, caller.clientId()).delayMs(),
                        MAX_THROTTLE_TIME_MS)
                : 0;
    }
}
