// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;

/// How the deletion of a partition's records ended.
public sealed interface DeletionOutcome {

    String topic();

    int partition();

    /// The records are gone.
    ///
    /// @param logStartOffset the first offset that is left
    record Deleted(String topic, int partition, long logStartOffset) implements DeletionOutcome {}

    /// Nothing was deleted.
    record Rejected(String topic, int partition, ApiError error) implements DeletionOutcome {}
}
