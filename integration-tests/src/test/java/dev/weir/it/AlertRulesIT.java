// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Runs the unit tests of the alert rules. Needs Prometheus' `promtool` on the path.
@Tag("faults")
class AlertRulesIT {

    @Test
    void alertRulesPassTheirPromtoolTests() throws IOException, InterruptedException {
        var promtool =
                new ProcessBuilder(
                                "promtool",
                                "test",
                                "rules",
                                "../packaging/prometheus/alerts-test.yml")
                        .redirectErrorStream(true)
                        .start();
        var output = new String(promtool.getInputStream().readAllBytes(), UTF_8);

        assertThat(promtool.waitFor()).as(output).isZero();
    }
}
