// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.SortedSet;
import java.util.UUID;

/// What a command that was carried out answers.
public sealed interface CommandResult {

    /// Nothing more than that it is done.
    record Done() implements CommandResult {}

    /// A topic was created or altered.
    ///
    /// @param topicId the topic's id
    /// @param name the topic's name
    /// @param firstPartition the first of the new partitions
    /// @param partitions the new partitions' states, from `firstPartition` up
    record TopicCreatedOrAltered(
            UUID topicId, String name, int firstPartition, List<PartitionState> partitions)
            implements CommandResult {}

    /// A topic was deleted.
    ///
    /// @param topicId the id it had
    /// @param name the name it had
    record TopicRemoved(UUID topicId, String name) implements CommandResult {}

    /// The current registration of a node.
    ///
    /// @param registrationNumber its number; 0 if the node has none
    /// @param failedDirectories the node's directories that had an I/O error and are not restored
    record CurrentRegistration(long registrationNumber, List<UUID> failedDirectories)
            implements CommandResult {

        /// Copies the list.
        public CurrentRegistration {
            failedDirectories = List.copyOf(failedDirectories);
        }

        /// The registration of a node without failed directories.
        public CurrentRegistration(long registrationNumber) {
            this(registrationNumber, List.of());
        }
    }

    /// A broker is registered.
    ///
    /// @param registrationNumber its new number
    record Registered(long registrationNumber) implements CommandResult {}

    /// A broker may stop once nothing is left.
    ///
    /// @param remainingLeaderships partitions that it still leads because nobody else can
    record ShutdownProgress(int remainingLeaderships) implements CommandResult {}

    /// A block of producer ids that nobody else has.
    ///
    /// @param firstProducerId first id
    /// @param count ids in the block
    record ProducerIds(long firstProducerId, int count) implements CommandResult {}

    /// A partition after the accepted change.
    ///
    /// @param state its state
    record PartitionUpdated(PartitionState state) implements CommandResult {}

    /// The outcome of an ordered election.
    ///
    /// @param changed partitions that have another leader now; the others could not change
    record LeadersElected(SortedSet<TopicIdPartition> changed) implements CommandResult {}

    /// Records are deleted.
    ///
    /// @param partitions those in which that is so now; the others have another leader epoch or are
    ///   gone, or there were too many at once
    record Deleted(SortedSet<TopicIdPartition> partitions) implements CommandResult {}

    /// Who votes in the quorum after the change.
    ///
    /// @param voters by node id
    record VotersUpdated(List<QuorumVoter> voters) implements CommandResult {

        /// Copies the list.
        public VotersUpdated {
            voters = List.copyOf(voters);
        }
    }
}
