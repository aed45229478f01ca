// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.common.limits.ResourceOwner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Collects the body of a successful response, and charges it to the caller until it is sent. A
/// list is appended page by page, so one that is too large fails before it is complete.
///
/// Not thread-safe.
final class ResponseBody {

    private final ResponseMemoryLimiter memory;
    private final ResponseMemoryLimiter.Lease lease;
    private final List<byte[]> parts = new ArrayList<>();
    private long sizeBytes;

    ResponseBody(ResponseMemoryLimiter memory, ResourceOwner owner) {
        this.memory = memory;
        this.lease = memory.lease(owner);
    }

    /// Appends text.
    ///
    /// @throws ApiException if it does not fit into the caller's share of the memory
    void append(String text) {
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        sizeBytes += bytes.length;
        if (!lease.trySet(sizeBytes)) {
            throw new ApiException(OverloadErrors.ofResponses(memory, sizeBytes));
        }
        parts.add(bytes);
    }

    /// Returns the complete body.
    ///
    /// @param revoke run if the client is slow to read the body and others need its memory
    ByteBuf finish(Runnable revoke) {
        lease.onSerialized(revoke);
        var content = Unpooled.wrappedBuffer(parts.toArray(byte[][]::new));
        parts.clear();
        return content;
    }

    void release() {
        parts.clear();
        lease.close();
    }
}
