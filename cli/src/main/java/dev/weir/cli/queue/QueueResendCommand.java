// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.api.v1.CountDeadLettersResponse;
import dev.weir.api.v1.ResendDeadLettersResponse;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProgressLine;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `weir queue resend` command, which sends a share group's dead letters back to their source
/// partitions. The nodes copy the records and store the progress, so a repeated command resumes.
@Command(
        name = "resend",
        description = {
            "Appends a share group's dead letters to their source partitions again.",
            "Every group that reads those partitions receives the records again.",
            "Each dead letter is resent once, also if the command is repeated or runs twice at"
                    + " once."
        },
        footer = {
            "",
            "Examples:",
            "  weir queue resend shipping --dry-run",
            "  weir queue resend shipping --yes"
        })
final class QueueResendCommand extends AbstractQueueCommand {
    private static final int RECORDS_PER_CALL = 500;

    @Option(names = "--yes", description = "Resend without asking. Required without a terminal.")
    private boolean isConfirmed;

    @Option(
            names = "--skip-invalid",
            description =
                    "Skip dead letters that are malformed, name a topic outside the group, or are"
                            + " refused by their topic. Later runs do not return to them.")
    private boolean skipsInvalid;

    @Option(
            names = "--dry-run",
            description = "Count the dead letters that remain, and send nothing.")
    private boolean isDryRun;

    /// What the user has confirmed; null if the command has not asked.
    private @Nullable CountDeadLettersResponse counted;

    private long resent;
    private long skipped;

    @Override
    protected void run(WeirClient client) {
        if (isDryRun) {
            preview(client.admin().shareGroups().countDeadLetters(group()));
            return;
        }
        if (!isConfirmed) {
            if (ConfirmationOptions.hasTerminal()) {
                count(client);
            }
            err().println("Every group that reads the source topics receives the records again.");
            ConfirmationOptions.prompt(this, "this would resend records");
        }
        try {
            resendAll(client);
        } catch (ClientException e) {
            if (resent > 0) {
                err().printf("resent at least %s before the error%n", DisplayText.records(resent));
            }
            throw e;
        }
        if (isJsonOutput()) {
            out().println(JsonBuilder.object().put("resent", resent).put("skipped", skipped));
        } else {
            out().println("resent " + DisplayText.records(resent));
        }
        if (skipped > 0) {
            var cause =
                    skipsInvalid
                            ? "that are invalid or whose source is gone"
                            : "whose source is gone";
            err().printf("warning: skipped %d dead letter(s) %s%n", skipped, cause);
        }
    }

    /// During a rolling upgrade, the node may be unable to count, and the user confirms without it.
    private void count(WeirClient client) {
        try {
            counted = client.admin().shareGroups().countDeadLetters(group());
            err().println(describe(counted));
        } catch (ClientException.Rejected e) {
            if (!e.reason().equals(ErrorReasons.UNIMPLEMENTED)) {
                throw e;
            }
        }
    }

    private void preview(CountDeadLettersResponse found) {
        var remaining = found.getRemaining();
        out().println(
                        isJsonOutput()
                                ? JsonBuilder.object()
                                        .put("dryRun", true)
                                        .put("topic", found.getTopic())
                                        .put(
                                                "remaining",
                                                remaining.hasExact() ? remaining.getExact() : null)
                                        .put("nextOffsets", found.getNextOffsetsList())
                                : describe(found));
        err().println("dry run: nothing was sent");
    }

    private static String describe(CountDeadLettersResponse found) {
        var remaining = found.getRemaining();
        return "%s has %s%,d dead letter(s) of this group to resend."
                .formatted(
                        found.getTopic(),
                        remaining.hasExact() ? "" : "at least ",
                        remaining.getExact() + remaining.getAtLeast());
    }

    private void resendAll(WeirClient client) {
        var groups = client.admin().shareGroups();
        var progress = new ProgressLine(err());
        var last = ResendDeadLettersResponse.getDefaultInstance();
        try {
            while (!last.getDone()) {
                last =
                        counted != null
                                ? groups.resendDeadLetters(group(), counted, skipsInvalid)
                                : groups.resendDeadLetters(
                                        group(),
                                        RECORDS_PER_CALL,
                                        last.getEndOffsetsList(),
                                        skipsInvalid);
                resent += last.getResent();
                skipped += last.getSkipped();
                progress.update(() -> "resent " + DisplayText.records(resent));
            }
        } finally {
            progress.done();
        }
    }
}
