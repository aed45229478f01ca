// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks that the alert rules and the dashboard use only existing metrics and health codes, and
/// that every alert has a `promtool` test and a section in the runbook.
class AlertsTest {

    private static final Path ROOT = Path.of("..");

    private static TreeSet<String> matches(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(hit -> hit.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @ParameterizedTest
    @ValueSource(strings = {"packaging/prometheus/alerts.yml", "packaging/grafana/weir.json"})
    void everyReferencedMetricExists(String file) throws IOException {
        var named = matches("(weir_[a-z_]+)", Files.readString(ROOT.resolve(file)));

        assertThat(named).isNotEmpty();
        assertThat(named)
                .allMatch(
                        name ->
                                Stream.<MetricDefinition>concat(
                                                Arrays.stream(NodeMetric.values()),
                                                Arrays.stream(ResourceMetric.values()))
                                        .map(MetricDefinition::prometheusName)
                                        .anyMatch(name.replaceFirst("_bucket$", "")::equals));
    }

    @Test
    void everyAlertHasAPromtoolTest() throws IOException {
        var directory = ROOT.resolve("packaging/prometheus");

        assertThat(
                        matches(
                                "- name: (Weir\\w+)",
                                Files.readString(directory.resolve("alerts-test.yml"))))
                .isEqualTo(
                        matches(
                                "- alert: (\\w+)",
                                Files.readString(directory.resolve("alerts.yml"))));
    }

    @Test
    void alertsNameOnlyExistingHealthCodes() throws IOException {
        var codes =
                Arrays.stream(HealthCode.values())
                        .filter(HealthCode::isHealthFinding)
                        .map(HealthCode::name)
                        .toList();
        var alerts = Files.readString(ROOT.resolve("packaging/prometheus/alerts.yml"));

        assertThat(matches("[\"|]([A-Z_]+)(?=[\"|])", alerts)).isNotEmpty().isSubsetOf(codes);
    }

    @Test
    void everyAlertLinksToItsRunbookSection() throws IOException {
        var text = Files.readString(ROOT.resolve("packaging/prometheus/alerts.yml"));
        var alerts = matches("- alert: (\\w+)", text);

        assertThat(
                        matches(
                                "(?m)^## (Weir\\w+)$",
                                Files.readString(ROOT.resolve("docs/guides/runbook.md"))))
                .isEqualTo(alerts);
        assertThat(matches("runbook: docs/guides/runbook.md#(\\w+)", text))
                .isEqualTo(
                        alerts.stream()
                                .map(alert -> alert.toLowerCase(Locale.ROOT))
                                .collect(Collectors.toCollection(TreeSet::new)));
    }
}
