// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.Errors;

import java.util.regex.Pattern;

/// Handles Kafka's ApiVersions request, which returns the supported APIs and their version ranges.
///
/// From version 5 on, a client can name the cluster and the broker that it expects (KIP-1242). If
/// it has reached another one, the response tells it to discard its metadata and bootstrap again.
///
/// Weir makes this check also before a SASL login, whereas Kafka makes it only after the login.
final class ApiVersionsHandler implements KafkaApiHandler<ApiVersionsRequestData> {

    private static final int FIRST_VERSION_WITH_SOFTWARE = 3;
    private static final int NO_NODE_ID = -1;

    /// Clients keep the features with the highest epoch that any broker has reported.
    private static final long FEATURES_EPOCH = 2;

    /// The form of a client's software name and version (KIP-511).
    private static final Pattern SOFTWARE =
            Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?");

    private final KafkaHandlerRegistry handlers;
    private final KafkaClusterView node;

    ApiVersionsHandler(KafkaHandlerRegistry handlers, KafkaClusterView node) {
        this.handlers = handlers;
        this.node = node;
    }

    @Override
    public void handle(ApiVersionsRequestData request, KafkaCall call) {
        var error = check(request, call.version());
        call.setJavaClient(request.clientSoftwareName().equals("apache-kafka-java"));
        call.respond(
                error == Errors.NONE
                        ? buildResponse(handlers, error)
                        : new ApiVersionsResponseData().setErrorCode(error.code()));
    }

    private Errors check(ApiVersionsRequestData request, short version) {
        boolean isSoftwareValid =
                version < FIRST_VERSION_WITH_SOFTWARE
                        || (SOFTWARE.matcher(request.clientSoftwareName()).matches()
                                && SOFTWARE.matcher(request.clientSoftwareVersion()).matches());
        boolean hasClusterId = request.clusterId() != null;
        if (!isSoftwareValid || hasClusterId != (request.nodeId() != NO_NODE_ID)) {
            return Errors.INVALID_REQUEST;
        }
        return !hasClusterId || node.isThisBroker(request.clusterId(), request.nodeId())
                ? Errors.NONE
                : Errors.REBOOTSTRAP_REQUIRED;
    }

    /// Builds a response that lists all supported APIs, with the given error code.
    static ApiVersionsResponseData buildResponse(KafkaHandlerRegistry handlers, Errors error) {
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
        addFeature(response, "transaction.version", 2);
        addFeature(response, "share.version", 2);
        return response.setFinalizedFeaturesEpoch(FEATURES_EPOCH);
    }

    /// Advertises a feature as supported and finalized; `group.version` 1 enables server-side
    /// assignment (KIP-848), `transaction.version` 2 an epoch per transaction (KIP-890), and
    /// `share.version` 2 dead-letter topics (KIP-1191). The minimum level is not 0, because Kafka's
    /// Java clients 3.3 to 3.7 reject such a response.
    private static void addFeature(ApiVersionsResponseData response, String name, int level) {
        response.supportedFeatures()
                .add(
                        new SupportedFeatureKey()
                                .setName(name)
                                .setMinVersion((short) level)
                                .setMaxVersion((short) level));
        response.finalizedFeatures()
                .add(
                        new FinalizedFeatureKey()
                                .setName(name)
                                .setMinVersionLevel((short) level)
                                .setMaxVersionLevel((short) level));
    }

    /// Returns the minimum version to advertise. It is 0 for Produce, because librdkafka disables
    /// compression if it is 3 (KAFKA-18659). Produce requests below version 3 are still rejected.
    private static short minVersion(KafkaApi api) {
        return api == KafkaApi.PRODUCE ? 0 : api.minVersion();
    }
}
