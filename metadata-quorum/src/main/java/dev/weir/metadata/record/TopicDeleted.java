// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import java.util.UUID;

/// A metadata record that deletes a topic with its partitions and topic-level configuration. The
/// name can then be reused.
public record TopicDeleted(UUID topicId) implements MetadataRecord {}
