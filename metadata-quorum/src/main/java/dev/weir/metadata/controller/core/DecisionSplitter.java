// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.List;
import java.util.stream.Stream;

/// Splits the records of a controller command into several metadata batches if they do not fit into
/// one.
///
/// The controller may crash between two batches, so their order matters. Partition changes come
/// first. The records that complete the command, such as a broker's registration, come last. After
/// a crash, the metadata is then still valid and the command is merely unfinished. The sender gets
/// no response and retries, and the controller changes the remaining partitions.
///
/// For example, a broker that has lost its logs must be removed from the ISRs when it registers. If
/// the registration came first, a crash could leave the broker registered and still in some ISRs.
final class DecisionSplitter {

    private DecisionSplitter() {}

    /// Returns the nonempty groups in the order of their proposal. Partition changes may be divided
    /// further. Returns no group if the command must be atomic.
    static List<List<MetadataRecord>> split(
            ControllerCommand command, List<MetadataRecord> records) {
        if (!isDivisible(command)) {
            return List.of();
        }
        var changes = records.stream().filter(DecisionSplitter::isPartitionChange).toList();
        var others = records.stream().filter(record -> !isPartitionChange(record)).toList();
        return Stream.of(changes, others).filter(group -> !group.isEmpty()).toList();
    }

    /// A new topic must have all its partitions, and the partition changes that accompany a
    /// configuration change are valid only together with it.
    static boolean isDivisible(ControllerCommand command) {
        if (command instanceof ControllerCommand.Attributed(var wrapped, _)) {
            return isDivisible(wrapped);
        }
        return command instanceof ControllerCommand.RegisterBroker
                || command instanceof ControllerCommand.ReportFailedDirectory
                || command instanceof ControllerCommand.StartShutdown
                || command instanceof ControllerCommand.ElectLeaders
                || command instanceof ControllerCommand.AlterReassignments;
    }

    private static boolean isPartitionChange(MetadataRecord record) {
        return record instanceof PartitionChanged || record instanceof ReplicasChanged;
    }
}
