// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.DataObject;
import dev.weir.remote.format.DataObjectBuilder;
import dev.weir.remote.store.ObjectStoreException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;

/// Rebuilds missing data objects from the leader's log, during one job. Not thread-safe.
///
/// An object's bytes depend only on its batches and their transactions. It is therefore written
/// again under its own key, which needs no commit, and is safe on a deposed leader.
final class ObjectRepair {

    private static final Logger LOG = LoggerFactory.getLogger(ObjectRepair.class);

    enum Outcome {
        REPAIRED,

        /// The local log has the offsets, but the job's turn is over or a repair has failed.
        DEFERRED,

        /// Some batches have left the local log, or are corrupt on all replicas.
        IMPOSSIBLE
    }

    private final RemoteLogFacts facts;
    private final PartitionObjects objects;
    private final LocalLog log;
    private final int chunkBytes;
    private int attempts;
    private Optional<RuntimeException> failure = Optional.empty();

    ObjectRepair(RemoteLogFacts facts, PartitionObjects objects, LocalLog log, int chunkBytes) {
        this.facts = facts;
        this.objects = objects;
        this.log = log;
        this.chunkBytes = chunkBytes;
    }

    /// Uploads a missing object.
    ///
    /// @param minAttempts the job makes this many attempts regardless of its turn and of the rate
    ///   limit, so that other work cannot starve the repair
    Outcome repair(DataEntry entry, int minAttempts) {
        var local = facts.local();
        if (local.diverges()
                || entry.startOffset() < Math.max(local.startOffset(), local.deletedEndOffset())) {
            return Outcome.IMPOSSIBLE;
        }
        if (failure.isPresent() || (attempts >= minAttempts && log.shouldYield())) {
            return Outcome.DEFERRED;
        }
        attempts++;
        try {
            log.reserve(entry.sizeBytes());
            var object = rebuild(entry).orElse(null);
            if (object == null) {
                return Outcome.IMPOSSIBLE;
            }
            objects.put(object);
        } catch (ObjectStoreException | JobException e) {
            failure = Optional.of(e);
            return Outcome.DEFERRED;
        } finally {
            log.release();
        }
        LOG.warn(
                "Uploaded {} again from the local log, because the object store had lost it. Check"
                        + " whether a lifecycle rule of the bucket deletes objects",
                objects.key(entry.object().orElseThrow()));
        return Outcome.REPAIRED;
    }

    /// Returns the error of the store or of the local log that has ended this job's repairs.
    Optional<RuntimeException> failure() {
        return failure;
    }

    /// Returns empty unless the local batches give exactly the object that the entry describes.
    private Optional<DataObject> rebuild(DataEntry entry) {
        var builder = new DataObjectBuilder(entry.startOffset(), chunkBytes);
        while (builder.sizeBytes() < entry.sizeBytes()) {
            int maxBytes = (int) Math.min(chunkBytes, entry.sizeBytes() - builder.sizeBytes());
            switch (log.read(builder.endOffset(), maxBytes)) {
                case LocalLog.Read.Batches(var bytes, var aborted) when bytes.hasRemaining() ->
                        builder.add(bytes, aborted);
                case LocalLog.Read.Batches _ ->
                        throw new JobException(
                                "the leader cannot read offset " + builder.endOffset() + " yet");
                case LocalLog.Read.Unavailable(var reason) -> throw new JobException(reason);
                case LocalLog.Read.Corrupt _ -> {
                    return Optional.empty();
                }
            }
        }
        return Optional.of(builder.build(entry.id(), entry.uploadTimeMs()))
                .filter(object -> object.entry().equals(entry));
    }
}
