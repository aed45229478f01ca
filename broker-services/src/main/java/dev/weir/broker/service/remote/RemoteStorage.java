// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.request.FairThreadPool;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;
import dev.weir.remote.store.StoreOperation;

import org.jspecify.annotations.Nullable;

import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Gives a node's components the object store that the cluster metadata names, and the threads on
/// which they wait for it. Reads and uploads have separate threads, so neither can starve the
/// other.
///
/// The store is opened by the first request, and threads start on demand. Thread-safe; only the
/// requests of [#store] block.
public final class RemoteStorage implements AutoCloseable {

    /// The threads for uploads that one user can occupy.
    public static final int UPLOAD_THREADS = Math.min(HeapScale.of(4), 32);

    private static final int READ_THREADS = Math.min(HeapScale.of(16), 128);
    private static final int RESERVED_THREADS = 2;

    private final boolean allowsFiles;
    private final FairThreadPool readers =
            new FairThreadPool("remote-read", READ_THREADS, RESERVED_THREADS);
    private final FairThreadPool uploaders =
            new FairThreadPool("remote-upload", UPLOAD_THREADS, RESERVED_THREADS);
    private final MeteredObjectStore store = new MeteredObjectStore(this::open);
    private volatile Supplier<ClusterImage> images = () -> ClusterImage.EMPTY;

    @GuardedBy("this")
    private @Nullable OpenStore current;

    @GuardedBy("this")
    private boolean isClosed;

    private record OpenStore(RemoteStorageConfig config, ObjectStore store) {}

    /// @param allowsFiles the value of `remote.storage.file.enable`
    public RemoteStorage(boolean allowsFiles) {
        this.allowsFiles = allowsFiles;
    }

    /// Sets the source of the location. Requests fail until then.
    public void connect(Supplier<ClusterImage> source) {
        images = source;
    }

    /// Returns the store, which sends each request to the current location.
    public MeteredObjectStore store() {
        return store;
    }

    /// Returns the first part of this cluster's keys, which every cluster with a location has.
    public UUID formationId() {
        return images.get().activation().timelines().formationId().orElseThrow();
    }

    /// Returns an executor for downloads. It rejects no task, so the caller must limit their
    /// number.
    public Executor readExecutor(ResourceOwner owner) {
        return readers.forOwner(owner);
    }

    /// Returns the number of downloads that one owner can run at a time.
    public int readThreads() {
        return READ_THREADS;
    }

    /// Like [#readExecutor], for uploads and deletions.
    public Executor uploadExecutor(ResourceOwner owner) {
        return uploadExecutor(owner, UploadLane.CLUSTER);
    }

    /// Like [#uploadExecutor(ResourceOwner)], for one of the owner's queues.
    public Executor uploadExecutor(ResourceOwner owner, UploadLane lane) {
        // The pool divides an owner's time among its client ids.
        return uploaders.forOwner(
                new ResourceOwner(owner.kind(), owner.name(), lane.name() + owner.clientId()));
    }

    private synchronized ObjectStore open(StoreOperation operation) {
        var config = RemoteStorageConfig.of(images.get().configs()).orElse(null);
        if (config == null || isClosed) {
            throw new ObjectStoreException.Unavailable(
                    operation,
                    "the object store",
                    isClosed ? "the node is stopping" : "remote.storage.url is not set");
        }
        if (current == null || !current.config().equals(config)) {
            closeCurrent();
            current = new OpenStore(config, location(config, operation).open());
        }
        return current.store();
    }

    private StoreLocation location(RemoteStorageConfig config, StoreOperation operation) {
        try {
            var location = RemoteLocations.parse(config);
            if (location instanceof StoreLocation.Directory && !allowsFiles) {
                throw new ObjectStoreException.AccessDenied(
                        operation,
                        location.url(),
                        "this node does not have remote.storage.file.enable=true");
            }
            return location;
        } catch (IllegalArgumentException e) {
            throw new ObjectStoreException.Unavailable(
                    operation, "the object store", String.valueOf(e.getMessage()));
        }
    }

    @GuardedBy("this")
    private void closeCurrent() {
        if (current != null) {
            current.store().close();
            current = null;
        }
    }

    /// Closes the store. Later requests fail.
    @Override
    public synchronized void close() {
        isClosed = true;
        closeCurrent();
    }
}
