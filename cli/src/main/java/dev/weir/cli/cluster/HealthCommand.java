// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.ClusterFinding;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.HealthStatus;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.explain.ExplainFormatter;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.concurrent.TimeUnit;

/// The `weir cluster health` command, which reports the cluster's health and sets the exit code for
/// scripts. It can also wait until a rolling restart may continue.
@Command(
        name = "health",
        description = {
            "Shows the cluster's health: healthy, degraded, unhealthy or unknown, and the findings."
                    + " 'weir explain cluster' shows the same findings with their remedies.",
            "Also shows whether the cluster survives the loss of any one node and of any one rack,"
                    + " and the commands that correct it.",
            "The cluster is ready for the next step of a rolling restart when every node is"
                    + " unfenced and reachable, every voter is in contact with the controller, no"
                    + " partition is under-replicated and no other fault is reported. A cluster of"
                    + " three or more nodes also needs three voters. Lagging groups, failing"
                    + " jobs, reassignments, quarantined records and past losses do not affect"
                    + " this. Nor do topics that were given few replicas: notes name them, and"
                    + " they can be unavailable while a node is stopped."
        },
        footer = {
            "",
            "Exit codes:",
            "  0  healthy; with --wait: ready",
            "  1  degraded, unhealthy, unknown or no response; with --wait: not ready in time",
            "  2  invalid arguments",
            "",
            "Examples:",
            "  weir cluster health",
            "  weir cluster health --output json | jq -r .status",
            "  weir cluster health --output json | jq -e .faultTolerance.rackLoss.survives",
            "  systemctl restart weir && weir cluster health --wait --timeout 600"
        })
final class HealthCommand extends ClientCommand {

    private static final long POLL_MS = 500;

    private final long startNs = System.nanoTime();

    @Option(names = "--wait", description = "Wait until the cluster is ready, up to --timeout.")
    private boolean wait;

    @Option(
            names = "--timeout",
            converter = UnitConverters.Seconds.class,
            paramLabel = "SECONDS",
            defaultValue = "300",
            description = "The maximum time for --wait. Default: ${DEFAULT-VALUE}.")
    private int timeoutS;

    /// Uses the full timeout with `--wait`, because the bootstrap node may be the one that is
    /// restarting.
    @Override
    protected long reachableTimeoutMs() {
        return wait ? TimeUnit.SECONDS.toMillis(timeoutS) : super.reachableTimeoutMs();
    }

    @Override
    protected void onUnreachable(String message) {
        print(unknown(message));
    }

    @Override
    protected void run(WeirClient client) throws InterruptedException {
        long endNs = startNs + TimeUnit.SECONDS.toNanos(wait ? timeoutS : 0);
        var health = query(client);
        while (!health.getReady() && System.nanoTime() - endNs < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
            health = query(client);
        }
        print(health);
        if (wait && !health.getReady()) {
            throw new CommandFailedException(
                    "the cluster is not ready after %d s; 'weir explain cluster' shows the remedies"
                            .formatted(timeoutS));
        }
        if (!wait && !isHealthy(health)) {
            throw new CommandFailedException(
                    "the cluster's health is %s; 'weir explain cluster' shows the remedies"
                            .formatted(status(health)));
        }
    }

    private static ExplainClusterResponse query(WeirClient client) {
        try {
            return client.admin().explainCluster();
        } catch (ClientException.Unreachable | ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNAUTHENTICATED)
                    || e.reason().equals(ErrorReasons.ACL_DENIED)) {
                throw e;
            }
            return unknown("no response: " + e.getMessage());
        }
    }

    private static ExplainClusterResponse unknown(String cause) {
        return ExplainClusterResponse.newBuilder()
                .setStatus(HealthStatus.HEALTH_STATUS_UNKNOWN)
                .setTitle(cause)
                .build();
    }

    private void print(ExplainClusterResponse health) {
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("status", status(health))
                                    .put("healthy", isHealthy(health))
                                    .put("ready", health.getReady())
                                    .put("summary", health.getTitle())
                                    .put(
                                            "findings",
                                            health.getFindingsList().stream()
                                                    .map(ProtoJsonConverter::of)
                                                    .toList())
                                    .put(
                                            "notices",
                                            health.getNoticesList().stream()
                                                    .map(ProtoJsonConverter::of)
                                                    .toList())
                                    .put(
                                            "faultTolerance",
                                            health.hasFaultTolerance()
                                                    ? ProtoJsonConverter.of(
                                                            health.getFaultTolerance())
                                                    : null));
        } else {
            out().println(
                            status(health)
                                    + ": "
                                    + (isHealthy(health) ? health.getDetail() : health.getTitle()));
            health.getFindingsList().forEach(finding -> out().println(line(finding)));
            health.getNoticesList()
                    .forEach(notice -> out().println("  note: " + notice.getTitle()));
            ExplainFormatter.faultTolerance(health).forEach(out()::println);
            health.getFaultTolerance()
                    .getCommandsList()
                    .forEach(command -> out().println("  to correct: " + command));
            if (!isHealthy(health)) {
                out().println(
                                (health.getReady() ? "ready" : "not ready")
                                        + " for a rolling restart");
            }
        }
        out().flush();
    }

    private static String line(ClusterFinding finding) {
        return "  " + finding.getCode() + ": " + finding.getTitle();
    }

    private static boolean isHealthy(ExplainClusterResponse health) {
        return health.getStatus() == HealthStatus.HEALTH_STATUS_HEALTHY;
    }

    private static String status(ExplainClusterResponse health) {
        return switch (health.getStatus()) {
            case HEALTH_STATUS_HEALTHY -> "healthy";
            case HEALTH_STATUS_DEGRADED -> "degraded";
            case HEALTH_STATUS_UNHEALTHY -> "unhealthy";
            case HEALTH_STATUS_UNKNOWN, HEALTH_STATUS_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }
}
