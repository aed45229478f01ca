// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.service.admin.ConfigAdminService.Scope;

/// The topic, broker or group that a Kafka config request refers to, like Kafka's `ConfigResource`.
///
/// @param type Kafka's resource type id
/// @param name the topic name, group id or broker id; an empty broker name selects the cluster-wide
///   defaults
record KafkaConfigResource(byte type, String name) {

    static final byte TOPIC = 2;
    static final byte BROKER = 4;
    static final byte GROUP = 32;

    /// Returns the corresponding Weir configuration scope.
    ///
    /// @throws ApiException if the type is unsupported or the name is not the id of a registered
    ///   broker
    Scope scope(KafkaClusterView node) {
        return switch (type) {
            case TOPIC -> new Scope.Topic(new RequestedTopic.ByName(name));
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
            // In gateway mode all nodes advertise the same broker id, so it refers to the node that
            // received the request.
            if (node.isGateway()) {
                return node.nodeId();
            }
            if (!node.metadata().brokers().containsKey(id)) {
                throw new ApiException(
                        ApiError.badField(
                                "resource name",
                                "must be the id of a registered broker, not " + id));
            }
            return id;
        } catch (NumberFormatException e) {
            throw new ApiException(
                    ApiError.badField("resource name", "must be a numeric broker id"));
        }
    }
}
