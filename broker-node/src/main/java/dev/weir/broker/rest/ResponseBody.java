// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.common.limits.ResourceOwner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Collects the body of a successful response, and charges it to the caller until it is sent. A
/// list is appended page by page, so one that is too large fails before it is complete.
///
/// Not thread-safe.
final class ResponseBody {

    private static final int ITEM_BYTES = 16;
    private static final int RETAINED_TEXT_BYTES = 100;

    private final ResponseMemoryLimiter memory;
    private final ResponseMemoryLimiter.Lease lease;
    private final List<byte[]> parts = new ArrayList<>();
    private long sizeBytes;
    private long reservedBytes;
    private long retainedBytes;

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
        reservedBytes = 0;
        charge(sizeBytes);
        parts.add(bytes);
    }

    /// Charges a result of the service until the next [#append], and returns it. A result from
    /// another node is a copy, and hundreds of them can wait for their user's turn on the event
    /// loop.
    ///
    /// @throws ApiException if it does not fit into the caller's share of the memory
    <T> T reserve(T result) {
        reservedBytes = Math.max(reservedBytes, sizeOf(result));
        charge(sizeBytes + reservedBytes);
        return result;
    }

    /// Charges for a text that the call keeps until it ends, and returns that text.
    ///
    /// @throws ApiException if it does not fit into the caller's share of the memory
    String retain(String text) {
        retainedBytes += RETAINED_TEXT_BYTES + 2L * text.length();
        charge(sizeBytes + reservedBytes);
        return text;
    }

    private void charge(long bytes) {
        if (!lease.trySet(retainedBytes + bytes)) {
            throw new ApiException(OverloadErrors.ofResponses(memory, bytes));
        }
    }

    /// Estimates the size of a result in bytes.
    private static long sizeOf(@Nullable Object result) {
        return switch (result) {
            case String text -> text.length();
            case List<?> items -> items.stream().mapToLong(ResponseBody::sizeOf).sum();
            case SchemaService.Page<?> page -> sizeOf(page.items());
            case RegisteredSchema schema ->
                    ITEM_BYTES
                            + sizeOf(schema.definition().text())
                            + sizeOf(schema.definition().metadataJson())
                            + sizeOf(schema.definition().ruleSetJson());
            case SchemaVersion version -> sizeOf(version.subject()) + sizeOf(version.schema());
            case SchemaDetails details ->
                    sizeOf(details.schema())
                            + sizeOf(details.usages())
                            + sizeOf(details.aliases())
                            + sizeOf(details.dependencies());
            case SchemaDetails.Usage usage -> ITEM_BYTES + sizeOf(usage.subject());
            case SubjectSummary subject ->
                    sizeOf(subject.subject())
                            + sizeOf(subject.versions())
                            + sizeOf(subject.deletedVersions())
                            + sizeOf(List.copyOf(subject.settings().options().values()))
                            + sizeOf(subject.settings().extraJson());
            case null, default -> ITEM_BYTES;
        };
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
