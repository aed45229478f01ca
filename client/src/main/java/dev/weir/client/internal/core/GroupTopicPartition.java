// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// Identifies a partition in a consumer group's assignment. The topic ID distinguishes it from a
/// partition of a re-created topic with the same name.
///
/// @param topicId the topic ID in hexadecimal
public record GroupTopicPartition(String topic, String topicId, int partition) {}
