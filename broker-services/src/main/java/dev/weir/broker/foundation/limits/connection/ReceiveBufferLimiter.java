// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ReceiveBufferAccount;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.function.IntSupplier;
import java.util.function.Supplier;

/// Limits the memory that one connection uses for bytes that it has read but cannot process yet:
/// incomplete TLS records and frames, and requests that must wait for an earlier request.
///
/// These bytes count against a memory budget that all connections of the same client share. While
/// the budget has plenty of room, the socket is read in large chunks. When it runs low, each read
/// takes only the bytes that can be processed immediately, plus 4 KiB. A connection that stalls
/// then holds at most one such small read, or one TLS record. The connection is closed only if even
/// that does not fit into the budget.
///
/// Not thread-safe: its state is confined to the connection's event loop.
public final class ReceiveBufferLimiter {

    private static final Logger LOG = LoggerFactory.getLogger(ReceiveBufferLimiter.class);

    private static final int READ_AHEAD_BYTES = 4 << 10;

    private final Channel channel;
    private final Supplier<@Nullable MemoryBudget> budget;
    private final IntSupplier expectedBytes;
    private final IntSupplier incompleteRecordBytes;
    private final ReadSizeLimiter reads;

    /// Null while nothing is charged.
    private @Nullable ReceiveBufferAccount account;

    private ReceiveBufferLimiter(
            Channel channel, Supplier<@Nullable MemoryBudget> budget, IntSupplier expectedBytes) {
        this.channel = channel;
        this.budget = budget;
        this.expectedBytes = expectedBytes;
        this.incompleteRecordBytes = TlsAcceptor.incompleteRecordBytes(channel);
        this.reads = ReadSizeLimiter.of(channel);
    }

    /// Starts limiting a connection, until it is closed.
    ///
    /// @param budget returns the owner's budget, or null before the login. Such connections are
    ///   limited by their number
    /// @param expectedBytes returns the number of bytes that the protocol can take up without
    ///   waiting
    public static ReceiveBufferLimiter install(
            Channel channel, Supplier<@Nullable MemoryBudget> budget, IntSupplier expectedBytes) {
        var limiter = new ReceiveBufferLimiter(channel, budget, expectedBytes);
        limiter.reads.setLimit(limiter::readBytes);
        channel.closeFuture().addListener(_ -> limiter.release());
        return limiter;
    }

    private int readBytes(int preferredBytes) {
        int safeBytes = expectedBytes.getAsInt() + READ_AHEAD_BYTES;
        if (preferredBytes <= safeBytes) {
            return preferredBytes;
        }
        var share = budget.get();
        return share == null || share.isAmple() ? preferredBytes : safeBytes;
    }

    /// Returns the capacity of the buffer of the latest read.
    public int lastBufferBytes() {
        return reads.lastBufferBytes();
    }

    /// Changes the charge to the bytes that the protocol and TLS hold.
    ///
    /// @return false if they have grown and do not fit; the caller must close the connection
    public boolean update(long protocolBytes) {
        long bytes = protocolBytes + incompleteRecordBytes.getAsInt();
        if (bytes == 0 || !channel.isOpen()) {
            release();
            return true;
        }
        if (account == null) {
            var share = budget.get();
            if (share == null) {
                return true;
            }
            account = new ReceiveBufferAccount(share);
        }
        if (account.update(bytes)) {
            return true;
        }
        LOG.atWarn()
                .addKeyValue("client", ClientAddress.of(channel))
                .log(
                        "Closing the connection of a client: too many connections of its user have"
                                + " requests that wait to be read. Use fewer connections, or"
                                + " increase WEIR_HEAP");
        return false;
    }

    /// Returns the bytes that TLS holds of an incomplete record.
    public int incompleteRecordBytes() {
        return incompleteRecordBytes.getAsInt();
    }

    /// Ends the charge. The next update asks for the owner's budget again.
    public void release() {
        if (account != null) {
            account.shrinkTo(0);
            account = null;
        }
    }
}
