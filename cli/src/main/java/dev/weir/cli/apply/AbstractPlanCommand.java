// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import com.google.common.base.Throwables;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Uninterruptibles;

import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.DesiredState;
import dev.weir.cli.apply.core.Plan;
import dev.weir.cli.apply.core.Planner;
import dev.weir.cli.apply.core.Warning;
import dev.weir.cli.apply.files.ClusterFileReader;
import dev.weir.cli.apply.files.InvalidFilesException;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;
import dev.weir.common.text.TextEscaper;

import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/// The base class of `weir diff` and `weir apply`. It reads the files, and computes, validates and
/// prints the plan.
abstract class AbstractPlanCommand extends ClientCommand {
    private static final int MAX_PRINTED_PROBLEMS = 50;

    /// How often a command plans in all, if the cluster changes under it.
    private static final int MAX_ATTEMPTS = 3;

    /// The reasons which show that the plan was outdated, or that its state is unknown. A killed
    /// command's last request can still take effect after the next command has read the cluster.
    private static final Set<String> OUTDATED =
            Set.of(
                    ErrorReasons.TOPIC_EXISTS,
                    ErrorReasons.UNKNOWN_TOPIC_ID,
                    ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION,
                    ErrorReasons.CHANGE_OUTCOME_UNKNOWN);

    @Parameters(
            arity = "1..*",
            paramLabel = "PATH",
            description =
                    "A YAML file, or a directory whose .yaml and .yml files are all read; see"
                            + " docs/guides/cluster-files.md.")
    private List<Path> paths = List.of();

    @Option(
            names = "--prune",
            description =
                    "Include the deletion of everything in the files' scope that they do not"
                            + " declare.")
    private boolean prunes;

    @Option(
            names = "--allow-key-remapping",
            description =
                    "Allow adding partitions to a compacted topic that has records; see 'weir topic"
                            + " alter --help'.")
    private boolean allowsKeyRemapping;

    private final Set<String> printedWarnings = new HashSet<>();

    /// Acts on a plan that has been validated and printed.
    ///
    /// @return the changes that nodes rejected
    abstract List<ChangeSender.Rejection> onPlan(
            WeirClient client, Plan plan, ClusterState.Caller caller, ChangeSender sender);

    /// Returns whether the command fails if the user may not make a change.
    abstract boolean needsPermissions();

    /// Returns the end of the error message after a failure.
    abstract String describeOutcome();

    @Override
    protected final void run(WeirClient client) throws IOException {
        var reader = new ClusterReader(client, this::warn);
        // The files are parsed while the connection is set up.
        var parsing = new FutureTask<>(() -> ClusterFileReader.read(paths));
        Thread.ofPlatform().daemon().start(parsing);
        var caller = reader.caller();
        try {
            var files = await(parsing);
            if (prunes && files.scope().isEmpty()) {
                throw new CommandFailedException(
                        "--prune needs a scope, and the files declare none: add one, such as"
                                + " 'scope: {topics: [orders*]}'");
            }
            reconcile(client, reader, files, caller);
        } catch (InvalidFilesException e) {
            var problems = e.problems();
            problems.stream()
                    .limit(MAX_PRINTED_PROBLEMS)
                    .forEach(each -> err().println(TextEscaper.controls("error: " + each)));
            throw new CommandFailedException(
                    problems.size() + " problem(s); " + describeOutcome(), e);
        }
    }

    private static <T> T await(Future<T> result) throws IOException {
        try {
            return Objects.requireNonNull(Uninterruptibles.getUninterruptibly(result));
        } catch (ExecutionException e) {
            var cause = Objects.requireNonNull(e.getCause());
            Throwables.throwIfInstanceOf(cause, IOException.class);
            Throwables.throwIfUnchecked(cause);
            throw new IllegalStateException(e);
        }
    }

    private void reconcile(
            WeirClient client,
            ClusterReader reader,
            DesiredState files,
            ClusterState.Caller caller) {
        for (int attempt = 1; ; attempt++) {
            var cluster = reader.readFor(files, caller, prunes);
            var plan = Planner.plan(files, cluster, prunes);
            if (plan.changes().isEmpty()) {
                // Other plans reach the controller when they are validated or applied.
                reader.requireQuorumLeader();
            }
            var sender = new ChangeSender(client.admin(), plan, allowsKeyRemapping);
            var validation = new PlanValidator(client, plan, cluster, sender).validate();
            var rejections = new ArrayList<>(validation.rejections());
            var warnings = new ArrayList<>(validation.warnings());
            if (!needsPermissions()) {
                replaceDenials(rejections, warnings);
            }
            if (rejections.isEmpty() && plan.problems().isEmpty()) {
                var checked = plan.withWarnings(warnings);
                print(checked);
                rejections.addAll(onPlan(client, checked, caller, sender));
            }
            if (rejections.isEmpty()
                    || attempt == MAX_ATTEMPTS
                    || !rejections.stream()
                            .allMatch(each -> OUTDATED.contains(each.cause().reason()))) {
                InvalidFilesException.throwIfAny(
                        Stream.concat(
                                        plan.problems().stream(),
                                        rejections.stream().map(ChangeSender.Rejection::toProblem))
                                .distinct()
                                .toList());
                return;
            }
            warn("the cluster has changed since it was read, so the plan is computed again");
        }
    }

    /// A pull request is often checked by a user who may only read.
    private static void replaceDenials(
            List<ChangeSender.Rejection> rejections, List<Warning> warnings) {
        var denials =
                rejections.stream()
                        .filter(each -> each.cause().reason().equals(ErrorReasons.ACL_DENIED))
                        .toList();
        if (!denials.isEmpty()) {
            rejections.removeIf(each -> each.cause().reason().equals(ErrorReasons.ACL_DENIED));
            warnings.add(
                    new Warning(
                            Warning.Severity.NOTICE,
                            "this user may not make %d of the changes, so the cluster has not checked them, and they may delete more records than shown: %s"
                                    .formatted(
                                            denials.size(),
                                            denials.getFirst().cause().getMessage())));
        }
    }

    private void print(Plan plan) {
        var summaries = plan.changes().stream().map(ChangeSummary::of).toList();
        var warnings = plan.warnings().stream().map(Warning::message).toList();
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put(
                                            "changes",
                                            summaries.stream().map(ChangeSummary::toJson).toList())
                                    .put("warnings", warnings)
                                    .put(
                                            "needsConfirmation",
                                            plan.hasWarning(Warning.Severity.CONFIRM)));
            return;
        }
        var text = new StringBuilder();
        summaries.forEach(summary -> text.append(summary.toLine()).append('\n'));
        // These warnings are part of the plan, so they stay with it when it is copied to a review.
        warnings.forEach(
                each -> text.append("warning: ").append(TextEscaper.controls(each)).append('\n'));
        var counts = HashMultiset.create(Lists.transform(summaries, ChangeSummary::action));
        text.append(
                summaries.isEmpty()
                        ? "the cluster matches the files"
                        : "%d to create, %d to update, %d to delete"
                                .formatted(
                                        counts.count(ChangeSummary.CREATE),
                                        counts.count(ChangeSummary.UPDATE),
                                        counts.count(ChangeSummary.DELETE)));
        out().println(text);
    }

    /// Prints a warning, unless it has been printed before.
    final void warn(String message) {
        if (printedWarnings.add(message)) {
            err().println("warning: " + TextEscaper.controls(message));
        }
    }
}
