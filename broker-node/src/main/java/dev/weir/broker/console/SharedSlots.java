// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.security.Principal;

import java.util.HashMap;
import java.util.Map;

/// Limits the concurrent calls or streams of the web console, so that one user cannot take them
/// all.
///
/// Each call or stream takes one of a fixed number of slots. A user gets another slot only if there
/// are more free slots than that user already holds. The first user can thus take at most half of
/// the slots, the next a quarter, and so on. Anonymous callers cannot be told apart, and may take
/// all slots. Thread-safe.
final class SharedSlots {
    private final Map<Principal, Integer> held = new HashMap<>();
    private int free;

    SharedSlots(int count) {
        free = count;
    }

    synchronized boolean tryAcquire(Principal user) {
        int own = user.equals(Principal.ANONYMOUS) ? 0 : held.getOrDefault(user, 0);
        if (own >= free) {
            return false;
        }
        held.merge(user, 1, Integer::sum);
        free--;
        return true;
    }

    synchronized void release(Principal user) {
        held.computeIfPresent(user, (_, count) -> count == 1 ? null : count - 1);
        free++;
    }
}
