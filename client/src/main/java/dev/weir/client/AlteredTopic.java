// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.DeletionPlan;

import java.util.List;

/// The result of altering a topic with [Admin].
public sealed interface AlteredTopic permits Results.AlteredTopicImpl {

    /// Returns the topic after the change.
    TopicDescription topic();

    /// Returns human-readable warnings, for example that keys now map to different partitions.
    List<String> warnings();

    /// Returns the stored records that the change deletes; lists no partitions if there are none.
    DeletionPlan deletionPlan();
}
