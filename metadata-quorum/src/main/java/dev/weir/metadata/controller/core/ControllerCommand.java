// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.Endpoint;
import dev.weir.common.IsrMember;
import dev.weir.common.StableConstants;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.UserChange;
import dev.weir.common.validation.ArgumentChecks;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.QuorumVoter;
import dev.weir.metadata.record.RemoteLogTombstone;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.function.Function;

/// A request to the active controller, such as creating a topic or changing an ISR. The caller
/// supplies any random ids, so the controller's decision is deterministic.
///
/// A new command needs a record here, a case in [CommandDispatcher], a message in
/// `controller.proto` and an encoding in `CommandCodec`. An omission fails to compile or fails
/// `CommandCodecTest`.
public sealed interface ControllerCommand {

    /// Returns whether executing the command twice is harmless, as it is for queries and repeatable
    /// reports. Other commands are not retried once they may have been executed.
    default boolean isIdempotent() {
        return switch (this) {
            case GetRegistration _,
                    AddVoter _,
                    ReplaceVoters _,
                    StartShutdown _,
                    AllocateProducerIds _,
                    ReportLogEnds _,
                    ReportFileConfigs _,
                    ReportFaultyReplicas _,
                    ReportVerifiedReplicas _,
                    DeleteRecords _,
                    RemoteLogCommand _,
                    AcknowledgeLoss _,
                    AlterReassignments _,
                    ChangeMembership _,
                    FinalizeUpgrade _,
                    ReportFailedDirectory _ ->
                    true;
            case CreateTopic create -> create.validateOnly();
            case AlterTopic alter -> alter.validateOnly();
            case AlterConfigs alter -> alter.validateOnly();
            case SecurityCommand.CreateAcls _, SecurityCommand.AlterQuotas _ -> true;
            case SecurityCommand.AlterBlockedUsers _ -> true;
            case SecurityCommand.AlterUsers(var changes) ->
                    changes.stream().allMatch(UserChange::isIdempotent);
            case Attributed(var command, _) -> command.isIdempotent();
            case Combined(var parts) -> parts.stream().allMatch(ControllerCommand::isIdempotent);
            case DeleteTopic _,
                    RegisterBroker _,
                    UnregisterBroker _,
                    AlterPartition _,
                    ConfirmFsync _,
                    ReportIncompleteLeader _,
                    ElectLeaders _,
                    SecurityCommand.DeleteAcls _,
                    RemoveVoter _ ->
                    false;
        };
    }

    /// Wraps a command with its author, who is recorded with the resulting metadata change.
    ///
    /// @param command the wrapped command; neither an [Attributed] nor a [VoterCommand]
    record Attributed(ControllerCommand command, MetadataChangeAuthor author)
            implements ControllerCommand {

        /// Rejects nested wrappers, and voter commands, which write no metadata record that could
        /// carry the author.
        public Attributed {
            if (command instanceof Attributed || command instanceof VoterCommand) {
                throw new IllegalArgumentException("cannot attach an author to " + command);
            }
        }
    }

    /// Executes as many commands as fit one metadata batch, in order. Each is decided on the result
    /// of those before it, and is accepted or rejected by itself. The result is
    /// [CommandResult.PartResults].
    ///
    /// If the first part alone exceeds a batch, this command is rejected with `LIMIT_EXCEEDED`.
    ///
    /// @param parts 1 to [#MAX_PARTS] commands of one [CombinableKind] and one [#sender], without
    ///   authors
    record Combined(List<ControllerCommand> parts) implements ControllerCommand {
        /// The maximum number of parts.
        public static final int MAX_PARTS = 2_000;

        /// Validates the parts, which may come from another node.
        public Combined {
            parts = List.copyOf(parts);
            if (parts.isEmpty() || parts.size() > MAX_PARTS) {
                throw new IllegalArgumentException(
                        "a combined command needs 1 to %d parts, but has %d"
                                .formatted(MAX_PARTS, parts.size()));
            }
            var kind = CombinableKind.of(parts.getFirst());
            var sender = parts.getFirst().sender();
            for (var part : parts) {
                if (kind.isEmpty()
                        || !CombinableKind.of(part).equals(kind)
                        || !part.sender().equals(sender)) {
                    throw new IllegalArgumentException(
                            "the parts of a combined command must have one combinable kind and one"
                                    + " sender");
                }
            }
        }
    }

    /// Returns the node that reports its own state with this command, and is therefore the only one
    /// that may send it. Empty for commands that any node may send, such as those of clients.
    default Optional<Integer> sender() {
        return switch (this) {
            case Attributed(var command, _) -> command.sender();
            case Combined(var parts) -> parts.getFirst().sender();
            case RegisterBroker command -> Optional.of(command.nodeId());
            case StartShutdown command -> Optional.of(command.nodeId());
            case AllocateProducerIds command -> Optional.of(command.nodeId());
            case AlterPartition command -> Optional.of(command.leaderId());
            case ConfirmFsync command -> Optional.of(command.leaderId());
            case ReportIncompleteLeader command -> Optional.of(command.nodeId());
            case RemoteLogCommand.CommitRemoteLog command -> Optional.of(command.nodeId());
            case ReportLogEnds command -> Optional.of(command.nodeId());
            case ReportFaultyReplicas command -> Optional.of(command.nodeId());
            case ReportVerifiedReplicas command -> Optional.of(command.nodeId());
            case ReportFileConfigs command -> Optional.of(command.nodeId());
            case ReportFailedDirectory command -> Optional.of(command.nodeId());
            case CreateTopic _,
                    DeleteTopic _,
                    AlterTopic _,
                    AlterConfigs _,
                    GetRegistration _,
                    UnregisterBroker _,
                    ElectLeaders _,
                    DeleteRecords _,
                    AcknowledgeLoss _,
                    AlterReassignments _,
                    ChangeMembership _,
                    FinalizeUpgrade _,
                    RemoteLogCommand _,
                    SecurityCommand _,
                    VoterCommand _ ->
                    Optional.empty();
        };
    }

    /// Returns the author of the command, or empty if a node issued it on its own behalf.
    default Optional<MetadataChangeAuthor> requestedBy() {
        return this instanceof Attributed(_, var author) ? Optional.of(author) : Optional.empty();
    }

    /// Returns this command with an author, if there is one.
    default ControllerCommand withAuthor(Optional<MetadataChangeAuthor> author) {
        return author.isPresent() ? new Attributed(this, author.get()) : this;
    }

    /// Returns this command without its author.
    default ControllerCommand withoutAuthor() {
        return this instanceof Attributed(var command, _) ? command : this;
    }

    /// Creates a topic. The result is [CommandResult.TopicCreatedOrAltered].
    ///
    /// @param topicId a new random id
    /// @param name the topic name, which the controller validates
    /// @param partitions the partition count, or empty for the default
    /// @param replicationFactor the number of replicas per partition, or empty for min(3,
    ///   registered brokers)
    /// @param configs the topic-level configuration values by key, as text
    /// @param validateOnly whether to validate the command and return its result without changing
    ///   anything
    /// @param isInternal whether Weir itself issued the command, which permits the names of
    ///   internal topics
    /// @param replicaAssignment the node ids of each partition's replicas, with the preferred
    ///   leader first; empty to let the controller place them. The counts must be empty or match
    ///   it.
    /// @param owner pays for the topic's replicas
    record CreateTopic(
            UUID topicId,
            String name,
            OptionalInt partitions,
            OptionalInt replicationFactor,
            SortedMap<String, String> configs,
            boolean validateOnly,
            boolean isInternal,
            List<List<Integer>> replicaAssignment,
            ResourceOwner owner)
            implements ControllerCommand {

        /// Creates a command without a known owner.
        public CreateTopic(
                UUID topicId,
                String name,
                OptionalInt partitions,
                OptionalInt replicationFactor,
                SortedMap<String, String> configs,
                boolean validateOnly,
                boolean isInternal,
                List<List<Integer>> replicaAssignment) {
            this(
                    topicId,
                    name,
                    partitions,
                    replicationFactor,
                    configs,
                    validateOnly,
                    isInternal,
                    replicaAssignment,
                    ResourceOwner.UNKNOWN);
        }

        /// Creates a command that lets the controller place the replicas.
        public CreateTopic(
                UUID topicId,
                String name,
                OptionalInt partitions,
                OptionalInt replicationFactor,
                SortedMap<String, String> configs,
                boolean validateOnly,
                boolean isInternal) {
            this(
                    topicId,
                    name,
                    partitions,
                    replicationFactor,
                    configs,
                    validateOnly,
                    isInternal,
                    List.of());
        }
    }

    /// Deletes a topic. The result is [CommandResult.TopicRemoved].
    record DeleteTopic(TopicRef topic) implements ControllerCommand {}

    /// Atomically adds partitions to a topic and changes its configuration. The result is
    /// [CommandResult.TopicCreatedOrAltered]. Adding partitions changes the mapping of record keys
    /// to partitions.
    ///
    /// @param totalPartitions the new partition count, at least the current one, or empty to keep
    ///   the count
    /// @param changes the new values by key; an empty value removes the topic-level override
    /// @param validateOnly whether to validate the command and return its result without changing
    ///   anything
    /// @param replicaAssignment the node ids of each added partition's replicas, with the preferred
    ///   leader first; empty to let the controller place them
    /// @param requester the caller, with the same restriction as the owner of [CreateTopic]
    /// @param expected as in [AlterConfigs]
    record AlterTopic(
            TopicRef topic,
            OptionalInt totalPartitions,
            SortedMap<String, Optional<String>> changes,
            boolean validateOnly,
            List<List<Integer>> replicaAssignment,
            ResourceOwner requester,
            SortedMap<String, Optional<String>> expected)
            implements ControllerCommand {

        /// Creates a command without a precondition.
        public AlterTopic(
                TopicRef topic,
                OptionalInt totalPartitions,
                SortedMap<String, Optional<String>> changes,
                boolean validateOnly,
                List<List<Integer>> replicaAssignment,
                ResourceOwner requester) {
            this(
                    topic,
                    totalPartitions,
                    changes,
                    validateOnly,
                    replicaAssignment,
                    requester,
                    Collections.emptySortedMap());
        }

        /// Creates a command without a known requester.
        public AlterTopic(
                TopicRef topic,
                OptionalInt totalPartitions,
                SortedMap<String, Optional<String>> changes,
                boolean validateOnly,
                List<List<Integer>> replicaAssignment) {
            this(
                    topic,
                    totalPartitions,
                    changes,
                    validateOnly,
                    replicaAssignment,
                    ResourceOwner.UNKNOWN);
        }
    }

    /// Atomically changes dynamic configuration. The result is [CommandResult.Done].
    ///
    /// @param changes the new values by key; an empty value removes the target's override
    /// @param validateOnly whether to validate the command without changing anything
    /// @param expected the overrides that must be unchanged, for keys of `changes`; an empty value
    ///   stands for none. The command is rejected with `PRECONDITION_FAILED` otherwise
    record AlterConfigs(
            ConfigTarget target,
            SortedMap<String, Optional<String>> changes,
            boolean validateOnly,
            SortedMap<String, Optional<String>> expected)
            implements ControllerCommand {

        /// Creates a command without a precondition.
        public AlterConfigs(
                ConfigTarget target,
                SortedMap<String, Optional<String>> changes,
                boolean validateOnly) {
            this(target, changes, validateOnly, Collections.emptySortedMap());
        }
    }

    /// Fetches a node's current registration number, which [RegisterBroker] requires. The result is
    /// [CommandResult.CurrentRegistration].
    record GetRegistration(int nodeId) implements ControllerCommand {}

    /// Registers a broker process. The result is [CommandResult.Registered]. The broker stays
    /// fenced until its heartbeat stream is open.
    ///
    /// @param nodeId the node id, from the node's identity on disk
    /// @param incarnation a random id, generated each time the process starts
    /// @param replacesRegistration the registration number that [GetRegistration] returned to this
    ///   process, or 0 for none
    /// @param clientEndpoint the address for clients
    /// @param internalEndpoint the address for other nodes
    /// @param rack the failure domain, if any
    /// @param directories the ids of the log directories, the main directory first
    /// @param weirVersionMin the lowest supported level of `weir.version`, inclusive
    /// @param weirVersionMax the highest supported level of `weir.version`, inclusive
    /// @param isSameBoot whether the operating system has not rebooted since the last confirmed
    ///   registration, so that the page cache is intact
    /// @param unprovenDirectories the directories that failed with an I/O error and that an
    ///   operator has re-enabled. Their data above the recovery points may not be on disk.
    /// @param lastIncarnations the incarnations that, according to the directories, may have been
    ///   the last to register, including this one. If the registered incarnation is not among them,
    ///   the directories are outdated copies. Empty if unknown.
    /// @param staleDirectories the directories that were unavailable to an earlier process, or are
    ///   copies taken before it ran
    /// @param offlineDirectories the directories that are unavailable to this process
    /// @param tornJournalDirectories the directories whose journal ended in an invalid frame
    /// @param maxReplicas the number of replicas that fit the process's heap; empty unless the
    ///   controller [accepts it][CommandResult.CurrentRegistration]
    record RegisterBroker(
            int nodeId,
            UUID incarnation,
            long replacesRegistration,
            Endpoint clientEndpoint,
            Endpoint internalEndpoint,
            Optional<String> rack,
            List<UUID> directories,
            int weirVersionMin,
            int weirVersionMax,
            boolean isSameBoot,
            List<UUID> unprovenDirectories,
            List<UUID> lastIncarnations,
            List<UUID> staleDirectories,
            List<UUID> offlineDirectories,
            List<UUID> tornJournalDirectories,
            OptionalInt maxReplicas)
            implements ControllerCommand {

        /// Validates the arguments, which come from another node.
        public RegisterBroker {
            directories = List.copyOf(directories);
            unprovenDirectories = List.copyOf(unprovenDirectories);
            lastIncarnations = List.copyOf(lastIncarnations);
            staleDirectories = List.copyOf(staleDirectories);
            offlineDirectories = List.copyOf(offlineDirectories);
            tornJournalDirectories = List.copyOf(tornJournalDirectories);
            if (nodeId < 1 || directories.isEmpty()) {
                throw new IllegalArgumentException(
                        "a broker needs a positive node id and at least one log directory, but got"
                                + " node id "
                                + nodeId
                                + " and directories "
                                + directories);
            }
            maxReplicas.ifPresent(limit -> ArgumentChecks.atLeast(1, limit, "maxReplicas"));
            if (directories.stream().distinct().count() != directories.size()) {
                throw new IllegalArgumentException("duplicate log directory id in " + directories);
            }
        }

        /// Creates a registration without a limit on replicas.
        public RegisterBroker(
                int nodeId,
                UUID incarnation,
                long replacesRegistration,
                Endpoint clientEndpoint,
                Endpoint internalEndpoint,
                Optional<String> rack,
                List<UUID> directories,
                int weirVersionMin,
                int weirVersionMax,
                boolean isSameBoot,
                List<UUID> unprovenDirectories,
                List<UUID> lastIncarnations,
                List<UUID> staleDirectories,
                List<UUID> offlineDirectories,
                List<UUID> tornJournalDirectories) {
            this(
                    nodeId,
                    incarnation,
                    replacesRegistration,
                    clientEndpoint,
                    internalEndpoint,
                    rack,
                    directories,
                    weirVersionMin,
                    weirVersionMax,
                    isSameBoot,
                    unprovenDirectories,
                    lastIncarnations,
                    staleDirectories,
                    offlineDirectories,
                    tornJournalDirectories,
                    OptionalInt.empty());
        }

        /// Returns a copy that replaces the given registration and has the given unproven
        /// directories.
        public RegisterBroker replacing(
                CommandResult.CurrentRegistration current, List<UUID> unproven) {
            return new RegisterBroker(
                    nodeId,
                    incarnation,
                    current.registrationNumber(),
                    clientEndpoint,
                    internalEndpoint,
                    rack,
                    directories,
                    weirVersionMin,
                    weirVersionMax,
                    isSameBoot,
                    unproven,
                    lastIncarnations,
                    staleDirectories,
                    offlineDirectories,
                    tornJournalDirectories,
                    maxReplicas);
        }
    }

    /// Permanently removes a broker's registration. The result is [CommandResult.Done]. Rejected
    /// while the broker has a session or replicas.
    record UnregisterBroker(int nodeId) implements ControllerCommand {}

    /// Starts a broker's controlled shutdown, which transfers its leaderships. The result is
    /// [CommandResult.ShutdownProgress]. The broker repeats the command until no more leaderships
    /// can be transferred.
    record StartShutdown(int nodeId, UUID incarnation) implements ControllerCommand {}

    /// Allocates a block of producer ids to the calling broker. The result is
    /// [CommandResult.ProducerIds].
    record AllocateProducerIds(int nodeId, UUID incarnation) implements ControllerCommand {}

    /// Changes a partition's ISR at the request of its leader. The result is
    /// [CommandResult.PartitionUpdated].
    ///
    /// @param leaderEpoch the epoch in which the caller is the leader
    /// @param partitionEpoch the partition epoch that the change is based on
    /// @param isr the proposed in-sync replicas, each with the incarnation that the leader found to
    ///   be in sync
    record AlterPartition(
            TopicIdPartition partition,
            int leaderId,
            UUID leaderIncarnation,
            int leaderEpoch,
            int partitionEpoch,
            List<IsrMember> isr)
            implements ControllerCommand {}

    /// Confirms, after a change to `durability=fsync`, that all ISR and ELR members are durable up
    /// to the leader's log end. Sent by the leader. The result is [CommandResult.PartitionUpdated].
    ///
    /// @param leaderEpoch the epoch in which the caller is the leader
    /// @param partitionEpoch the latest partition epoch that the leader has seen, which includes
    ///   the durability change
    /// @param covered the node ids whose durable end offsets were checked; must include the ISR and
    ///   the ELR
    record ConfirmFsync(
            TopicIdPartition partition,
            int leaderId,
            UUID leaderIncarnation,
            int leaderEpoch,
            int partitionEpoch,
            SortedSet<Integer> covered)
            implements ControllerCommand {}

    /// Reports that a leader lacks records that the calling follower has, although there was no
    /// unclean election. The result is [CommandResult.PartitionUpdated].
    ///
    /// @param nodeId the reporting follower
    /// @param leaderEpoch the epoch of the leader that lacks the records
    /// @param isLossUncertain whether the follower does not know if those records are committed
    record ReportIncompleteLeader(
            TopicIdPartition partition,
            int nodeId,
            UUID incarnation,
            int leaderEpoch,
            boolean isLossUncertain)
            implements ControllerCommand {}

    /// Reports the log ends of replicas that were removed from the ISR or ELR after an unclean
    /// restart, so that the controller can elect the one with the longest log. The result is
    /// [CommandResult.Done].
    ///
    /// @param ends the log end of each partition in which the broker is `recovering`
    record ReportLogEnds(int nodeId, UUID incarnation, SortedMap<TopicIdPartition, LogEnd> ends)
            implements ControllerCommand {}

    /// Reports the broker's replicas that are faulty although their log directory works. The result
    /// is [CommandResult.Done].
    ///
    /// @param number increases with each report of the process; a report that arrives after a newer
    ///   one is ignored
    /// @param faults all current faults, replacing those of the previous report; empty if there are
    ///   none
    record ReportFaultyReplicas(
            int nodeId,
            UUID incarnation,
            long number,
            SortedMap<TopicIdPartition, ReplicaFault> faults)
            implements ControllerCommand {}

    /// Reports that replicas in the stage [ReassignmentStage.Verifying] are intact, which completes
    /// their reassignments. The controller does not store the report, so the broker repeats it
    /// while the stage lasts. The result is [CommandResult.Done].
    ///
    /// @param partitionEpochs the epoch of each partition in the broker's metadata; at most
    ///   [AlterReassignments#MAX_PARTITIONS]. A partition that has changed since is skipped.
    record ReportVerifiedReplicas(int nodeId, SortedMap<TopicIdPartition, Integer> partitionEpochs)
            implements ControllerCommand {}

    /// Runs a preferred or unclean leader election. The result is [CommandResult.LeadersElected].
    ///
    /// @param salvagedNode the replica that a salvage rebuilds, which its unclean election makes
    ///   the leader
    record ElectLeaders(
            SortedSet<TopicIdPartition> partitions, ElectionKind kind, OptionalInt salvagedNode)
            implements ControllerCommand {

        /// The maximum number of partitions that one command changes.
        public static final int MAX_PARTITIONS = 4_000;

        /// Creates an election in which the controller chooses the leader.
        public ElectLeaders(SortedSet<TopicIdPartition> partitions, ElectionKind kind) {
            this(partitions, kind, OptionalInt.empty());
        }
    }

    /// Deletes the records below an offset in each partition. The result is
    /// [CommandResult.Deleted]. The caller retries for the partitions that the result omits.
    ///
    /// @param partitions the range to delete in each partition, with the epoch of the leader that
    ///   confirmed that the range is committed
    record DeleteRecords(SortedMap<TopicIdPartition, DeletionBoundary> partitions)
            implements ControllerCommand {}

    /// A change to the metadata of tiered storage. Each is conditional on the state that its sender
    /// has seen, so it can be repeated.
    sealed interface RemoteLogCommand extends ControllerCommand {

        /// The maximum number of items in one command, which must fit in one metadata batch.
        int MAX_ITEMS = 500;

        /// Replaces the remote logs of partitions that `nodeId` leads, after an upload, retention
        /// or the adoption of a newer manifest. The result is [CommandResult.ItemResults].
        ///
        /// @param commits at most [#MAX_ITEMS], of different partitions
        record CommitRemoteLog(int nodeId, List<RemoteLogCommit> commits)
                implements RemoteLogCommand {

            public CommitRemoteLog {
                commits = distinctItems(commits, RemoteLogCommit::partition);
            }
        }

        /// Gives a restored remote log to a tiered partition that has none, and starts a leader
        /// epoch above all epochs in it. The result is [CommandResult.Done].
        ///
        /// @param commit has the leader epoch in which the caller found the partition empty
        record AttachRemoteLog(RemoteLogCommit commit) implements RemoteLogCommand {}

        /// Begins the deletion delay of tombstones at the Unix time `timeMs`. A tombstone that
        /// differs from the current one is ignored. The result is [CommandResult.Done].
        ///
        /// @param tombstones at most [#MAX_ITEMS], of different topics
        record StartDeleteDelay(List<RemoteLogTombstone> tombstones, long timeMs)
                implements RemoteLogCommand {

            public StartDeleteDelay {
                tombstones = distinctItems(tombstones, RemoteLogTombstone::topicId);
                ArgumentChecks.atLeast(0, timeMs, "timeMs");
            }
        }

        /// Removes tombstones whose objects are gone. A tombstone that differs from the current one
        /// is ignored, because that may cover more objects. The result is [CommandResult.Done].
        ///
        /// @param tombstones at most [#MAX_ITEMS], of different topics
        record RemoveTombstones(List<RemoteLogTombstone> tombstones) implements RemoteLogCommand {

            public RemoveTombstones {
                tombstones = distinctItems(tombstones, RemoteLogTombstone::topicId);
            }
        }

        private static <T> List<T> distinctItems(List<T> items, Function<T, Object> key) {
            if (items.size() > MAX_ITEMS
                    || items.stream().map(key).distinct().count() < items.size()) {
                throw new IllegalArgumentException(
                        "the command's %d items must be distinct, and at most %d"
                                .formatted(items.size(), MAX_ITEMS));
            }
            return List.copyOf(items);
        }
    }

    /// Reports the topic defaults in a node's configuration file. The result is
    /// [CommandResult.Done].
    ///
    /// @param nodeId the reporting node
    /// @param voters the node ids in its `quorum.voters`
    /// @param configs the values in its file, by key
    /// @param metadataId a random id, which becomes the id of the metadata log if this is the first
    ///   report
    record ReportFileConfigs(
            int nodeId, List<Integer> voters, SortedMap<String, String> configs, UUID metadataId)
            implements ControllerCommand {}

    /// Acknowledges possible losses of records. The result is [CommandResult.Done]. An epoch that
    /// is not the current one is ignored, so the command never covers a loss that its author has
    /// not seen.
    ///
    /// @param partitions at most [#MAX_PARTITIONS] entries
    /// @param recoveryEpoch the quorum recovery to acknowledge, or 0 for none
    record AcknowledgeLoss(List<LossAcknowledged> partitions, long recoveryEpoch)
            implements ControllerCommand {

        /// The maximum number of partitions in one command, which must fit in one metadata batch.
        public static final int MAX_PARTITIONS = 4_000;
    }

    /// Reports an I/O error in one of the calling broker's log directories. The result is
    /// [CommandResult.Done].
    record ReportFailedDirectory(int nodeId, UUID incarnation, UUID directoryId)
            implements ControllerCommand {}

    /// Atomically sets the target replicas of partitions, replacing any previous targets. The
    /// result is [CommandResult.Done]. The controller then performs the reassignments on its own.
    ///
    /// @param targets the node ids for each partition, the preferred leader first; at most
    ///   [#MAX_PARTITIONS] entries. An empty list cancels the partition's reassignment, if it has
    ///   one.
    /// @param validateOnly whether to validate the command without changing anything
    record AlterReassignments(
            SortedMap<TopicIdPartition, List<Integer>> targets, boolean validateOnly, Origin origin)
            implements ControllerCommand {

        /// The maximum number of partitions in one command, which must fit in one metadata batch.
        public static final int MAX_PARTITIONS = 1_000;

        /// The source of the targets; see [dev.weir.metadata.config.ManualPlacements].
        public enum Origin {
            /// A user. The partitions count as placed by hand from now on.
            MANUAL,

            /// A balance. The partitions no longer count as placed by hand.
            BALANCE,

            /// Another plan, such as a decommission, which keeps most replicas where they are.
            OTHER
        }

        /// Creates a command with the origin [Origin#OTHER].
        public AlterReassignments(
                SortedMap<TopicIdPartition, List<Integer>> targets, boolean validateOnly) {
            this(targets, validateOnly, Origin.OTHER);
        }
    }

    /// Changes the [dev.weir.metadata.record.BrokerMembership] of a broker. The result is
    /// [CommandResult.Done].
    ///
    /// @param validateOnly whether to validate the command without changing anything
    record ChangeMembership(int nodeId, MembershipChange change, boolean validateOnly)
            implements ControllerCommand {}

    /// A step in a broker's membership. A step that was already taken succeeds without a change.
    @StableConstants
    enum MembershipChange {
        /// Records that a joining broker has been assigned its share of the replicas.
        FINISH_JOIN,

        /// Stops assigning replicas and leaderships to the broker. Rejected if too few brokers
        /// would remain. The caller must reassign the broker's replicas.
        START_DECOMMISSION,

        /// Like `START_DECOMMISSION`, but internal topics may have more replicas than brokers would
        /// remain. The caller must remove those replicas.
        START_SHRINK,

        /// Makes a broker that is leaving, but still registered, active again.
        CANCEL_DECOMMISSION,

        /// Records that the broker can be switched off. Rejected while it has replicas. The caller
        /// must first remove it from the quorum's voters.
        FINISH_DECOMMISSION
    }

    /// Irreversibly raises the cluster's feature level. The result is [CommandResult.Done].
    /// Rejected unless every registered broker supports the level, including those that are down.
    ///
    /// @param validateOnly whether to validate the command without changing anything
    record FinalizeUpgrade(int level, boolean validateOnly) implements ControllerCommand {}

    /// A change to users, ACLs or quotas. Its items succeed or fail separately, and those that
    /// succeed are committed in one batch. The limits on the number of items keep that batch within
    /// its maximum size even with the longest names.
    sealed interface SecurityCommand extends ControllerCommand {
        /// The maximum number of ACLs that one command creates.
        int MAX_ACLS = 250;

        /// The maximum number of users, quota entities or filters in one command.
        int MAX_ITEMS = 64;

        /// Changes the password verifiers of users. The result is [CommandResult.ItemResults].
        record AlterUsers(List<UserChange> changes) implements SecurityCommand {}

        /// Blocks users, or removes their blocks. A user that is already in that state succeeds.
        /// The result is [CommandResult.ItemResults].
        record AlterBlockedUsers(List<String> users, boolean isBlocked)
                implements SecurityCommand {}

        /// Creates ACLs. One that exists already succeeds. The result is
        /// [CommandResult.ItemResults].
        record CreateAcls(List<Acl> acls) implements SecurityCommand {}

        /// Deletes the ACLs that match any filter. The result is [CommandResult.AclsDeleted].
        record DeleteAcls(List<AclFilter> filters) implements SecurityCommand {}

        /// Changes quotas. The result is [CommandResult.ItemResults].
        ///
        /// @param validateOnly whether to validate the command without changing anything
        record AlterQuotas(List<QuotaChange> changes, boolean validateOnly)
                implements SecurityCommand {}
    }

    /// A change to the set of quorum voters. It is executed as a Raft configuration change rather
    /// than with metadata records, so it never reaches the controller core. The result is
    /// [CommandResult.VotersUpdated].
    sealed interface VoterCommand extends ControllerCommand {}

    /// Adds a voter, which must already be running and waiting to join. It catches up before it
    /// votes. Adding an existing voter at most updates its address.
    ///
    /// @param voter the new voter; its node must not be a voter with another directory
    record AddVoter(QuorumVoter voter) implements VoterCommand {}

    /// Removes a voter, whether or not it is running. Rejected if the remaining live voters would
    /// not form a majority.
    record RemoveVoter(int nodeId, UUID directoryId) implements VoterCommand {}

    /// Adds and removes any number of voters in one Raft configuration change. New voters must be
    /// waiting to join, and must be fewer than the voters that stay, except that a sole voter can
    /// add a second one. Succeeds without a change if the quorum already has the `next` voters.
    ///
    /// @param expected the voters on which the change was planned; rejected if they have changed
    /// @param next the voters after the change, with the addresses to record
    record ReplaceVoters(List<QuorumVoter> expected, List<QuorumVoter> next)
            implements VoterCommand {
        public ReplaceVoters {
            expected = List.copyOf(expected);
            next = List.copyOf(next);
        }
    }

    /// Identifies a topic by name or by id.
    sealed interface TopicRef {

        /// Identifies a topic by name.
        record ByName(String name) implements TopicRef {}

        /// Identifies a topic by id.
        record ById(UUID topicId) implements TopicRef {}
    }

    /// The resource whose configuration [AlterConfigs] changes.
    sealed interface ConfigTarget {

        /// A scope that the caller has already resolved to an id.
        record OfScope(ConfigScope scope) implements ConfigTarget {}

        /// A topic, identified by name.
        record OfTopic(String topicName) implements ConfigTarget {}
    }

    /// The end of a replica's log.
    ///
    /// @param lastEpoch the leader epoch of the last record
    /// @param endOffset the log end offset, exclusive
    record LogEnd(int lastEpoch, long endOffset) {

        /// Orders logs by their last leader epoch, and then by their end offset. An election among
        /// incomplete replicas chooses the greatest (ADR 0046).
        public static final Comparator<LogEnd> BY_LENGTH =
                Comparator.comparingInt(LogEnd::lastEpoch).thenComparingLong(LogEnd::endOffset);
    }

    /// The type of a requested leader election.
    @StableConstants
    enum ElectionKind {
        /// Elects the first replica in the replica list, if it is live and in the ISR.
        PREFERRED,
        /// Elects the live replica with the longest log if the partition has no leader. If it has
        /// one, makes the other replicas quarantine the records that the leader lacks. Can lose
        /// committed records, so only an operator requests it.
        UNCLEAN,
        /// Elects nobody, but prepares a partition without a leader for the rebuild of the salvaged
        /// node's log: starts an unclean epoch, and makes that replica `recovering` if it is in the
        /// ISR or ELR.
        BEFORE_SALVAGE,
        /// Keeps the leader, and starts an unclean epoch, because a share group has found that the
        /// log lacks committed records. Changes nothing while a replica is out of sync, because
        /// that replica may have them.
        RECORD_LOSS
    }
}
