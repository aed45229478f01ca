// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

import dev.weir.log.producer.SequenceCheck;

/// Read-only access to a log's producer state, for checking the sequence numbers of idempotent
/// batches.
@FunctionalInterface
public interface ProducerStateView {

    /// Checks an idempotent batch's epoch and sequence against the batches in the log.
    ///
    /// @param nowMs the wall-clock time, in milliseconds since the Unix epoch
    SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs);
}
