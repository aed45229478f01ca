// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/// The entry point of `benchmarks/compare/run`, which compares the performance of Weir with Apache
/// Kafka or a baseline. Each scenario is a subcommand.
@Command(
        name = "benchmarks/compare/run",
        mixinStandardHelpOptions = true,
        description = {
            "Runs the same workload alternately on Weir and Apache Kafka on this machine, after the"
                    + " same warm-up, and prints medians, ranges and ratios. The 'floor' scenario"
                    + " compares Weir with a minimal baseline server instead.",
            "The last line on standard output is JSON with the results of every run. Exit code 0"
                    + " means that all runs completed and all records sent were acknowledged or"
                    + " consumed."
        },
        subcommands = {
            EverydayScenario.class,
            CapacityScenario.class,
            ReplayScenario.class,
            GrowthScenario.class,
            ProduceScenario.class,
            ConsumeScenario.class,
            LatencyScenario.class,
            TransactionScenario.class,
            QueueScenario.class,
            ValidationScenario.class,
            ScrapeScenario.class,
            SchemaLookupScenario.class,
            TieredReplayScenario.class,
            TieredReplaceScenario.class,
            FailoverScenario.class,
            BaselineScenario.class,
            FlushScenario.class
        })
final class ComparisonMain {

    private ComparisonMain() {}

    /// Runs the scenario that the first argument names.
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
