// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import static dev.weir.metadata.codec.MetadataProtoConverter.bytes;
import static dev.weir.metadata.codec.MetadataProtoConverter.id;

import dev.weir.common.RemoteLogState;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.v1.RemoteLog;

/// Converts the metadata of tiered storage to and from protobuf messages. Decoding throws
/// [IllegalArgumentException] for a value outside its range.
public final class RemoteLogProtoConverter {

    private RemoteLogProtoConverter() {}

    /// Encodes the state of a remote log.
    public static RemoteLog proto(RemoteLogState state) {
        return RemoteLog.newBuilder()
                .setVersion(state.version())
                .setManifestEpoch(state.manifestEpoch())
                .setManifestRandom(state.manifestRandom())
                .setStartOffset(state.startOffset())
                .setEndOffset(state.endOffset())
                .setLastLeaderEpoch(state.lastLeaderEpoch())
                .setSizeBytes(state.sizeBytes())
                .setMaxTimestampMs(state.maxTimestampMs())
                .build();
    }

    /// Encodes a tombstone.
    public static dev.weir.metadata.v1.RemoteLogTombstone proto(RemoteLogTombstone tombstone) {
        return dev.weir.metadata.v1.RemoteLogTombstone.newBuilder()
                .setTopicId(bytes(tombstone.topicId()))
                .setName(tombstone.name())
                .setOwner(tombstone.owner().encode())
                .setMaxVersion(tombstone.maxVersion())
                .setDelayStartMs(tombstone.delayStartMs())
                .build();
    }

    static dev.weir.metadata.v1.RemoteLogChanged proto(RemoteLogChanged change) {
        return dev.weir.metadata.v1.RemoteLogChanged.newBuilder()
                .setTopicId(bytes(change.topicId()))
                .setPartition(change.partition())
                .setState(proto(change.state()))
                .build();
    }

    /// Decodes the state of a remote log.
    public static RemoteLogState state(RemoteLog proto) {
        return new RemoteLogState(
                proto.getVersion(),
                proto.getManifestEpoch(),
                proto.getManifestRandom(),
                proto.getStartOffset(),
                proto.getEndOffset(),
                proto.getLastLeaderEpoch(),
                proto.getSizeBytes(),
                proto.getMaxTimestampMs());
    }

    /// Decodes a tombstone.
    public static RemoteLogTombstone tombstone(dev.weir.metadata.v1.RemoteLogTombstone proto) {
        return new RemoteLogTombstone(
                id(proto.getTopicId()),
                proto.getName(),
                ResourceOwner.decode(proto.getOwner()),
                proto.getMaxVersion(),
                proto.getDelayStartMs());
    }

    static RemoteLogChanged change(dev.weir.metadata.v1.RemoteLogChanged proto) {
        return new RemoteLogChanged(
                id(proto.getTopicId()), proto.getPartition(), state(proto.getState()));
    }
}
