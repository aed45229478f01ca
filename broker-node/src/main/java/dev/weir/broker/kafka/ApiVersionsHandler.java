// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.Errors;

import java.util.regex.Pattern;

/// Says which requests are served, and in which versions: a client's first question.
final class ApiVersionsHandler implements KafkaApiHandler<ApiVersionsRequestData> {

    private static final int FIRST_VERSION_WITH_SOFTWARE = 3;

    /// The form of a client's software name and version (KIP-511).
    private static final Pattern SOFTWARE =
            Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?");

    private final KafkaHandlerRegistry handlers;

    ApiVersionsHandler(KafkaHandlerRegistry handlers) {
        this.handlers = handlers;
    }

    @Override
    public void handle(ApiVersionsRequestData request, KafkaCall call) {
        boolean isValid =
                call.version() < FIRST_VERSION_WITH_SOFTWARE
                        || (SOFTWARE.matcher(request.clientSoftwareName()).matches()
                                && SOFTWARE.matcher(request.clientSoftwareVersion()).matches());
        call.respond(
                isValid
                        ? buildResponse(Errors.NONE)
                        : new ApiVersionsResponseData()
                                .setErrorCode(Errors.INVALID_REQUEST.code()));
    }

    /// @param error whether the question was understood
    ApiVersionsResponseData buildResponse(Errors error) {
        var response = new ApiVersionsResponseData().setErrorCode(error.code());
        for (var api : handlers.apis()) {
            response.apiKeys()
                    .add(
                            new ApiVersion()
                                    .setApiKey(api.key())
                                    .setMinVersion(minVersion(api))
                                    .setMaxVersion(api.maxVersion()));
        }
        addFeature(response, "group.version", 1);
        return response;
    }

    /// What a cluster has agreed to use, in Kafka's words: groups that the coordinator assigns. The
    /// lowest level is not 0, which Kafka's Java clients from 3.3 to 3.7 take for a broken answer.
    private static void addFeature(ApiVersionsResponseData response, String name, int level) {
        response.supportedFeatures()
                .add(
                        new SupportedFeatureKey()
                                .setName(name)
                                .setMinVersion((short) level)
                                .setMaxVersion((short) level));
        response.setFinalizedFeaturesEpoch(0)
                .finalizedFeatures()
                .add(
                        new FinalizedFeatureKey()
                                .setName(name)
                                .setMinVersionLevel((short) level)
                                .setMaxVersionLevel((short) level));
    }

    /// Clients of librdkafka take a lowest version of 3 for a broker that cannot compress
    /// (KAFKA-18659). Versions below that are refused when they come.
    private static short minVersion(KafkaApi api) {
        return api == KafkaApi.PRODUCE ? 0 : api.minVersion();
    }
}
