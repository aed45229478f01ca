// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.coordinator.runtime.core.DeadlineIndex;
import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/// Holds the in-memory state of the transactional ids in one partition of `__transaction_state`,
/// and tracks how much memory they use.
///
/// Applications such as Flink use a new id for each transaction, so most ids are idle. As Java
/// objects, the state of an id takes about a kilobyte. To save heap, the state is serialized into a
/// compact byte array ([PackedFields]) between requests. The text that describes a client is stored
/// once for all of that client's ids.
///
/// Kafka's Java producer derives its default `client.id` from the transactional id, so each id then
/// has its own text. Setting `client.id` more than doubles the number of ids that fit.
///
/// The serialization is lossless. Deserializing an idle id's state for a request is not subject to
/// the coordinator's memory limit.
///
/// A new field of an id's state must be added to its `pack` and `unpack` methods, or it is lost
/// between requests.
///
/// Not thread-safe: used only on the coordinator thread.
final class TransactionalIdTable {
    /// The heap usage of a shared client and its accounts, without their text.
    static final int CLIENT_BYTES = 304;

    /// The heap usage of an id without its text and packed fields, with compact object headers.
    private static final int ENTRY_BYTES = 168;

    /// The heap usage of an entry of [#active], and the most for a further one of [#byProducerId].
    private static final int INDEX_BYTES = 48;

    private record Client(String description, ResourceOwner owner) implements Comparable<Client> {
        @Override
        public int compareTo(Client other) {
            int order = description.compareTo(other.description);
            return order != 0 ? order : owner.compareTo(other.owner);
        }

        long sizeBytes() {
            return CLIENT_BYTES
                    + textBytes(description)
                    + textBytes(owner.name())
                    + textBytes(owner.clientId());
        }
    }

    private static final class SharedClient {
        final Client client;
        int idCount;

        SharedClient(Client client) {
            this.client = client;
        }
    }

    /// One id, with the values that scans need in order to skip it without unpacking it.
    static final class Entry {
        private final String id;
        private SharedClient client;

        /// The bytes of its [PackedFields], or its [TransactionalIdCoordinator].
        private Object contents;

        private long lastUsedMs;
        private boolean hasStream;

        private Entry(String id, SharedClient client, Object contents) {
            this.id = id;
            this.client = client;
            this.contents = contents;
        }

        String id() {
            return id;
        }

        ResourceOwner owner() {
            return client.client.owner;
        }

        long lastUsedMs() {
            return lastUsedMs;
        }

        /// Returns whether the instance has a [ProducerInstance#owner].
        boolean hasStream() {
            return hasStream;
        }
    }

    /// The memory charged for an id, and the producer ids under which it is indexed.
    private record Footprint(
            ResourceOwner owner, long heapBytes, long storedBytes, Set<Long> producerIds) {
        static final Footprint NONE = new Footprint(ResourceOwner.UNKNOWN, 0, 0, Set.of());
    }

    private final ShardContext context;
    private final NavigableMap<String, Entry> all = new TreeMap<>();
    private final NavigableMap<String, Entry> active = new TreeMap<>();
    private final Map<Long, Entry> byProducerId = new HashMap<>();
    private final Map<Client, SharedClient> clients = new HashMap<>();
    private final DeadlineIndex deadlines = new DeadlineIndex();

    TransactionalIdTable(ShardContext context) {
        this.context = context;
    }

    /// Returns a view of all ids, which the caller must not change.
    NavigableMap<String, Entry> all() {
        return all;
    }

    /// Like [#all], for the ids that are [in use][TransactionalIdCoordinator#isInUse] or
    /// [missing][TransactionState#missing], and those that are not packed or have a retired
    /// participant.
    NavigableMap<String, Entry> active() {
        return active;
    }

    @Nullable Entry ofProducer(long producerId) {
        return byProducerId.get(producerId);
    }

    /// Returns the earliest [TransactionalIdCoordinator#deadlineMs].
    long deadlineMs() {
        return deadlines.firstMs();
    }

    /// Returns up to `maxCount` ids whose deadline has passed, the earliest first.
    List<Entry> due(long nowMs, int maxCount) {
        return deadlines.due(nowMs, maxCount).stream()
                .map(id -> Objects.requireNonNull(all.get(id)))
                .toList();
    }

    /// Returns an id for reading. Changes must be made with [#update] or [#replace].
    TransactionalIdCoordinator read(Entry entry) {
        if (entry.contents instanceof TransactionalIdCoordinator unpacked) {
            return unpacked;
        }
        var in = new PackedFields((byte[]) entry.contents);
        var state =
                TransactionState.unpack(
                        in,
                        entry.id,
                        entry.client.client.description,
                        entry.owner(),
                        entry.lastUsedMs);
        return TransactionalIdCoordinator.unpack(state, in, context);
    }

    /// Adds an id that does not exist.
    void add(TransactionalIdCoordinator id) {
        var entry = new Entry(id.state().transactionalId(), acquire(clientOf(id)), id);
        all.put(entry.id, entry);
        store(entry, id);
        account(entry, Footprint.NONE, footprint(entry, id));
    }

    void update(Entry entry, Consumer<TransactionalIdCoordinator> change) {
        replace(
                entry,
                id -> {
                    change.accept(id);
                    return Optional.of(id);
                });
    }

    /// @param change returns the id's new contents, or empty to remove it
    void replace(
            Entry entry,
            Function<TransactionalIdCoordinator, Optional<TransactionalIdCoordinator>> change) {
        var current = read(entry);
        var before = footprint(entry, current);
        var next = change.apply(current).orElse(null);
        if (next == null) {
            all.remove(entry.id);
            active.remove(entry.id);
            deadlines.set(entry.id, DeadlineIndex.NEVER);
            release(entry.client);
            account(entry, before, Footprint.NONE);
        } else {
            store(entry, next);
            account(entry, before, footprint(entry, next));
        }
    }

    /// Drops all ids of a shard that is closed.
    void clear() {
        all.clear();
        active.clear();
        byProducerId.clear();
        clients.clear();
        deadlines.clear();
    }

    private void store(Entry entry, TransactionalIdCoordinator id) {
        var client = clientOf(id);
        if (!client.equals(entry.client.client)) {
            release(entry.client);
            entry.client = acquire(client);
        }
        entry.lastUsedMs = id.state().lastUsedMs();
        entry.hasStream = id.state().instance().owner().isPresent();
        if (id.isPackable()) {
            var out = new PackedFields();
            id.state().pack(out);
            id.pack(out);
            entry.contents = out.toBytes();
        } else {
            entry.contents = id;
        }
        deadlines.set(entry.id, id.deadlineMs());
        if (isActive(id)) {
            active.put(entry.id, entry);
        } else {
            active.remove(entry.id);
        }
    }

    /// The participants of an id that is not packed are too many to search after each event.
    private static boolean isActive(TransactionalIdCoordinator id) {
        return id.isInUse()
                || id.state().isMissing()
                || !id.isPackable()
                || id.participants().hasRetired();
    }

    private static Footprint footprint(Entry entry, TransactionalIdCoordinator id) {
        var producerIds = id.state().producerIds();
        long heapBytes = id.sizeBytes();
        if (entry.contents instanceof byte[] packed) {
            long indexEntries = producerIds.size() - 1L + (isActive(id) ? 1 : 0);
            heapBytes =
                    ENTRY_BYTES
                            + textBytes(entry.id)
                            + packed.length
                            + INDEX_BYTES * indexEntries
                            + (id.deadlineMs() == DeadlineIndex.NEVER
                                    ? 0
                                    : DeadlineIndex.ENTRY_BYTES);
        }
        return new Footprint(entry.owner(), heapBytes, id.sizeBytes(), producerIds);
    }

    private void account(Entry entry, Footprint before, Footprint after) {
        if (before.owner.equals(after.owner)) {
            charge(
                    after.owner,
                    after.heapBytes - before.heapBytes,
                    after.storedBytes - before.storedBytes);
        } else {
            charge(before.owner, -before.heapBytes, -before.storedBytes);
            charge(after.owner, after.heapBytes, after.storedBytes);
        }
        if (!before.producerIds.equals(after.producerIds)) {
            before.producerIds.forEach(byProducerId::remove);
            after.producerIds.forEach(producerId -> byProducerId.put(producerId, entry));
        }
    }

    private void charge(ResourceOwner owner, long heapBytes, long storedBytes) {
        context.memory().add(owner, heapBytes);
        context.memory().addStored(owner, storedBytes);
    }

    private static Client clientOf(TransactionalIdCoordinator id) {
        return new Client(id.state().instance().client(), id.resourceOwner());
    }

    private SharedClient acquire(Client client) {
        var shared = clients.computeIfAbsent(client, SharedClient::new);
        if (shared.idCount++ == 0) {
            context.memory().add(client.owner, client.sizeBytes());
        }
        return shared;
    }

    private void release(SharedClient shared) {
        if (--shared.idCount == 0) {
            clients.remove(shared.client);
            context.memory().add(shared.client.owner, -shared.client.sizeBytes());
        }
    }

    /// The JVM stores a string in one byte per character if all of them are in Latin-1.
    private static long textBytes(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xff) {
                return 2L * text.length();
            }
        }
        return text.length();
    }
}
