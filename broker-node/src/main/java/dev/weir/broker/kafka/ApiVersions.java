// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.kafka.Api;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.Errors;

import java.util.regex.Pattern;

/// Says which requests are served, and in which versions: a client's first question.
final class ApiVersions implements Handler<ApiVersionsRequestData> {

    private static final int FIRST_WITH_SOFTWARE = 3;

    /// The form of a client's software name and version (KIP-511).
    private static final Pattern SOFTWARE =
            Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?");

    private final Handlers handlers;

    ApiVersions(Handlers handlers) {
        this.handlers = handlers;
    }

    @Override
    public void handle(ApiVersionsRequestData request, Call call) {
        boolean isValid =
                call.version() < FIRST_WITH_SOFTWARE
                        || (SOFTWARE.matcher(request.clientSoftwareName()).matches()
                                && SOFTWARE.matcher(request.clientSoftwareVersion()).matches());
        call.answer(
                isValid
                        ? answer(Errors.NONE)
                        : new ApiVersionsResponseData()
                                .setErrorCode(Errors.INVALID_REQUEST.code()));
    }

    /// @param error whether the question was understood
    ApiVersionsResponseData answer(Errors error) {
        var answer = new ApiVersionsResponseData().setErrorCode(error.code());
        for (var api : handlers.apis()) {
            answer.apiKeys()
                    .add(
                            new ApiVersion()
                                    .setApiKey(api.key())
                                    .setMinVersion(lowest(api))
                                    .setMaxVersion(api.highest()));
        }
        feature(answer, "group.version", 1);
        return answer;
    }

    /// What a cluster has agreed to use, in Kafka's words: groups that the coordinator assigns. The
    /// lowest level is not 0, which Kafka's Java clients from 3.3 to 3.7 take for a broken answer.
    private static void feature(ApiVersionsResponseData answer, String name, int level) {
        answer.supportedFeatures()
                .add(
                        new SupportedFeatureKey()
                                .setName(name)
                                .setMinVersion((short) level)
                                .setMaxVersion((short) level));
        answer.setFinalizedFeaturesEpoch(0)
                .finalizedFeatures()
                .add(
                        new FinalizedFeatureKey()
                                .setName(name)
                                .setMinVersionLevel((short) level)
                                .setMaxVersionLevel((short) level));
    }

    /// Clients of librdkafka take a lowest version of 3 for a broker that cannot compress
    /// (KAFKA-18659). Versions below that are refused when they come.
    private static short lowest(Api api) {
        return api == Api.PRODUCE ? 0 : api.lowest();
    }
}
