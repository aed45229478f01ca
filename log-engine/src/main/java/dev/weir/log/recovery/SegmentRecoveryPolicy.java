// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import java.util.Arrays;

/// The decision table of log recovery. Given the results of scanning a segment, it decides whether
/// to keep, truncate or delete the segment, or to fail recovery.
///
/// Segments are evaluated in offset order. The first [Action#TRUNCATE] or [Action#DROP] also
/// deletes all later segments, which can contain only newer records that were never known to be
/// durable.
///
/// Two facts matter most. The first is whether a defect lies below the recovery point. A crash
/// cannot cause that, so the disk or a person did, and recovery fails instead of discarding data.
/// The same applies above the recovery point to defects that a crash cannot cause. The second is
/// whether the segment's sidecar (its index file) records an end, which reveals a missing tail even
/// if the remaining batches are valid.
///
/// Three cases need an explanation:
///
/// - Offsets that are missing between two segments can mean that a crash lost the end of the first.
///   Such a gap is legitimate if the first segment's sidecar records an end at the second's base
///   offset. If no sidecar records an end, the gap is accepted only below the recovery point, where
///   a crash loses nothing.
/// - A flushed batch with a wrong CRC stays in the log, so that it can be repaired from another
///   replica. Its length field may be corrupt too, however, and a wrong length would hide the
///   following batches. Unless the next batch, the sidecar or the batch's own contents confirm the
///   length, the whole log counts as corrupt.
/// - The log also counts as corrupt if a batch's leader epoch contradicts the other batches and
///   cannot be corrected. This holds even for an unflushed batch, because a crash can leave a batch
///   incomplete but cannot change its epoch.
///
/// Stateless and free of side effects.
public final class SegmentRecoveryPolicy {

    private SegmentRecoveryPolicy() {}

    /// Indicates whether offsets are missing between a segment and the previous one.
    public enum Gap {
        /// The segment is the first, starts where the previous one ends, or follows a legitimate
        /// gap.
        NONE,
        /// Offsets between the end of the previous segment and this base offset are missing.
        UNEXPLAINED
    }

    /// The state of a segment's sidecar file.
    public enum SidecarState {
        /// The sidecar belongs to this segment and records no end, so the segment was active.
        OPEN,
        /// The sidecar belongs to this segment and records an end, so the segment was sealed or
        /// truncated.
        ENDED,
        /// The sidecar does not exist.
        MISSING,
        /// The sidecar's header is corrupt.
        UNREADABLE,
        /// The sidecar belongs to an earlier segment with the same name: it contradicts batches
        /// that were never durable.
        STALE,
        /// The sidecar, and probably the batches too, belong to another partition or data
        /// directory.
        FOREIGN
    }

    /// The state of a segment's batches below the next segment's base offset.
    public enum ContentState {
        /// The batches are valid up to the recorded end or, if there is none, up to unwritten
        /// space.
        INTACT,
        /// The batches are valid, but end before the sidecar's end or the recovery point.
        ENDS_EARLY,
        /// The valid batches are followed by bytes that are not a batch, as after a torn write.
        TORN,
        /// A batch has a wrong CRC.
        BAD_CRC,
        /// A batch has a base offset below the end of the previous batch.
        OFFSET_DECREASED,
        /// A valid batch has a leader epoch that is inconsistent with its neighbors. Only disk
        /// corruption causes this, and the original epoch cannot be determined; see
        /// [LeaderEpochInference].
        EPOCH_UNCERTAIN,
        /// The batches are valid but do not match the sidecar's chained checksum: a write was lost
        /// or misdirected.
        NOT_AS_WRITTEN
    }

    /// The results of scanning one segment.
    ///
    /// @param gap whether offsets are missing before the segment
    /// @param sidecar the state of its sidecar
    /// @param content the state of its batches
    /// @param durable whether the first defect lies in data that was durable
    /// @param empty whether the segment has no valid batches before its end or first defect
    public record ScanFacts(
            Gap gap, SidecarState sidecar, ContentState content, boolean durable, boolean empty) {}

    /// The action that recovery takes for a segment.
    public enum Action {
        /// Keep the segment unchanged.
        KEEP,
        /// Keep the batches and record their end in the sidecar, rebuilding it if necessary.
        SEAL,
        /// Truncate the segment after its valid batches, and delete all later segments.
        TRUNCATE,
        /// Delete the segment and all later segments.
        DROP,
        /// Fail recovery, and discard nothing.
        FAIL
    }

    /// The rows of the decision table. Exactly one matches any [ScanFacts].
    public enum Rule {
        /// The segment belongs to another partition or data directory.
        FOREIGN_SIDECAR(Action.FAIL),
        /// Offsets that were durable are missing before this segment.
        DURABLE_SEGMENT_MISSING(Action.FAIL),
        /// The previous segment lost an unflushed tail, which leaves a gap before this one.
        LOST_TAIL_BELOW(Action.DROP),
        /// A sealed or truncated segment is intact.
        INTACT_SEALED(Action.KEEP),
        /// The segment that was active is intact.
        INTACT_ACTIVE(Action.SEAL),
        /// The batches are intact, but the sidecar is missing, corrupt or stale.
        INTACT_SIDECAR_REBUILT(Action.SEAL),
        /// The segment is empty.
        NEVER_WRITTEN(Action.DROP),
        /// Data that was durable is corrupt or missing.
        DURABLE_BYTES_CORRUPT(Action.FAIL),
        /// A leader epoch above the recovery point is corrupt and cannot be repaired.
        EPOCH_UNCERTAIN(Action.FAIL),
        /// The first batch is invalid and was never durable.
        NOTHING_VALID(Action.DROP),
        /// Unflushed batches at the end of the segment are missing.
        TRUNCATE_LOST_TAIL(Action.TRUNCATE),
        /// An unflushed batch was only partially written.
        TRUNCATE_TORN_TAIL(Action.TRUNCATE),
        /// An unflushed batch has a wrong CRC.
        TRUNCATE_BAD_CRC(Action.TRUNCATE),
        /// An unflushed batch has a base offset below the end of the previous batch.
        TRUNCATE_OFFSET_DECREASED(Action.TRUNCATE),
        /// Valid batches above the recovery point do not match the sidecar's chained checksum. A
        /// crash cannot cause that, and any batch since the previous index entry may be the wrong
        /// one.
        CHECKSUM_MISMATCH(Action.FAIL);

        private final Action action;

        Rule(Action action) {
            this.action = action;
        }

        /// Returns the action for a segment that matches this rule.
        public Action action() {
            return action;
        }

        /// Returns whether this rule applies to the facts.
        boolean matches(ScanFacts facts) {
            var foreign = facts.sidecar() == SidecarState.FOREIGN;
            if (this == FOREIGN_SIDECAR || foreign) {
                return this == FOREIGN_SIDECAR && foreign;
            }
            var gap = facts.gap() == Gap.UNEXPLAINED;
            var intact = facts.content() == ContentState.INTACT;
            var uncertain = facts.content() == ContentState.EPOCH_UNCERTAIN;
            return switch (this) {
                case FOREIGN_SIDECAR -> false;
                case DURABLE_SEGMENT_MISSING -> gap && facts.durable();
                case LOST_TAIL_BELOW -> gap && !facts.durable();
                case INTACT_SEALED -> !gap && intact && keeps(facts, SidecarState.ENDED);
                case INTACT_ACTIVE -> !gap && intact && keeps(facts, SidecarState.OPEN);
                case INTACT_SIDECAR_REBUILT ->
                        !gap
                                && intact
                                && (keeps(facts, SidecarState.MISSING)
                                        || keeps(facts, SidecarState.UNREADABLE)
                                        || keeps(facts, SidecarState.STALE));
                case NEVER_WRITTEN -> !gap && intact && facts.empty();
                case DURABLE_BYTES_CORRUPT -> !gap && !intact && facts.durable();
                case EPOCH_UNCERTAIN -> !gap && uncertain && !facts.durable();
                case NOTHING_VALID ->
                        !gap && !intact && !uncertain && !facts.durable() && facts.empty();
                case TRUNCATE_LOST_TAIL -> followsValidBatches(facts, ContentState.ENDS_EARLY);
                case TRUNCATE_TORN_TAIL -> followsValidBatches(facts, ContentState.TORN);
                case TRUNCATE_BAD_CRC -> followsValidBatches(facts, ContentState.BAD_CRC);
                case TRUNCATE_OFFSET_DECREASED ->
                        followsValidBatches(facts, ContentState.OFFSET_DECREASED);
                case CHECKSUM_MISMATCH -> followsValidBatches(facts, ContentState.NOT_AS_WRITTEN);
            };
        }

        private static boolean keeps(ScanFacts facts, SidecarState sidecar) {
            return !facts.empty() && facts.sidecar() == sidecar;
        }

        private static boolean followsValidBatches(ScanFacts facts, ContentState content) {
            return facts.gap() == Gap.NONE
                    && facts.content() == content
                    && !facts.durable()
                    && !facts.empty();
        }
    }

    /// Returns whether a gap in the offsets could also be one wrong bit in a batch's base offset.
    ///
    /// The CRC does not cover the base offset, so recovery checks it against the batches before and
    /// after it. The log's last batch has none after it. Suppose that the previous batch ends at
    /// offset 8, and the last one starts at 12. Compaction may have removed the offsets 8 to 11, or
    /// one bit of the value 8 may have flipped. Recovery cannot tell which.
    ///
    /// A follower can append such a batch when it copies a compacted log. If the batch is the last
    /// one in the log, the follower seals the segment. That writes the end offset to the sidecar,
    /// with which a later recovery can confirm the base offset. A follower that is still below the
    /// high watermark skips this step, because no commit depends on its copy of the batch. In an
    /// active segment, such a batch is therefore corrupt or was never needed for a commit.
    ///
    /// @param previousEndOffset the end offset of the previous batch, or the segment's base offset
    public static boolean isAmbiguousGap(long previousEndOffset, long baseOffset) {
        return Long.bitCount(previousEndOffset ^ baseOffset) == 1;
    }

    /// Returns the rule that applies to the facts.
    public static Rule decide(ScanFacts facts) {
        return Arrays.stream(Rule.values())
                .filter(rule -> rule.matches(facts))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no recovery rule matches " + facts));
    }
}
