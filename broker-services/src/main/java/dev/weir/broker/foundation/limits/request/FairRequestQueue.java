// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/// Queues the requests that wait for a thread, so that clients share its CPU time fairly.
///
/// Each request is attributed to a user or to an IP address. All users and addresses with waiting
/// requests get the same CPU time. Within one address, that time is divided equally among the
/// client ids. Requests of the same user, or of the same address and client id, stay in order.
///
/// Not thread-safe.
final class FairRequestQueue {
    private final long quantumNs;
    private final DeficitRoundRobin<ResourceOwner, ClientQueues> parties;
    private int size;

    /// A request that has been taken from the queue.
    record Request(ResourceOwner owner, Runnable resume) {}

    /// The requests of one user or address, by client id.
    private final class ClientQueues {
        final DeficitRoundRobin<String, Queue<Runnable>> clients =
                new DeficitRoundRobin<>(quantumNs, ArrayDeque::new, Queue::isEmpty);
        int size;
    }

    /// @param quantumNs the CPU time after which the next owner gets its turn
    FairRequestQueue(long quantumNs) {
        this.quantumNs = quantumNs;
        this.parties =
                new DeficitRoundRobin<>(quantumNs, ClientQueues::new, party -> party.size == 0);
    }

    boolean isEmpty() {
        return size == 0;
    }

    void add(ResourceOwner owner, Runnable resume) {
        var party = parties.queueOf(owner.withoutClientId());
        party.clients.queueOf(owner.clientId()).add(resume);
        party.size++;
        size++;
    }

    /// Removes the request whose turn it is. The queue must not be empty.
    Request removeNext() {
        return removeFrom(parties.next());
    }

    /// Like [#removeNext], but passes over some users or addresses, given without client ids.
    /// Returns null if no other has a request.
    @Nullable Request removeNextExcept(Set<ResourceOwner> excluded) {
        int excludedSize = excluded.stream().mapToInt(party -> parties.queueOf(party).size).sum();
        return excludedSize == size ? null : removeFrom(parties.nextExcept(excluded));
    }

    private Request removeFrom(Map.Entry<ResourceOwner, ClientQueues> party) {
        var client = party.getValue().clients.next();
        party.getValue().size--;
        size--;
        var owner =
                new ResourceOwner(party.getKey().kind(), party.getKey().name(), client.getKey());
        return new Request(owner, client.getValue().remove());
    }

    /// Removes and returns the requests of one owner.
    List<Runnable> removeAll(ResourceOwner owner) {
        var party = parties.queueOf(owner.withoutClientId());
        var queue = party.clients.queueOf(owner.clientId());
        var requests = List.copyOf(queue);
        queue.clear();
        party.size -= requests.size();
        size -= requests.size();
        return requests;
    }

    /// Records the CPU time of a request, which delays the next ones of its owner.
    void charge(ResourceOwner owner, long cpuNs) {
        var party = owner.withoutClientId();
        parties.charge(party, cpuNs);
        parties.queueOf(party).clients.charge(owner.clientId(), cpuNs);
    }

    /// Forgets the time that the owners have used, unless a request is waiting.
    void resetIfEmpty() {
        if (isEmpty()) {
            parties.clear();
        }
    }
}
