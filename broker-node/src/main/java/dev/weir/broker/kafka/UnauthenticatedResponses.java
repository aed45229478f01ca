// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.security.authn.LoginFailure;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.Endpoint;

import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.Nullable;

/// Creates error responses for a Kafka client that sends requests without logging in. If the node
/// simply closed the connection, the client would assume that the broker is unavailable.
///
/// Each response carries an authorization error, chosen for each API so that clients report it at
/// once. Responses are built without reading any cluster state. [UnauthenticatedRequests] decides
/// which requests get a response.
///
/// @param advertised the address at which clients reach this node
record UnauthenticatedResponses(Endpoint advertised) {

    static final int MAX_RESPONSE_BYTES = 4 << 10;

    /// Stands in for this node's id.
    private static final int BROKER_ID = 0;

    /// Carries the error for a request for all topics, which would otherwise look like an empty
    /// cluster.
    private static final String PLACEHOLDER_TOPIC = "__authentication_required";

    /// Returns null if the response would exceed [#MAX_RESPONSE_BYTES].
    ///
    /// @throws RuntimeException if the body is malformed
    @Nullable ApiMessage create(KafkaApi api, short version, Readable body, LoginFailure failure) {
        var request = AbstractRequest.parseRequest(ApiKeys.forId(api.key()), version, body).request;
        var response = request.getErrorResponse(0, errorOf(api).exception(failure.message()));
        // Kafka's Java client ignores a response without brokers.
        if (response.data() instanceof MetadataResponseData metadata) {
            metadata.setErrorCode(Errors.NONE.code()).setControllerId(BROKER_ID);
            metadata.brokers()
                    .add(
                            new MetadataResponseData.MetadataResponseBroker()
                                    .setNodeId(BROKER_ID)
                                    .setHost(advertised.host())
                                    .setPort(advertised.port()));
            if (((MetadataRequest) request).isAllTopics()) {
                metadata.topics()
                        .add(
                                new MetadataResponseData.MetadataResponseTopic()
                                        .setName(PLACEHOLDER_TOPIC)
                                        .setIsInternal(true)
                                        .setErrorCode(errorOf(api).code()));
            }
        }
        return SerializedSize.of(response.data(), version) <= MAX_RESPONSE_BYTES
                ? response.data()
                : null;
    }

    private static Errors errorOf(KafkaApi api) {
        return switch (api) {
            case METADATA, CREATE_TOPICS, DESCRIBE_TOPIC_PARTITIONS ->
                    Errors.TOPIC_AUTHORIZATION_FAILED;
            case FIND_COORDINATOR -> Errors.GROUP_AUTHORIZATION_FAILED;
            default -> Errors.CLUSTER_AUTHORIZATION_FAILED;
        };
    }
}
