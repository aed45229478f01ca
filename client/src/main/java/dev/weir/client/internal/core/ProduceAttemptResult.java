// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// A node's response to one produce request, classified by how the producer must react.
public sealed interface ProduceAttemptResult {

    /// The batch was stored, by this attempt or an earlier one.
    record Accepted(ProduceAck acknowledgement) implements ProduceAttemptResult {}

    /// The attempt failed with a retriable error.
    ///
    /// @param isMaybeStored whether the batch may have been appended despite the error
    /// @param isWrongNode whether the leader must be looked up again
    /// @param delayMs the minimum delay before the retry, or 0 if the node specified none
    record Retry(boolean isMaybeStored, boolean isWrongNode, long delayMs, RuntimeException cause)
            implements ProduceAttemptResult {}

    /// The batch was not stored, because its sequence number is out of order or the node has no
    /// state for the producer.
    record OutOfSequence(RuntimeException cause) implements ProduceAttemptResult {}

    /// The batch was not stored, because a newer epoch of the producer ID exists.
    record Fenced(RuntimeException cause) implements ProduceAttemptResult {}

    /// The batch was rejected with a non-retriable error.
    record Rejected(RuntimeException cause) implements ProduceAttemptResult {}
}
