// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import com.google.protobuf.CodedOutputStream;

import dev.weir.api.internal.v1.Ack;
import dev.weir.api.internal.v1.Diverged;
import dev.weir.api.internal.v1.FollowerHello;
import dev.weir.api.internal.v1.LeaderHello;
import dev.weir.api.internal.v1.OpenSession;
import dev.weir.api.internal.v1.Push;
import dev.weir.api.internal.v1.ReplicateRequest;
import dev.weir.api.internal.v1.ReplicateResponse;
import dev.weir.api.internal.v1.Reset;
import dev.weir.api.internal.v1.ToFollower;
import dev.weir.api.internal.v1.ToLeader;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.UUID;

/// Serializes a replication frame in the protobuf format of `weir.internal.v1`, without building
/// protobuf message objects. Pushed batches are copied from storage to the transport's buffer
/// through a small array.
///
/// Every field is written, even if it is zero, which keeps the size calculation a simple sum.
final class FrameWriter {

    /// An upper bound on the size of a message, excluding batches and the state in a reset, in
    /// bytes.
    static final int MESSAGE_BYTES = 160;

    private static final int CHUNK_BYTES = 16 * 1024;
    private static final ThreadLocal<byte[]> CHUNK =
            ThreadLocal.withInitial(() -> new byte[CHUNK_BYTES]);

    private static final int MESSAGES = ReplicateRequest.MESSAGES_FIELD_NUMBER;
    private static final int ID_BYTES = 2 * (1 + Long.BYTES);

    private final ReplicationFrame frame;

    FrameWriter(ReplicationFrame frame) {
        this.frame = frame;
    }

    /// Returns the serialized size of the frame, in bytes.
    int sizeBytes() {
        int size = 0;
        var hello = frame.hello();
        if (hello != null) {
            size += nested(ReplicateRequest.HELLO_FIELD_NUMBER, helloSize(hello));
        }
        for (var entry : frame.messages()) {
            size += nested(MESSAGES, size(entry));
        }
        if (frame.isReceiving()) {
            size +=
                    CodedOutputStream.computeBoolSize(
                            ReplicateRequest.RECEIVING_FIELD_NUMBER, true);
        }
        return size;
    }

    /// Writes the whole frame.
    void writeTo(OutputStream target) throws IOException {
        var out = CodedOutputStream.newInstance(target, MESSAGE_BYTES);
        var hello = frame.hello();
        if (hello != null) {
            out.writeTag(ReplicateResponse.HELLO_FIELD_NUMBER, 2);
            out.writeUInt32NoTag(helloSize(hello));
            write(out, hello);
        }
        for (var entry : frame.messages()) {
            out.writeTag(MESSAGES, 2);
            out.writeUInt32NoTag(size(entry));
            write(out, target, entry);
        }
        if (frame.isReceiving()) {
            out.writeBool(ReplicateRequest.RECEIVING_FIELD_NUMBER, true);
        }
        out.flush();
    }

    private static int helloSize(ReplicationHandshake hello) {
        return switch (hello) {
            case ReplicationHandshake.OfFollower follower ->
                    int32(FollowerHello.PROTOCOL_VERSION_FIELD_NUMBER, follower.protocolVersion())
                            + ID_BYTES
                            + int32(FollowerHello.NODE_ID_FIELD_NUMBER, follower.nodeId())
                            + ID_BYTES
                            + int32(FollowerHello.LANE_FIELD_NUMBER, number(follower.lane()))
                            + int32(FollowerHello.TO_NODE_ID_FIELD_NUMBER, follower.toNodeId());
            case ReplicationHandshake.OfLeader leader ->
                    int32(LeaderHello.NODE_ID_FIELD_NUMBER, leader.nodeId()) + ID_BYTES;
        };
    }

    private static void write(CodedOutputStream out, ReplicationHandshake hello)
            throws IOException {
        switch (hello) {
            case ReplicationHandshake.OfFollower follower -> {
                out.writeInt32(
                        FollowerHello.PROTOCOL_VERSION_FIELD_NUMBER, follower.protocolVersion());
                id(out, FollowerHello.CLUSTER_ID_HIGH_FIELD_NUMBER, follower.clusterId());
                out.writeInt32(FollowerHello.NODE_ID_FIELD_NUMBER, follower.nodeId());
                id(out, FollowerHello.INCARNATION_HIGH_FIELD_NUMBER, follower.incarnation());
                out.writeInt32(FollowerHello.LANE_FIELD_NUMBER, number(follower.lane()));
                out.writeInt32(FollowerHello.TO_NODE_ID_FIELD_NUMBER, follower.toNodeId());
            }
            case ReplicationHandshake.OfLeader leader -> {
                out.writeInt32(LeaderHello.NODE_ID_FIELD_NUMBER, leader.nodeId());
                id(out, LeaderHello.INCARNATION_HIGH_FIELD_NUMBER, leader.incarnation());
            }
        }
    }

    private static int size(PartitionMessage entry) {
        var message = entry.message();
        return ID_BYTES
                + int32(ToLeader.PARTITION_FIELD_NUMBER, entry.partition().partition())
                + ID_BYTES
                + int64(ToLeader.SESSION_FIELD_NUMBER, message.session().number())
                + int32(ToLeader.LEADER_EPOCH_FIELD_NUMBER, message.leaderEpoch())
                + nested(field(message), bodySize(message));
    }

    private static void write(CodedOutputStream out, OutputStream target, PartitionMessage entry)
            throws IOException {
        var message = entry.message();
        id(out, ToLeader.TOPIC_ID_HIGH_FIELD_NUMBER, entry.partition().topicId());
        out.writeInt32(ToLeader.PARTITION_FIELD_NUMBER, entry.partition().partition());
        id(out, ToLeader.INCARNATION_HIGH_FIELD_NUMBER, message.session().incarnation());
        out.writeInt64(ToLeader.SESSION_FIELD_NUMBER, message.session().number());
        out.writeInt32(ToLeader.LEADER_EPOCH_FIELD_NUMBER, message.leaderEpoch());
        out.writeTag(field(message), 2);
        out.writeUInt32NoTag(bodySize(message));
        writeBody(out, target, message);
    }

    private static int field(ReplicaMessage message) {
        return switch (message) {
            case ReplicaMessage.OpenSession _ -> ToLeader.OPEN_SESSION_FIELD_NUMBER;
            case ReplicaMessage.Ack _ -> ToLeader.ACK_FIELD_NUMBER;
            case ReplicaMessage.Diverged _ -> ToFollower.DIVERGED_FIELD_NUMBER;
            case ReplicaMessage.Reset _ -> ToFollower.RESET_FIELD_NUMBER;
            case ReplicaMessage.Push _ -> ToFollower.PUSH_FIELD_NUMBER;
            case ReplicaMessage.Rejected _ -> ToFollower.REJECTED_FIELD_NUMBER;
        };
    }

    private static int bodySize(ReplicaMessage message) {
        return switch (message) {
            case ReplicaMessage.OpenSession open ->
                    ID_BYTES
                            + int64(OpenSession.FETCH_OFFSET_FIELD_NUMBER, open.fetchOffset())
                            + int32(
                                    OpenSession.LAST_EPOCH_PLUS_ONE_FIELD_NUMBER,
                                    open.lastEpoch() + 1)
                            + int32(OpenSession.LANE_FIELD_NUMBER, number(open.lane()))
                            + int64(OpenSession.HIGH_WATERMARK_FIELD_NUMBER, open.highWatermark())
                            + int32(OpenSession.DISK_FULL_FIELD_NUMBER, open.isDiskFull() ? 1 : 0)
                            + int64(
                                    OpenSession.PURGE_OFFSET_PLUS_ONE_FIELD_NUMBER,
                                    open.purgeOffset() + 1)
                            + int64(
                                    OpenSession.FIRST_BATCH_CHECKSUMS_FIELD_NUMBER,
                                    open.fingerprint().firstBatch())
                            + int64(
                                    OpenSession.LAST_BATCH_CHECKSUMS_FIELD_NUMBER,
                                    open.fingerprint().lastBatch())
                            + int64(
                                    OpenSession.COPIED_HIGH_WATERMARK_PLUS_ONE_FIELD_NUMBER,
                                    open.copiedHighWatermark() + 1);
            case ReplicaMessage.Ack ack ->
                    int64(Ack.APPENDED_END_FIELD_NUMBER, ack.appendedEnd())
                            + int64(Ack.DURABLE_END_FIELD_NUMBER, ack.durableEnd())
                            + int64(Ack.HIGH_WATERMARK_FIELD_NUMBER, ack.highWatermark())
                            + int32(
                                    Ack.READERS_WAITING_FIELD_NUMBER,
                                    ack.hasWaitingReaders() ? 1 : 0)
                            + int64(
                                    Ack.CREDIT_BYTES_PLUS_ONE_FIELD_NUMBER,
                                    limitPlusOne(ack.creditBytes()))
                            + int64(
                                    Ack.HEADROOM_BYTES_PLUS_ONE_FIELD_NUMBER,
                                    limitPlusOne(ack.headroomBytes()));
            case ReplicaMessage.Diverged diverged ->
                    int32(Diverged.EPOCH_PLUS_ONE_FIELD_NUMBER, diverged.epoch() + 1)
                            + int64(Diverged.END_OFFSET_FIELD_NUMBER, diverged.endOffset())
                            + int32(Diverged.LOG_END_FIELD_NUMBER, diverged.isLogEnd() ? 1 : 0);
            case ReplicaMessage.Reset reset ->
                    int64(Reset.LOG_START_FIELD_NUMBER, reset.logStart())
                            + nested(
                                    Reset.EPOCH_HISTORY_FIELD_NUMBER,
                                    reset.epochHistory().remaining())
                            + nested(
                                    Reset.PRODUCER_STATES_FIELD_NUMBER,
                                    reset.producerStates().remaining())
                            + int64(Reset.PURGE_OFFSET_FIELD_NUMBER, reset.purgeOffset())
                            + int32(Reset.RECOPY_FIELD_NUMBER, reset.isRecopy() ? 1 : 0);
            case ReplicaMessage.Push push ->
                    int64(Push.BASE_OFFSET_FIELD_NUMBER, push.baseOffset())
                            + int64(Push.HIGH_WATERMARK_FIELD_NUMBER, push.highWatermark())
                            + int64(Push.LOG_START_FIELD_NUMBER, push.logStart())
                            + int32(Push.THROTTLED_FIELD_NUMBER, push.isThrottled() ? 1 : 0)
                            + nested(Push.BATCHES_FIELD_NUMBER, push.batches().sizeBytes());
            case ReplicaMessage.Rejected _ -> 0;
        };
    }

    private static void writeBody(
            CodedOutputStream out, OutputStream target, ReplicaMessage message) throws IOException {
        switch (message) {
            case ReplicaMessage.OpenSession open -> {
                id(out, OpenSession.DIRECTORY_ID_HIGH_FIELD_NUMBER, open.directoryId());
                out.writeInt64(OpenSession.FETCH_OFFSET_FIELD_NUMBER, open.fetchOffset());
                out.writeInt32(OpenSession.LAST_EPOCH_PLUS_ONE_FIELD_NUMBER, open.lastEpoch() + 1);
                out.writeInt32(OpenSession.LANE_FIELD_NUMBER, number(open.lane()));
                out.writeInt64(OpenSession.HIGH_WATERMARK_FIELD_NUMBER, open.highWatermark());
                out.writeBool(OpenSession.DISK_FULL_FIELD_NUMBER, open.isDiskFull());
                out.writeInt64(
                        OpenSession.PURGE_OFFSET_PLUS_ONE_FIELD_NUMBER, open.purgeOffset() + 1);
                out.writeInt64(
                        OpenSession.FIRST_BATCH_CHECKSUMS_FIELD_NUMBER,
                        open.fingerprint().firstBatch());
                out.writeInt64(
                        OpenSession.LAST_BATCH_CHECKSUMS_FIELD_NUMBER,
                        open.fingerprint().lastBatch());
                out.writeInt64(
                        OpenSession.COPIED_HIGH_WATERMARK_PLUS_ONE_FIELD_NUMBER,
                        open.copiedHighWatermark() + 1);
            }
            case ReplicaMessage.Ack ack -> {
                out.writeInt64(Ack.APPENDED_END_FIELD_NUMBER, ack.appendedEnd());
                out.writeInt64(Ack.DURABLE_END_FIELD_NUMBER, ack.durableEnd());
                out.writeInt64(Ack.HIGH_WATERMARK_FIELD_NUMBER, ack.highWatermark());
                out.writeBool(Ack.READERS_WAITING_FIELD_NUMBER, ack.hasWaitingReaders());
                out.writeInt64(
                        Ack.CREDIT_BYTES_PLUS_ONE_FIELD_NUMBER, limitPlusOne(ack.creditBytes()));
                out.writeInt64(
                        Ack.HEADROOM_BYTES_PLUS_ONE_FIELD_NUMBER,
                        limitPlusOne(ack.headroomBytes()));
            }
            case ReplicaMessage.Diverged diverged -> {
                out.writeInt32(Diverged.EPOCH_PLUS_ONE_FIELD_NUMBER, diverged.epoch() + 1);
                out.writeInt64(Diverged.END_OFFSET_FIELD_NUMBER, diverged.endOffset());
                out.writeBool(Diverged.LOG_END_FIELD_NUMBER, diverged.isLogEnd());
            }
            case ReplicaMessage.Reset reset -> {
                out.writeInt64(Reset.LOG_START_FIELD_NUMBER, reset.logStart());
                bytes(out, target, Reset.EPOCH_HISTORY_FIELD_NUMBER, reset.epochHistory());
                bytes(out, target, Reset.PRODUCER_STATES_FIELD_NUMBER, reset.producerStates());
                out.writeInt64(Reset.PURGE_OFFSET_FIELD_NUMBER, reset.purgeOffset());
                out.writeBool(Reset.RECOPY_FIELD_NUMBER, reset.isRecopy());
            }
            case ReplicaMessage.Push push -> {
                out.writeInt64(Push.BASE_OFFSET_FIELD_NUMBER, push.baseOffset());
                out.writeInt64(Push.HIGH_WATERMARK_FIELD_NUMBER, push.highWatermark());
                out.writeInt64(Push.LOG_START_FIELD_NUMBER, push.logStart());
                out.writeBool(Push.THROTTLED_FIELD_NUMBER, push.isThrottled());
                bytes(out, target, Push.BATCHES_FIELD_NUMBER, push.batches().buffer());
            }
            case ReplicaMessage.Rejected _ -> {
                // It has no fields of its own.
            }
        }
    }

    /// Encodes [Long#MAX_VALUE], which means no limit, as 0.
    private static long limitPlusOne(long bytes) {
        return bytes == Long.MAX_VALUE ? 0 : bytes + 1;
    }

    private static void bytes(
            CodedOutputStream out, OutputStream target, int field, ByteBuffer bytes)
            throws IOException {
        out.writeTag(field, 2);
        out.writeUInt32NoTag(bytes.remaining());
        if (!bytes.hasRemaining()) {
            return;
        }
        out.flush();
        if (bytes.hasArray()) {
            target.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            return;
        }
        var chunk = CHUNK.get();
        var rest = bytes.duplicate();
        while (rest.hasRemaining()) {
            int length = Math.min(chunk.length, rest.remaining());
            rest.get(chunk, 0, length);
            target.write(chunk, 0, length);
        }
    }

    private static void id(CodedOutputStream out, int highField, UUID id) throws IOException {
        out.writeFixed64(highField, id.getMostSignificantBits());
        out.writeFixed64(highField + 1, id.getLeastSignificantBits());
    }

    static int number(ReplicationLane lane) {
        return switch (lane) {
            case IN_SYNC -> dev.weir.api.internal.v1.Lane.LANE_IN_SYNC_VALUE;
            case CATCHING_UP -> dev.weir.api.internal.v1.Lane.LANE_CATCHING_UP_VALUE;
        };
    }

    private static int int32(int field, int value) {
        return CodedOutputStream.computeInt32Size(field, value);
    }

    private static int int64(int field, long value) {
        return CodedOutputStream.computeInt64Size(field, value);
    }

    private static int nested(int field, int size) {
        return CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(size)
                + size;
    }
}
