// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.ConfigAdminService.Scope;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.security.TopicKey;

/// Whose configuration a request is about, in Kafka's words.
///
/// @param type Kafka's number of the kind
/// @param name a topic's or a group's, or a broker's number; no name: all brokers
record KafkaConfigResource(byte type, String name) {

    static final byte TOPIC = 2;
    static final byte BROKER = 4;
    static final byte GROUP = 32;

    /// @throws ApiException if there is no such thing to configure
    Scope scope(KafkaClusterView node) {
        return switch (type) {
            case TOPIC -> new Scope.Topic(new TopicKey.ByName(name));
            case BROKER -> name.isEmpty() ? new Scope.Cluster() : new Scope.Broker(broker(node));
            case GROUP -> new Scope.Group(name);
            default ->
                    throw new ApiException(
                            ApiError.badField("resource type", "must be topic, broker or group"));
        };
    }

    private int broker(KafkaClusterView node) {
        try {
            int id = Integer.parseInt(name);
            // Behind a gateway all nodes have one number; the node that is asked answers for it.
            if (node.isGateway()) {
                return node.nodeId();
            }
            if (node.image().brokers().all().stream()
                    .noneMatch(broker -> broker.registration().nodeId() == id)) {
                throw new ApiException(
                        ApiError.badField(
                                "resource name",
                                "must be the id of a registered broker, not " + id));
            }
            return id;
        } catch (NumberFormatException e) {
            throw new ApiException(ApiError.badField("resource name", "must be a broker's id"));
        }
    }
}
