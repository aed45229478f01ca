// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.dev.DevClusterDirectory;
import dev.weir.cli.dev.LocalCluster;
import dev.weir.cli.failover.FailoverBenchPlan.Victim;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.OutputOption;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/// The `weir bench failover` command, which measures how long a producer receives no
/// acknowledgements when a node fails, and verifies that no acknowledged record is lost.
@Command(
        name = "failover",
        mixinStandardHelpOptions = true,
        description = {
            "Measures how long a producer receives no acknowledgements when a node fails, and"
                    + " verifies that every acknowledged record is still stored.",
            "Starts its own three-node cluster in a temporary directory. A producer sends 200"
                + " records of 1 KiB per second with acks=all to a partition that the victim leads"
                + " (or follows, with --victim follower). Failover time runs from the failure to"
                + " the end of the longest gap between acknowledgements. After each run the victim"
                + " is brought back, and the next run starts when every ISR is complete.",
            "The last line on standard output is JSON:",
            "  {\"runs\":N,\"failoverMs\":{\"median\":..,\"max\":..},\"lost\":0,\"duplicates\":0,"
                    + "\"outOfOrder\":0,..}",
            "Exit code 0 means that no record was lost, duplicated or reordered."
        },
        footer = {
            "",
            "Examples:",
            "  weir bench failover --runs 10",
            "  weir bench failover --runs 10 --victim leader+controller --verbose",
            "  weir bench failover --runs 3 --partitions 3000      1,000 leaders per node"
        })
public final class BenchFailoverCommand implements Callable<Integer> {

    private static final int NODES = 3;
    private static final int MAX_RUNS = 10_000;
    private static final int MAX_PARTITIONS = 10_000;
    private static final double NS_PER_MS = 1e6;

    /// Parses the value of `--victim`.
    static final class VictimConverter implements ITypeConverter<Victim> {
        @Override
        public Victim convert(String value) {
            for (var victim : Victim.values()) {
                if (victim.toString().equals(value)) {
                    return victim;
                }
            }
            throw new TypeConversionException(
                    "use one of "
                            + Arrays.stream(Victim.values())
                                    .map(Victim::toString)
                                    .collect(Collectors.joining(", ")));
        }
    }

    @Option(
            names = "--runs",
            paramLabel = "N",
            defaultValue = "10",
            description = "The number of failures to measure. Default: ${DEFAULT-VALUE}.")
    private int runs;

    @Option(
            names = "--victim",
            paramLabel = "WHO",
            defaultValue = "leader",
            converter = VictimConverter.class,
            description = {
                "leader: kill -9 a partition leader that is not the active controller;",
                "leader+controller: kill -9 a leader that is also the active controller;",
                "follower: kill -9 a follower of the partition;",
                "stop: send SIGSTOP to a leader; planned: send SIGTERM to a leader.",
                "Default: ${DEFAULT-VALUE}."
            })
    private Victim victim = Victim.LEADER;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "3",
            description =
                    "The topic's number of partitions; only one is written to. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int partitions;

    @Option(
            names = "--durability",
            paramLabel = "fsync|replicated",
            defaultValue = "fsync",
            description = "The topic's durability setting. Default: ${DEFAULT-VALUE}.")
    private String durability = "fsync";

    @Option(names = "--verbose", description = "Add the measurements of each run to the JSON line.")
    private boolean isVerbose;

    @Option(names = "--bootstrap", hidden = true)
    private @Nullable String bootstrap;

    @SuppressWarnings("UnusedVariable") // accepted for consistency with the other commands
    @Option(
            names = "--output",
            paramLabel = "text|json",
            defaultValue = "json",
            hidden = true,
            description = "Has no effect: the last line is always JSON.")
    private OutputOption.Format output = OutputOption.Format.JSON;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Whether to keep the nodes' files for diagnosing a failed run.
    private volatile boolean keepsFiles;

    @Override
    public Integer call() throws IOException {
        checkOptions();
        var directory = Files.createTempDirectory("weir-failover-");
        var cluster =
                new LocalCluster(
                        DevClusterDirectory.prepare(directory, NODES, NODES, 0), List.of());
        var cleanup =
                new Thread(
                        () -> {
                            cluster.killAll();
                            if (!keepsFiles) {
                                DevClusterDirectory.delete(directory);
                            }
                        },
                        "clean-up");
        Runtime.getRuntime().addShutdownHook(cleanup);
        printStatus("starting %d nodes in %s", NODES, directory);
        var isSuccess = false;
        try {
            cluster.start(spec.commandLine().getErr(), System.getenv());
            isSuccess = report(runAll(cluster));
        } finally {
            keepsFiles = !isSuccess;
        }
        return isSuccess ? 0 : 1;
    }

    private List<FailoverBenchRunner.Result> runAll(LocalCluster cluster) {
        var results = new ArrayList<FailoverBenchRunner.Result>();
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var run = new FailoverBenchRunner(cluster, client, victim, partitions, durability);
            for (var i = 1; i <= runs; i++) {
                var result = run.run();
                results.add(result);
                printStatus("run %d of %d: %s", i, runs, describe(result));
            }
        }
        return results;
    }

    private void checkOptions() {
        if (bootstrap != null) {
            throw new CommandFailedException(
                    "--bootstrap is not supported: this benchmark kills nodes, so it starts its own"
                            + " cluster; omit the option");
        }
        if (runs < 1 || runs > MAX_RUNS) {
            throw new CommandFailedException("--runs " + runs + ": use 1 to " + MAX_RUNS);
        }
        if (partitions < 1 || partitions > MAX_PARTITIONS) {
            throw new CommandFailedException(
                    "--partitions " + partitions + ": use 1 to " + MAX_PARTITIONS);
        }
        if (!durability.equals("fsync") && !durability.equals("replicated")) {
            throw new CommandFailedException(
                    "--durability " + durability + ": use one of fsync, replicated");
        }
    }

    private String describe(FailoverBenchRunner.Result result) {
        return "node %d %s, failover time %.0f ms; %,d records acknowledged, lost %d, duplicates %d,"
                        .formatted(
                                result.node(),
                                switch (victim) {
                                    case LEADER, LEADER_AND_CONTROLLER, FOLLOWER ->
                                            "killed (kill -9)";
                                    case STOP -> "stopped (SIGSTOP)";
                                    case PLANNED -> "shut down (SIGTERM)";
                                },
                                result.failoverNs() / NS_PER_MS,
                                result.acknowledged(),
                                result.lost(),
                                result.duplicates())
                + " out of order %d; all in sync again after %.1f s"
                        .formatted(result.outOfOrder(), result.recoveryNs() / 1e9);
    }

    /// Prints the JSON result and returns whether no record was lost, duplicated or reordered.
    private boolean report(List<FailoverBenchRunner.Result> results) {
        var lost = results.stream().mapToInt(FailoverBenchRunner.Result::lost).sum();
        var duplicates = results.stream().mapToInt(FailoverBenchRunner.Result::duplicates).sum();
        var outOfOrder = results.stream().mapToInt(FailoverBenchRunner.Result::outOfOrder).sum();
        var failoverTimesNs =
                results.stream()
                        .mapToLong(FailoverBenchRunner.Result::failoverNs)
                        .sorted()
                        .toArray();
        var line =
                JsonBuilder.object()
                        .put("runs", results.size())
                        .put(
                                "failoverMs",
                                JsonBuilder.object()
                                        .put("median", median(failoverTimesNs) / NS_PER_MS)
                                        .put(
                                                "max",
                                                failoverTimesNs[failoverTimesNs.length - 1]
                                                        / NS_PER_MS))
                        .put("lost", lost)
                        .put("duplicates", duplicates)
                        .put("outOfOrder", outOfOrder)
                        .put("victim", victim.toString())
                        .put("partitions", partitions)
                        .put("durability", durability);
        if (isVerbose) {
            line.put("perRun", results.stream().map(BenchFailoverCommand::toJson).toList());
        }
        var out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
        return lost + duplicates + outOfOrder == 0;
    }

    private static JsonBuilder toJson(FailoverBenchRunner.Result result) {
        return JsonBuilder.object()
                .put("node", result.node())
                .put("leaderAfter", result.leaderAfter())
                .put("failoverMs", result.failoverNs() / NS_PER_MS)
                .put("acknowledged", result.acknowledged())
                .put("stored", result.stored())
                .put("lost", result.lost())
                .put("duplicates", result.duplicates())
                .put("outOfOrder", result.outOfOrder())
                .put("recoveryMs", result.recoveryNs() / NS_PER_MS);
    }

    /// Returns the median, which for an even count is the mean of the two middle values.
    static double median(long[] sorted) {
        var middle = sorted.length / 2;
        return sorted.length % 2 == 1
                ? sorted[middle]
                : (sorted[middle - 1] + sorted[middle]) / 2.0;
    }

    private void printStatus(String format, Object... arguments) {
        spec.commandLine().getErr().printf(format + "%n", arguments);
        spec.commandLine().getErr().flush();
    }
}
