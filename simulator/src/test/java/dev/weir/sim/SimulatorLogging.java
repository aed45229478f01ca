// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;

import org.slf4j.LoggerFactory;

/// Turns off Weir's logging during simulations, where warnings about injected faults would flood
/// the output. Set `-Dsim.log=true` to keep it on.
final class SimulatorLogging {

    private SimulatorLogging() {}

    static void disable() {
        if (!Boolean.getBoolean("sim.log")
                && LoggerFactory.getLogger("dev.weir") instanceof Logger logger) {
            logger.setLevel(Level.OFF);
        }
    }
}
