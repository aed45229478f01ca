// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.text.DisplayText;
import dev.weir.remote.core.LostOffsets;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Builds a node's health findings about its remote logs. Each names one partition, and counts the
/// others. Stateless.
final class RemoteLogProblems {

    private RemoteLogProblems() {}

    /// @param backlogBytes the backlog of all partitions that the node leads
    /// @param diskTrend when the disk will be full; empty unless records accumulate on it
    /// @param purgeError why a tombstone's objects cannot be deleted
    static List<NodeProblem> of(
            Collection<PartitionReport> reports,
            long backlogBytes,
            String diskTrend,
            Optional<String> purgeError) {
        var backlog =
                "; %s wait for upload, and %s"
                        .formatted(DisplayText.bytes(backlogBytes), diskTrend);
        var trend = diskTrend.isEmpty() ? "" : "; " + diskTrend;
        var conflict =
                describe(reports, PartitionReport::conflict)
                        .map(
                                text ->
                                        new NodeProblem(
                                                HealthCode.REMOTE_LOG_CONFLICT,
                                                "the object store contradicts the metadata of "
                                                        + text
                                                        + backlog,
                                                "Uploads and deletions of objects"
                                                        + " have stopped. If this cluster runs from"
                                                        + " copied disks, stop it. Otherwise follow"
                                                        + " WeirRemoteLogConflict in"
                                                        + " docs/guides/runbook.md."));
        var stuck =
                describe(reports, each -> each.stuck().filter(_ -> each.conflict().isEmpty()))
                        .map(
                                text ->
                                        new NodeProblem(
                                                HealthCode.REMOTE_UPLOAD_STUCK,
                                                "uploads are stuck for " + text + backlog,
                                                "Check the object store, the node's credentials and"
                                                    + " remote.log.manager.copy.max.bytes.per.second."
                                                    + " Records stay on the disks until uploads"
                                                    + " resume, which needs no restart. To gain"
                                                    + " time, see WeirRemoteUploadStuck in"
                                                    + " docs/guides/runbook.md."));
        var lost =
                describe(reports, each -> each.lost().map(RemoteLogProblems::describe))
                        .map(
                                text ->
                                        new NodeProblem(
                                                HealthCode.REMOTE_RECORDS_LOST,
                                                "the object store lacks records of " + text + trend,
                                                "Put missing objects back, and check the bucket's"
                                                    + " lifecycle rules. Otherwise move consumers"
                                                    + " past these offsets. The finding ends when"
                                                    + " the offsets expire or are deleted. See"
                                                    + " WeirRemoteRecordsLost in"
                                                    + " docs/guides/runbook.md."));
        var cleanup =
                describe(reports, PartitionReport::cleanupError)
                        .or(() -> purgeError)
                        .map(
                                text ->
                                        new NodeProblem(
                                                HealthCode.REMOTE_CLEANUP_STUCK,
                                                "cannot clean up the objects of " + text,
                                                "Check the object store, and that the node may list"
                                                        + " and delete objects. See"
                                                        + " WeirRemoteCleanupStuck in"
                                                        + " docs/guides/runbook.md."));
        return Stream.of(conflict, stuck, lost, cleanup).flatMap(Optional::stream).toList();
    }

    private static Optional<String> describe(
            Collection<PartitionReport> reports,
            Function<PartitionReport, Optional<String>> reason) {
        var affected = reports.stream().filter(each -> reason.apply(each).isPresent()).toList();
        var suspended =
                affected.stream().filter(PartitionReport::isLocalRetentionSuspended).toList();
        var suspension =
                suspended.isEmpty() ? "" : "; local retention is suspended for " + names(suspended);
        return affected.stream()
                .min(Comparator.comparing(PartitionReport::name))
                .map(
                        first ->
                                names(affected)
                                        + ": "
                                        + reason.apply(first).orElseThrow()
                                        + suspension);
    }

    /// Names the first of one or more partitions, and counts the others.
    private static String names(List<PartitionReport> reports) {
        var first = Collections.min(reports, Comparator.comparing(PartitionReport::name)).name();
        return reports.size() > 1 ? first + " (and " + (reports.size() - 1) + " more)" : first;
    }

    private static String describe(LostOffsets lost) {
        return "offsets %d to %d cannot be read from it because %s%s"
                .formatted(
                        lost.startOffset(),
                        lost.endOffset() - 1,
                        lost.reason(),
                        lost.rangeCount() > 1
                                ? " (the first of " + lost.rangeCount() + " ranges)"
                                : "");
    }
}
