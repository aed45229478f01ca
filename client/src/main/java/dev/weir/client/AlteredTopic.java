// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.DeletionPlan;

import java.util.List;

/// The result of altering a topic with [Admin].
///
/// @param topic the topic after the change
/// @param warnings human-readable warnings, for example that keys now map to different partitions
/// @param deletionPlan the stored records that the change deletes; lists no partitions if there are
///   none
public record AlteredTopic(
        TopicDescription topic, List<String> warnings, DeletionPlan deletionPlan) {}
