// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

/// One partition that a group reads: of this very topic, not of one made anew under its name.
///
/// @param topicId in hexadecimal
public record GroupTopicPartition(String topic, String topicId, int partition) {}
