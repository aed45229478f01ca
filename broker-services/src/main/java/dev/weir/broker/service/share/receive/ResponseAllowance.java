// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.filter.FilterThreads;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.security.QuotaKey;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Applies a client's memory share and quotas to the responses of its [ReceiveStream].
///
/// A response stays in memory until the client reads it, even after the stream has ended. Its
/// decompressed size counts against the client's share for that long. If a response does not fit,
/// the stream waits for a reservation of that size. Its records first go back to the group, so that
/// no locks expire during the wait.
///
/// Only [#onTransportClosed] is thread-safe.
final class ResponseAllowance implements AutoCloseable {

    private final FetchMemoryLimiter.Lease memory;
    private final Throttle byteQuota;
    private final Throttle timeQuota;
    private final Executor decompressionThreads;
    private final Runnable wake;

    private boolean hasAwaitedMemory;

    /// The bytes that are already counted for the next response.
    private long countedBytes;

    /// Varies the partition that is decoded first, because it may fill the response alone.
    private int rotation;

    /// @param wake called on any thread when [#tryAdmit] may succeed again
    /// @param onRevoked called on any thread if others need the memory of unread responses
    ResponseAllowance(
            RequestResources resources, RequestContext caller, Runnable wake, Runnable onRevoked) {
        var quotas = resources.quotas();
        this.memory = resources.memory(caller).fetch().lease(caller.owner(), onRevoked);
        this.byteQuota = quotas.throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, caller.clientId());
        this.timeQuota = quotas.throttle(QuotaKey.REQUEST_PERCENTAGE, caller, caller.clientId());
        this.decompressionThreads = FilterThreads.forStream(caller.owner());
        this.wake = wake;
    }

    /// Returns whether the stream may acquire records now.
    boolean tryAdmit() {
        return !memory.isWaiting() && byteQuota.tryAdmit(wake) && timeQuota.tryAdmit(wake);
    }

    /// Returns the stored size of the records to acquire, which leaves space for their encoding.
    int maxFetchBytes() {
        return byteQuota.limitResponseBytes(AcquiredRecords.MAX_BYTES / 4 * 3);
    }

    /// Returns whether memory is reserved, so that the next fetch must not wait for records.
    boolean hasReservation() {
        return hasAwaitedMemory && !memory.isWaiting();
    }

    /// Decodes the records for the next response, and counts their memory. Blocks if a batch is
    /// compressed or there is a `decoder`: a thread pool limits how many streams hold uncounted
    /// records.
    AcquiredRecords decode(List<ShareSession.Delivery> fetched, @Nullable SchemaDecoder decoder) {
        var rotated = new ArrayList<>(fetched);
        Collections.rotate(rotated, rotation++);
        Executor threads =
                decoder != null || AcquiredRecords.hasCompressedBatch(fetched)
                        ? decompressionThreads
                        : Runnable::run;
        Executor timed = task -> threads.execute(() -> timeQuota.runTimed(task));
        return CompletableFuture.supplyAsync(() -> decodeAndCount(rotated, decoder), timed).join();
    }

    private AcquiredRecords decodeAndCount(
            List<ShareSession.Delivery> fetched, @Nullable SchemaDecoder decoder) {
        var records = AcquiredRecords.decode(fetched, decoder);
        // Adding at least one byte ends a reservation for which no records are left.
        long bytes = Math.max(records.memoryBytes(), hasAwaitedMemory ? 1 : 0);
        hasAwaitedMemory = !memory.tryAdd(bytes);
        if (hasAwaitedMemory) {
            memory.await(bytes, wake);
            return AcquiredRecords.omitAll(fetched);
        }
        countedBytes = records.memoryBytes();
        return records;
    }

    /// Counts a response that is about to be sent.
    void charge(long encodedBytes) {
        if (countedBytes > 0) {
            byteQuota.charge(encodedBytes);
        }
        memory.add(Math.max(0, encodedBytes - countedBytes));
        countedBytes = 0;
    }

    /// Frees the memory of the responses so far, which the transport has sent.
    void onSent() {
        memory.release();
    }

    /// Frees all memory, because the transport has sent or discarded everything.
    void onTransportClosed() {
        memory.close();
    }

    /// Stops waiting for quotas. Unread responses stay counted.
    @Override
    public void close() {
        byteQuota.close();
        timeQuota.close();
    }
}
