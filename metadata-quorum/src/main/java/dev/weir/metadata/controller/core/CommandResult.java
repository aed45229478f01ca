// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.security.Acl;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;

/// The value that the controller returns for a successful [ControllerCommand].
public sealed interface CommandResult {

    /// The command succeeded and has no result value.
    record Done() implements CommandResult {}

    /// A topic was created or altered.
    ///
    /// @param firstPartition the index of the first new partition
    /// @param partitions the states of the new partitions, in order from `firstPartition`
    record TopicCreatedOrAltered(
            UUID topicId, String name, int firstPartition, List<PartitionState> partitions)
            implements CommandResult {}

    /// A topic was deleted.
    record TopicRemoved(UUID topicId, String name) implements CommandResult {}

    /// The current registration of a node.
    ///
    /// @param registrationNumber the number of the registration, or 0 if the node is not registered
    /// @param failedDirectories the node's log directories that had an I/O error and have not been
    ///   restored
    record CurrentRegistration(long registrationNumber, List<UUID> failedDirectories)
            implements CommandResult {

        public CurrentRegistration {
            failedDirectories = List.copyOf(failedDirectories);
        }
    }

    /// A broker was registered.
    ///
    /// @param registrationNumber the number of the new registration
    record Registered(long registrationNumber) implements CommandResult {}

    /// The progress of a controlled shutdown. The broker can stop once it leads no partitions.
    ///
    /// @param remainingLeaderships the number of partitions that the broker still leads
    record ShutdownProgress(int remainingLeaderships) implements CommandResult {}

    /// A block of producer ids, allocated exclusively to the caller.
    ///
    /// @param firstProducerId the first id, inclusive
    /// @param count the number of ids in the block
    record ProducerIds(long firstProducerId, int count) implements CommandResult {}

    /// The state of a partition after an accepted change.
    record PartitionUpdated(PartitionState state) implements CommandResult {}

    /// The result of a requested leader election.
    ///
    /// @param changed the partitions that the election changed
    record LeadersElected(SortedSet<TopicIdPartition> changed) implements CommandResult {}

    /// The result of deleting records.
    ///
    /// @param partitions the partitions in which the deletion is now in effect. A partition is
    ///   omitted if its leader epoch has changed, it no longer exists, or the metadata batch was
    ///   full.
    /// @param earlier the deletions that were in effect before the command, if they have the same
    ///   leader epoch. The leader may not have applied them when it confirmed the offsets
    record Deleted(
            SortedSet<TopicIdPartition> partitions,
            SortedMap<TopicIdPartition, DeletionBoundary> earlier)
            implements CommandResult {}

    /// The outcome of each item of a command whose items succeed or fail separately.
    ///
    /// @param rejections in the order of the items; empty for an item that is now in effect
    record ItemResults(List<Optional<CommandRejection>> rejections) implements CommandResult {}

    /// The result of a [ControllerCommand.Combined].
    ///
    /// @param results the results of the first parts, in order; at least one. The remaining parts
    ///   had no effect, and the caller sends them again.
    record PartResults(List<CommandResult> results) implements CommandResult {}

    /// Takes the place of a rejected part's result in [PartResults].
    record PartRejected(CommandRejection rejection) implements CommandResult {}

    /// The result of deleting ACLs.
    ///
    /// @param hasMore whether further ACLs match, for which the caller must repeat the command
    record AclsDeleted(List<Acl> acls, boolean hasMore) implements CommandResult {}

    /// The voters of the metadata quorum after a voter change.
    ///
    /// @param voters the voters, sorted by node id
    record VotersUpdated(List<QuorumVoter> voters) implements CommandResult {

        public VotersUpdated {
            voters = List.copyOf(voters);
        }
    }
}
