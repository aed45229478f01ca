// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Status;
import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress.Position;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Failing;

import org.junit.jupiter.api.Test;

import java.util.stream.Stream;

/// Tests how health reports the problems of share groups.
class ShareProblemFindingsTest {

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    @Test
    void failingRecordsAreNamedWithTheirRemediesAndDoNotBlockARestart() {
        cluster.shareGroup("mail jobs", 1, 45_000, new Position(27, 20, new Failing(20, 7), 0));

        assertThat(health().status()).isEqualTo(Status.DEGRADED);
        assertThat(health().isReady()).isTrue();
        var finding = health().findings().getFirst();
        assertThat(finding.title()).contains("mail jobs", "20", "offset 7 of t-0");
        assertThat(finding.detail())
                .contains("handler", "dead-letter topic", "weir queue give-up 'mail jobs' t 0 7");
    }

    @Test
    void everyProblemNamesItsGroupUnlessThatIsHidden() {
        var codes = Stream.of(ShareProblem.values()).map(ShareProblem::code).toList();
        var names = codes.stream().map(HealthCode::name).toArray(String[]::new);
        cluster.shareGroup("mail", 1, 1, new Position(27, 20, new Failing(1, 7), 3), names);

        assertThat(health().isReady()).isTrue();
        assertThat(health().findings())
                .allMatch(finding -> finding.title().startsWith("Share group mail "))
                .anyMatch(finding -> finding.title().contains("3 in total, of t-0"))
                .extracting(ClusterFinding::code)
                .containsExactlyElementsOf(codes);

        cluster.visibility = new Visibility(_ -> false, _ -> true);
        assertThat(health().toString()).contains("mail").doesNotContain("t-0", "give-up");
        cluster.visibility = new Visibility(_ -> true, _ -> false);
        assertThat(health().findings()).hasSameSizeAs(codes);
        assertThat(health().toString()).doesNotContain("mail");
    }

    private ClusterHealth health() {
        return HealthEvaluator.evaluate(cluster.build());
    }
}
