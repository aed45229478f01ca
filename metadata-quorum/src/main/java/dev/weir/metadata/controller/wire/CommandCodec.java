// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import static dev.weir.metadata.codec.MetadataProtoConverter.bytes;
import static dev.weir.metadata.codec.MetadataProtoConverter.id;
import static dev.weir.metadata.codec.MetadataProtoConverter.ids;
import static dev.weir.metadata.codec.MetadataProtoConverter.node;
import static dev.weir.metadata.codec.MetadataProtoConverter.nonNegative;
import static dev.weir.metadata.codec.MetadataProtoConverter.partition;
import static dev.weir.metadata.codec.MetadataProtoConverter.partitions;
import static dev.weir.metadata.codec.MetadataProtoConverter.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.AuthorCodec;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.v1.AcknowledgeLoss;
import dev.weir.metadata.v1.AlterPartition;
import dev.weir.metadata.v1.BrokerProcess;
import dev.weir.metadata.v1.ChangeMembership;
import dev.weir.metadata.v1.CombinedCommand;
import dev.weir.metadata.v1.Command;
import dev.weir.metadata.v1.ConfirmFsync;
import dev.weir.metadata.v1.DeleteRecords;
import dev.weir.metadata.v1.DirectoryRef;
import dev.weir.metadata.v1.ElectLeaders;
import dev.weir.metadata.v1.FaultyReplica;
import dev.weir.metadata.v1.FinalizeUpgrade;
import dev.weir.metadata.v1.LogEnd;
import dev.weir.metadata.v1.RegisterBroker;
import dev.weir.metadata.v1.ReplaceVoters;
import dev.weir.metadata.v1.ReportFailedDirectory;
import dev.weir.metadata.v1.ReportFaultyReplicas;
import dev.weir.metadata.v1.ReportIncompleteLeader;
import dev.weir.metadata.v1.ReportLogEnds;
import dev.weir.metadata.v1.ReportVerifiedReplicas;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Encodes and decodes [ControllerCommand]s as Protocol Buffers messages. Stateless.
public final class CommandCodec {

    private static final Parser<Command> KNOWN_FIELDS =
            DiscardUnknownFieldsParser.wrap(Command.parser());

    private CommandCodec() {}

    /// Returns the encoded command.
    public static ByteString encode(ControllerCommand command) {
        return message(command).build().toByteString();
    }

    /// Returns the size of the encoded command.
    public static int sizeBytes(ControllerCommand command) {
        return message(command).build().getSerializedSize();
    }

    /// Decodes a command. A command with unknown fields is rejected, because they might change its
    /// meaning.
    ///
    /// @throws IllegalArgumentException if the bytes are not a valid command in this version
    public static ControllerCommand decode(ByteString bytes) {
        try {
            var message = KNOWN_FIELDS.parseFrom(bytes);
            if (message.getSerializedSize() != bytes.size()) {
                throw new IllegalArgumentException(
                        "the command has fields that this version does not support");
            }
            var command = command(message);
            return message.hasAuthor()
                    ? new ControllerCommand.Attributed(
                            command, AuthorCodec.decode(message.getAuthor()))
                    : command;
        } catch (InvalidProtocolBufferException | MalformedMetadataException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static Command.Builder message(ControllerCommand command) {
        var message = Command.newBuilder();
        return switch (command) {
            case ControllerCommand.Attributed(var inner, var author) ->
                    message(inner).setAuthor(AuthorCodec.encode(author));
            case ControllerCommand.Combined(var parts) -> message.setCombined(combined(parts));
            case ControllerCommand.CreateTopic c ->
                    message.setCreateTopic(TopicCommandCodec.create(c));
            case ControllerCommand.DeleteTopic(var topic) ->
                    message.setDeleteTopic(TopicCommandCodec.topic(topic));
            case ControllerCommand.AlterTopic c ->
                    message.setAlterTopic(TopicCommandCodec.alter(c));
            case ControllerCommand.AlterConfigs c ->
                    message.setAlterConfigs(TopicCommandCodec.configs(c));
            case ControllerCommand.GetRegistration(var node) -> message.setQueryRegistration(node);
            case ControllerCommand.RegisterBroker c -> message.setRegisterBroker(register(c));
            case ControllerCommand.UnregisterBroker(var node) -> message.setUnregisterBroker(node);
            case ControllerCommand.StartShutdown(var node, var incarnation) ->
                    message.setStartShutdown(process(node, incarnation));
            case ControllerCommand.AllocateProducerIds(var node, var incarnation) ->
                    message.setAllocateProducerIds(process(node, incarnation));
            case ControllerCommand.AlterPartition c -> message.setAlterPartition(isr(c));
            case ControllerCommand.ConfirmFsync c -> message.setConfirmFsync(fsync(c));
            case ControllerCommand.ReportIncompleteLeader c ->
                    message.setReportIncompleteLeader(incompleteLeader(c));
            case ControllerCommand.ReportLogEnds c -> message.setReportLogEnds(ends(c));
            case ControllerCommand.ReportFaultyReplicas c ->
                    message.setReportFaultyReplicas(faults(c));
            case ControllerCommand.ReportVerifiedReplicas c ->
                    message.setReportVerifiedReplicas(verified(c));
            case ControllerCommand.ElectLeaders(var partitions, var kind, var salvagedNode) ->
                    message.setElectLeaders(
                            ElectLeaders.newBuilder()
                                    .addAllPartitions(proto(partitions))
                                    .setKind(kind.name())
                                    .setSalvagedNodeId(salvagedNode.orElse(0)));
            case ControllerCommand.ReportFileConfigs c ->
                    message.setReportFileConfigs(TopicCommandCodec.fileConfigs(c));
            case ControllerCommand.DeleteRecords(var partitions) ->
                    message.setDeleteRecords(
                            DeleteRecords.newBuilder()
                                    .addAllPartitions(encodeDeletions(partitions)));
            case ControllerCommand.ReportFailedDirectory(var node, var process, var directory) ->
                    message.setReportFailedDirectory(
                            ReportFailedDirectory.newBuilder()
                                    .setBroker(process(node, process))
                                    .setDirectoryId(bytes(directory)));
            case ControllerCommand.AlterReassignments c ->
                    message.setAlterReassignments(TopicCommandCodec.reassignments(c));
            case ControllerCommand.ChangeMembership(var node, var change, var validateOnly) ->
                    message.setChangeMembership(
                            ChangeMembership.newBuilder()
                                    .setNodeId(node)
                                    .setChange(change.name())
                                    .setValidateOnly(validateOnly));
            case ControllerCommand.AcknowledgeLoss loss ->
                    message.setAcknowledgeLoss(acknowledgement(loss));
            case ControllerCommand.FinalizeUpgrade(var level, var validateOnly) ->
                    message.setFinalizeUpgrade(
                            FinalizeUpgrade.newBuilder()
                                    .setLevel(level)
                                    .setValidateOnly(validateOnly));
            case ControllerCommand.RemoteLogCommand c -> RemoteLogCommandCodec.message(c);
            case ControllerCommand.SecurityCommand c -> SecurityCommandCodec.message(c);
            case ControllerCommand.AddVoter(var voter) -> message.setAddVoter(proto(voter));
            case ControllerCommand.ReplaceVoters change -> message.setReplaceVoters(voters(change));
            case ControllerCommand.RemoveVoter(var node, var directory) ->
                    message.setRemoveVoter(
                            DirectoryRef.newBuilder()
                                    .setNodeId(node)
                                    .setDirectoryId(bytes(directory)));
        };
    }

    private static ControllerCommand command(Command message) {
        return switch (message.getCommandCase()) {
            case COMBINED -> combined(message.getCombined());
            case CREATE_TOPIC -> TopicCommandCodec.create(message.getCreateTopic());
            case DELETE_TOPIC ->
                    new ControllerCommand.DeleteTopic(
                            TopicCommandCodec.topic(message.getDeleteTopic()));
            case ALTER_TOPIC -> TopicCommandCodec.alter(message.getAlterTopic());
            case ALTER_CONFIGS -> TopicCommandCodec.configs(message.getAlterConfigs());
            case QUERY_REGISTRATION ->
                    new ControllerCommand.GetRegistration(node(message.getQueryRegistration()));
            case REGISTER_BROKER -> register(message.getRegisterBroker());
            case UNREGISTER_BROKER ->
                    new ControllerCommand.UnregisterBroker(node(message.getUnregisterBroker()));
            case START_SHUTDOWN ->
                    new ControllerCommand.StartShutdown(
                            nodeId(message.getStartShutdown()),
                            incarnation(message.getStartShutdown()));
            case ALLOCATE_PRODUCER_IDS ->
                    new ControllerCommand.AllocateProducerIds(
                            nodeId(message.getAllocateProducerIds()),
                            incarnation(message.getAllocateProducerIds()));
            case ALTER_PARTITION -> isr(message.getAlterPartition());
            case CONFIRM_FSYNC -> fsync(message.getConfirmFsync());
            case REPORT_INCOMPLETE_LEADER -> incompleteLeader(message.getReportIncompleteLeader());
            case REPORT_LOG_ENDS -> ends(message.getReportLogEnds());
            case REPORT_FAULTY_REPLICAS -> faults(message.getReportFaultyReplicas());
            case REPORT_VERIFIED_REPLICAS -> verified(message.getReportVerifiedReplicas());
            case ELECT_LEADERS ->
                    new ControllerCommand.ElectLeaders(
                            partitions(message.getElectLeaders().getPartitionsList()),
                            parseEnum(ElectionKind.class, message.getElectLeaders().getKind()),
                            message.getElectLeaders().getSalvagedNodeId() == 0
                                    ? OptionalInt.empty()
                                    : OptionalInt.of(
                                            node(message.getElectLeaders().getSalvagedNodeId())));
            case REPORT_REPLICA_LIMIT ->
                    throw new IllegalArgumentException("the command is obsolete");
            case REPORT_FILE_CONFIGS ->
                    TopicCommandCodec.fileConfigs(message.getReportFileConfigs());
            case DELETE_RECORDS ->
                    new ControllerCommand.DeleteRecords(
                            decodeDeletions(message.getDeleteRecords().getPartitionsList()));
            case REPORT_FAILED_DIRECTORY ->
                    new ControllerCommand.ReportFailedDirectory(
                            nodeId(message.getReportFailedDirectory().getBroker()),
                            incarnation(message.getReportFailedDirectory().getBroker()),
                            id(message.getReportFailedDirectory().getDirectoryId()));
            case ALTER_REASSIGNMENTS ->
                    TopicCommandCodec.reassignments(message.getAlterReassignments());
            case CHANGE_MEMBERSHIP -> membership(message.getChangeMembership());
            case ACKNOWLEDGE_LOSS -> acknowledgement(message.getAcknowledgeLoss());
            case FINALIZE_UPGRADE ->
                    new ControllerCommand.FinalizeUpgrade(
                            message.getFinalizeUpgrade().getLevel(),
                            message.getFinalizeUpgrade().getValidateOnly());
            case ADD_VOTER ->
                    new ControllerCommand.AddVoter(
                            MetadataProtoConverter.voter(message.getAddVoter()));
            case REPLACE_VOTERS -> voters(message.getReplaceVoters());
            case REMOVE_VOTER ->
                    new ControllerCommand.RemoveVoter(
                            node(message.getRemoveVoter().getNodeId()),
                            id(message.getRemoveVoter().getDirectoryId()));
            case ALTER_USERS -> SecurityCommandCodec.alterUsers(message.getAlterUsers());
            case CREATE_ACLS -> SecurityCommandCodec.createAcls(message.getCreateAcls());
            case DELETE_ACLS -> SecurityCommandCodec.deleteAcls(message.getDeleteAcls());
            case ALTER_QUOTAS -> SecurityCommandCodec.alterQuotas(message.getAlterQuotas());
            case ALTER_BLOCKED_USERS ->
                    SecurityCommandCodec.alterBlockedUsers(message.getAlterBlockedUsers());
            case COMMIT_REMOTE_LOG -> RemoteLogCommandCodec.command(message.getCommitRemoteLog());
            case ATTACH_REMOTE_LOG -> RemoteLogCommandCodec.command(message.getAttachRemoteLog());
            case START_DELETE_DELAY -> RemoteLogCommandCodec.command(message.getStartDeleteDelay());
            case REMOVE_TOMBSTONES -> RemoteLogCommandCodec.command(message.getRemoveTombstones());
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("the command is empty");
        };
    }

    private static CombinedCommand.Builder combined(List<ControllerCommand> parts) {
        var message = CombinedCommand.newBuilder();
        parts.forEach(part -> message.addParts(message(part)));
        return message;
    }

    private static ControllerCommand combined(CombinedCommand message) {
        return new ControllerCommand.Combined(
                message.getPartsList().stream().map(CommandCodec::command).toList());
    }

    private static ReplaceVoters.Builder voters(ControllerCommand.ReplaceVoters change) {
        var message = ReplaceVoters.newBuilder();
        change.expected().forEach(voter -> message.addExpected(proto(voter)));
        change.next().forEach(voter -> message.addNext(proto(voter)));
        return message;
    }

    private static ControllerCommand voters(ReplaceVoters message) {
        return new ControllerCommand.ReplaceVoters(
                message.getExpectedList().stream().map(MetadataProtoConverter::voter).toList(),
                message.getNextList().stream().map(MetadataProtoConverter::voter).toList());
    }

    private static ControllerCommand membership(ChangeMembership message) {
        return new ControllerCommand.ChangeMembership(
                node(message.getNodeId()),
                parseEnum(ControllerCommand.MembershipChange.class, message.getChange()),
                message.getValidateOnly());
    }

    private static BrokerProcess process(int nodeId, UUID incarnation) {
        return BrokerProcess.newBuilder()
                .setNodeId(nodeId)
                .setIncarnation(bytes(incarnation))
                .build();
    }

    private static int nodeId(BrokerProcess process) {
        return node(process.getNodeId());
    }

    private static UUID incarnation(BrokerProcess process) {
        return id(process.getIncarnation());
    }

    private static <E extends Enum<E>> E parseEnum(Class<E> type, String name) {
        try {
            return Enum.valueOf(type, name);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "this version does not support the "
                            + type.getSimpleName()
                            + " value '"
                            + name
                            + "'",
                    e);
        }
    }

    private static RegisterBroker register(ControllerCommand.RegisterBroker command) {
        var message =
                RegisterBroker.newBuilder()
                        .setBroker(process(command.nodeId(), command.incarnation()))
                        .setReplacesRegistration(command.replacesRegistration())
                        .setClientEndpoint(proto(command.clientEndpoint()))
                        .setInternalEndpoint(proto(command.internalEndpoint()))
                        .setDirectories(bytes(command.directories()))
                        .setWeirVersionMin(command.weirVersionMin())
                        .setWeirVersionMax(command.weirVersionMax())
                        .setSameBoot(command.isSameBoot())
                        .setUnprovenDirectories(bytes(command.unprovenDirectories()))
                        .setDirectoryUsers(bytes(command.lastIncarnations()))
                        .setOlderDirectories(bytes(command.staleDirectories()))
                        .setOfflineDirectories(bytes(command.offlineDirectories()))
                        .setTornJournalDirectories(bytes(command.tornJournalDirectories()));
        command.rack().ifPresent(message::setRack);
        command.maxReplicas().ifPresent(message::setMaxReplicas);
        return message.build();
    }

    private static ControllerCommand register(RegisterBroker message) {
        return new ControllerCommand.RegisterBroker(
                nodeId(message.getBroker()),
                incarnation(message.getBroker()),
                nonNegative(message.getReplacesRegistration(), "registration"),
                MetadataProtoConverter.endpoint(message.getClientEndpoint()),
                MetadataProtoConverter.endpoint(message.getInternalEndpoint()),
                message.hasRack() ? Optional.of(message.getRack()) : Optional.empty(),
                ids(message.getDirectories()),
                nonNegative(message.getWeirVersionMin(), "version"),
                nonNegative(message.getWeirVersionMax(), "version"),
                message.getSameBoot(),
                ids(message.getUnprovenDirectories()),
                ids(message.getDirectoryUsers()),
                ids(message.getOlderDirectories()),
                ids(message.getOfflineDirectories()),
                ids(message.getTornJournalDirectories()),
                message.hasMaxReplicas()
                        ? OptionalInt.of(message.getMaxReplicas())
                        : OptionalInt.empty());
    }

    private static AlterPartition isr(ControllerCommand.AlterPartition command) {
        var message =
                AlterPartition.newBuilder()
                        .setPartition(proto(command.partition()))
                        .setLeader(process(command.leaderId(), command.leaderIncarnation()))
                        .setLeaderEpoch(command.leaderEpoch())
                        .setPartitionEpoch(command.partitionEpoch());
        command.isr()
                .forEach(member -> message.addIsr(process(member.nodeId(), member.incarnation())));
        return message.build();
    }

    private static ControllerCommand isr(AlterPartition message) {
        return new ControllerCommand.AlterPartition(
                partition(message.getPartition()),
                nodeId(message.getLeader()),
                incarnation(message.getLeader()),
                nonNegative(message.getLeaderEpoch(), "leader epoch"),
                nonNegative(message.getPartitionEpoch(), "partition epoch"),
                message.getIsrList().stream()
                        .map(one -> new IsrMember(nodeId(one), incarnation(one)))
                        .toList());
    }

    private static ConfirmFsync fsync(ControllerCommand.ConfirmFsync command) {
        return ConfirmFsync.newBuilder()
                .setPartition(proto(command.partition()))
                .setLeader(process(command.leaderId(), command.leaderIncarnation()))
                .setLeaderEpoch(command.leaderEpoch())
                .setPartitionEpoch(command.partitionEpoch())
                .addAllCovered(command.covered())
                .build();
    }

    private static ControllerCommand fsync(ConfirmFsync message) {
        return new ControllerCommand.ConfirmFsync(
                partition(message.getPartition()),
                nodeId(message.getLeader()),
                incarnation(message.getLeader()),
                nonNegative(message.getLeaderEpoch(), "leader epoch"),
                nonNegative(message.getPartitionEpoch(), "partition epoch"),
                new TreeSet<>(message.getCoveredList()));
    }

    private static ReportIncompleteLeader incompleteLeader(
            ControllerCommand.ReportIncompleteLeader command) {
        return ReportIncompleteLeader.newBuilder()
                .setPartition(proto(command.partition()))
                .setBroker(process(command.nodeId(), command.incarnation()))
                .setLeaderEpoch(command.leaderEpoch())
                .setLossUncertain(command.isLossUncertain())
                .build();
    }

    private static ControllerCommand incompleteLeader(ReportIncompleteLeader message) {
        return new ControllerCommand.ReportIncompleteLeader(
                partition(message.getPartition()),
                nodeId(message.getBroker()),
                incarnation(message.getBroker()),
                nonNegative(message.getLeaderEpoch(), "leader epoch"),
                message.getLossUncertain());
    }

    private static ReportLogEnds ends(ControllerCommand.ReportLogEnds command) {
        var message =
                ReportLogEnds.newBuilder()
                        .setBroker(process(command.nodeId(), command.incarnation()));
        command.ends()
                .forEach(
                        (partition, end) ->
                                message.addEnds(
                                        LogEnd.newBuilder()
                                                .setPartition(proto(partition))
                                                .setLastEpoch(end.lastEpoch())
                                                .setEndOffset(end.endOffset())));
        return message.build();
    }

    private static ControllerCommand ends(ReportLogEnds message) {
        var ends = new TreeMap<TopicIdPartition, ControllerCommand.LogEnd>();
        for (var end : message.getEndsList()) {
            ends.put(
                    partition(end.getPartition()),
                    new ControllerCommand.LogEnd(
                            Math.max(-1, end.getLastEpoch()),
                            nonNegative(end.getEndOffset(), "log end")));
        }
        return new ControllerCommand.ReportLogEnds(
                nodeId(message.getBroker()), incarnation(message.getBroker()), ends);
    }

    private static ReportFaultyReplicas faults(ControllerCommand.ReportFaultyReplicas command) {
        var message =
                ReportFaultyReplicas.newBuilder()
                        .setBroker(process(command.nodeId(), command.incarnation()))
                        .setNumber(command.number());
        command.faults()
                .forEach(
                        (partition, fault) ->
                                message.addReplicas(
                                        FaultyReplica.newBuilder()
                                                .setPartition(proto(partition))
                                                .setFault(fault.name())));
        return message.build();
    }

    private static ControllerCommand faults(ReportFaultyReplicas message) {
        var faults = new TreeMap<TopicIdPartition, ReplicaFault>();
        for (var one : message.getReplicasList()) {
            faults.put(
                    partition(one.getPartition()), parseEnum(ReplicaFault.class, one.getFault()));
        }
        return new ControllerCommand.ReportFaultyReplicas(
                nodeId(message.getBroker()),
                incarnation(message.getBroker()),
                nonNegative(message.getNumber(), "number"),
                faults);
    }

    private static ReportVerifiedReplicas verified(
            ControllerCommand.ReportVerifiedReplicas command) {
        var message = ReportVerifiedReplicas.newBuilder().setNodeId(command.nodeId());
        command.partitionEpochs()
                .forEach(
                        (partition, epoch) ->
                                message.addReplicasBuilder()
                                        .setPartition(proto(partition))
                                        .setPartitionEpoch(epoch));
        return message.build();
    }

    private static ControllerCommand verified(ReportVerifiedReplicas message) {
        var epochs = new TreeMap<TopicIdPartition, Integer>();
        for (var one : message.getReplicasList()) {
            epochs.put(
                    partition(one.getPartition()),
                    nonNegative(one.getPartitionEpoch(), "partition epoch"));
        }
        return new ControllerCommand.ReportVerifiedReplicas(node(message.getNodeId()), epochs);
    }

    private static AcknowledgeLoss acknowledgement(ControllerCommand.AcknowledgeLoss command) {
        var message = AcknowledgeLoss.newBuilder().setRecoveryEpoch(command.recoveryEpoch());
        command.partitions().forEach(loss -> message.addPartitions(proto(loss)));
        return message.build();
    }

    private static ControllerCommand acknowledgement(AcknowledgeLoss message) {
        List<LossAcknowledged> partitions =
                message.getPartitionsList().stream().map(MetadataProtoConverter::record).toList();
        return new ControllerCommand.AcknowledgeLoss(partitions, message.getRecoveryEpoch());
    }

    static List<dev.weir.metadata.v1.RecordsDeleted> encodeDeletions(
            SortedMap<TopicIdPartition, DeletionBoundary> partitions) {
        return partitions.entrySet().stream()
                .map(
                        each ->
                                proto(
                                        new RecordsDeleted(
                                                each.getKey().topicId(),
                                                each.getKey().partition(),
                                                each.getValue())))
                .toList();
    }

    static SortedMap<TopicIdPartition, DeletionBoundary> decodeDeletions(
            List<dev.weir.metadata.v1.RecordsDeleted> messages) {
        var partitions = new TreeMap<TopicIdPartition, DeletionBoundary>();
        for (var one : messages) {
            var deletion = MetadataProtoConverter.record(one);
            partitions.put(
                    new TopicIdPartition(deletion.topicId(), deletion.partition()),
                    deletion.deleted());
        }
        return partitions;
    }
}
