// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.fetch.model.ResponseRecord;

import java.util.List;

/// Counts the memory of the delivery that a [ConsumeStream] has passed to its transport. The
/// delivery stays there until the client reads it, even after the stream has ended.
///
/// Only [#close] is thread-safe.
final class UnsentDelivery implements AutoCloseable {

    private final FetchMemoryLimiter.Lease memory;

    /// The size of a small delivery. The limit on open streams bounds those until the stream ends.
    private long uncountedBytes;

    UnsentDelivery(FetchMemoryLimiter.Lease memory) {
        this.memory = memory;
    }

    /// Counts a delivery in place of the previous one, which must have been sent.
    ///
    /// @param onReserved if the delivery does not fit, run when it should be built again
    /// @return whether it fits
    boolean tryReserve(List<ResponseRecord> records, Runnable onReserved) {
        onSent();
        long bytes = records.stream().mapToLong(ResponseRecord::sizeBytes).sum();
        if (bytes <= 2L * ConsumeOptions.CREDIT_BYTES) {
            uncountedBytes = bytes;
        } else if (!memory.tryAdd(bytes)) {
            memory.await(bytes, onReserved);
            return false;
        }
        return true;
    }

    boolean isWaiting() {
        return memory.isWaiting();
    }

    void onSent() {
        uncountedBytes = 0;
        memory.release();
    }

    void onStreamEnded() {
        memory.add(uncountedBytes);
    }

    @Override
    public void close() {
        memory.close();
    }
}
