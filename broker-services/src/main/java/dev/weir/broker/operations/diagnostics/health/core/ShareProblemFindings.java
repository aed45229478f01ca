// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.operations.diagnostics.explain.core.ShareGroupFindings;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// The part of the cluster health check that turns the [ShareProblem]s of each share group into
/// findings. None of them blocks a rolling restart, because nodes must also be restarted while an
/// application is broken.
final class ShareProblemFindings {

    /// A partition whose topic the caller may describe.
    private record Partition(String topic, int number, ShareProgress.Position position) {

        String name() {
            return topic + "-" + number;
        }
    }

    private ShareProblemFindings() {}

    static List<ClusterFinding> of(ClusterFacts facts) {
        var findings = new ArrayList<ClusterFinding>();
        for (var report : facts.groupReports()) {
            var share = report.share().orElse(null);
            for (var problem : ShareProblem.values()) {
                if (share != null && has(share, problem)) {
                    findings.add(finding(facts, report.summary().group(), share, problem));
                }
            }
        }
        return findings;
    }

    /// The positions are current, whereas the codes can be a few seconds old.
    private static boolean has(ShareProgress share, ShareProblem problem) {
        return problem == ShareProblem.FAILING
                ? share.positions().values().stream().anyMatch(each -> each.failing().count() > 0)
                : share.problemCodes().contains(problem.code().name());
    }

    private static ClusterFinding finding(
            ClusterFacts facts, String group, ShareProgress share, ShareProblem problem) {
        var title = "Share group " + group + " " + problem.condition();
        var detail = problem.remedy();
        if (problem == ShareProblem.FAILING) {
            var failing = visible(facts, share, each -> each.failing().count() > 0);
            if (!failing.isEmpty()) {
                var first = failing.getFirst();
                long offset = first.position.failing().firstOffset();
                long count = sum(failing, each -> each.failing().count());
                title +=
                        ": %s, first offset %d of %s"
                                .formatted(DisplayText.count(count), offset, first.name());
                detail +=
                        " To give up the first, run: "
                                + ShareGroupFindings.giveUpCommand(
                                        group, first.topic, first.number, offset);
            }
        } else if (problem == ShareProblem.DISCARDED) {
            var partitions = visible(facts, share, each -> each.discardedRecords() > 0);
            if (!partitions.isEmpty()) {
                long count = sum(partitions, ShareProgress.Position::discardedRecords);
                var names = partitions.stream().map(Partition::name).toList();
                title +=
                        ": %s in total, of %s"
                                .formatted(
                                        DisplayText.count(count),
                                        DisplayText.abbreviatedList(names));
            }
        }
        var finding = ClusterFinding.of(problem.code(), Subject.group(group), title, detail);
        return facts.visibility().groups().test(group)
                ? finding.withCommand(DisplayText.command("weir explain group", group))
                : finding.withheld("A share group " + problem.condition());
    }

    private static List<Partition> visible(
            ClusterFacts facts, ShareProgress share, Predicate<ShareProgress.Position> condition) {
        var partitions = new ArrayList<Partition>();
        for (var entry : share.positions().entrySet()) {
            var id = entry.getKey();
            facts.image()
                    .topics()
                    .topic(id.topicId())
                    .map(TopicImage::name)
                    .filter(facts.visibility().topics())
                    .filter(_ -> condition.test(entry.getValue()))
                    .map(topic -> new Partition(topic, id.partition(), entry.getValue()))
                    .ifPresent(partitions::add);
        }
        partitions.sort(Comparator.comparing(Partition::topic).thenComparingInt(Partition::number));
        return partitions;
    }

    private static long sum(
            List<Partition> partitions, ToLongFunction<ShareProgress.Position> value) {
        return partitions.stream().map(Partition::position).mapToLong(value).sum();
    }
}
