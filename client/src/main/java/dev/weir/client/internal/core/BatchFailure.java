// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

/// The reason why a producer batch was not delivered, including whether it may have been stored
/// anyway.
public sealed interface BatchFailure {

    /// The batch was not stored and will not be retried.
    record Rejected(RuntimeException cause) implements BatchFailure {}

    /// The delivery timeout expired.
    ///
    /// @param isOutcomeUnknown whether the batch may have been stored
    /// @param lastCause the error of the last attempt, or `null` if there was none
    record TimedOut(boolean isOutcomeUnknown, @Nullable RuntimeException lastCause)
            implements BatchFailure {}

    /// The batch may have been stored: an attempt got no response, and it cannot be retried. Either
    /// the cluster rejected a later attempt, or the node lost the producer's state, so that a retry
    /// could create a duplicate.
    record OutcomeUnknown(RuntimeException cause) implements BatchFailure {}
}
