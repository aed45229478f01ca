// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.DataObject;
import dev.weir.remote.format.DataObjectBuilder;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;

/// The repair of missing data objects from the leader's log, during one job. Not thread-safe.
///
/// An object's bytes depend only on its batches and their transactions. It is therefore written
/// again under its own key, which needs no commit, and is safe on a deposed leader.
final class ObjectRepair {

    private static final Logger LOG = LoggerFactory.getLogger(ObjectRepair.class);

    enum Outcome {
        REPAIRED,

        /// The local log has the offsets, but the job's turn is over.
        DEFERRED,

        /// The local log lacks some of the batches, or cannot read them.
        IMPOSSIBLE
    }

    private final RemoteLogFacts facts;
    private final PartitionObjects objects;
    private final LocalLog log;
    private final int chunkBytes;
    private final Runnable onStart;
    private boolean hasRepaired;

    /// @param onStart called before the local log is read for an object
    ObjectRepair(
            RemoteLogFacts facts,
            PartitionObjects objects,
            LocalLog log,
            int chunkBytes,
            Runnable onStart) {
        this.facts = facts;
        this.objects = objects;
        this.log = log;
        this.chunkBytes = chunkBytes;
        this.onStart = onStart;
    }

    /// Uploads a missing object. The first one ignores the rate limit, so that uploads cannot
    /// starve the repair.
    ///
    /// @throws dev.weir.remote.store.ObjectStoreException if the upload fails
    Outcome repair(DataEntry entry) {
        var local = facts.local();
        if (local.diverges()
                || entry.startOffset() < Math.max(local.startOffset(), local.deletedEndOffset())) {
            return Outcome.IMPOSSIBLE;
        }
        if (hasRepaired && log.shouldYield()) {
            return Outcome.DEFERRED;
        }
        onStart.run();
        try {
            log.reserve(entry.sizeBytes());
            var object = rebuild(entry).orElse(null);
            if (object == null) {
                return Outcome.IMPOSSIBLE;
            }
            objects.put(object);
        } finally {
            log.release();
        }
        hasRepaired = true;
        LOG.warn(
                "Uploaded {} again from the local log, because the object store had lost it. Check"
                        + " whether a lifecycle rule of the bucket deletes objects",
                objects.key(entry.object().orElseThrow()));
        return Outcome.REPAIRED;
    }

    /// Returns empty unless the local batches give exactly the object that the entry describes.
    private Optional<DataObject> rebuild(DataEntry entry) {
        var builder = new DataObjectBuilder(entry.startOffset(), chunkBytes);
        while (builder.sizeBytes() < entry.sizeBytes()) {
            int maxBytes = (int) Math.min(chunkBytes, entry.sizeBytes() - builder.sizeBytes());
            if (log.read(builder.endOffset(), maxBytes) instanceof LocalLog.Read.Batches batches
                    && batches.bytes().hasRemaining()) {
                builder.add(batches.bytes(), batches.aborted());
            } else {
                return Optional.empty();
            }
        }
        return Optional.of(builder.build(entry.id(), entry.uploadTimeMs()))
                .filter(object -> object.entry().equals(entry));
    }
}
