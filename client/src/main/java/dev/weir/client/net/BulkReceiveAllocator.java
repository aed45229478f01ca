// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/// Decides whether a connection is read again after a read that has emptied its socket.
///
/// During a bulk transfer, more data has usually arrived while the previous read was processed.
/// Reading that data at once allows the responses to both reads to be sent in one write (ADR 0016).
/// After a small message, the next read would almost always find nothing (ADR 0054).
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
