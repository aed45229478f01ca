// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.replica.core.OffsetInspection;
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
            PartitionFacts facts, ReplicaReport report, long offset, OffsetInspection content) {
        var offsetText = "offset " + offset;
        return switch (content) {
            case OffsetInspection.Stored(var batch, _) ->
                    offset < report.highWatermark()
                            ? List.of(readable(offsetText, batch))
                            : notCommitted(facts, report, offset);
            case OffsetInspection.Control _ ->
                    List.of(
                            Finding.of(
                                    FindingCode.RECORD_IS_CONTROL,
                                    List.of(),
                                    offsetText
                                            + " is a control batch's: it marks the end of a"
                                            + " transaction, and no consumer is given it"));
            case OffsetInspection.Compacted(long next) ->
                    List.of(
                            isCompacted(facts)
                                    ? compacted(facts, offsetText, next)
                                    : missing(facts, offsetText, next));
            case OffsetInspection.Removed(long start) ->
                    List.of(
                            offset < facts.state().deleted().endOffset()
                                    ? deleted(facts, offsetText, start)
                                    : removed(facts, offsetText, start));
            case OffsetInspection.Unwritten(long end) ->
                    List.of(
                            Finding.of(
                                            FindingCode.RECORD_NOT_WRITTEN,
                                            List.of(),
                                            "nothing was written at "
                                                    + offsetText
                                                    + " yet: the next record gets offset "
                                                    + end)
                                    .withAdvice(
                                            "if it was acknowledged, the topic was deleted and made"
                                                    + " anew since, or somebody ordered an unclean"
                                                    + " election")
                                    .withMeasure(Measure.OFFSET, end));
            case OffsetInspection.Corrupt _ -> List.of(corruption(facts, offsetText));
            case OffsetInspection.Undecodable(var batch) ->
                    List.of(undecodable(offsetText, batch.lastOffset() + 1));
            case OffsetInspection.Unreadable _ ->
                    List.of(
                            PartitionFindings.directoryOffline(
                                    facts.state().leader().orElseThrow()));
        };
    }

    private static Finding readable(String offsetText, OffsetInspection.BatchHeader batch) {
        return Finding.of(
                FindingCode.RECORD_READABLE,
                List.of(),
                offsetText
                        + " is committed, and consumers are given it; it came with a batch of "
                        + FindingText.records(batch.recordCount())
                        + " in leader epoch "
                        + batch.leaderEpoch());
    }

    private static List<Finding> notCommitted(
            PartitionFacts facts, ReplicaReport report, long offset) {
        var awaitedNodes =
                facts.isUnderMinIsr()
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
                                awaitedNodes,
                                "offset "
                                        + offset
                                        + " is appended, but not committed, so consumers are not"
                                        + " given it: "
                                        + reason(facts, awaitedNodes))
                        .withMeasure(Measure.OFFSET, report.highWatermark()));
        findings.addAll(PartitionFindings.problems(facts));
        return findings;
    }

    private static String reason(PartitionFacts facts, List<Integer> awaitedNodes) {
        if (facts.isUnderMinIsr()) {
            return "too few replicas are in sync";
        }
        return awaitedNodes.isEmpty()
                ? "it is being committed this moment"
                : "it waits for " + FindingText.nodes(awaitedNodes);
    }

    private static boolean isCompacted(PartitionFacts facts) {
        return facts.setting(ConfigKeys.CLEANUP_POLICY).value().contains("compact");
    }

    private static Finding missing(PartitionFacts facts, String offsetText, long next) {
        var text =
                "the log has no record at "
                        + offsetText
                        + ": 'weir topic salvage' gave it up or skipped it, or the topic was"
                        + " compacted earlier; the log continues at offset "
                        + next
                        + " or above";
        return Finding.of(FindingCode.RECORD_MISSING, List.of(), text)
                .withSettings(List.of(facts.setting(ConfigKeys.CLEANUP_POLICY)))
                .withMeasure(Measure.OFFSET, next);
    }

    private static Finding compacted(PartitionFacts facts, String offsetText, long next) {
        return Finding.of(
                        FindingCode.RECORD_COMPACTED,
                        List.of(),
                        "compaction removed "
                                + offsetText
                                + ": a later record has the same key, or it deleted its key long"
                                + " ago; the log goes on at offset "
                                + next
                                + " or above")
                .withSettings(List.of(facts.setting(ConfigKeys.CLEANUP_POLICY)))
                .withMeasure(Measure.OFFSET, next);
    }

    private static Finding deleted(PartitionFacts facts, String offsetText, long start) {
        long end = facts.state().deleted().endOffset();
        return Finding.of(
                        FindingCode.RECORD_DELETED,
                        List.of(),
                        offsetText
                                + " was deleted: somebody had all records below offset "
                                + end
                                + " deleted")
                .withAdvice("read on from offset " + start)
                .withMeasure(Measure.OFFSET, end);
    }

    private static Finding removed(PartitionFacts facts, String offsetText, long start) {
        var limits = retentionLimits(facts);
        var cause =
                limits.isEmpty()
                        ? "that was by a retention that has been changed since"
                        : "the topic keeps no more by "
                                + String.join(
                                        " and ",
                                        limits.stream().map(EffectiveSetting::text).toList())
                                + ", which goes by the time that a record is stamped with: 0, or"
                                + " seconds for milliseconds, is decades ago";
        return Finding.of(
                        FindingCode.RECORD_REMOVED,
                        List.of(),
                        offsetText
                                + " was removed: the log begins at offset "
                                + start
                                + "; "
                                + cause)
                .withAdvice("read on from offset " + start)
                .withSettings(limits)
                .withMeasure(Measure.OFFSET, start);
    }

    private static List<EffectiveSetting> retentionLimits(PartitionFacts facts) {
        var policy = facts.setting(ConfigKeys.CLEANUP_POLICY).value();
        if (!List.of(policy.split(",")).contains(ConfigKeys.DELETE)) {
            return List.of();
        }
        return List.of(ConfigKeys.RETENTION_MS, ConfigKeys.RETENTION_BYTES).stream()
                .map(facts::setting)
                .filter(limit -> !limit.value().equals("-1"))
                .toList();
    }

    private static Finding undecodable(String offsetText, long next) {
        return Finding.of(
                        FindingCode.RECORD_CORRUPT,
                        List.of(),
                        "the batch with "
                                + offsetText
                                + " is stored as its producer sent it, but what it holds compressed"
                                + " are no records: nobody can read them")
                .withAdvice("read on from offset " + next)
                .withMeasure(Measure.OFFSET, next);
    }

    private static Finding corruption(PartitionFacts facts, String offsetText) {
        int leader = facts.state().leader().orElseThrow();
        boolean isOnlyReplica = facts.state().isr().size() == 1;
        return Finding.of(
                        FindingCode.RECORD_CORRUPT,
                        List.of(leader),
                        "what node "
                                + leader
                                + " has stored at "
                                + offsetText
                                + " is not what was written, and is not given out")
                .withAdvice(
                        "stop node "
                                + leader
                                + " and check its disk with 'weir log verify'; "
                                + (isOnlyReplica
                                        ? "no other replica is in sync"
                                        : "another replica, which may have it whole, leads then"));
    }
}
