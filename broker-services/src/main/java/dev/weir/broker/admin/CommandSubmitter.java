// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ControllerErrors;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.MetadataChangeAuthor;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/// Brings changes to the controller, which decides them, and waits until this node's replicas
/// follow them, so that the next question to this node shows the change.
///
/// @param metadata image and controller
/// @param appliedOffset how far the replicas follow the image
record CommandSubmitter(MetadataSource metadata, AppliedOffsetTracker appliedOffset) {

    private static final Logger LOG = LoggerFactory.getLogger(CommandSubmitter.class);

    /// How long an answer waits for this node's replicas; the change itself is committed by then.
    private static final long APPLY_TIMEOUT_MS = 10_000;

    /// Completes when the change is committed, and followed by this node's replicas; at the latest
    /// [#APPLY_TIMEOUT_MS] after the commit.
    ///
    /// @param resultType what the command answers
    /// @return fails with an [ApiException] when the command is not carried out
    <R extends CommandResult> CompletionStage<CommittedChange<R>> submit(
            ControllerCommand command, Class<R> resultType, RequestContext caller) {
        long timeoutMs = caller.timeoutMs(StreamTimer.nowMs(), ApiLimits.ACK_TIMEOUT_MS);
        return metadata.gateway()
                .submit(withAuthor(command, caller), Duration.ofMillis(timeoutMs))
                .thenCompose(
                        outcome -> {
                            if (!(outcome instanceof CommandOutcome.Committed committed)) {
                                throw new ApiException(
                                        command.isIdempotent()
                                                ? ControllerErrors.ofIdempotent(outcome)
                                                : ControllerErrors.of(outcome));
                            }
                            long offset = committed.metadataOffset();
                            var change =
                                    new CommittedChange<>(
                                            resultType.cast(committed.result()), offset);
                            return appliedOffset
                                    .awaitAtLeast(offset)
                                    .orTimeout(APPLY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                                    .handle((_, timeout) -> warnIfNotApplied(change, timeout));
                        });
    }

    /// The change names who asked for it. Voters are no records of the metadata.
    private static ControllerCommand withAuthor(ControllerCommand command, RequestContext caller) {
        if (command instanceof ControllerCommand.VoterCommand) {
            return command;
        }
        var host =
                caller.address() instanceof InetSocketAddress address
                        ? address.getHostString()
                        : "";
        return new ControllerCommand.Attributed(
                command,
                new MetadataChangeAuthor(caller.principal().name(), host, caller.protocol()));
    }

    /// What is committed is answered as such, even where this node is slow to follow.
    private static <R extends CommandResult> CommittedChange<R> warnIfNotApplied(
            CommittedChange<R> change, @Nullable Throwable timeout) {
        if (timeout != null) {
            LOG.atWarn()
                    .addKeyValue("metadata_offset", change.metadataOffset())
                    .addKeyValue("waited_ms", APPLY_TIMEOUT_MS)
                    .addKeyValue("cause", timeout.toString())
                    .log("A committed change is answered before this node follows it");
        }
        return change;
    }
}
