// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// What a configuration applies to.
public sealed interface ConfigResource {

    /// Every node and topic that says nothing else.
    record Cluster() implements ConfigResource {}

    /// One node.
    record Broker(int nodeId) implements ConfigResource {}

    /// One topic.
    record Topic(String name) implements ConfigResource {}

    /// One consumer group, which need not exist.
    record Group(String name) implements ConfigResource {}
}
