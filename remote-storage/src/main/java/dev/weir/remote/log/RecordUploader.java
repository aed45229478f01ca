// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogLimits;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.DataObjectBuilder;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.store.ObjectStoreException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Copies the records that follow a remote log into data objects. Not thread-safe.
///
/// Offsets that no replica can read become lost ranges, because they would otherwise stop all later
/// uploads and fill the disks. A corrupt batch first gets time for its repair.
final class RecordUploader {

    /// @param entries consecutive entries whose objects are stored
    /// @param isComplete whether no decided batch follows them
    /// @param failure what ended the upload after these entries
    record Result(
            List<DataEntry> entries,
            long endOffset,
            boolean isComplete,
            Optional<RuntimeException> failure) {}

    private final RemoteLogLimits limits;

    /// The offset of the last corrupt read, or -1 if the log has been read to its end since.
    private long corruptOffset = -1;

    private long corruptSinceMs;

    RecordUploader(RemoteLogLimits limits) {
        this.limits = limits;
    }

    /// @param ids supplies a new id for each object
    /// @param objectBytes the size of a complete object
    Result upload(
            RemoteLogFacts facts,
            PartitionObjects objects,
            LocalLog log,
            Supplier<ObjectId> ids,
            int objectBytes) {
        var local = facts.local();
        var entries = new ArrayList<DataEntry>();
        long offset = facts.uploadOffset();
        try {
            do {
                long estimatedBytes = local.estimateBytes(offset, local.stableOffset());
                var entry =
                        uploadObject(
                                facts,
                                objects,
                                log,
                                ids.get(),
                                offset,
                                Math.min(objectBytes, 2 * estimatedBytes + limits.chunkBytes()));
                entry.ifPresent(entries::add);
                offset = entry.map(DataEntry::endOffset).orElse(offset);
                if (entry.isEmpty() || offset >= local.stableOffset()) {
                    corruptOffset = -1;
                    return new Result(entries, offset, true, Optional.empty());
                }
            } while (entries.size() < limits.objectsPerCommit()
                    && !log.shouldYield()
                    && local.estimateBytes(offset, local.stableOffset()) >= objectBytes);
            return new Result(entries, offset, false, Optional.empty());
        } catch (ObjectStoreException | JobException e) {
            return new Result(entries, offset, false, Optional.of(e));
        }
    }

    /// Returns the entry for offsets that no replica has.
    static DataEntry lostRange(
            RemoteLogFacts facts, LocalLog log, long startOffset, long endOffset) {
        return DataEntry.lost(
                startOffset,
                endOffset,
                log.epochAt(endOffset - 1).orElse(Math.max(0, facts.remote().lastLeaderEpoch())),
                lostRangeTimestampMs(facts, endOffset));
    }

    /// A clock that has jumped ahead would delay the expiry of the range and of all later objects.
    /// While the clock is not trusted, the range is therefore no newer than the next segment.
    private static long lostRangeTimestampMs(RemoteLogFacts facts, long endOffset) {
        if (facts.mayExpire()) {
            return facts.wallMs();
        }
        return facts.local().segments().stream()
                .filter(segment -> segment.endOffset() > endOffset && segment.maxTimestampMs() >= 0)
                .findFirst()
                .map(segment -> Math.min(segment.maxTimestampMs(), facts.wallMs()))
                .orElse(facts.wallMs());
    }

    /// @return empty if no batch follows `offset`
    private Optional<DataEntry> uploadObject(
            RemoteLogFacts facts,
            PartitionObjects objects,
            LocalLog log,
            ObjectId id,
            long offset,
            long maxBytes) {
        var builder = new DataObjectBuilder(offset, limits.chunkBytes());
        try {
            log.reserve(maxBytes);
            while (builder.sizeBytes() < maxBytes
                    && builder.endOffset() < facts.local().stableOffset()) {
                var read =
                        log.read(
                                builder.endOffset(),
                                (int)
                                        Math.min(
                                                limits.chunkBytes(),
                                                maxBytes - builder.sizeBytes()));
                if (read instanceof LocalLog.Read.Batches(var bytes, var aborted)
                        && bytes.hasRemaining()) {
                    builder.add(bytes, aborted);
                } else if (read instanceof LocalLog.Read.Unavailable(var reason)
                        && builder.isEmpty()) {
                    corruptOffset = -1;
                    throw new JobException(reason);
                } else if (read instanceof LocalLog.Read.Corrupt(long nextOffset)
                        && builder.isEmpty()) {
                    awaitRepair(offset, facts.nowMs());
                    return Optional.of(
                            lostRange(
                                    facts,
                                    log,
                                    offset,
                                    Math.min(nextOffset, facts.local().stableOffset())));
                } else {
                    break;
                }
            }
            if (builder.isEmpty()) {
                return Optional.empty();
            }
            var object = builder.build(id, facts.wallMs());
            objects.put(object);
            if (builder.sizeBytes() >= maxBytes) {
                corruptOffset = -1;
            }
            return Optional.of(object.entry());
        } finally {
            log.release();
        }
    }

    /// Fails unless the batch was corrupt in the previous attempt too. Batches that are close to
    /// each other share one waiting time.
    private void awaitRepair(long offset, long nowMs) {
        if (corruptOffset < 0) {
            corruptSinceMs = nowMs;
        }
        if (offset != corruptOffset || nowMs - corruptSinceMs < limits.repairGraceMs()) {
            corruptOffset = offset;
            throw new JobException(
                    "the batch at offset "
                            + offset
                            + " is corrupt on all replicas, and will be skipped unless it is"
                            + " repaired");
        }
    }
}
