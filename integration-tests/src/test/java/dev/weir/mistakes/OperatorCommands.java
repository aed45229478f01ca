// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import com.google.gson.JsonParser;

import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.cli.CliRunResult;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Runs `weir` commands as the simulated operator of [OperatorMistakesTest].
///
/// The operator confirms whatever a command asks. However, it never runs a command that discards
/// records or dismisses a data loss warning, because the test later checks that the records and
/// warnings are still there.
final class OperatorCommands {
    private static final Pattern REPAIR =
            Pattern.compile(
                    "weir (cluster elect-leaders --topic \\S+ --partition \\d+ --unclean|topic"
                            + " salvage \\S+ --partition \\d+)");

    private final MistakeCluster cluster;
    private final Consumer<String> events;

    OperatorCommands(MistakeCluster cluster, Consumer<String> events) {
        this.cluster = cluster;
        this.events = events;
    }

    /// Returns whether the stopped node is now the only voter.
    ///
    /// @param isAfterRollback also recovers a node that is the only voter already
    boolean recoverQuorum(Machine survivor, boolean isAfterRollback) {
        var option = isAfterRollback ? " --after-rollback" : "";
        return run("recover-quorum" + option + " --execute --config " + survivor.configFile());
    }

    /// Returns the values of the records that `weir quarantine` lists and exports for a node. An
    /// entry may lack the marker of a committed transaction, so uncommitted records are included.
    Set<String> exportQuarantine(Machine machine) {
        var ids = new HashSet<String>();
        var listing = query(machine, "quarantine list --all --output json --node " + machine.id());
        if (listing.exitCode() != 0) {
            return ids;
        }
        for (var entry :
                JsonParser.parseString(listing.out()).getAsJsonObject().getAsJsonArray("entries")) {
            var id = entry.getAsJsonObject().get("id").getAsString();
            // An entry with corrupt batches fails the command, which still prints the others.
            query(machine, "quarantine export --include-uncommitted " + id)
                    .out()
                    .lines()
                    .map(line -> JsonParser.parseString(line).getAsJsonObject().get("value"))
                    .filter(value -> value != null && !value.isJsonNull())
                    .map(value -> value.getAsString().stripTrailing())
                    .forEach(ids::add);
        }
        events.accept(
                "exported %d records from the quarantine of node %d"
                        .formatted(ids.size(), machine.id()));
        return ids;
    }

    /// Runs a command that changes nothing, and reports it only if it fails.
    private CliRunResult query(Machine machine, String line) {
        var result = CliRunResult.of(line + " --bootstrap " + machine.address());
        if (result.exitCode() != 0) {
            report(line, result);
        }
        return result;
    }

    void setVoters(List<Integer> ids) {
        var _ =
                runOnCluster(
                        "cluster voters "
                                + ids.stream()
                                        .map(String::valueOf)
                                        .collect(Collectors.joining(",")));
    }

    /// Runs the command of a backup timer.
    void backUp() {
        var _ =
                runOnCluster(
                        "backup create " + cluster.backupDir() + " --prune --retry-timeout 2s");
    }

    /// Runs the unclean elections and salvages that `explain` mentions for a partition, in that
    /// order and regardless of its warnings, until one succeeds.
    ///
    /// @return whether one has succeeded
    boolean followAdvice(MistakeCluster.View view, String topic, int partition) {
        var request =
                ExplainPartitionRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(topic))
                        .setPartition(partition)
                        .build();
        var commands =
                MistakeCluster.call(
                                view.source(),
                                channel ->
                                        ExplainServiceGrpc.newBlockingStub(channel)
                                                .explainPartition(request))
                        .stream()
                        .flatMap(response -> response.getFindingsList().stream())
                        .flatMap(
                                finding ->
                                        REPAIR.matcher(
                                                        finding.getCommand()
                                                                + " "
                                                                + finding.getAdvice())
                                                .results())
                        .map(OperatorCommands::commandLine)
                        .distinct()
                        .sorted()
                        .toList();
        return commands.stream().anyMatch(this::runOnCluster);
    }

    private static String commandLine(MatchResult advice) {
        var line = advice.group(1);
        return line.startsWith("topic salvage") ? line + " --execute" : line;
    }

    private boolean runOnCluster(String line) {
        return cluster.view()
                .map(view -> run(line + " --bootstrap " + view.source().address()))
                .orElse(false);
    }

    private boolean run(String line) {
        var result = CliRunResult.of(line);
        if (result.exitCode() != 0 && (result.out() + result.err()).contains("--yes")) {
            result = CliRunResult.of(line + " --yes");
        }
        report(line, result);
        return result.exitCode() == 0;
    }

    private void report(String line, CliRunResult result) {
        var output =
                (result.exitCode() == 0 ? result.out() : result.err()).strip().lines().toList();
        events.accept(
                "weir %s: exit code %d: %s"
                        .formatted(
                                line, result.exitCode(), output.isEmpty() ? "" : output.getLast()));
    }
}
