// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.text.DisplayText;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaProgress;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Diagnoses the record at one offset of a partition, for `weir explain record`: whether it is
/// readable, uncommitted, behind a transaction, aborted, compacted, deleted, corrupt or not yet
/// written.
public final class RecordFindings {

    private RecordFindings() {}

    /// Returns the finding for an offset, followed by the partition's problems if they explain why
    /// the record is not committed.
    ///
    /// @param facts the partition's facts, with a report from its leader
    /// @param content what the leader's log has at the offset, looked up after that report
    /// @return never empty
    public static List<Finding> of(
            PartitionFacts facts,
            ReplicaDiagnostics report,
            long offset,
            OffsetInspection content) {
        var offsetText = "offset " + offset;
        return switch (content) {
            case OffsetInspection.Stored(var batch, _) when offset < report.lastStableOffset() ->
                    List.of(readable(offsetText, batch));
            case OffsetInspection.Stored _ ->
                    offset < report.highWatermark()
                            ? notStable(facts, report, offsetText)
                            : notCommitted(facts, report, offset);
            case OffsetInspection.Aborted(_, _, long markerOffset) ->
                    List.of(aborted(offsetText, markerOffset));
            case OffsetInspection.Control _ ->
                    List.of(
                            Finding.of(
                                    HealthCode.RECORD_IS_CONTROL,
                                    List.of(),
                                    offsetText
                                            + " is in a control batch, which marks the end of a"
                                            + " transaction and is not delivered to consumers"));
            case OffsetInspection.Compacted(long next) ->
                    List.of(
                            isCompacted(facts)
                                    ? compacted(facts, offsetText, next)
                                    : missing(facts, offsetText, next));
            case OffsetInspection.Removed(long start) ->
                    offset < facts.state().deleted().endOffset()
                            ? List.of(deleted(facts, offsetText, start))
                            : withRecovery(facts, removed(facts, offsetText, start));
            case OffsetInspection.Unwritten(long end) ->
                    List.of(
                            Finding.of(
                                            HealthCode.RECORD_NOT_WRITTEN,
                                            List.of(),
                                            "nothing has been written at "
                                                    + offsetText
                                                    + " yet: the next record gets offset "
                                                    + end)
                                    .withAdvice(
                                            "if a record was acknowledged at this offset, the topic"
                                                    + " has since been re-created or had an unclean"
                                                    + " leader election")
                                    .withMeasure(Measure.OFFSET, end));
            case OffsetInspection.Remote(String failure) ->
                    withRecovery(
                            facts,
                            Finding.of(
                                            HealthCode.RECORD_NOT_DOWNLOADED,
                                            List.of(),
                                            offsetText
                                                    + " is only in tiered storage, and was not"
                                                    + " downloaded"
                                                    + (failure.isEmpty() ? "" : ": " + failure))
                                    .withAdvice(
                                            "'weir cluster health' shows the error of the object"
                                                    + " store"));
            case OffsetInspection.Corrupt _ -> List.of(corruption(facts, offsetText));
            case OffsetInspection.Undecodable(var batch) ->
                    List.of(undecodable(offsetText, batch.lastOffset() + 1));
            case OffsetInspection.Unreadable _ ->
                    List.of(
                            PartitionFindings.directoryOffline(
                                    facts.state().leader().orElseThrow()));
        };
    }

    /// Reads below the local log start wait while a quorum recovery is unacknowledged.
    private static List<Finding> withRecovery(PartitionFacts facts, Finding finding) {
        return Stream.concat(
                        Stream.of(finding), PartitionLossFinding.ofRecovery(facts.image()).stream())
                .toList();
    }

    private static Finding readable(String offsetText, OffsetInspection.BatchHeader batch) {
        return Finding.of(
                HealthCode.RECORD_READABLE,
                List.of(),
                offsetText
                        + " is committed and visible to consumers; it was written in a batch of "
                        + DisplayText.records(batch.recordCount())
                        + " in leader epoch "
                        + batch.leaderEpoch());
    }

    private static Finding aborted(String offsetText, long markerOffset) {
        return Finding.of(
                        HealthCode.RECORD_ABORTED,
                        List.of(),
                        offsetText
                                + " belongs to a transaction that was aborted at offset "
                                + markerOffset
                                + ", so only readers with the isolation level read_uncommitted get"
                                + " it")
                .withMeasure(Measure.OFFSET, markerOffset);
    }

    private static List<Finding> notStable(
            PartitionFacts facts, ReplicaDiagnostics report, String offsetText) {
        var findings = new ArrayList<Finding>();
        findings.add(
                Finding.of(
                                HealthCode.RECORD_NOT_STABLE,
                                List.of(),
                                offsetText
                                        + " is replicated, but readers of committed records do not"
                                        + " get it yet: the transaction that begins at offset "
                                        + report.lastStableOffset()
                                        + (report.blockingTransaction().isPresent()
                                                ? " is open"
                                                : " has no replicated marker"))
                        .withMeasure(Measure.OFFSET, report.lastStableOffset()));
        OpenTransactionFindings.of(facts).ifPresent(findings::add);
        findings.addAll(PartitionFindings.problems(facts));
        return findings;
    }

    private static List<Finding> notCommitted(
            PartitionFacts facts, ReplicaDiagnostics report, long offset) {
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
                                HealthCode.RECORD_NOT_COMMITTED,
                                awaitedNodes,
                                "offset "
                                        + offset
                                        + " is appended but not committed, so it is not visible to"
                                        + " consumers: "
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
                ? "it is about to be committed"
                : "it is waiting for " + DisplayText.nodes(awaitedNodes);
    }

    private static boolean isCompacted(PartitionFacts facts) {
        return facts.setting(ConfigKeys.CLEANUP_POLICY).value().contains("compact");
    }

    private static Finding missing(PartitionFacts facts, String offsetText, long next) {
        var text =
                "the log has no record at "
                        + offsetText
                        + ": it was lost or skipped in 'weir topic salvage', or the topic was"
                        + " compacted earlier; the log continues at offset "
                        + next
                        + " or above";
        return Finding.of(HealthCode.RECORD_MISSING, List.of(), text)
                .withSettings(List.of(facts.setting(ConfigKeys.CLEANUP_POLICY)))
                .withMeasure(Measure.OFFSET, next);
    }

    private static Finding compacted(PartitionFacts facts, String offsetText, long next) {
        return Finding.of(
                        HealthCode.RECORD_COMPACTED,
                        List.of(),
                        "compaction removed "
                                + offsetText
                                + ": a later record has the same key, or it was an expired"
                                + " tombstone; the log continues at offset "
                                + next
                                + " or above")
                .withSettings(List.of(facts.setting(ConfigKeys.CLEANUP_POLICY)))
                .withMeasure(Measure.OFFSET, next);
    }

    private static Finding deleted(PartitionFacts facts, String offsetText, long start) {
        long end = facts.state().deleted().endOffset();
        return Finding.of(
                        HealthCode.RECORD_DELETED,
                        List.of(),
                        offsetText
                                + " was deleted by a request to delete all records below offset "
                                + end)
                .withAdvice("resume reading at offset " + start)
                .withMeasure(Measure.OFFSET, end);
    }

    private static Finding removed(PartitionFacts facts, String offsetText, long start) {
        var limits = retentionLimits(facts);
        var cause =
                limits.isEmpty()
                        ? "it was deleted under retention settings that have since been changed"
                        : "retention is limited by "
                                + String.join(
                                        " and ",
                                        limits.stream().map(EffectiveSetting::text).toList())
                                + "; time-based retention uses record timestamps, so a timestamp of"
                                + " 0, or in seconds instead of milliseconds, counts as decades"
                                + " old";
        return Finding.of(
                        HealthCode.RECORD_REMOVED,
                        List.of(),
                        offsetText
                                + " was removed by retention: the log starts at offset "
                                + start
                                + "; "
                                + cause)
                .withAdvice("resume reading at offset " + start)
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
                        HealthCode.RECORD_CORRUPT,
                        List.of(),
                        "the batch that contains "
                                + offsetText
                                + " is stored as the producer sent it, but its compressed data"
                                + " cannot be decoded as records, so no consumer can read it")
                .withAdvice("resume reading at offset " + next)
                .withMeasure(Measure.OFFSET, next);
    }

    private static Finding corruption(PartitionFacts facts, String offsetText) {
        int leader = facts.state().leader().orElseThrow();
        boolean isOnlyReplica = facts.state().isr().size() == 1;
        return Finding.of(
                        HealthCode.RECORD_CORRUPT,
                        List.of(leader),
                        "the data at "
                                + offsetText
                                + " on node "
                                + leader
                                + " is corrupt and is not served")
                .withAdvice(
                        "stop node "
                                + leader
                                + " and check its disk with 'weir log verify'; "
                                + (isOnlyReplica
                                        ? "no other replica is in sync"
                                        : "another replica, which may have an intact copy, then"
                                                + " becomes the leader"));
    }
}
