// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.core.AdoptionRule;
import dev.weir.remote.core.LocalLogView;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.PageSummary;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Reads what the [AdoptionRule] asks for from the store and from the local log.
record AdoptionEvidence(PartitionObjects objects, LocalLog log, LocalLogView view)
        implements AdoptionRule.Evidence {

    @Override
    public Optional<Manifest> manifest(ObjectId id) {
        return objects.manifest(id);
    }

    @Override
    public Optional<ManifestPage> page(PageSummary summary) {
        return objects.page(summary);
    }

    /// Two histories can use the same leader epoch, so the batches are compared too.
    @Override
    public boolean matchesLocalLog(Manifest manifest) {
        long lastOffset = manifest.endOffset() - 1;
        if (log.epochAt(lastOffset).orElse(manifest.lastLeaderEpoch())
                != manifest.lastLeaderEpoch()) {
            return false;
        }
        if (lastOffset < Math.max(view.startOffset(), view.deletedEndOffset())) {
            return true;
        }
        if (lastOffset >= view.stableOffset()) {
            throw new JobException(
                    "offset "
                            + lastOffset
                            + " cannot be compared with the store until it is committed");
        }
        var entries = objects.entries(manifest.ranges().getLast());
        try {
            return !entries.isEmpty()
                    && (entries.getLast().isLost()
                            || objects.lastChunk(entries.getLast(), this::allocateChunk)
                                    .filter(
                                            chunk ->
                                                    endsWithLocalBatch(chunk.batches(), lastOffset))
                                    .isPresent());
        } finally {
            log.release();
        }
    }

    /// A chunk can be as large as a batch, and after an election all threads may compare one. They
    /// therefore wait for the memory, including that of the local batch.
    private ByteBuffer allocateChunk(int bytes) {
        log.reserve(2L * bytes);
        return log.allocate(bytes);
    }

    private boolean endsWithLocalBatch(ByteBuffer remote, long offset) {
        return switch (log.read(offset, 1)) {
            case LocalLog.Read.Batches(var local, _) ->
                    local.hasRemaining()
                            && local.remaining() <= remote.limit()
                            && local.equals(
                                    remote.slice(
                                            remote.limit() - local.remaining(), local.remaining()));
            // The store has the only intact copy, and the epochs match.
            case LocalLog.Read.Corrupt _ -> true;
            case LocalLog.Read.Unavailable(var reason) -> throw new JobException(reason);
        };
    }
}
