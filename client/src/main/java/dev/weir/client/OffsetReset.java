// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.OptionalLong;

/// The change that an offset reset makes to a consumer group's committed offset in one partition.
public interface OffsetReset {

    /// Returns the partition.
    TopicPartition partition();

    /// Returns the committed offset before the reset, or empty if there is none.
    OptionalLong oldOffset();

    /// Returns the committed offset after the reset, which is the offset of the next record to
    /// consume.
    long newOffset();

    /// Returns the ID of the member that owns the partition, or an empty string if it is
    /// unassigned. A reset is rejected while the partition has an owner.
    String owner();
}
