// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.codec.RemoteLogProtoConverter;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.v1.AttachRemoteLog;
import dev.weir.metadata.v1.Command;
import dev.weir.metadata.v1.CommitRemoteLog;
import dev.weir.metadata.v1.RemoveTombstones;
import dev.weir.metadata.v1.StartDeleteDelay;

import java.util.List;

/// Encodes and decodes each [RemoteLogCommand] for [CommandCodec].
final class RemoteLogCommandCodec {

    private RemoteLogCommandCodec() {}

    static Command.Builder message(RemoteLogCommand command) {
        var message = Command.newBuilder();
        return switch (command) {
            case RemoteLogCommand.CommitRemoteLog(int nodeId, var commits) ->
                    message.setCommitRemoteLog(
                            CommitRemoteLog.newBuilder()
                                    .setNodeId(nodeId)
                                    .addAllCommits(
                                            commits.stream()
                                                    .map(RemoteLogCommandCodec::proto)
                                                    .toList()));
            case RemoteLogCommand.AttachRemoteLog(var commit) ->
                    message.setAttachRemoteLog(
                            AttachRemoteLog.newBuilder().setCommit(proto(commit)));
            case RemoteLogCommand.StartDeleteDelay(var tombstones, long timeMs) ->
                    message.setStartDeleteDelay(
                            StartDeleteDelay.newBuilder()
                                    .addAllTombstones(protos(tombstones))
                                    .setTimeMs(timeMs));
            case RemoteLogCommand.RemoveTombstones(var tombstones) ->
                    message.setRemoveTombstones(
                            RemoveTombstones.newBuilder().addAllTombstones(protos(tombstones)));
        };
    }

    static RemoteLogCommand command(CommitRemoteLog message) {
        return new RemoteLogCommand.CommitRemoteLog(
                MetadataProtoConverter.node(message.getNodeId()),
                message.getCommitsList().stream().map(RemoteLogCommandCodec::commit).toList());
    }

    static RemoteLogCommand command(AttachRemoteLog message) {
        return new RemoteLogCommand.AttachRemoteLog(commit(message.getCommit()));
    }

    static RemoteLogCommand command(StartDeleteDelay message) {
        return new RemoteLogCommand.StartDeleteDelay(
                tombstones(message.getTombstonesList()), message.getTimeMs());
    }

    static RemoteLogCommand command(RemoveTombstones message) {
        return new RemoteLogCommand.RemoveTombstones(tombstones(message.getTombstonesList()));
    }

    private static dev.weir.metadata.v1.RemoteLogCommit proto(RemoteLogCommit commit) {
        return dev.weir.metadata.v1.RemoteLogCommit.newBuilder()
                .setPartition(MetadataProtoConverter.proto(commit.partition()))
                .setLeaderEpoch(commit.leaderEpoch())
                .setExpectedVersion(commit.expectedVersion())
                .setNext(RemoteLogProtoConverter.proto(commit.next()))
                .build();
    }

    private static RemoteLogCommit commit(dev.weir.metadata.v1.RemoteLogCommit message) {
        return new RemoteLogCommit(
                MetadataProtoConverter.partition(message.getPartition()),
                message.getLeaderEpoch(),
                message.getExpectedVersion(),
                RemoteLogProtoConverter.state(message.getNext()));
    }

    private static List<dev.weir.metadata.v1.RemoteLogTombstone> protos(
            List<RemoteLogTombstone> tombstones) {
        return tombstones.stream().map(RemoteLogProtoConverter::proto).toList();
    }

    private static List<RemoteLogTombstone> tombstones(
            List<dev.weir.metadata.v1.RemoteLogTombstone> messages) {
        return messages.stream().map(RemoteLogProtoConverter::tombstone).toList();
    }
}
