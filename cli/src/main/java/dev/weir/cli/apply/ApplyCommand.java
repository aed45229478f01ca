// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.Plan;
import dev.weir.cli.apply.core.Warning;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;

/// The `weir apply` command, which makes a cluster match a set of files.
@Command(
        name = "apply",
        description = {
            "Makes the topics, settings, ACLs, quotas and schemas of a cluster match YAML files.",
            "It checks all changes and shows them before it makes the first one. After a failure,"
                    + " run it again to make the remaining changes."
        },
        footer = {"", "Examples:", "  weir apply shop", "  weir apply shop --prune --yes"})
public final class ApplyCommand extends AbstractPlanCommand {

    @Option(
            names = "--yes",
            description =
                    "Do not ask for confirmation. Without a terminal, a plan that deletes records"
                            + " or takes permissions from this user fails unless this is given.")
    private boolean isConfirmed;

    private boolean hasStarted;

    @Override
    List<ChangeSender.Rejection> onPlan(
            WeirClient client, Plan plan, ClusterState.Caller caller, ChangeSender sender) {
        if (plan.changes().isEmpty()) {
            return List.of();
        }
        var mode = confirm(plan) ? AlterMode.ALLOW_DELETION : AlterMode.KEEP_RECORDS;
        hasStarted = true;
        List<ChangeSender.Rejection> rejections;
        try {
            rejections = new PlanExecutor(client, plan, caller, sender, mode, this::warn).execute();
        } catch (ClientException e) {
            throw new CommandFailedException(
                    CliErrorHandler.describe(e) + "; " + describeOutcome(), e);
        }
        if (rejections.isEmpty() && !isJsonOutput()) {
            out().println("applied " + plan.changes().size() + " change(s)");
        }
        return rejections;
    }

    /// Returns whether the user has accepted that records are deleted. Without that, nodes refuse a
    /// change that has come to delete records since it was validated.
    private boolean confirm(Plan plan) {
        if (isConfirmed) {
            return true;
        }
        if (plan.hasWarning(Warning.Severity.CONFIRM)) {
            if (hasStarted) {
                throw new CommandFailedException(
                        "the new plan needs a confirmation; " + describeOutcome());
            }
            ConfirmationOptions.prompt(this, "the plan's warnings need a confirmation");
            return true;
        }
        if (plan.hasWarning(Warning.Severity.ASK)
                && !isJsonOutput()
                && ConfirmationOptions.hasTerminal()) {
            ConfirmationOptions.ask(this);
        }
        return false;
    }

    @Override
    boolean needsPermissions() {
        return true;
    }

    @Override
    String describeOutcome() {
        return hasStarted
                ? "the plan may be partly applied: correct the cause, and run the command again"
                : "nothing was changed";
    }
}
