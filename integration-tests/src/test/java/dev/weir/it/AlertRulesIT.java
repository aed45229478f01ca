// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the unit tests of the alert rules. It needs Prometheus' `promtool`.
@Tag("artifacts")
class AlertRulesIT {

    @Test
    void alertRulesPassTheirPromtoolTests() {
        ShellCommand.run("promtool", "test", "rules", "../packaging/prometheus/alerts-test.yml");
    }
}
