// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

import java.util.function.Supplier;

/// Limits the memory of HTTP requests and gRPC calls whose own login has not succeeded.
///
/// A proxy sends the requests of several clients over one connection, so such a request must not be
/// charged to the connection's user. It is charged to the connection's address, in a small budget.
/// Each forwarded client may hold only as much as it leaves to the others at that address. Nothing
/// is charged while the listener applies the fixed limits before a first login.
///
/// Thread-safe; never blocks.
public final class UnauthenticatedMemory {

    private final MemoryBudget budget;

    /// The bytes of each address and forwarded client.
    @GuardedBy("this")
    private final OwnerLedger heldBytes = new OwnerLedger();

    public UnauthenticatedMemory(MemoryBudget budget) {
        this.budget = budget;
    }

    /// Returns the empty charge of a new request.
    ///
    /// @param forwardedClient see
    ///   [dev.weir.broker.foundation.security.ClientAddress#forwardedClient]
    public Charge newCharge(Channel connection, Supplier<String> forwardedClient) {
        return new Charge(ConnectionSlot.of(connection), forwardedClient);
    }

    private synchronized boolean tryAcquire(ResourceOwner client, long bytes) {
        var share = budget.forOwner(client.withoutClientId());
        long totalBytes = heldBytes.heldBy(client) + bytes;
        if (!share.hasSpace(bytes + totalBytes) || !share.tryAcquireWithinShare(bytes)) {
            return false;
        }
        heldBytes.add(client, bytes);
        return true;
    }

    private void giveBack(ResourceOwner client, long bytes) {
        synchronized (this) {
            heldBytes.add(client, -bytes);
        }
        budget.forOwner(client.withoutClientId()).release(bytes);
    }

    /// The memory of one request. Confined to its connection's event loop.
    public final class Charge {
        private final ConnectionSlot slot;
        private final Supplier<String> forwardedClient;
        private @Nullable ResourceOwner client;
        private long chargedBytes;

        private Charge(ConnectionSlot slot, Supplier<String> forwardedClient) {
            this.slot = slot;
            this.forwardedClient = forwardedClient;
        }

        /// Changes the charge. Returns false, and changes nothing, if it has to grow and does not
        /// fit.
        public boolean trySet(long bytes) {
            if (bytes == chargedBytes || (bytes > chargedBytes && !slot.isCharged())) {
                return true;
            }
            if (client == null) {
                client =
                        ResourceOwner.address(
                                slot.network().getHostAddress(), forwardedClient.get());
            }
            if (bytes < chargedBytes) {
                giveBack(client, chargedBytes - bytes);
            } else if (!tryAcquire(client, bytes - chargedBytes)) {
                return false;
            }
            chargedBytes = bytes;
            return true;
        }

        public void release() {
            var _ = trySet(0);
        }
    }
}
