// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerQueue;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Caches values from the schema registry, and keeps serving them while it is unavailable.
///
/// An entry that is used after [#REFRESH_MS] is reloaded in the background. Absence is never
/// cached, because a schema may be registered at another node at any time. An entry is charged to
/// the user who first loaded it, and a full cache evicts from the user who holds the most.
///
/// Thread-safe; never blocks.
final class RefreshingCache<K, V> {
    static final long REFRESH_MS = 5_000;

    private static final int MAX_REFRESHES_PER_OWNER = 4;

    /// A response can have megabytes, and cannot be charged before it has arrived. The number of
    /// requests in flight therefore depends on the heap, and not on the number of users.
    static final int MAX_REQUESTS = HeapScale.of(8);

    /// Leaves requests to other owners, and to an owner whose refreshes hang.
    private static final int MAX_REQUESTS_PER_OWNER = MAX_REQUESTS / 4 * 3;

    /// Includes the wait for a turn, and exceeds the loaders' own timeouts.
    private static final long REQUEST_TIMEOUT_MS = 15_000;

    /// @param checkedAtMs the time at which the last load of the key ended, even with a failure
    private record Cached<V>(
            V value, ResourceOwner owner, long bytes, long checkedAtMs, AtomicLong refreshAtMs) {}

    /// A request to the registry. A key has at most one in flight, and one that follows it.
    private final class Load {
        final CompletableFuture<Optional<V>> result = new CompletableFuture<>();
        final ResourceOwner owner;

        /// The invalidations since the request was sent, which its response may not reflect.
        final List<BiPredicate<K, V>> invalidations = new ArrayList<>();

        @Nullable Load next;

        Load(ResourceOwner owner) {
            this.owner = owner;
        }
    }

    private final HeapReservation reservation;
    private final Clock clock;
    private final Function<K, CompletableFuture<Optional<V>>> loader;
    private final ToLongFunction<V> sizeBytes;
    private final Map<K, Cached<V>> entries = new ConcurrentHashMap<>();
    private final SchemaTaskLimiter refreshes = new SchemaTaskLimiter(MAX_REFRESHES_PER_OWNER);
    private final SchemaTaskLimiter requests =
            new SchemaTaskLimiter(MAX_REQUESTS_PER_OWNER, MAX_REQUESTS);

    @GuardedBy("this")
    private final FairShare memory;

    /// Each owner's keys, the least recently loaded first.
    @GuardedBy("this")
    private final OwnerQueue<K> keysByOwner = OwnerQueue.distinctFifo();

    @GuardedBy("this")
    private final Map<K, Load> loads = new HashMap<>();

    /// @param heap provides the memory for the entries, as they are added
    /// @param loader must complete within a bounded time; empty means that the key does not exist
    RefreshingCache(
            long maxBytes,
            ParentMemoryBudget heap,
            Clock clock,
            Function<K, CompletableFuture<Optional<V>>> loader,
            ToLongFunction<V> sizeBytes) {
        this.clock = clock;
        this.loader = loader;
        this.sizeBytes = sizeBytes;
        memory = new FairShare(maxBytes);
        reservation = new HeapReservation(heap);
    }

    /// Returns the current size limit. The cache leaves half of the heap that it could reserve to
    /// state that cannot be evicted, but may always have a quarter of its maximum size.
    synchronized long limitBytes() {
        return Math.clamp(reservation.maxBytes() / 2, memory.limit() / 4, memory.limit());
    }

    /// Returns the cached value or null, and refreshes an old one.
    @Nullable V get(K key) {
        var entry = entries.get(key);
        if (entry == null) {
            return null;
        }
        long nowMs = clock.monotonicMs();
        long dueMs = entry.refreshAtMs.get();
        if (nowMs >= dueMs && entry.refreshAtMs.compareAndSet(dueMs, nowMs + REFRESH_MS)) {
            var _ = refreshes.submit(entry.owner, REFRESH_MS, () -> load(entry.owner, key));
        }
        return entry.value;
    }

    /// Like [#get], but returns null if the last load ended at least three refresh intervals ago.
    @Nullable V getIfRecent(K key) {
        var entry = entries.get(key);
        return entry != null && clock.monotonicMs() - entry.checkedAtMs < 3 * REFRESH_MS
                ? get(key)
                : null;
    }

    /// Returns the cached value or null, without refreshing it.
    @Nullable V peek(K key) {
        var entry = entries.get(key);
        return entry == null ? null : entry.value;
    }

    /// Loads and caches a value. The result comes from a request that is sent after this call: one
    /// that is already in flight could miss a schema that the caller has just registered.
    CompletableFuture<Optional<V>> load(ResourceOwner owner, K key) {
        var load = new Load(owner.withoutClientId());
        synchronized (this) {
            var inFlight = loads.putIfAbsent(key, load);
            if (inFlight != null) {
                if (inFlight.next == null) {
                    inFlight.next = load;
                }
                return inFlight.next.result.copy();
            }
        }
        send(key, load);
        return load.result.copy();
    }

    private void send(K key, Load load) {
        var stored =
                requests.submit(load.owner, REQUEST_TIMEOUT_MS, () -> loader.apply(key))
                        .whenComplete(
                                (found, failure) -> {
                                    var next =
                                            failure == null
                                                    ? onLoaded(key, load, found)
                                                    : onFailed(key, load);
                                    if (next != null) {
                                        // On another thread, so that loads that end at once do not
                                        // recurse.
                                        Thread.startVirtualThread(() -> send(key, next));
                                    }
                                });
        SchemaFutures.forward(stored, load.result);
    }

    private synchronized @Nullable Load onFailed(K key, Load load) {
        return onLoaded(key, load, Optional.ofNullable(peek(key)));
    }

    /// Stores a response, and returns the load to send next.
    private synchronized @Nullable Load onLoaded(K key, Load load, Optional<V> found) {
        var old = entries.get(key);
        var value = found.orElse(null);
        if (value == null || load.invalidations.stream().anyMatch(each -> each.test(key, value))) {
            remove(key);
        } else {
            put(key, value, old == null ? load.owner : old.owner, clock.monotonicMs());
        }
        var next = load.next;
        if (next == null) {
            loads.remove(key);
        } else {
            loads.put(key, next);
        }
        return next;
    }

    /// Measures a value again after it has grown.
    synchronized void resize(K key) {
        var entry = entries.get(key);
        if (entry != null) {
            put(key, entry.value, entry.owner, entry.checkedAtMs);
        }
    }

    /// Removes the matching entries, and keeps the loads in flight from adding them again.
    synchronized void invalidate(BiPredicate<K, V> matches) {
        for (var entry : entries.entrySet()) {
            if (matches.test(entry.getKey(), entry.getValue().value)) {
                remove(entry.getKey());
            }
        }
        loads.values().forEach(load -> load.invalidations.add(matches));
    }

    /// Like [#invalidate], for one key and in constant time.
    synchronized void invalidateKey(K key) {
        remove(key);
        var load = loads.get(key);
        if (load != null) {
            load.invalidations.add((_, _) -> true);
        }
    }

    @GuardedBy("this")
    private void put(K key, V value, ResourceOwner owner, long checkedAtMs) {
        long bytes = sizeBytes.applyAsLong(value);
        long limitBytes = limitBytes();
        if (bytes > limitBytes) {
            remove(key);
            return;
        }
        release(
                key,
                entries.put(
                        key,
                        new Cached<>(
                                value,
                                owner,
                                bytes,
                                checkedAtMs,
                                new AtomicLong(checkedAtMs + REFRESH_MS))));
        memory.add(owner, bytes);
        keysByOwner.add(owner, key);
        while (memory.used() > limitBytes) {
            remove(keysByOwner.firstOf(memory.largestOwners(1).getFirst().owner()));
        }
        reservation.resize(memory.used());
    }

    @GuardedBy("this")
    private void remove(K key) {
        release(key, entries.remove(key));
        reservation.resize(memory.used());
    }

    @GuardedBy("this")
    private void release(K key, @Nullable Cached<V> entry) {
        if (entry != null) {
            memory.add(entry.owner, -entry.bytes);
            keysByOwner.remove(entry.owner, key);
        }
    }
}
