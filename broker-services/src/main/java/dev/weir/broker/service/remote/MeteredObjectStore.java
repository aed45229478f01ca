// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

import dev.weir.remote.store.ObjectListing;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreOperation;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/// Counts the requests to an object store, and their failures. A missing object is not a failure of
/// the store. Thread-safe.
public final class MeteredObjectStore implements ObjectStore {

    private record Counts(AtomicLong requests, AtomicLong failures) {}

    private final Function<StoreOperation, ObjectStore> target;
    private final Map<StoreOperation, Counts> counts = new ConcurrentHashMap<>();
    private final AtomicLong writtenBytes = new AtomicLong();

    /// @param target returns the store for a request, or throws [ObjectStoreException]
    MeteredObjectStore(Function<StoreOperation, ObjectStore> target) {
        this.target = target;
    }

    /// Returns the number of requests since the node started, including failed ones.
    public long requests(StoreOperation operation) {
        return countsOf(operation).requests().get();
    }

    public long failures(StoreOperation operation) {
        return countsOf(operation).failures().get();
    }

    /// Returns the total size of the objects that [#put] has stored.
    public long writtenBytes() {
        return writtenBytes.get();
    }

    @Override
    public void put(String key, List<ByteBuffer> content) {
        run(StoreOperation.PUT, store -> store.put(key, content));
        writtenBytes.addAndGet(content.stream().mapToLong(ByteBuffer::remaining).sum());
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        return call(StoreOperation.PUT, store -> store.putIfAbsent(key, content));
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        return call(StoreOperation.GET, store -> store.get(key, maxBytes));
    }

    @Override
    public void getRange(String key, long position, List<ByteBuffer> targets) {
        run(StoreOperation.GET, store -> store.getRange(key, position, targets));
    }

    @Override
    public ObjectListing list(String prefix, Optional<String> continuation) {
        return call(StoreOperation.LIST, store -> store.list(prefix, continuation));
    }

    @Override
    public List<String> listDirectories(String prefix) {
        return call(StoreOperation.LIST, store -> store.listDirectories(prefix));
    }

    @Override
    public void delete(String key) {
        run(StoreOperation.DELETE, store -> store.delete(key));
    }

    @Override
    public void copy(ObjectStore source, String sourceKey, String targetKey) {
        run(
                StoreOperation.COPY,
                store -> store.copy(equals(source) ? store : source, sourceKey, targetKey));
    }

    private void run(StoreOperation operation, Consumer<ObjectStore> request) {
        var _ =
                call(
                        operation,
                        store -> {
                            request.accept(store);
                            return true;
                        });
    }

    private <T> T call(StoreOperation operation, Function<ObjectStore, T> request) {
        countsOf(operation).requests().incrementAndGet();
        try {
            return request.apply(target.apply(operation));
        } catch (ObjectStoreException.Unavailable | ObjectStoreException.AccessDenied e) {
            countsOf(operation).failures().incrementAndGet();
            throw e;
        }
    }

    private Counts countsOf(StoreOperation operation) {
        return counts.computeIfAbsent(
                operation, _ -> new Counts(new AtomicLong(), new AtomicLong()));
    }
}
