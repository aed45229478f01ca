// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.DeletionPlan;

import java.util.List;

/// A topic after a change.
///
/// @param warnings for people, for example that keys now map to other partitions
/// @param deletionPlan the stored records that the change deletes; has no partitions if there are
///   none
public record AlteredTopic(
        TopicDescription topic, List<String> warnings, DeletionPlan deletionPlan) {}
