// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.util.concurrent.Semaphore;

/// Copies an object by downloading and uploading it, which holds the whole object in the heap.
///
/// A caller cannot know whether a server will refuse to copy an object itself, so this class limits
/// the concurrent copies of the whole process.
final class ClientSideCopy {
    private static final Semaphore PERMITS = new Semaphore(2);

    private ClientSideCopy() {}

    static void run(ObjectStore source, String sourceKey, ObjectStore target, String targetKey) {
        PERMITS.acquireUninterruptibly();
        try {
            target.put(targetKey, source.get(sourceKey, Integer.MAX_VALUE));
        } finally {
            PERMITS.release();
        }
    }
}
