// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.UUID;

/// The resource to which a dynamic configuration value applies: the cluster, a broker, a topic or a
/// consumer group. Scopes sort in that order, and then by id or name.
public sealed interface ConfigScope extends Comparable<ConfigScope> {

    /// The cluster-wide default for all brokers and topics that do not override it.
    record Cluster() implements ConfigScope {}

    /// One broker.
    ///
    /// @param nodeId the broker's node id
    record Broker(int nodeId) implements ConfigScope {}

    /// One topic.
    ///
    /// @param topicId the topic's id
    record Topic(UUID topicId) implements ConfigScope {}

    /// One consumer group, which need not exist.
    ///
    /// @param name the group's name
    record Group(String name) implements ConfigScope {}

    @Override
    default int compareTo(ConfigScope other) {
        return switch (this) {
            case Broker(var nodeId) when other instanceof Broker(var otherId) ->
                    Integer.compare(nodeId, otherId);
            case Topic(var topicId) when other instanceof Topic(var otherId) ->
                    topicId.compareTo(otherId);
            case Group(var name) when other instanceof Group(var otherName) ->
                    name.compareTo(otherName);
            default -> Integer.compare(rank(this), rank(other));
        };
    }

    private static int rank(ConfigScope scope) {
        return switch (scope) {
            case Cluster _ -> 0;
            case Broker _ -> 1;
            case Topic _ -> 2;
            case Group _ -> 3;
        };
    }
}
