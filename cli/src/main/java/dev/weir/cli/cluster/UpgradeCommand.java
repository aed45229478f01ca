// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.cluster.UpgradeStatus.State;
import dev.weir.cli.cluster.UpgradeStatus.Step;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.Admin;
import dev.weir.client.WeirClient;
import dev.weir.common.feature.FeatureLevels;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// The `weir cluster upgrade` command, which shows the state of a rolling upgrade and finalizes it.
@Command(
        name = "upgrade",
        description = {
            "Shows each node's version and supported feature levels, the cluster's feature level,"
                    + " and the next step of a rolling upgrade. Run it with the new binary.",
            "New features stay disabled, and a downgrade stays possible, until --finalize raises"
                    + " the feature level."
        },
        footer = {
            "",
            "Exit codes:",
            "  0  the status was shown, or the upgrade is finalized",
            "  1  --finalize was refused or not confirmed, the condition of --strict",
            "     is not met, or no response",
            "  2  invalid arguments",
            "",
            "Examples:",
            "  weir cluster upgrade",
            "  weir cluster upgrade --output json | jq .nextNode",
            "  weir cluster upgrade --strict --timeout 10m",
            "  weir cluster upgrade --finalize --yes"
        })
final class UpgradeCommand extends ClientCommand {
    private static final long POLL_MS = 1_000;

    @Option(
            names = "--finalize",
            description =
                    "Raise the feature level to the highest that the nodes support. Refused while"
                            + " any registered node, running or down, has an older version. Older"
                            + " versions do not start after this.")
    private boolean isFinalizing;

    @Option(
            names = "--yes",
            description =
                    "Finalize without asking. Without a terminal, --finalize fails unless this is"
                            + " given.")
    private boolean isConfirmed;

    @Option(
            names = "--strict",
            description =
                    "Wait until the next node can be restarted and the cluster would still survive"
                            + " one more failure. This needs five voters, and at least two replicas"
                            + " more than min.insync.replicas.")
    private boolean isStrict;

    @Option(
            names = "--timeout",
            converter = UnitConverters.Seconds.class,
            paramLabel = "SECONDS",
            defaultValue = "300",
            description = "The maximum time for --strict. Default: ${DEFAULT-VALUE}.")
    private int timeoutS;

    private volatile Optional<WaitReasonPrinter.Cause> waiting = Optional.empty();

    private final UpgradeStatus.Binary binary;

    /// Creates the command for a binary with this version and git commit.
    UpgradeCommand(String version, String commit) {
        binary = new UpgradeStatus.Binary(version, commit, FeatureLevels.MAX_WEIR_VERSION_LEVEL);
    }

    @Override
    protected Optional<WaitReasonPrinter.Cause> waitingFor() {
        return waiting;
    }

    @Override
    protected void run(WeirClient client) throws InterruptedException {
        if (isFinalizing && isStrict) {
            throw new CommandFailedException(
                    "--finalize and --strict are mutually exclusive: omit one");
        }
        if (isFinalizing) {
            finalizeUpgrade(client.admin());
        } else if (isStrict) {
            awaitSpare(client.admin());
        } else {
            print(status(client.admin()));
        }
    }

    private UpgradeStatus status(Admin admin) {
        return UpgradeStatus.of(
                admin.describeCluster(true), admin.describeNodes().getNodesList(), binary);
    }

    private void finalizeUpgrade(Admin admin) {
        var status = status(admin);
        int level = status.highestNodeLevel();
        if (level > status.featureLevel()) {
            admin.finalizeUpgrade(level, true);
            if (!isJsonOutput()) {
                status.enabledUpTo(level).forEach(out()::println);
            }
            if (!isConfirmed) {

                if (!isJsonOutput()) {
                    out().println(
                                    "All nodes support level "
                                            + level
                                            + ". Older versions do not start after this.");
                }
                ConfirmationOptions.prompt(this, "older versions would no longer start");
            }
            admin.finalizeUpgrade(level, false);
        }
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("previousFeatureLevel", status.featureLevel())
                                    .put("featureLevel", level));
        } else if (level > status.featureLevel()) {
            out().printf("feature level raised from %d to %d%n", status.featureLevel(), level);
        } else {
            out().printf(
                            "the feature level is already %d, the highest that the nodes support%n",
                            level);
        }
    }

    /// Stops waiting early if the cluster is fully in sync, because the margin cannot grow then.
    private void awaitSpare(Admin admin) throws InterruptedException {
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutS);
        while (true) {
            boolean isReady = admin.explainCluster().getReady();
            var status = status(admin);
            if (!(status.nextStep() instanceof Step.Restart(var node))
                    || node.state() == State.DOWN
                    || node.hasSpare()) {
                print(status);
                return;
            }
            var cause = describeMissingSpare(node);
            if (isReady || System.nanoTime() - endNs >= 0) {
                print(status);
                throw new CommandFailedException(
                        cause
                                + (isReady
                                        ? ": all replicas are in sync, so waiting does not help;"
                                                + " omit --strict"
                                        : ": still so after %d s; 'weir explain cluster' shows the remedies"
                                                .formatted(timeoutS)));
            }
            waiting = Optional.of(new WaitReasonPrinter.Cause(cause, cause));
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
    }

    private static String describeMissingSpare(UpgradeStatus.Node node) {
        if (!node.isSafeToStop()) {
            return "node %d cannot be restarted: %s".formatted(node.id(), node.stopReason());
        }
        if (node.stopRisk().isEmpty()) {
            return "the node that responded is too old to evaluate --strict";
        }
        return "while node %d restarts, one more failure would stop %s"
                .formatted(node.id(), node.stopRisk().get());
    }

    private void print(UpgradeStatus status) {
        waiting = Optional.empty();
        if (isJsonOutput()) {
            out().println(json(status));
            return;
        }
        var table = new TextTable("NODE", "VERSION", "COMMIT", "LEVELS", "STATE", "UPGRADE");
        var outdated = status.outdated();
        for (var node : status.nodes()) {
            table.add(
                    node.id(),
                    node.version(),
                    node.commit(),
                    node.minLevel() + " to " + node.maxLevel(),
                    state(node),
                    outdated.contains(node) ? "needed" : "");
        }
        table.print(out());
        out().println("feature level " + status.featureLevel());
        status.enabledUpTo(status.targetLevel()).forEach(out()::println);
        out().println("next: " + describe(status.nextStep()));
    }

    /// Describes a step for the operator.
    static String describe(Step step) {
        return switch (step) {
            case Step.Restart(var node) when node.state() == State.DOWN ->
                    "start node %d, which is down, with the new version".formatted(node.id());
            case Step.Restart(var node) when !node.isSafeToStop() ->
                    "wait, because node %d cannot be restarted yet: %s"
                            .formatted(node.id(), node.stopReason());
            case Step.Restart(var node) ->
                    "restart node %d with the new version".formatted(node.id())
                            + (node.stopReason().isEmpty() ? "" : "; " + node.stopReason())
                            + node.stopRisk()
                                    .filter(risk -> !risk.isEmpty())
                                    .map(risk -> "; meanwhile, one more failure would stop " + risk)
                                    .orElse("");
            case Step.Finalize(var level) ->
                    "run 'weir cluster upgrade --finalize' to raise the level to %d; older versions do not start after this"
                            .formatted(level);
            case Step.AlignVersions() ->
                    "the nodes run different versions; run this command with the binary that they"
                            + " should all run";
            case Step.None() -> "nothing, the upgrade is complete";
        };
    }

    private static JsonBuilder json(UpgradeStatus status) {
        var step = status.nextStep();
        var outdated = status.outdated();
        return JsonBuilder.object()
                .put("featureLevel", status.featureLevel())
                .put("targetFeatureLevel", status.targetLevel())
                .put(
                        "nextStep",
                        switch (step) {
                            case Step.Restart(var node) ->
                                    node.isSafeToStop() || node.state() == State.DOWN
                                            ? "restart"
                                            : "wait";
                            case Step.Finalize _ -> "finalize";
                            case Step.AlignVersions _ -> "align-versions";
                            case Step.None _ -> "none";
                        })
                .put("nextNode", step instanceof Step.Restart(var node) ? node.id() : null)
                .put("summary", describe(step))
                .put(
                        "nodes",
                        status.nodes().stream()
                                .map(node -> json(node).put("outdated", outdated.contains(node)))
                                .toList());
    }

    private static JsonBuilder json(UpgradeStatus.Node node) {
        return JsonBuilder.object()
                .put("id", node.id())
                .put("version", node.version().isEmpty() ? null : node.version())
                .put("commit", node.commit().isEmpty() ? null : node.commit())
                .put("minFeatureLevel", node.minLevel())
                .put("maxFeatureLevel", node.maxLevel())
                .put("state", state(node))
                .put("safeToStop", node.isSafeToStop())
                .put("stopReason", node.stopReason())
                .put("stopRisk", node.stopRisk().orElse(null));
    }

    private static String state(UpgradeStatus.Node node) {
        return node.state().name().toLowerCase(Locale.ROOT);
    }
}
