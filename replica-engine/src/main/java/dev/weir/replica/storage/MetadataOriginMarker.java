// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.CheckpointFile;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/// A marker file (`metadata-origin`) that lets a node detect that the cluster metadata was
/// reformatted or rolled back, so that it does not mistake its partitions for deleted ones. Each
/// data directory has one, which identifies the metadata log that created its partitions. The
/// layout is in `docs/internals/formats.md`.
///
/// @param metadataId the id of the metadata log
/// @param offset a metadata offset at or after the last assignment of a new partition
/// @param orphans partitions that were created under other metadata
record MetadataOriginMarker(UUID metadataId, long offset, Set<TopicIdPartition> orphans) {

    static final String FILE = "metadata-origin";

    private static final int HEADER_BYTES = 24;
    private static final int ORPHAN_BYTES = 20;

    /// Returns the origin, or empty if the file is missing or corrupt. Blocks on the disk.
    static Optional<MetadataOriginMarker> read(LogDirectory directory) {
        if (!(file(directory).read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload))
                || payload.remaining() < HEADER_BYTES
                || (payload.remaining() - HEADER_BYTES) % ORPHAN_BYTES != 0) {
            return Optional.empty();
        }
        var metadataId = new UUID(payload.getLong(), payload.getLong());
        long offset = payload.getLong();
        var orphans = new TreeSet<TopicIdPartition>();
        while (payload.hasRemaining()) {
            orphans.add(
                    TopicIdPartition.validated(
                            new UUID(payload.getLong(), payload.getLong()), payload.getInt()));
        }
        return Optional.of(new MetadataOriginMarker(metadataId, offset, orphans));
    }

    /// Replaces the file atomically. Durable on return.
    void write(LogDirectory directory) {
        var payload = ByteBuffer.allocate(HEADER_BYTES + orphans.size() * ORPHAN_BYTES);
        put(payload, metadataId).putLong(offset);
        orphans.forEach(id -> put(payload, id.topicId()).putInt(id.partition()));
        file(directory).write(payload.array());
    }

    /// Returns whether the metadata that this process registered with is a continuation of this
    /// origin. A registration has a higher offset than anything earlier processes saw, unless the
    /// metadata was rolled back.
    boolean isContinuedBy(UUID currentId, long registrationOffset) {
        return metadataId.equals(currentId) && offset < registrationOffset;
    }

    private static ByteBuffer put(ByteBuffer payload, UUID id) {
        return payload.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }

    private static CheckpointFile file(LogDirectory directory) {
        return new CheckpointFile(directory.disk(), directory.path(), FILE, "ORIG", 1);
    }
}
