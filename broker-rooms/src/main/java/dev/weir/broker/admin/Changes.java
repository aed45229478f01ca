// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ControllerErrors;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Caller;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.Author;
import dev.weir.turns.StreamTimers;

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
/// @param followed how far the replicas follow the image
record Changes(MetadataSource metadata, AssignedOffset followed) {

    private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

    /// How long an answer waits for this node's replicas; the change itself is committed by then.
    private static final long FOLLOW_MS = 10_000;

    /// Completes when the change is committed, and followed by this node's replicas; at the latest
    /// [#FOLLOW_MS] after the commit.
    ///
    /// @param result what the command answers
    /// @return fails with an [ApiException] when the command is not carried out
    <R extends CommandResult> CompletionStage<Changed<R>> submit(
            ControllerCommand command, Class<R> result, Caller caller) {
        long waitMs = caller.timeLeftMs(StreamTimers.nowMs(), ApiLimits.ACK_TIMEOUT_MS);
        return metadata.gateway()
                .submit(ordered(command, caller), Duration.ofMillis(waitMs))
                .thenCompose(
                        outcome -> {
                            if (!(outcome instanceof CommandOutcome.Committed done)) {
                                throw new ApiException(
                                        command.isRepeatable()
                                                ? ControllerErrors.ofRepeatable(outcome)
                                                : ControllerErrors.of(outcome));
                            }
                            long offset = done.metadataOffset();
                            var changed = new Changed<>(result.cast(done.result()), offset);
                            return followed.atLeast(offset)
                                    .orTimeout(FOLLOW_MS, TimeUnit.MILLISECONDS)
                                    .handle((_, late) -> followed(changed, late));
                        });
    }

    /// The change names who asked for it. Voters are no records of the metadata.
    private static ControllerCommand ordered(ControllerCommand command, Caller caller) {
        if (command instanceof ControllerCommand.VoterCommand) {
            return command;
        }
        var host =
                caller.address() instanceof InetSocketAddress address
                        ? address.getHostString()
                        : "";
        return new ControllerCommand.Ordered(
                command, new Author(caller.principal().name(), host, caller.door()));
    }

    /// What is committed is answered as such, even where this node is slow to follow.
    private static <R extends CommandResult> Changed<R> followed(
            Changed<R> changed, @Nullable Throwable late) {
        if (late != null) {
            LOG.atWarn()
                    .addKeyValue("metadata_offset", changed.metadataOffset())
                    .addKeyValue("waited_ms", FOLLOW_MS)
                    .addKeyValue("cause", late.toString())
                    .log("A committed change is answered before this node follows it");
        }
        return changed;
    }
}
