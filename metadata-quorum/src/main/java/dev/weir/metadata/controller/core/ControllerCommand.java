// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;

/// Something the active controller is asked to decide. Random ids come with the command, so that
/// the decision itself is deterministic.
///
/// A new one needs its record here, a case in [CommandDispatcher], its message in
/// `controller.proto` and its bytes in `CommandCodec`. What is forgotten does not compile, or fails
/// in `CommandCodecTest`.
public sealed interface ControllerCommand {

    /// Whether it does no harm when it is carried out twice: questions, and reports that say the
    /// same thing however often they are made. Others are not sent again once they may have been
    /// carried out.
    default boolean isIdempotent() {
        return switch (this) {
            case GetRegistration _,
                    AddVoter _,
                    StartShutdown _,
                    AllocateProducerIds _,
                    ReportLogEnds _,
                    ReportFileConfigs _,
                    ReportFaultyReplicas _,
                    DeleteRecords _,
                    ReportFailedDirectory _ ->
                    true;
            case CreateTopic create -> create.validateOnly();
            case AlterTopic alter -> alter.validateOnly();
            case AlterConfigs alter -> alter.validateOnly();
            case Attributed(var command, _) -> command.isIdempotent();
            case DeleteTopic _,
                    RegisterBroker _,
                    UnregisterBroker _,
                    AlterPartition _,
                    ConfirmFsync _,
                    ReportIncompleteLeader _,
                    ElectLeaders _,
                    RemoveVoter _ ->
                    false;
        };
    }

    /// A command that somebody asked for: the change names them.
    ///
    /// @param command none of its kind, and no [VoterCommand]
    record Attributed(ControllerCommand command, MetadataChangeAuthor author)
            implements ControllerCommand {

        /// Refuses what no metadata record comes of.
        public Attributed {
            if (command instanceof Attributed || command instanceof VoterCommand) {
                throw new IllegalArgumentException("not to be ordered: " + command);
            }
        }
    }

    /// Who asked for it; empty: a node, for itself.
    default Optional<MetadataChangeAuthor> requestedBy() {
        return this instanceof Attributed(_, var author) ? Optional.of(author) : Optional.empty();
    }

    /// Creates a topic; answered by [CommandResult.TopicCreatedOrAltered].
    ///
    /// @param topicId a fresh random id
    /// @param name the topic's name, checked here
    /// @param partitions partition count; empty for the default
    /// @param replicationFactor replicas of each partition; empty for min(3, registered brokers)
    /// @param configs the topic's own values by key, in text form
    /// @param validateOnly whether to answer as if, and change nothing
    /// @param isInternal whether Weir itself asks, so that the name may be one of its own
    record CreateTopic(
            UUID topicId,
            String name,
            OptionalInt partitions,
            OptionalInt replicationFactor,
            SortedMap<String, String> configs,
            boolean validateOnly,
            boolean isInternal)
            implements ControllerCommand {}

    /// Deletes a topic; answered by [CommandResult.TopicRemoved].
    ///
    /// @param topic which one
    record DeleteTopic(TopicRef topic) implements ControllerCommand {}

    /// Adds partitions to a topic and changes its configuration, all or nothing; answered by
    /// [CommandResult.TopicCreatedOrAltered]. With more partitions, keys map elsewhere from then
    /// on.
    ///
    /// @param topic which one
    /// @param totalPartitions partitions afterwards, not fewer than now; empty to leave the count
    /// @param changes new values by key; empty to remove the topic's own value
    /// @param validateOnly whether to answer as if, and change nothing
    record AlterTopic(
            TopicRef topic,
            OptionalInt totalPartitions,
            SortedMap<String, Optional<String>> changes,
            boolean validateOnly)
            implements ControllerCommand {}

    /// Changes dynamic configuration; answered by [CommandResult.Done]. All changes or none.
    ///
    /// @param target what they are for
    /// @param changes new values by key; empty to remove the scope's own value
    /// @param validateOnly whether to answer as if, and change nothing
    record AlterConfigs(
            ConfigTarget target, SortedMap<String, Optional<String>> changes, boolean validateOnly)
            implements ControllerCommand {}

    /// Asks which registration of a node is current, to name it in [RegisterBroker]; answered by
    /// [CommandResult.CurrentRegistration].
    ///
    /// @param nodeId the node
    record GetRegistration(int nodeId) implements ControllerCommand {}

    /// Registers a broker process; answered by [CommandResult.Registered]. The broker stays fenced
    /// until its heartbeat stream is up.
    ///
    /// @param nodeId the node's id, from its identity on disk
    /// @param incarnation random, new at every start of the process
    /// @param replacesRegistration number that [GetRegistration] told this incarnation; 0 for none
    /// @param clientEndpoint where clients reach it
    /// @param internalEndpoint where other nodes reach it
    /// @param rack failure domain; empty if none
    /// @param directories ids of its log directories, the main one first
    /// @param weirVersionMin lowest level of `weir.version` that the build can run
    /// @param weirVersionMax highest level of `weir.version` that the build can run
    /// @param isSameBoot whether the operating system runs since the last registration that was
    ///   confirmed, so that the page cache is intact
    /// @param unprovenDirectories those of the directories that an I/O error had stopped, and that
    ///   an operator gave back: what they hold above their recovery points may not be on the disk
    /// @param lastIncarnations processes of which one was the last to register with the
    ///   directories, this one included, as the directories have it: if another one was, they are
    ///   older copies. Empty: they cannot tell
    /// @param staleDirectories those of the directories that an earlier process had to do without,
    ///   or that are copies from before it
    /// @param offlineDirectories those of the directories that this process has to do without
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
            List<UUID> offlineDirectories)
            implements ControllerCommand {

        /// Refuses what no broker can be; the caller is another node's process.
        public RegisterBroker {
            directories = List.copyOf(directories);
            unprovenDirectories = List.copyOf(unprovenDirectories);
            lastIncarnations = List.copyOf(lastIncarnations);
            staleDirectories = List.copyOf(staleDirectories);
            offlineDirectories = List.copyOf(offlineDirectories);
            if (nodeId < 1 || directories.isEmpty()) {
                throw new IllegalArgumentException(
                        "node " + nodeId + " with directories " + directories);
            }
            if (directories.stream().distinct().count() != directories.size()) {
                throw new IllegalArgumentException("a directory named twice: " + directories);
            }
        }

        /// Of a process that has all its directories, which cannot tell who used them.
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
                List<UUID> unprovenDirectories) {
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
                    List.of(),
                    List.of(),
                    List.of());
        }

        /// The same, in place of this registration.
        public RegisterBroker replacing(long registrationNumber) {
            return replacing(registrationNumber, unprovenDirectories);
        }

        /// The same, in place of this registration and with these unproven directories.
        public RegisterBroker replacing(long registrationNumber, List<UUID> unproven) {
            return new RegisterBroker(
                    nodeId,
                    incarnation,
                    registrationNumber,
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
                    offlineDirectories);
        }
    }

    /// Forgets a broker that will not come back; answered by [CommandResult.Done]. Refused while it
    /// has a session or replicas.
    ///
    /// @param nodeId the broker's node id
    record UnregisterBroker(int nodeId) implements ControllerCommand {}

    /// A broker is about to stop: its leaderships move. Answered by
    /// [CommandResult.ShutdownProgress]; asked again until nothing is left to move.
    ///
    /// @param nodeId the broker's node id
    /// @param incarnation the asking process
    record StartShutdown(int nodeId, UUID incarnation) implements ControllerCommand {}

    /// Asks for a block of producer ids; answered by [CommandResult.ProducerIds].
    ///
    /// @param nodeId the asking broker
    /// @param incarnation the asking process
    record AllocateProducerIds(int nodeId, UUID incarnation) implements ControllerCommand {}

    /// A leader changes its partition's ISR; answered by [CommandResult.PartitionUpdated].
    ///
    /// @param partition which one
    /// @param leaderId the asking leader
    /// @param leaderIncarnation the asking process
    /// @param leaderEpoch the epoch it leads in
    /// @param partitionEpoch the partition epoch that the change is based on
    /// @param isr the proposed in-sync replicas with the incarnation that justified each
    record AlterPartition(
            TopicIdPartition partition,
            int leaderId,
            UUID leaderIncarnation,
            int leaderEpoch,
            int partitionEpoch,
            List<IsrMember> isr)
            implements ControllerCommand {}

    /// A leader proves that all members are durable to its log end after a change to
    /// `durability=fsync`; answered by [CommandResult.PartitionUpdated].
    ///
    /// @param partition which one
    /// @param leaderId the asking leader
    /// @param leaderIncarnation the asking process
    /// @param leaderEpoch the epoch it leads in
    /// @param partitionEpoch the partition epoch it has seen: above the one of the change
    /// @param covered members whose durable ends were counted; must include ISR and ELR
    record ConfirmFsync(
            TopicIdPartition partition,
            int leaderId,
            UUID leaderIncarnation,
            int leaderEpoch,
            int partitionEpoch,
            SortedSet<Integer> covered)
            implements ControllerCommand {}

    /// A follower tells that its leader lacks records which it knows to be committed, though no
    /// unclean election explains it; answered by [CommandResult.PartitionUpdated].
    ///
    /// @param partition which one
    /// @param nodeId the asking follower
    /// @param incarnation the asking process
    /// @param leaderEpoch the epoch of the leader that lacks them
    record ReportIncompleteLeader(
            TopicIdPartition partition, int nodeId, UUID incarnation, int leaderEpoch)
            implements ControllerCommand {}

    /// A broker that an unclean restart dropped from ISR or ELR tells where its logs end, for an
    /// election among such members; answered by [CommandResult.Done].
    ///
    /// @param nodeId the asking broker
    /// @param incarnation the asking process
    /// @param ends partitions in which it is `recovering`, with the ends of its logs
    record ReportLogEnds(int nodeId, UUID incarnation, SortedMap<TopicIdPartition, LogEnd> ends)
            implements ControllerCommand {}

    /// With which of its replicas something is wrong although their directory works. Answered by
    /// [CommandResult.Done].
    ///
    /// @param nodeId the asking broker
    /// @param incarnation the asking process
    /// @param number rises with each report of that process; an older one that comes late is
    ///   nothing
    /// @param faults all of them, none if all is well again
    record ReportFaultyReplicas(
            int nodeId,
            UUID incarnation,
            long number,
            SortedMap<TopicIdPartition, ReplicaFault> faults)
            implements ControllerCommand {}

    /// Gives partitions back to their preferred leaders, or orders an unclean election; answered by
    /// [CommandResult.LeadersElected].
    ///
    /// @param partitions which ones
    /// @param kind what may lead
    /// @param salvagedNode for an unclean election after a salvage: the replica that is to lead
    record ElectLeaders(
            SortedSet<TopicIdPartition> partitions, ElectionKind kind, OptionalInt salvagedNode)
            implements ControllerCommand {

        /// An election in which the controller chooses the leader.
        public ElectLeaders(SortedSet<TopicIdPartition> partitions, ElectionKind kind) {
            this(partitions, kind, OptionalInt.empty());
        }
    }

    /// Has records deleted; answered by [CommandResult.Deleted]. Whoever asks asks again for what
    /// that does not name.
    ///
    /// @param partitions what is to go, with the epoch of the leader that has it committed
    record DeleteRecords(SortedMap<TopicIdPartition, DeletionBoundary> partitions)
            implements ControllerCommand {}

    /// Reports the topic defaults in a node's configuration file; answered by [CommandResult.Done].
    ///
    /// @param nodeId the reporting node
    /// @param voters the node ids in its `quorum.voters`
    /// @param configs the values in its file, by key
    /// @param metadataId random; becomes the id of the metadata log if this is the first report
    record ReportFileConfigs(
            int nodeId, List<Integer> voters, SortedMap<String, String> configs, UUID metadataId)
            implements ControllerCommand {}

    /// A log directory had an I/O error; answered by [CommandResult.Done].
    ///
    /// @param nodeId the asking broker
    /// @param incarnation the asking process
    /// @param directoryId the directory
    record ReportFailedDirectory(int nodeId, UUID incarnation, UUID directoryId)
            implements ControllerCommand {}

    /// A change of who votes in the quorum. It is carried out on the quorum's own log, not by
    /// records: the core never decides it. Answered by [CommandResult.VotersUpdated].
    sealed interface VoterCommand extends ControllerCommand {}

    /// Adds a voter, which runs and waits to be added; it catches up first. Adding one that is
    /// there already changes its address at most.
    ///
    /// @param voter the new one; no other directory of its node may be a voter
    record AddVoter(QuorumVoter voter) implements VoterCommand {}

    /// Removes a voter, live or lost. Refused when the live ones would be no majority afterwards.
    ///
    /// @param nodeId the voter's node
    /// @param directoryId the voter's directory
    record RemoveVoter(int nodeId, UUID directoryId) implements VoterCommand {}

    /// A topic by name or by id.
    sealed interface TopicRef {

        /// By its name.
        ///
        /// @param name the topic's name
        record ByName(String name) implements TopicRef {}

        /// By its id.
        ///
        /// @param topicId the topic's id
        record ById(UUID topicId) implements TopicRef {}
    }

    /// What configuration changes are for.
    sealed interface ConfigTarget {

        /// A scope whose id is known.
        ///
        /// @param scope the scope
        record OfScope(ConfigScope scope) implements ConfigTarget {}

        /// A topic by name.
        ///
        /// @param topicName the topic's name
        record OfTopic(String topicName) implements ConfigTarget {}
    }

    /// Where a log ends.
    ///
    /// @param lastEpoch leader epoch of the last record
    /// @param endOffset log end offset, exclusive
    record LogEnd(int lastEpoch, long endOffset) {}

    /// What an ordered election may choose.
    enum ElectionKind {
        /// The first replica of the list, if it is in the ISR and live.
        PREFERRED,
        /// Any live replica if no ISR or ELR member is; where one leads, the others give up what it
        /// lacks. Loses records, an operator's act.
        UNCLEAN
    }
}
