// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.DirectoryRestored;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/// Handles [RegisterBroker]: registers a new broker process in place of the previous one with the
/// same node id, and updates the partitions that have a replica on it.
///
/// All of the following happens in one metadata batch, unless [DecisionSplitter] must divide it:
///
/// - Every partition that the node led gets a new leader epoch, which fences the old process.
/// - A replica leaves the ISR and ELR if its log directory is missing (KIP-858).
/// - A member of the ISR or ELR becomes `recovering` if it may have lost committed records: its
///   directory had an I/O error, lost its journal or is an outdated copy, or the topic relied on
///   the page cache and the machine has rebooted (KIP-966). [LogComparison] elects one of those
///   replicas if no other member is left.
/// - A member whose journal ended in an invalid frame is marked as having a torn tail.
/// - Any other member moves to the ELR, unless it is the only one. Its log may have lost its end
///   without a trace, so it must not commit records before a second member has matched it.
/// - A failed directory is restored if the process has it open, which means that an operator
///   re-enabled it.
/// - A directory that is unavailable to this process is marked as failed until a later process
///   registers with it.
final class RegisterBrokerDecider {

    private RegisterBrokerDecider() {}

    /// Handles [ControllerCommand.GetRegistration].
    static ControllerDecision currentRegistration(int nodeId, DecisionContext context) {
        var failed =
                context.image().brokers().broker(nodeId).stream()
                        .flatMap(broker -> broker.failedDirectories().stream())
                        .toList();
        return ControllerDecision.accept(
                new CommandResult.CurrentRegistration(registrationNumber(nodeId, context), failed));
    }

    /// Returns whether the command is a retry or is stale, so that [#decide] would not register a
    /// new process.
    static boolean isRepeatedOrStale(RegisterBroker command, BrokersImage brokers) {
        return brokers.broker(command.nodeId())
                .map(BrokerState::registration)
                .map(
                        known ->
                                known.incarnation().equals(command.incarnation())
                                        || known.registrationNumber()
                                                != command.replacesRegistration())
                .orElse(command.replacesRegistration() != 0);
    }

    static ControllerDecision decide(RegisterBroker command, DecisionContext context) {
        var level = context.image().featureLevel();
        if (level < command.weirVersionMin() || level > command.weirVersionMax()) {
            return ControllerDecision.reject(
                    Code.UNSUPPORTED_VERSION,
                    "the cluster is at feature level %d, but this version of Weir supports only levels %d to %d; install a version that supports level %d"
                            .formatted(
                                    level,
                                    command.weirVersionMin(),
                                    command.weirVersionMax(),
                                    level));
        }
        var decommissioned =
                MembershipDecider.rejectIfDecommissioned(command, context.image().brokers());
        if (decommissioned.isPresent()) {
            return decommissioned.get();
        }
        var conflictingOwner = otherOwner(command, context);
        if (conflictingOwner.isPresent()) {
            return ControllerDecision.reject(
                    Code.WRONG_DIRECTORY,
                    "a log directory of this broker is already registered by broker "
                            + conflictingOwner.get());
        }
        var known = context.image().brokers().broker(command.nodeId());
        if (known.isPresent() && known.get().incarnation().equals(command.incarnation())) {
            return ControllerDecision.accept(
                    new CommandResult.Registered(known.get().registration().registrationNumber()));
        }
        if (command.replacesRegistration() != registrationNumber(command.nodeId(), context)) {
            return ControllerDecision.reject(
                    Code.STALE_REGISTRATION,
                    "cannot replace registration "
                            + command.replacesRegistration()
                            + ": the current registration is "
                            + registrationNumber(command.nodeId(), context));
        }
        return register(command, context);
    }

    private static ControllerDecision register(RegisterBroker command, DecisionContext context) {
        var number = context.image().brokers().lastRegistrationNumber() + 1;
        var records = new ArrayList<MetadataRecord>();
        var registration =
                new BrokerRegistration(
                        command.nodeId(),
                        command.incarnation(),
                        number,
                        command.clientEndpoint(),
                        command.internalEndpoint(),
                        command.rack(),
                        command.directories(),
                        command.weirVersionMin(),
                        command.weirVersionMax(),
                        command.maxReplicas());
        records.add(new BrokerRegistered(registration));
        records.addAll(MembershipDecider.onRegistered(registration, context.image()));
        records.addAll(directoryChanges(command, context));
        var possiblyIncomplete = possiblyIncompleteDirectories(command, context);
        var registered = context.with(context.image().with(records));
        var topics = context.image().topics();
        for (var id : topics.findPartitions(state -> state.replicas().contains(command.nodeId()))) {
            var state = topics.partition(id).orElseThrow();
            var next = nextState(id, state, command, possiblyIncomplete, registered);
            if (!next.equals(state)) {
                var change = PartitionTransitions.asSingleChange(state, next);
                records.add(PartitionChanged.to(id.topicId(), id.partition(), change));
            }
        }
        return ControllerDecision.accept(records, new CommandResult.Registered(number));
    }

    private static PartitionState nextState(
            TopicIdPartition id,
            PartitionState state,
            RegisterBroker command,
            Set<UUID> possiblyIncomplete,
            DecisionContext registered) {
        var nodeId = command.nodeId();
        var next = state;
        var directory = state.directoryOf(nodeId);
        if (!command.directories().contains(directory)) {
            next = PartitionTransitions.withoutReplica(next, nodeId);
        } else if (state.isInIsrOrElr(nodeId)) {
            if (possiblyIncomplete.contains(directory)) {
                next = PartitionTransitions.markRecovering(next, nodeId);
                // The disk may have lost any amount, so a replica that was out of sync may have
                // more.
                if (next.isr().isEmpty() && next.elr().isEmpty()) {
                    next = PartitionTransitions.markAllRecovering(next);
                }
            } else if (isUnclean(id.topicId(), state, command, registered)) {
                next = PartitionTransitions.markRecovering(next, nodeId);
            } else if (command.staleDirectories().contains(directory) && hasOtherMember(state)) {
                next = PartitionTransitions.markRecovering(next, nodeId);
            } else if (command.tornJournalDirectories().contains(directory)
                    && state.mustRecordTornTail(nodeId)) {
                next = PartitionTransitions.markTornTail(next, nodeId);
            } else if (state.isr().size() + state.elr().size() > 1) {
                next = PartitionTransitions.moveToElr(next, nodeId);
            }
        }
        if (state.isLedBy(nodeId)) {
            next = PartitionTransitions.withLeader(next, OptionalInt.empty());
        }
        return PartitionLeaderElector.targetState(id, next, registered);
    }

    /// Returns the records that mark offline directories as failed and restore previously failed
    /// ones.
    private static List<MetadataRecord> directoryChanges(
            RegisterBroker command, DecisionContext context) {
        var changes = new ArrayList<MetadataRecord>();
        var failed = failedBefore(command, context);
        for (var directory : command.directories()) {
            var isOffline = command.offlineDirectories().contains(directory);
            if (isOffline && !failed.contains(directory)) {
                changes.add(new DirectoryFailed(command.nodeId(), directory));
            } else if (!isOffline && failed.contains(directory) && isRestored(directory, command)) {
                changes.add(new DirectoryRestored(command.nodeId(), directory));
            }
        }
        return changes;
    }

    /// Returns the directories that may have lost flushed records. A stale directory that was
    /// marked as failed is excluded, because it was probably just not mounted.
    private static Set<UUID> possiblyIncompleteDirectories(
            RegisterBroker command, DecisionContext context) {
        if (isStaleCopy(command, context)) {
            return Set.copyOf(command.directories());
        }
        var possiblyIncomplete = new TreeSet<>(command.staleDirectories());
        possiblyIncomplete.removeAll(failedBefore(command, context));
        possiblyIncomplete.addAll(unprovenDirectories(command, context));
        return possiblyIncomplete;
    }

    /// Returns whether the directories are an outdated copy, because they have no record of the
    /// last registered incarnation.
    private static boolean isStaleCopy(RegisterBroker command, DecisionContext context) {
        var known = context.image().brokers().broker(command.nodeId());
        return !command.lastIncarnations().isEmpty()
                && known.isPresent()
                && !command.lastIncarnations().contains(known.get().incarnation());
    }

    /// Returns the usable directories whose data may not be on disk. A directory that was only
    /// missing is excluded: it was either closed cleanly or records its own failure.
    private static SortedSet<UUID> unprovenDirectories(
            RegisterBroker command, DecisionContext context) {
        var unproven = new TreeSet<>(failedBefore(command, context));
        unproven.removeAll(command.staleDirectories());
        unproven.addAll(command.unprovenDirectories());
        unproven.retainAll(command.directories());
        unproven.removeAll(command.offlineDirectories());
        return unproven;
    }

    /// Returns whether a failed directory can be restored, which requires that the process does not
    /// mistake cached data for durable data. That holds if it knows of the failure, the directory
    /// was missing, or the machine has rebooted.
    private static boolean isRestored(UUID directory, RegisterBroker command) {
        return command.unprovenDirectories().contains(directory)
                || command.staleDirectories().contains(directory)
                || !command.isSameBoot();
    }

    private static Set<UUID> failedBefore(RegisterBroker command, DecisionContext context) {
        return context.image()
                .brokers()
                .broker(command.nodeId())
                .<Set<UUID>>map(BrokerState::failedDirectories)
                .orElse(Set.of());
    }

    private static boolean hasOtherMember(PartitionState state) {
        return state.isr().size() + state.elr().size() + state.recovering().size() > 1;
    }

    /// Returns whether this node may have lost records that were acknowledged from the page cache.
    private static boolean isUnclean(
            UUID topicId, PartitionState state, RegisterBroker command, DecisionContext context) {
        var countsAsFsync =
                TopicReplicationConfig.isFsync(context.image().configs(), topicId)
                        && !state.fsyncUnproven();
        return !command.isSameBoot() && !countsAsFsync;
    }

    private static long registrationNumber(int nodeId, DecisionContext context) {
        return context.image()
                .brokers()
                .broker(nodeId)
                .map(broker -> broker.registration().registrationNumber())
                .orElse(0L);
    }

    private static Optional<Integer> otherOwner(RegisterBroker command, DecisionContext context) {
        List<UUID> directories = command.directories();
        return context.image().brokers().all().stream()
                .filter(broker -> broker.nodeId() != command.nodeId())
                .filter(
                        broker ->
                                broker.registration().directories().stream()
                                        .anyMatch(directories::contains))
                .map(broker -> broker.nodeId())
                .findFirst();
    }
}
