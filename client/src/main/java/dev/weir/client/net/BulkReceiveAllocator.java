// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/// A Netty receive buffer allocator that tries another read after every large read, even if the
/// socket appears to be empty.
///
/// During a bulk transfer, more data usually arrives while a read is being processed. Reading that
/// data at once allows the responses to both reads to be sent in one write (ADR 0016). After a
/// small read, the extra read is skipped, because it would almost always find nothing (ADR 0054).
///
/// Each connection has its own allocator handle, which only its event loop uses.
@SuppressWarnings("deprecation") // Netty's current interfaces extend the deprecated Handle.
final class BulkReceiveAllocator extends AdaptiveRecvByteBufAllocator {
    /// The size from which a read counts as part of a bulk transfer.
    static final int MIN_BULK_BYTES = 32 << 10;

    BulkReceiveAllocator(int minBytes, int initialBytes, int maxBytes) {
        super(minBytes, initialBytes, maxBytes);
        respectMaybeMoreData(false);
    }

    @Override
    public RecvByteBufAllocator.Handle newHandle() {
        return new BulkHandle((RecvByteBufAllocator.ExtendedHandle) super.newHandle());
    }

    private static final class BulkHandle extends RecvByteBufAllocator.DelegatingHandle
            implements RecvByteBufAllocator.ExtendedHandle {
        BulkHandle(RecvByteBufAllocator.ExtendedHandle handle) {
            super(handle);
        }

        @Override
        public boolean continueReading() {
            return continueReading(() -> lastBytesRead() == attemptedBytesRead());
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return (lastBytesRead() >= MIN_BULK_BYTES || maybeMoreData.get())
                    && super.continueReading();
        }
    }
}
