// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.common;

import java.util.Comparator;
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
        return Order.SCOPES.compare(this, other);
    }

    /// Holds the comparator: an interface cannot have a private constant.
    final class Order {

        private static final Comparator<ConfigScope> SCOPES =
                Comparator.comparingInt(Order::rank)
                        .thenComparingInt(Order::nodeId)
                        .thenComparing(Order::topicId)
                        .thenComparing(Order::group);
        private static final UUID NONE = new UUID(0, 0);

        private Order() {}

        private static int rank(ConfigScope scope) {
            return switch (scope) {
                case Cluster _ -> 0;
                case Broker _ -> 1;
                case Topic _ -> 2;
                case Group _ -> 3;
            };
        }

        private static int nodeId(ConfigScope scope) {
            return scope instanceof Broker(var nodeId) ? nodeId : 0;
        }

        private static String group(ConfigScope scope) {
            return scope instanceof Group(var name) ? name : "";
        }

        private static UUID topicId(ConfigScope scope) {
            return scope instanceof Topic(var topicId) ? topicId : NONE;
        }
    }
}
