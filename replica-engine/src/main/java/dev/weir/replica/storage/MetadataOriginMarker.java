// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.CheckpointFile;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/// A marker file (`metadata-origin`) that lets a node detect that the cluster was formed again or
/// its metadata was rolled back (ADR 0045). Each data directory has one. The layout is in
/// `docs/internals/formats.md`.
///
/// @param position a position at or after the last change of the directory's partitions; empty in a
///   file of version 1
/// @param orphans partitions that were created under other metadata
record MetadataOriginMarker(Optional<TimelinePosition> position, Set<TopicIdPartition> orphans) {

    static final String FILE = "metadata-origin";

    private static final int VERSION = 2;
    private static final int HEADER_BYTES = 40;

    /// The version without a position. Its header is ignored, and written as zeros.
    private static final int OLD_VERSION = 1;

    private static final int OLD_HEADER_BYTES = 24;
    private static final int ORPHAN_BYTES = 20;

    /// Returns the origin, or empty if the file is missing or corrupt. Blocks on the disk.
    static Optional<MetadataOriginMarker> read(LogDirectory directory) {
        if (!(file(directory, VERSION).read()
                instanceof CheckpointFile.ReadOutcome.Present(int version, var payload))) {
            return Optional.empty();
        }
        int headerBytes = version == VERSION ? HEADER_BYTES : OLD_HEADER_BYTES;
        if (payload.remaining() < headerBytes
                || (payload.remaining() - headerBytes) % ORPHAN_BYTES != 0) {
            return Optional.empty();
        }
        Optional<TimelinePosition> position =
                version == VERSION
                        ? Optional.of(
                                new TimelinePosition(id(payload), id(payload), payload.getLong()))
                        : Optional.empty();
        payload.position(headerBytes);
        var orphans = new TreeSet<TopicIdPartition>();
        while (payload.hasRemaining()) {
            orphans.add(TopicIdPartition.validated(id(payload), payload.getInt()));
        }
        return Optional.of(new MetadataOriginMarker(position, orphans));
    }

    /// Replaces the file atomically. Durable on return.
    void write(LogDirectory directory) {
        int headerBytes = position.isPresent() ? HEADER_BYTES : OLD_HEADER_BYTES;
        var payload = ByteBuffer.allocate(headerBytes + orphans.size() * ORPHAN_BYTES);
        position.ifPresent(
                at -> put(put(payload, at.formationId()), at.timelineId()).putLong(at.offset()));
        payload.position(headerBytes);
        orphans.forEach(id -> put(payload, id.topicId()).putInt(id.partition()));
        file(directory, position.isPresent() ? VERSION : OLD_VERSION).write(payload.array());
    }

    private static UUID id(ByteBuffer payload) {
        return new UUID(payload.getLong(), payload.getLong());
    }

    private static ByteBuffer put(ByteBuffer payload, UUID id) {
        return payload.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }

    private static CheckpointFile file(LogDirectory directory, int version) {
        return new CheckpointFile(directory.disk(), directory.path(), FILE, "ORIG", version);
    }
}
