// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import dev.weir.client.OffsetReset;
import dev.weir.client.TopicPartition;

import java.util.OptionalLong;

/// The immutable implementation of [OffsetReset]: a consumer group's offset for one partition,
/// before and after a reset.
record OffsetResetImpl(
        TopicPartition partition, OptionalLong oldOffset, long newOffset, String owner)
        implements OffsetReset {

    @Override
    public String toString() {
        return "OffsetReset[partition=%s, oldOffset=%s, newOffset=%s, owner=%s]"
                .formatted(
                        partition,
                        oldOffset.isPresent() ? oldOffset.getAsLong() : "none",
                        newOffset,
                        owner);
    }
}
