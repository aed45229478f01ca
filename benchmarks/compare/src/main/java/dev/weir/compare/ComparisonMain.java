// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/// The program: see the package.
@Command(
        name = "benchmarks/compare/run",
        mixinStandardHelpOptions = true,
        description = {
            "Runs Weir and Apache Kafka in turn on the same work after the same warm-up, on this"
                    + " machine, and prints medians, ranges and ratios; or Weir beside what the"
                    + " machine can do at best (floor).",
            "The last line on standard output is JSON with every run. Exit code 0: all runs ended,"
                    + " and what was acknowledged or consumed is what was sent."
        },
        subcommands = {
            ProduceScenario.class,
            ConsumeScenario.class,
            LatencyScenario.class,
            FailoverScenario.class,
            BaselineScenario.class,
            FlushScenario.class
        })
final class ComparisonMain {

    private ComparisonMain() {}

    /// Runs the scenario named first.
    public static void main(String[] arguments) {
        var commandLine = new CommandLine(new ComparisonMain());
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.setExecutionExceptionHandler(
                (exception, command, parsed) -> {
                    if (exception instanceof ComparisonException) {
                        command.getErr().println("error: " + exception.getMessage());
                    } else {
                        exception.printStackTrace(command.getErr());
                    }
                    return CommandLine.ExitCode.SOFTWARE;
                });
        System.exit(commandLine.execute(arguments));
    }
}
