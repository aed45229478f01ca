// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Creates partition descriptions for tests. Only the client's package can construct them.
public final class PartitionDescriptions {

    private PartitionDescriptions() {}

    /// Describes a partition with replicas on the nodes 1 to 3.
    public static TopicDescription.Partition of(
            int partition,
            OptionalInt leader,
            List<Integer> isr,
            List<Integer> elr,
            List<Integer> recovering) {
        return new Results.PartitionDescriptionImpl(
                partition,
                leader,
                "",
                3,
                9,
                List.of(1, 2, 3),
                isr,
                elr,
                recovering,
                OptionalLong.empty(),
                OptionalLong.empty(),
                List.of(),
                List.of());
    }
}
