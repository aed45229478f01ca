// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;

/// An object store on the heap. It is thread-safe, and deterministic if one thread uses it. Keys
/// are listed in order, and with the modification time 0.
public final class InMemoryObjectStore implements ObjectStore {

    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    private final Map<StoreOperation, Long> requests = new ConcurrentHashMap<>();
    private volatile BiConsumer<StoreOperation, String> beforeRequest = (_, _) -> {};
    private volatile boolean startsWithEmptyPage;

    /// Returns the objects by key. Tests may change the map and the arrays.
    public NavigableMap<String, byte[]> objects() {
        return objects;
    }

    /// Returns the number of requests so far, including failed ones.
    public long requestCount(StoreOperation operation) {
        return requests.getOrDefault(operation, 0L);
    }

    /// Sets an action that gets each request's operation and key or prefix. It may block or throw.
    public void beforeRequest(BiConsumer<StoreOperation, String> action) {
        beforeRequest = action;
    }

    /// Makes each later listing start with an empty page, as a store may while it skips delete
    /// markers.
    public void startListingsWithEmptyPage() {
        startsWithEmptyPage = true;
    }

    /// Makes all requests fail or succeed. Replaces the action of [#beforeRequest].
    public void setAvailable(boolean isAvailable) {
        beforeRequest(
                (operation, key) -> {
                    if (!isAvailable) {
                        throw new ObjectStoreException.Unavailable(
                                operation, key, "the store is down");
                    }
                });
    }

    @Override
    public void put(String key, List<ByteBuffer> content) {
        begin(StoreOperation.PUT, StoreKeys.checkKey(key));
        var bytes = ByteBuffer.allocate(Math.toIntExact(BufferStream.sizeBytes(content)));
        content.forEach(part -> bytes.put(part.duplicate()));
        objects.put(key, bytes.array());
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        begin(StoreOperation.PUT, StoreKeys.checkKey(key));
        return objects.putIfAbsent(key, content.clone()) == null;
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        var bytes = read(key);
        if (bytes.length > maxBytes) {
            throw ObjectStoreException.WrongSize.longerThan(key, maxBytes);
        }
        return bytes.clone();
    }

    @Override
    public void getRange(String key, long position, List<ByteBuffer> targets) {
        var bytes = read(key);
        var end = position + BufferStream.sizeBytes(targets);
        if (end > bytes.length) {
            throw ObjectStoreException.WrongSize.shorterThan(key, end);
        }
        var from = (int) position;
        for (var target : targets) {
            target.put(target.position(), bytes, from, target.remaining());
            from += target.remaining();
        }
    }

    @Override
    public ObjectListing list(String prefix, Optional<String> continuation) {
        begin(StoreOperation.LIST, StoreKeys.checkPrefix(prefix));
        if (startsWithEmptyPage && continuation.isEmpty()) {
            return new ObjectListing(List.of(), Optional.of(prefix));
        }
        var listed = new ArrayList<StoredObject>();
        for (var object : objects.tailMap(continuation.orElse(prefix), false).entrySet()) {
            if (!object.getKey().startsWith(prefix)) {
                break;
            }
            if (listed.size() == MAX_LISTED_OBJECTS) {
                return new ObjectListing(listed, Optional.of(listed.getLast().key()));
            }
            listed.add(new StoredObject(object.getKey(), object.getValue().length, 0));
        }
        return new ObjectListing(listed, Optional.empty());
    }

    @Override
    public List<String> listDirectories(String prefix) {
        begin(StoreOperation.LIST, StoreKeys.checkPrefix(prefix));
        return objects.keySet().stream()
                .filter(key -> key.startsWith(prefix) && key.indexOf('/', prefix.length()) >= 0)
                .map(key -> key.substring(prefix.length(), key.indexOf('/', prefix.length())))
                .distinct()
                .sorted()
                .toList();
    }

    @Override
    public void delete(String key) {
        begin(StoreOperation.DELETE, StoreKeys.checkKey(key));
        objects.remove(key);
    }

    private byte[] read(String key) {
        begin(StoreOperation.GET, StoreKeys.checkKey(key));
        var bytes = objects.get(key);
        if (bytes == null) {
            throw new ObjectStoreException.NotFound(StoreOperation.GET, key);
        }
        return bytes;
    }

    private void begin(StoreOperation operation, String key) {
        requests.merge(operation, 1L, Long::sum);
        beforeRequest.accept(operation, key);
    }
}
