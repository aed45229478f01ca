// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The objects below one [StoreLocation].
///
/// A key is relative to the location, and consists of non-empty names that are separated by `/`.
/// All methods are thread-safe, block, and throw [ObjectStoreException] if they fail. A write is
/// atomic, and durable on return. A write that failed may still take effect later.
public interface ObjectStore extends AutoCloseable {

    /// The largest number of objects in an [ObjectListing].
    int MAX_LISTED_OBJECTS = 1000;

    /// Creates or replaces an object.
    ///
    /// @param content the remaining bytes of these buffers, whose positions do not change. The
    ///   store does not access them after the call has ended.
    void put(String key, List<ByteBuffer> content);

    /// Creates or replaces an object.
    default void put(String key, byte[] content) {
        put(key, List.of(ByteBuffer.wrap(content)));
    }

    /// Creates an object unless it exists. Some S3 servers ignore the condition.
    ///
    /// @return false if the object exists, possibly because the store repeated this very request
    boolean putIfAbsent(String key, byte[] content);

    /// Reads a whole object.
    ///
    /// @throws ObjectStoreException.NotFound if the object does not exist
    /// @throws ObjectStoreException.WrongSize if it is larger than `maxBytes`
    byte[] get(String key, int maxBytes);

    /// Reads consecutive bytes of an object with one request.
    ///
    /// @param position the index of the first byte in the object
    /// @param targets filled in order, each from its position to its limit. Their positions do not
    ///   change, so they can be read without flipping. The store does not access them after the
    ///   call has ended.
    /// @throws ObjectStoreException.NotFound if the object does not exist
    /// @throws ObjectStoreException.WrongSize if it ends before the targets are full
    void getRange(String key, long position, List<ByteBuffer> targets);

    /// Like [#getRange(String, long, List)], but returns a new array.
    default byte[] getRange(String key, long position, int lengthBytes) {
        var bytes = new byte[lengthBytes];
        getRange(key, position, List.of(ByteBuffer.wrap(bytes)));
        return bytes;
    }

    /// Lists one page of the objects below a prefix, at any depth. Do not rely on their order.
    /// Listed objects may be deleted before the listing continues. A page can be empty although
    /// more follow, so callers use [#listWhile] or a method that is based on it.
    ///
    /// @param prefix empty, or ending with `/`
    /// @param continuation empty at first, and then [ObjectListing#continuation]
    ObjectListing list(String prefix, Optional<String> continuation);

    /// Passes the objects below a prefix to `visitor`, which may delete them, until it returns
    /// false.
    ///
    /// @return whether the visitor accepted all objects
    default boolean listWhile(String prefix, Predicate<StoredObject> visitor) {
        return ListingPages.visitWhile(
                continuation -> list(prefix, continuation),
                ObjectListing::continuation,
                page -> page.objects().stream().allMatch(visitor));
    }

    /// Returns whether an object below a prefix meets a condition.
    default boolean anyMatch(String prefix, Predicate<StoredObject> condition) {
        return !listWhile(prefix, condition.negate());
    }

    /// Passes every object below a prefix to `action`, which may delete it.
    default void forEach(String prefix, Consumer<StoredObject> action) {
        var _ =
                listWhile(
                        prefix,
                        object -> {
                            action.accept(object);
                            return true;
                        });
    }

    /// Returns, sorted, each `name` for which a key starts with `prefix + name + "/"`. Some stores
    /// also return names whose objects have all been deleted.
    ///
    /// @param prefix empty, or ending with `/`
    List<String> listDirectories(String prefix);

    /// Deletes an object. Succeeds if the object does not exist.
    void delete(String key);

    /// Copies an object into this store. If both stores are on the same S3 service, the service
    /// copies it. Otherwise, the whole object passes through the heap, at most two at a time.
    ///
    /// @param source this store or another one
    /// @throws ObjectStoreException.NotFound if the source object does not exist
    default void copy(ObjectStore source, String sourceKey, String targetKey) {
        ClientSideCopy.run(source, sourceKey, this, targetKey);
    }

    /// Releases the store's threads. Calls in progress may fail.
    @Override
    default void close() {}
}
