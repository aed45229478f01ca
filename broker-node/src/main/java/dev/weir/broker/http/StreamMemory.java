// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

/// Charges a user for the heap that one HTTP/2 request takes: its headers, and the part of its body
/// that the application has not read yet.
///
/// A proxy sends the requests of several users over one connection, so the connection's user is
/// charged only until the request's user is known. Before anybody has logged in on a connection,
/// nothing is charged, because the listener limits its bytes and streams.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class StreamMemory {

    private final Channel channel;
    private final MemoryBudget budget;
    private final long baseBytes;
    private @Nullable MemoryBudget share;
    private long chargedBytes;

    /// @param baseBytes the charge without a body; negative if the start of the body is free
    StreamMemory(Channel channel, MemoryBudget budget, long baseBytes) {
        this.channel = channel;
        this.budget = budget;
        this.baseBytes = baseBytes;
    }

    /// Releases the charge, so that the next update charges `owner`.
    void setOwner(ResourceOwner owner) {
        release();
        share = budget.forOwner(owner);
    }

    /// Sets the size of the unread body. Returns false if the charge has to grow and does not fit.
    boolean tryUpdate(long bodyBytes) {
        if (share == null) {
            share = HttpProtocol.shareOf(budget, channel);
        }
        return trySet(Math.max(0, baseBytes + bodyBytes));
    }

    void release() {
        var _ = trySet(0);
    }

    private boolean trySet(long bytes) {
        if (share == null) {
            return true;
        }
        long growthBytes = bytes - chargedBytes;
        if (growthBytes > 0 && !share.tryAcquireWithinShare(growthBytes)) {
            return false;
        }
        chargedBytes = bytes;
        if (growthBytes < 0) {
            share.release(-growthBytes);
        }
        return true;
    }
}
