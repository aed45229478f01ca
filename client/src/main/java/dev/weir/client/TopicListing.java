// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The summary of a topic that [Admin] returns when listing topics.
///
/// @param name the topic name
/// @param id the topic ID, as 32 hexadecimal digits
/// @param partitions the number of partitions
/// @param replicationFactor the number of replicas per partition
/// @param isInternal whether the cluster manages the topic for its own use
public record TopicListing(
        String name, String id, int partitions, int replicationFactor, boolean isInternal) {}
