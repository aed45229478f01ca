// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The summary of a topic that [Admin] returns when listing topics.
public sealed interface TopicListing permits Results.TopicListingImpl {

    /// Returns the topic name.
    String name();

    /// Returns the topic ID, as 32 hexadecimal digits.
    String id();

    /// Returns the number of partitions.
    int partitions();

    /// Returns the number of replicas per partition.
    int replicationFactor();

    /// Returns whether the cluster manages the topic for its own use.
    boolean isInternal();
}
