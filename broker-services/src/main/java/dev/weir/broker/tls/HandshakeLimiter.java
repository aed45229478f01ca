// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.tls;

import java.net.InetAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;

/// Limits the incomplete TLS handshakes of a listener, in total and for each address.
///
/// At the total limit, a new handshake replaces the oldest one of the address that has the most.
/// Peers that never finish their handshakes therefore cannot lock out the others.
///
/// Thread-safe.
///
/// @param <H> a handshake
final class HandshakeLimiter<H> {
    private final int max;
    private final int maxPerAddress;

    /// The addresses and their handshakes, both oldest first.
    private final Map<InetAddress, LinkedHashSet<H>> pending = new LinkedHashMap<>();

    private int count;

    HandshakeLimiter(int max, int maxPerAddress) {
        this.max = max;
        this.maxPerAddress = maxPerAddress;
    }

    /// Adds a handshake.
    ///
    /// @return the handshake that the caller must close, if any, which is no longer counted; it may
    ///   be the new one
    synchronized Optional<H> add(InetAddress address, H handshake) {
        var own = pending.get(address);
        int ownCount = own == null ? 0 : own.size();
        if (ownCount >= maxPerAddress) {
            return Optional.of(handshake);
        }
        H evicted = null;
        if (count >= max) {
            var largest =
                    Collections.max(
                            pending.entrySet(),
                            Comparator.comparingInt(entry -> entry.getValue().size()));
            if (largest.getValue().size() <= ownCount) {
                return Optional.of(handshake);
            }
            evicted = largest.getValue().getFirst();
            remove(largest.getKey(), evicted);
        }
        pending.computeIfAbsent(address, _ -> new LinkedHashSet<>()).add(handshake);
        count++;
        return Optional.ofNullable(evicted);
    }

    /// Stops counting a handshake. Has no effect if it is not counted.
    synchronized void remove(InetAddress address, H handshake) {
        var own = pending.get(address);
        if (own != null && own.remove(handshake)) {
            count--;
            if (own.isEmpty()) {
                pending.remove(address);
            }
        }
    }
}
