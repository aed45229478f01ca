// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.TimeUnit;

/// The JUnit entry point through which `./weir-sim` runs [SimulatorMain]. The build does not run
/// it. It takes its arguments from `-Dsim.run="SEED"` or `-Dsim.run="FROM COUNT"`.
class SimulatorTool {

    @Test
    @Timeout(value = 10, unit = TimeUnit.HOURS)
    void run() {
        var arguments = System.getProperty("sim.run", "1 100").trim().split("\\s+");

        assertThat(SimulatorMain.run(arguments)).isTrue();
    }
}
