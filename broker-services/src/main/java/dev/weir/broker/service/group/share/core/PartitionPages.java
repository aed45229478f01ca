// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Stores a share group's unfinished records of one partition in pages of 128 offsets, so that a
/// poll rewrites only the pages that it has changed.
///
/// A page's key is a *slot* number, which a later page uses again. If the key were the offset, a
/// busy group would leave millions of tombstones per day, and each new coordinator would read them.
///
/// The partition's *header* record stores the next offset to examine. A record below that offset is
/// finished unless a page with the header's state epoch lists it. A coordinator can fail between
/// writing the pages and the header, so the writes are ordered to leave a valid state after each
/// one:
///
/// - Normally, the pages come first, in ascending order of their offsets, and then the header. If
///   the header advanced first, the records that no page lists yet would count as finished.
/// - When state is discarded, the header or its tombstone comes first. If the pages were removed
///   first, their records would count as finished. This applies to a reset, a truncation and a
///   deletion, and when the coordinator drops records that it had read ahead of the deliveries.
///
/// An interrupted write can leave pages without a header, pages whose state epoch differs from the
/// header's, and pages that list records at or above the header's next offset. A new coordinator
/// ignores these leftovers. A new header could make them appear valid, so the coordinator erases
/// them before it writes one.
///
/// Not thread-safe.
final class PartitionPages {

    private final ShareContext context;
    private final TopicIdPartition id;
    private final int stateEpoch;
    private final SortedSet<Long> dirtyPages = new TreeSet<>();
    private final Map<Long, Integer> slotsByPage = new TreeMap<>();
    private final BitSet usedSlots = new BitSet();

    PartitionPages(ShareContext context, TopicIdPartition id, int stateEpoch) {
        this.context = context;
        this.id = id;
        this.stateEpoch = stateEpoch;
    }

    void onRecordChanged(long offset) {
        if (dirtyPages.add(offset / ShareRecord.PAGE_OFFSETS)) {
            context.dirtyPartitions.add(id);
        }
    }

    /// Registers a stored page after its records below `nextOffset` were restored. Any others are
    /// from an interrupted append. They are erased, or a later header would make them valid.
    void onLoaded(ShareRecord.Page stored, long nextOffset) {
        long page = stored.firstOffset() / ShareRecord.PAGE_OFFSETS;
        slotsByPage.put(page, stored.slot());
        usedSlots.set(stored.slot());
        dirtyPages.remove(page);
        var last = stored.ranges().getLast().run();
        if (last.firstOffset() + last.count() > nextOffset) {
            onRecordChanged(stored.firstOffset());
        }
    }

    /// Writes the changed pages in ascending order. No prefix of the log then has a record as
    /// acquired while an earlier one with its key is unfinished.
    void write(UnfinishedRecords records) {
        // A slot that was reused at once would move the removal of its old page out of that order.
        var freedSlots = new BitSet();
        for (long page : dirtyPages) {
            long firstOffset = page * ShareRecord.PAGE_OFFSETS;
            var content = records.between(firstOffset, firstOffset + ShareRecord.PAGE_OFFSETS - 1);
            if (content.isEmpty()) {
                var slot = slotsByPage.remove(page);
                if (slot != null) {
                    freedSlots.set(slot);
                    context.writeTombstone(new ShareRecord.Key.OfPage(id, slot));
                }
            } else {
                int slot = slotsByPage.computeIfAbsent(page, _ -> usedSlots.nextClearBit(0));
                usedSlots.set(slot);
                context.host.write(new ShareRecord.Page(id, slot, stateEpoch, toRanges(content)));
            }
        }
        usedSlots.andNot(freedSlots);
        dirtyPages.clear();
    }

    private static List<ShareRecord.Range> toRanges(List<UnfinishedRecord> records) {
        var ranges = new ArrayList<ShareRecord.Range>();
        int start = 0;
        for (int end = 1; end <= records.size(); end++) {
            if (end == records.size() || !areInOneRange(records.get(end - 1), records.get(end))) {
                ranges.add(toRange(records.subList(start, end)));
                start = end;
            }
        }
        return ranges;
    }

    private static boolean areInOneRange(UnfinishedRecord previous, UnfinishedRecord next) {
        return !previous.endsBatch
                && next.offset == previous.offset + 1
                && next.sizeBytes == previous.sizeBytes
                && next.deliveryCount == previous.deliveryCount
                && next.isUndecided == previous.isUndecided
                && next.returns == previous.returns
                && (next.keyHash == 0) == (previous.keyHash == 0)
                && next.status.equals(previous.status);
    }

    private static ShareRecord.Range toRange(List<UnfinishedRecord> records) {
        var first = records.getFirst();
        List<Long> hashes =
                first.keyHash == 0
                        ? List.of()
                        : records.stream().map(each -> each.keyHash).toList();
        var run =
                new ScanOutcome.Run(
                        first.offset,
                        records.size(),
                        first.sizeBytes,
                        records.getLast().endsBatch,
                        hashes,
                        first.isUndecided);
        return new ShareRecord.Range(run, first.deliveryCount, first.returns, first.status);
    }
}
