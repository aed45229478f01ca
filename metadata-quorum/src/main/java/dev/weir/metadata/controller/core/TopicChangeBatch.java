// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.AlterTopic;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.controller.core.ControllerEvent.CommandReceived;
import dev.weir.metadata.controller.core.PendingProposals.DeferredReply;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Combines consecutive commands about topics into one metadata batch.
///
/// A Kafka request for many topics arrives as one command per topic, and a Raft entry costs every
/// node far more than a record does. Commands share a batch if they have the same author and the
/// same kind, so that the metadata history can describe the batch as one change. Each is decided on
/// the result of those before it, and is accepted or rejected by itself.
///
/// Not thread-safe. An instance builds one batch.
final class TopicChangeBatch {

    /// Bounds the time for which deciding one batch occupies the controller.
    static final int MAX_COMMANDS = 128;

    private enum Kind {
        CREATE,
        DELETE,
        ADD_PARTITIONS,
        CONFIGURE
    }

    private final ControllerCommand first;
    private final PendingProposals pending;
    private final List<MetadataRecord> records = new ArrayList<>();
    private final List<DeferredReply> proposers = new ArrayList<>();
    private final List<DeferredReply> otherReplies = new ArrayList<>();
    private DecisionContext context;
    private int estimatedBytes;

    /// Creates an empty batch for commands like `first`, which must be [shareable][#isShareable].
    TopicChangeBatch(ControllerCommand first, PendingProposals pending, DecisionContext context) {
        this.first = first;
        this.pending = pending;
        this.context = context;
    }

    static boolean isShareable(ControllerCommand command) {
        return kindOf(command).isPresent();
    }

    private static Optional<Kind> kindOf(ControllerCommand command) {
        if (!(command instanceof ControllerCommand.Attributed(var inner, _))) {
            return Optional.empty();
        }
        return switch (inner) {
            case ControllerCommand.CreateTopic _ -> Optional.of(Kind.CREATE);
            case ControllerCommand.DeleteTopic _ -> Optional.of(Kind.DELETE);
            case AlterTopic alter when alter.changes().isEmpty() ->
                    Optional.of(Kind.ADD_PARTITIONS);
            case AlterTopic alter when alter.totalPartitions().isEmpty() ->
                    Optional.of(Kind.CONFIGURE);
            case AlterConfigs(ConfigTarget.OfScope(ConfigScope.Topic _), _, _) ->
                    Optional.of(Kind.CONFIGURE);
            default -> Optional.empty();
        };
    }

    /// Decides a command as part of this batch.
    ///
    /// @return false, without any effect, if the command does not belong to the batch or fit it
    boolean tryAdd(CommandReceived received) {
        var command = received.command();
        if (commandCount() == MAX_COMMANDS
                || !command.requestedBy().equals(first.requestedBy())
                || !kindOf(command).equals(kindOf(first))) {
            return false;
        }
        long id = received.commandId();
        switch (CommandDispatcher.decide(command, context)) {
            case ControllerDecision.Reject(var rejection) ->
                    otherReplies.add(new DeferredReply.Reject(id, rejection));
            case ControllerDecision.Accept(var added, var result) when added.isEmpty() ->
                    otherReplies.add(new DeferredReply.Commit(id, result));
            case ControllerDecision.Accept(var added, var result) -> {
                int bytes =
                        MetadataBatchCodec.encode(pending.nextBatch(added, first.requestedBy()))
                                .length;
                if (estimatedBytes + bytes > MetadataBatch.MAX_BYTES) {
                    return false;
                }
                estimatedBytes += bytes;
                records.addAll(added);
                proposers.add(new DeferredReply.Commit(id, result));
                context = context.with(context.image().with(added));
            }
        }
        return true;
    }

    int commandCount() {
        return proposers.size() + otherReplies.size();
    }

    /// Returns the records of the accepted commands. They fit one metadata batch.
    List<MetadataRecord> records() {
        return records;
    }

    /// Returns the responses to the commands that have added records.
    List<DeferredReply> proposers() {
        return proposers;
    }

    /// Returns the responses to the other commands. They may depend on the records, and so must
    /// wait for them too.
    List<DeferredReply> otherReplies() {
        return otherReplies;
    }
}
