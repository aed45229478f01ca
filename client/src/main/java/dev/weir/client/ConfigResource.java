// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The resource whose configuration [Admin] describes or alters: the cluster, a broker, a topic or
/// a consumer group.
public sealed interface ConfigResource {

    /// The cluster-wide defaults, which apply wherever a more specific resource sets no value.
    record Cluster() implements ConfigResource {}

    /// The broker with this node id.
    record Broker(int nodeId) implements ConfigResource {}

    /// The topic with this name.
    record Topic(String name) implements ConfigResource {}

    /// The consumer group with this name, which need not exist.
    record Group(String name) implements ConfigResource {}
}
