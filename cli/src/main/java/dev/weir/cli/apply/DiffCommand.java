// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.Plan;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;

import java.util.List;

/// The `weir diff` command, which shows the plan that `weir apply` would carry out.
@Command(
        name = "diff",
        description =
                "Checks cluster files, and shows what 'weir apply' would change. It changes"
                        + " nothing.",
        footer = {
            "",
            "Exit codes:",
            "  0  the cluster matches the files",
            "  1  the files are invalid or cannot be applied, or there was no response",
            "  2  invalid arguments",
            "  3  there are differences",
            "",
            "Examples:",
            "  weir diff shop",
            "  weir diff shop --prune --output json"
        })
public final class DiffCommand extends AbstractPlanCommand {
    private static final int DIFFERENT = 3;

    private boolean hasChanges;

    @Override
    List<ChangeSender.Rejection> onPlan(
            WeirClient client, Plan plan, ClusterState.Caller caller, ChangeSender sender) {
        hasChanges = !plan.changes().isEmpty();
        return List.of();
    }

    @Override
    boolean needsPermissions() {
        return false;
    }

    @Override
    String describeOutcome() {
        return "the files cannot be applied";
    }

    @Override
    protected int exitCode() {
        return hasChanges ? DIFFERENT : 0;
    }
}
