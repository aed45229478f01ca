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
/// The controller may fail after any batch. The changes of partitions therefore come first, and the
/// records that say that the command has happened, such as a broker's registration, come last. A
/// partial result is then a valid state in which the command has not happened: its sender has no
/// response and repeats the command, and the controller then changes the remaining partitions. In
/// the opposite order, a node could be registered while it was still in the ISR of partitions whose
/// logs it has lost.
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
