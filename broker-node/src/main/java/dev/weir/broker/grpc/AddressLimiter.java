// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.metrics.RefusalCause;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Limits the open sockets of a listener, in total and for each IP address, before anything is read
/// from them. Thread-safe.
final class AddressLimiter {
    private final int max;
    private final int maxPerAddress;
    private final Map<InetAddress, Integer> open = new HashMap<>();
    private int count;

    AddressLimiter(int max, int maxPerAddress) {
        this.max = max;
        this.maxPerAddress = maxPerAddress;
    }

    /// Counts a connection, unless a limit is reached. Returns that limit.
    synchronized Optional<RefusalCause> add(InetAddress address) {
        if (open.getOrDefault(address, 0) >= maxPerAddress) {
            return Optional.of(RefusalCause.ADDRESS_LIMIT);
        }
        if (count >= max) {
            return Optional.of(RefusalCause.CONNECTION_LIMIT);
        }
        open.merge(address, 1, Integer::sum);
        count++;
        return Optional.empty();
    }

    /// Stops counting a connection that [#add] has counted.
    synchronized void remove(InetAddress address) {
        open.computeIfPresent(
                address, (_, connections) -> connections == 1 ? null : connections - 1);
        count--;
    }
}
