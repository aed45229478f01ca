// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import java.net.InetAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/// Limits a set of connections, both in total and for each IP address. The set is either all
/// connections of a listener or only those that are in their TLS handshake.
///
/// At the total limit, a new connection replaces the oldest connection of the address that has the
/// most connections. Peers that hold connections without using them therefore cannot lock out other
/// addresses.
///
/// Thread-safe.
///
/// @param <C> the type of connections
public final class FairShareLimiter<C> {
    private final int max;
    private final int maxPerAddress;

    /// The addresses and their connections, both oldest first.
    private final Map<InetAddress, SequencedSet<C>> counted = new LinkedHashMap<>();

    private int count;

    public FairShareLimiter(int max, int maxPerAddress) {
        this.max = max;
        this.maxPerAddress = maxPerAddress;
    }

    /// Adds a connection.
    ///
    /// @return the connection that the caller must close, if any, which is no longer counted; it
    ///   may be the new one
    public Optional<C> add(InetAddress address, C connection) {
        return add(address, connection, false);
    }

    /// Like [#add], but a new connection always replaces another one at either limit, so that other
    /// clients behind the same proxy can still connect.
    ///
    /// It replaces the connection of median age instead of the oldest. Otherwise none would stay
    /// long enough to log in while many clients reconnect at once.
    public Optional<C> addReplacing(InetAddress address, C connection) {
        return add(address, connection, true);
    }

    private synchronized Optional<C> add(InetAddress address, C connection, boolean replacesOwn) {
        var own = counted.get(address);
        int ownCount = own == null ? 0 : own.size();
        C evicted = null;
        if (own != null && ownCount >= maxPerAddress) {
            if (!replacesOwn) {
                return Optional.of(connection);
            }
            evicted = median(own);
            remove(address, evicted);
        } else if (count >= max) {
            var largest =
                    Collections.max(
                            counted.entrySet(),
                            Comparator.comparingInt(entry -> entry.getValue().size()));
            if (!replacesOwn && largest.getValue().size() <= ownCount) {
                return Optional.of(connection);
            }
            var loser = replacesOwn ? medianAddress(largest.getValue().size()) : largest;
            evicted = replacesOwn ? median(loser.getValue()) : loser.getValue().getFirst();
            remove(loser.getKey(), evicted);
        }
        counted.computeIfAbsent(address, _ -> new LinkedHashSet<>()).add(connection);
        count++;
        return Optional.ofNullable(evicted);
    }

    private Map.Entry<InetAddress, SequencedSet<C>> medianAddress(int connections) {
        return median(
                counted.entrySet().stream()
                        .filter(entry -> entry.getValue().size() == connections)
                        .toList());
    }

    private static <T> T median(Collection<T> ordered) {
        return ordered.stream().skip(ordered.size() / 2).findFirst().orElseThrow();
    }

    /// Stops counting a connection. Has no effect if it is not counted.
    public synchronized void remove(InetAddress address, C connection) {
        var own = counted.get(address);
        if (own != null && own.remove(connection)) {
            count--;
            if (own.isEmpty()) {
                counted.remove(address);
            }
        }
    }
}
