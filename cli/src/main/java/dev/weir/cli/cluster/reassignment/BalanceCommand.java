// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.cli.command.ClientCommand;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The `weir cluster balance` command, which spreads the replicas evenly over the nodes.
@Command(
        name = "balance",
        description = {
            "Spreads the replicas over the live nodes, and shows the plan: the bytes to copy, the"
                    + " duration, and the use of each disk.",
            "The goals are, in order: distinct racks, replicas per node, bytes per node and"
                    + " preferred leaders per node."
        },
        footer = {
            ReassignmentRunner.EXIT_CODES,
            "Examples:",
            "  weir cluster balance --dry-run",
            "  weir cluster balance --wait"
        })
public final class BalanceCommand extends ClientCommand {
    @Option(names = "--dry-run", description = "Show the plan, and change nothing.")
    private boolean isDryRun;

    @Mixin private WaitOptions wait = new WaitOptions();

    @Override
    protected void run(WeirClient client) throws InterruptedException {
        var admin = client.admin();
        new ReassignmentRunner(this, admin, wait)
                .run(
                        validateOnly -> admin.reassignments().balance(validateOnly).getPlan(),
                        isDryRun,
                        ReassignmentRunner.Scope.ofTopic(""),
                        "nothing to change: no further reassignment would improve the balance");
    }
}
