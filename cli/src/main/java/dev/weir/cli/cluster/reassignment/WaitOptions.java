// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.cli.argument.UnitConverters;

import picocli.CommandLine.Option;

/// The `--wait` and `--timeout` options of the commands that reassign partitions.
public final class WaitOptions {
    @Option(
            names = "--wait",
            description =
                    "Wait until the reassignments are complete, and show their progress. Ctrl-C"
                            + " ends only the wait.")
    private boolean isWaiting;

    @Option(
            names = "--timeout",
            converter = UnitConverters.Seconds.class,
            paramLabel = "SECONDS",
            description = "The maximum time for --wait. Default: no limit.")
    private int timeoutS;

    boolean isWaiting() {
        return isWaiting;
    }

    /// Returns 0 if there is no limit.
    int timeoutS() {
        return timeoutS;
    }
}
