// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.cli.command.Subcommand;

import picocli.CommandLine.Command;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/// The `weir bench` command group, whose subcommands measure throughput, latency, failover time and
/// rebalance time.
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        description = {
            "Benchmarks a running cluster ('failover' starts its own).",
            "The last line on standard output is JSON:",
            "  {\"records\":N,\"recordsPerSecond\":..,\"megabytesPerSecond\":..,"
                    + "\"latencyMs\":LATENCY,",
            "   \"clientCpuSecondsPerGb\":..,\"totalCpuSecondsPerGb\":..}",
            "  LATENCY is {\"p50\":..,\"p99\":..,\"p999\":..,\"max\":..}",
            "MB and GB are 10^6 and 10^9 bytes of record values. Client CPU time is measured from"
                    + " process start, or from the end of the warm-up if there is one."
        })
public final class BenchCommand extends Subcommand.Group {

    private final Supplier<Object> failover;
    private final Function<List<String>, ProcessBuilder> launcher;

    /// Creates the command group.
    ///
    /// @param failover creates `weir bench failover`, which starts nodes and therefore needs the
    ///   server's code
    /// @param launcher prepares a `weir` process with the given arguments
    public BenchCommand(
            Supplier<Object> failover, Function<List<String>, ProcessBuilder> launcher) {
        this.failover = failover;
        this.launcher = launcher;
    }

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("produce", BenchProduceCommand::new),
                new Subcommand("consume", BenchConsumeCommand::new),
                new Subcommand("latency", BenchLatencyCommand::new),
                new Subcommand("failover", failover),
                new Subcommand("group", () -> new BenchGroupCommand(launcher)));
    }
}
