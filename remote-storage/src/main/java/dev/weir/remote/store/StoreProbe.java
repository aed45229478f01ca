// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;

/// Checks that a store supports and permits the requests of tiered storage.
public final class StoreProbe {

    private static final String PREFIX = "probe/";

    private StoreProbe() {}

    /// Probes a location, and creates it first if it is a directory.
    ///
    /// @throws ObjectStoreException for the first request that fails; it names a missing permission
    public static void run(StoreLocation location) {
        try (var store = location.create()) {
            run(store);
        }
    }

    /// Writes, reads, lists and deletes a small object below `probe/`. Blocks until that is done.
    ///
    /// @throws ObjectStoreException for the first request that fails; it names a missing permission
    public static void run(ObjectStore store) {
        var key = newKey();
        var content = key.getBytes(StandardCharsets.UTF_8);
        store.put(key, content);
        try {
            checkStored(store, key, content);
        } catch (ObjectStoreException e) {
            try {
                store.delete(key);
            } catch (ObjectStoreException deletion) {
                e.addSuppressed(deletion);
            }
            throw e;
        }
        store.delete(key);
    }

    /// Returns an unused key for an object that is deleted at once.
    static String newKey() {
        return PREFIX + UUID.randomUUID();
    }

    private static void checkStored(ObjectStore store, String key, byte[] content) {
        var range = Arrays.copyOfRange(content, 1, content.length - 1);
        if (!Arrays.equals(store.getRange(key, 1, range.length), range)) {
            throw new ObjectStoreException.Unavailable(
                    StoreOperation.GET, key, "the store returned other bytes than were written");
        }
        if (!store.anyMatch(PREFIX, object -> object.key().equals(key))) {
            throw new ObjectStoreException.Unavailable(
                    StoreOperation.LIST,
                    key,
                    "the listing lacks an object that was just written. Use a store with strongly"
                            + " consistent listings");
        }
    }
}
