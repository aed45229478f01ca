// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.core.ReplicaProgress;
import dev.weir.replica.core.ReplicaReport;

import java.util.ArrayList;
import java.util.List;

/// What became of one offset of a partition.
public final class RecordFindings {

    private RecordFindings() {}

    /// What there is to say: of the record, and then of the partition where that is why.
    ///
    /// @param facts with a leader that told
    /// @param content what that leader's log has at the offset, looked up after it told
    /// @return never empty
    public static List<Finding> of(
            PartitionFacts facts, ReplicaReport report, long offset, OffsetContent content) {
        var at = "offset " + offset;
        return switch (content) {
            case OffsetContent.Stored(var batch, _) ->
                    offset < report.highWatermark()
                            ? List.of(readable(at, batch))
                            : notCommitted(facts, report, offset);
            case OffsetContent.Control _ ->
                    List.of(
                            Finding.of(
                                    FindingCode.RECORD_IS_CONTROL,
                                    List.of(),
                                    at
                                            + " is a control batch's: it marks the end of a"
                                            + " transaction, and no consumer is given it"));
            case OffsetContent.Compacted(long next) ->
                    List.of(
                            isCompacted(facts)
                                    ? compacted(facts, at, next)
                                    : missing(facts, at, next));
            case OffsetContent.Removed(long start) ->
                    List.of(
                            offset < facts.state().deleted().endOffset()
                                    ? deleted(facts, at, start)
                                    : removed(facts, at, start));
            case OffsetContent.Unwritten(long end) ->
                    List.of(
                            Finding.of(
                                            FindingCode.RECORD_NOT_WRITTEN,
                                            List.of(),
                                            "nothing was written at "
                                                    + at
                                                    + " yet: the next record gets offset "
                                                    + end)
                                    .advising(
                                            "if it was acknowledged, the topic was deleted and made"
                                                    + " anew since, or somebody ordered an unclean"
                                                    + " election")
                                    .measuring(Measure.OFFSET, end));
            case OffsetContent.Damaged _ -> List.of(damaged(facts, at));
            case OffsetContent.NoRecords(var batch) ->
                    List.of(noRecords(at, batch.lastOffset() + 1));
            case OffsetContent.Unreadable _ ->
                    List.of(
                            PartitionFindings.directoryOffline(
                                    facts.state().leader().orElseThrow()));
        };
    }

    private static Finding readable(String at, OffsetContent.BatchFacts batch) {
        return Finding.of(
                FindingCode.RECORD_READABLE,
                List.of(),
                at
                        + " is committed, and consumers are given it; it came with a batch of "
                        + Words.records(batch.recordCount())
                        + " in leader epoch "
                        + batch.leaderEpoch());
    }

    private static List<Finding> notCommitted(
            PartitionFacts facts, ReplicaReport report, long offset) {
        var waitsFor =
                facts.isBelowMinimum()
                        ? facts.outOfSync()
                        : report.replicas().stream()
                                .filter(r -> PartitionFindings.isAwaited(r, report, offset))
                                .map(ReplicaProgress::nodeId)
                                .sorted()
                                .toList();
        var findings = new ArrayList<Finding>();
        findings.add(
                Finding.of(
                                FindingCode.RECORD_NOT_COMMITTED,
                                waitsFor,
                                "offset "
                                        + offset
                                        + " is appended, but not committed, so consumers are not"
                                        + " given it: "
                                        + reason(facts, waitsFor))
                        .measuring(Measure.OFFSET, report.highWatermark()));
        findings.addAll(PartitionFindings.problems(facts));
        return findings;
    }

    private static String reason(PartitionFacts facts, List<Integer> waitsFor) {
        if (facts.isBelowMinimum()) {
            return "too few replicas are in sync";
        }
        return waitsFor.isEmpty()
                ? "it is being committed this moment"
                : "it waits for " + Words.nodes(waitsFor);
    }

    private static boolean isCompacted(PartitionFacts facts) {
        return facts.setting(ConfigKeys.CLEANUP_POLICY).value().contains("compact");
    }

    private static Finding missing(PartitionFacts facts, String at, long next) {
        var text =
                "the log has no record at "
                        + at
                        + ": 'weir topic salvage' gave it up or skipped it, or the topic was"
                        + " compacted earlier; the log continues at offset "
                        + next
                        + " or above";
        return Finding.of(FindingCode.RECORD_MISSING, List.of(), text)
                .decidedBy(List.of(facts.setting(ConfigKeys.CLEANUP_POLICY)))
                .measuring(Measure.OFFSET, next);
    }

    private static Finding compacted(PartitionFacts facts, String at, long next) {
        return Finding.of(
                        FindingCode.RECORD_COMPACTED,
                        List.of(),
                        "compaction removed "
                                + at
                                + ": a later record has the same key, or it deleted its key long"
                                + " ago; the log goes on at offset "
                                + next
                                + " or above")
                .decidedBy(List.of(facts.setting(ConfigKeys.CLEANUP_POLICY)))
                .measuring(Measure.OFFSET, next);
    }

    private static Finding deleted(PartitionFacts facts, String at, long start) {
        long end = facts.state().deleted().endOffset();
        return Finding.of(
                        FindingCode.RECORD_DELETED,
                        List.of(),
                        at
                                + " was deleted: somebody had all records below offset "
                                + end
                                + " deleted")
                .advising("read on from offset " + start)
                .measuring(Measure.OFFSET, end);
    }

    private static Finding removed(PartitionFacts facts, String at, long start) {
        var limits = limits(facts);
        var why =
                limits.isEmpty()
                        ? "that was by a retention that has been changed since"
                        : "the topic keeps no more by "
                                + String.join(" and ", limits.stream().map(Setting::text).toList())
                                + ", which goes by the time that a record is stamped with: 0, or"
                                + " seconds for milliseconds, is decades ago";
        return Finding.of(
                        FindingCode.RECORD_REMOVED,
                        List.of(),
                        at + " was removed: the log begins at offset " + start + "; " + why)
                .advising("read on from offset " + start)
                .decidedBy(limits)
                .measuring(Measure.OFFSET, start);
    }

    private static List<Setting> limits(PartitionFacts facts) {
        var policy = facts.setting(ConfigKeys.CLEANUP_POLICY).value();
        if (!List.of(policy.split(",")).contains(ConfigKeys.DELETE)) {
            return List.of();
        }
        return List.of(ConfigKeys.RETENTION_MS, ConfigKeys.RETENTION_BYTES).stream()
                .map(facts::setting)
                .filter(limit -> !limit.value().equals("-1"))
                .toList();
    }

    private static Finding noRecords(String at, long next) {
        return Finding.of(
                        FindingCode.RECORD_CORRUPT,
                        List.of(),
                        "the batch with "
                                + at
                                + " is stored as its producer sent it, but what it holds compressed"
                                + " are no records: nobody can read them")
                .advising("read on from offset " + next)
                .measuring(Measure.OFFSET, next);
    }

    private static Finding damaged(PartitionFacts facts, String at) {
        int leader = facts.state().leader().orElseThrow();
        boolean isOnlyCopy = facts.state().isr().size() == 1;
        return Finding.of(
                        FindingCode.RECORD_CORRUPT,
                        List.of(leader),
                        "what node "
                                + leader
                                + " has stored at "
                                + at
                                + " is not what was written, and is not given out")
                .advising(
                        "stop node "
                                + leader
                                + " and check its disk with 'weir log verify'; "
                                + (isOnlyCopy
                                        ? "no other replica is in sync"
                                        : "another replica, which may have it whole, leads then"));
    }
}
