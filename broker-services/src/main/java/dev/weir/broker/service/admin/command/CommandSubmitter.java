// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.command;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.request.OwnerTaskLimiter;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.metadata.CommandCombiner;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/// Submits an admin command to the controller and waits until this node has applied the resulting
/// metadata change, so that the caller's next request to this node sees it.
///
/// Thread-safe.
public final class CommandSubmitter {

    private static final Logger LOG = LoggerFactory.getLogger(CommandSubmitter.class);

    /// How long to wait for this node's replicas to apply a change that is already committed.
    private static final long APPLY_TIMEOUT_MS = 10_000;

    /// The commands that this node has at the controller for one user or address. More would fill
    /// the controller's queue, and delay other users and nodes. Further commands wait here, while
    /// their requests count against the sender's memory budget. A low number suffices, because one
    /// command can fill a metadata batch.
    private static final int MAX_IN_FLIGHT_PER_OWNER = 32;

    private final MetadataSource metadata;
    private final AppliedOffsetTracker appliedOffset;
    private final OwnerTaskLimiter limiter = new OwnerTaskLimiter(MAX_IN_FLIGHT_PER_OWNER);
    private final CommandCombiner combiner = new CommandCombiner();

    /// @param metadata provides the connection to the controller
    /// @param appliedOffset the metadata offset that this node's replicas have applied
    public CommandSubmitter(MetadataSource metadata, AppliedOffsetTracker appliedOffset) {
        this.metadata = metadata;
        this.appliedOffset = appliedOffset;
    }

    public MetadataSource metadata() {
        return metadata;
    }

    /// Submits a command. Completes when the change is committed and applied by this node's
    /// replicas, or at most [#APPLY_TIMEOUT_MS] after the commit.
    ///
    /// @param resultType the type of the command's result
    /// @return a stage that fails with an [ApiException] if the command was rejected or its commit
    ///   could not be confirmed
    public <R extends CommandResult> CompletionStage<CommittedCommandResult<R>> submit(
            ControllerCommand command, Class<R> resultType, RequestContext caller) {
        long timeoutMs = caller.timeoutMs(Clock.SYSTEM.monotonicMs(), ApiLimits.ACK_TIMEOUT_MS);
        var attributed = withAuthor(command, caller);
        var sent =
                combiner.submit(
                        attributed,
                        Duration.ofMillis(timeoutMs),
                        (combined, timeout) -> sendWithinLimit(combined, timeout, caller));
        return awaitApplied(sent, attributed, resultType);
    }

    /// Like [#submit], for a change that the cluster makes without a request.
    public <R extends CommandResult> CompletionStage<CommittedCommandResult<R>> submitWithoutAuthor(
            ControllerCommand command, Class<R> resultType) {
        return awaitApplied(send(command, ApiLimits.ACK_TIMEOUT_MS), command, resultType);
    }

    private CompletionStage<CommandOutcome> sendWithinLimit(
            ControllerCommand command, Duration timeout, RequestContext caller) {
        long deadlineMs = Clock.SYSTEM.monotonicMs() + timeout.toMillis();
        return limiter.submit(
                caller.owner(), () -> send(command, deadlineMs - Clock.SYSTEM.monotonicMs()));
    }

    private CompletionStage<CommandOutcome> send(ControllerCommand command, long timeoutMs) {
        if (timeoutMs <= 0) {
            var rejection =
                    new CommandRejection(
                            CommandRejection.Code.BUSY,
                            "the command timed out behind earlier commands of the same user;"
                                    + " retry it");
            return CompletableFuture.completedStage(
                    new CommandOutcome.Rejected(rejection, metadata.image().offset()));
        }
        return metadata.gateway().submit(command, Duration.ofMillis(timeoutMs));
    }

    private <R extends CommandResult> CompletionStage<CommittedCommandResult<R>> awaitApplied(
            CompletionStage<CommandOutcome> sent, ControllerCommand command, Class<R> resultType) {
        return sent.thenCompose(
                outcome -> {
                    if (!(outcome instanceof CommandOutcome.Committed committed)) {
                        throw new ApiException(
                                command.isIdempotent()
                                        ? ControllerErrors.ofIdempotent(outcome)
                                        : ControllerErrors.of(outcome));
                    }
                    long offset = committed.metadataOffset();
                    var change =
                            new CommittedCommandResult<>(
                                    resultType.cast(committed.result()), offset);
                    return appliedOffset
                            .awaitAtLeast(offset)
                            .orTimeout(APPLY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .handle((_, timeout) -> warnIfNotApplied(change, timeout));
                });
    }

    /// Attaches the caller as the author of the change. Voter changes have no author, because they
    /// are not metadata records.
    private ControllerCommand withAuthor(ControllerCommand command, RequestContext caller) {
        if (command instanceof ControllerCommand.VoterCommand) {
            return command;
        }

        var kind =
                switch (caller.principal()) {
                    case Principal.User _ -> MetadataChangeAuthor.Kind.USER;
                    case Principal.SuperUser _ -> MetadataChangeAuthor.Kind.SUPER_USER;
                    case Principal.Node _ -> MetadataChangeAuthor.Kind.NODE;
                };
        return new ControllerCommand.Attributed(
                command,
                new MetadataChangeAuthor(
                        caller.principal().name(), caller.host(), caller.protocol(), kind));
    }

    /// A committed change is reported as successful even if this node is slow to apply it.
    private static <R extends CommandResult> CommittedCommandResult<R> warnIfNotApplied(
            CommittedCommandResult<R> change, @Nullable Throwable timeout) {
        if (timeout != null) {
            LOG.atWarn()
                    .addKeyValue("metadata_offset", change.metadataOffset())
                    .addKeyValue("waited_ms", APPLY_TIMEOUT_MS)
                    .addKeyValue("cause", timeout.toString())
                    .log(
                            "Responding to an admin request before this node has applied the"
                                    + " committed metadata change");
        }
        return change;
    }
}
