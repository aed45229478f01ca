// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.kafka.protocol.KafkaApi;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Decides which requests are read from one Kafka client that has not logged in. The decision needs
/// only a request's API key and announced size, so a refused request is never stored or parsed.
///
/// Not thread-safe: used only on the connection's event loop.
final class UnauthenticatedRequests {

    /// The size of the largest SASL message, which may hold a token.
    static final int MAX_SASL_BYTES = AuthenticationService.MAX_TOKEN_BYTES + (4 << 10);

    /// The number of requests before a login. The longest login takes five.
    static final int MAX_REQUESTS = 32;

    private static final int MAX_LOGIN_BYTES = 4 << 10;
    private static final int MAX_DENIED_BYTES = 2 << 10;

    private static final Set<Short> LOGIN_APIS =
            keys(KafkaApi.API_VERSIONS, KafkaApi.SASL_HANDSHAKE, KafkaApi.SASL_AUTHENTICATE);

    /// The requests with which producers, consumers and tools start. They are read only to be
    /// denied with an error that the client reports; see [UnauthenticatedResponses].
    private static final Set<Short> DENIED_APIS =
            keys(
                    KafkaApi.METADATA,
                    KafkaApi.FIND_COORDINATOR,
                    KafkaApi.INIT_PRODUCER_ID,
                    KafkaApi.DESCRIBE_CLUSTER,
                    KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                    KafkaApi.CREATE_TOPICS,
                    KafkaApi.LIST_GROUPS,
                    KafkaApi.DESCRIBE_ACLS);

    private int count;

    private static Set<Short> keys(KafkaApi... apis) {
        return Stream.of(apis).map(KafkaApi::key).collect(Collectors.toUnmodifiableSet());
    }

    /// Counts a request, and returns whether it may be read.
    ///
    /// @param isInSaslExchange whether the client has chosen a SASL mechanism
    boolean tryRead(short apiKey, int sizeBytes, boolean isInSaslExchange) {
        return ++count <= MAX_REQUESTS && sizeBytes <= maxBytes(apiKey, isInSaslExchange);
    }

    private static int maxBytes(short apiKey, boolean isInSaslExchange) {
        if (isInSaslExchange && apiKey == KafkaApi.SASL_AUTHENTICATE.key()) {
            return MAX_SASL_BYTES;
        }
        if (LOGIN_APIS.contains(apiKey)) {
            return MAX_LOGIN_BYTES;
        }
        return DENIED_APIS.contains(apiKey) ? MAX_DENIED_BYTES : 0;
    }
}
