// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;

import dev.weir.api.internal.v1.Ack;
import dev.weir.api.internal.v1.Diverged;
import dev.weir.api.internal.v1.FollowerHello;
import dev.weir.api.internal.v1.LeaderHello;
import dev.weir.api.internal.v1.OpenSession;
import dev.weir.api.internal.v1.Push;
import dev.weir.api.internal.v1.ReplicateRequest;
import dev.weir.api.internal.v1.Reset;
import dev.weir.api.internal.v1.ToFollower;
import dev.weir.api.internal.v1.ToLeader;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Parses a replication frame from the protobuf bytes of one gRPC message. Pushed batches are not
/// copied; they are slices of those bytes.
///
/// As protobuf requires, fields may come in any order and unknown fields are skipped.
final class FrameReader {

    /// The side that wrote the frame.
    enum Origin {
        FOLLOWER,
        LEADER
    }

    private final byte[] bytes;
    private final Origin origin;
    private final CodedInputStream in;

    // The fields of the message being parsed.
    private long topicHigh;
    private long topicLow;
    private int partition;
    private long incarnationHigh;
    private long incarnationLow;
    private long session;
    private int leaderEpoch;
    private final long[] numbers =
            new long[OpenSession.COPIED_HIGH_WATERMARK_PLUS_ONE_FIELD_NUMBER + 1];
    private final ByteBuffer[] parts = new ByteBuffer[2];
    private int body;

    /// @param bytes one complete message, which must not be modified afterwards
    FrameReader(byte[] bytes, Origin origin) {
        this.bytes = bytes;
        this.origin = origin;
        this.in = CodedInputStream.newInstance(bytes);
    }

    /// Parses the frame.
    ///
    /// @throws IOException if the bytes are not a valid frame from the expected side
    ReplicationFrame read() throws IOException {
        ReplicationHandshake hello = null;
        boolean isReceiving = false;
        var messages = new ArrayList<PartitionMessage>(1);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag >>> 3) {
                case ReplicateRequest.HELLO_FIELD_NUMBER -> hello = readHello();
                case ReplicateRequest.MESSAGES_FIELD_NUMBER -> messages.add(readMessage());
                case ReplicateRequest.RECEIVING_FIELD_NUMBER -> {
                    if (origin == Origin.FOLLOWER && (tag & 7) == WireFormat.WIRETYPE_VARINT) {
                        isReceiving = in.readBool();
                    } else {
                        in.skipField(tag);
                    }
                }
                default -> in.skipField(tag);
            }
        }
        return new ReplicationFrame(hello, List.copyOf(messages), bytes.length, isReceiving);
    }

    private ReplicationHandshake readHello() throws IOException {
        var fields = new long[FollowerHello.TO_NODE_ID_FIELD_NUMBER + 1];
        int end = enter();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            readNumber(tag, fields);
        }
        in.popLimit(end);
        return origin == Origin.LEADER
                ? new ReplicationHandshake.OfLeader(
                        (int) fields[LeaderHello.NODE_ID_FIELD_NUMBER],
                        id(fields, LeaderHello.INCARNATION_HIGH_FIELD_NUMBER))
                : new ReplicationHandshake.OfFollower(
                        (int) fields[FollowerHello.PROTOCOL_VERSION_FIELD_NUMBER],
                        id(fields, FollowerHello.CLUSTER_ID_HIGH_FIELD_NUMBER),
                        (int) fields[FollowerHello.NODE_ID_FIELD_NUMBER],
                        id(fields, FollowerHello.INCARNATION_HIGH_FIELD_NUMBER),
                        lane(fields[FollowerHello.LANE_FIELD_NUMBER]),
                        (int) fields[FollowerHello.TO_NODE_ID_FIELD_NUMBER]);
    }

    private PartitionMessage readMessage() throws IOException {
        clear();
        int end = enter();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag >>> 3) {
                case ToLeader.TOPIC_ID_HIGH_FIELD_NUMBER -> topicHigh = in.readFixed64();
                case ToLeader.TOPIC_ID_LOW_FIELD_NUMBER -> topicLow = in.readFixed64();
                case ToLeader.PARTITION_FIELD_NUMBER -> partition = in.readInt32();
                case ToLeader.INCARNATION_HIGH_FIELD_NUMBER -> incarnationHigh = in.readFixed64();
                case ToLeader.INCARNATION_LOW_FIELD_NUMBER -> incarnationLow = in.readFixed64();
                case ToLeader.SESSION_FIELD_NUMBER -> session = in.readInt64();
                case ToLeader.LEADER_EPOCH_FIELD_NUMBER -> leaderEpoch = in.readInt32();
                default -> {
                    if (isBody(tag >>> 3)) {
                        body = tag >>> 3;
                        readBody();
                    } else {
                        in.skipField(tag);
                    }
                }
            }
        }
        in.popLimit(end);
        if (partition < 0) {
            throw new InvalidProtocolBufferException("invalid partition number " + partition);
        }
        return new PartitionMessage(
                new TopicIdPartition(new UUID(topicHigh, topicLow), partition),
                origin == Origin.FOLLOWER ? toLeader() : toFollower());
    }

    private boolean isBody(int field) {
        int last =
                origin == Origin.FOLLOWER
                        ? ToLeader.ACK_FIELD_NUMBER
                        : ToFollower.REJECTED_FIELD_NUMBER;
        return field >= ToLeader.OPEN_SESSION_FIELD_NUMBER && field <= last;
    }

    private void readBody() throws IOException {
        int end = enter();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if ((tag & 7) == 2) {
                readPart(tag >>> 3);
            } else {
                readNumber(tag, numbers);
            }
        }
        in.popLimit(end);
    }

    /// Reads a bytes field as a slice, without copying.
    private void readPart(int field) throws IOException {
        int length = in.readRawVarint32();
        int at = in.getTotalBytesRead();
        in.skipRawBytes(length);
        boolean second =
                body == ToFollower.RESET_FIELD_NUMBER
                        && field == Reset.PRODUCER_STATES_FIELD_NUMBER;
        parts[second ? 1 : 0] = ByteBuffer.wrap(bytes, at, length).slice();
    }

    private void readNumber(int tag, long[] into) throws IOException {
        long value =
                switch (tag & 7) {
                    case 0 -> in.readRawVarint64();
                    case 1 -> in.readRawLittleEndian64();
                    default -> {
                        in.skipField(tag);
                        yield 0;
                    }
                };
        if (tag >>> 3 < into.length) {
            into[tag >>> 3] = value;
        }
    }

    private ReplicaMessage toLeader() throws IOException {
        var id = new ReplicationSessionId(new UUID(incarnationHigh, incarnationLow), session);
        return switch (body) {
            case ToLeader.OPEN_SESSION_FIELD_NUMBER ->
                    new ReplicaMessage.OpenSession(
                            id,
                            leaderEpoch,
                            id(numbers, OpenSession.DIRECTORY_ID_HIGH_FIELD_NUMBER),
                            lane(numbers[OpenSession.LANE_FIELD_NUMBER]),
                            numbers[OpenSession.FETCH_OFFSET_FIELD_NUMBER],
                            (int) numbers[OpenSession.LAST_EPOCH_PLUS_ONE_FIELD_NUMBER] - 1,
                            numbers[OpenSession.HIGH_WATERMARK_FIELD_NUMBER],
                            numbers[OpenSession.DISK_FULL_FIELD_NUMBER] != 0,
                            numbers[OpenSession.PURGE_OFFSET_PLUS_ONE_FIELD_NUMBER] - 1,
                            numbers[OpenSession.COPIED_HIGH_WATERMARK_PLUS_ONE_FIELD_NUMBER] - 1,
                            new LogFingerprint(
                                    numbers[OpenSession.FIRST_BATCH_CHECKSUMS_FIELD_NUMBER],
                                    numbers[OpenSession.LAST_BATCH_CHECKSUMS_FIELD_NUMBER]));
            case ToLeader.ACK_FIELD_NUMBER ->
                    new ReplicaMessage.Ack(
                            id,
                            leaderEpoch,
                            numbers[Ack.APPENDED_END_FIELD_NUMBER],
                            numbers[Ack.DURABLE_END_FIELD_NUMBER],
                            numbers[Ack.HIGH_WATERMARK_FIELD_NUMBER],
                            numbers[Ack.READERS_WAITING_FIELD_NUMBER] != 0,
                            limit(numbers[Ack.CREDIT_BYTES_PLUS_ONE_FIELD_NUMBER]),
                            limit(numbers[Ack.HEADROOM_BYTES_PLUS_ONE_FIELD_NUMBER]));
            default -> throw noBody();
        };
    }

    /// An absent field means no limit.
    private static long limit(long plusOne) {
        return plusOne <= 0 ? Long.MAX_VALUE : plusOne - 1;
    }

    private ReplicaMessage toFollower() throws IOException {
        var id = new ReplicationSessionId(new UUID(incarnationHigh, incarnationLow), session);
        return switch (body) {
            case ToFollower.DIVERGED_FIELD_NUMBER ->
                    new ReplicaMessage.Diverged(
                            id,
                            leaderEpoch,
                            (int) numbers[Diverged.EPOCH_PLUS_ONE_FIELD_NUMBER] - 1,
                            numbers[Diverged.END_OFFSET_FIELD_NUMBER],
                            numbers[Diverged.LOG_END_FIELD_NUMBER] != 0);
            case ToFollower.RESET_FIELD_NUMBER ->
                    new ReplicaMessage.Reset(
                            id,
                            leaderEpoch,
                            numbers[Reset.LOG_START_FIELD_NUMBER],
                            part(0),
                            part(1),
                            numbers[Reset.PURGE_OFFSET_FIELD_NUMBER],
                            numbers[Reset.RECOPY_FIELD_NUMBER] != 0);
            case ToFollower.PUSH_FIELD_NUMBER ->
                    new ReplicaMessage.Push(
                            id,
                            leaderEpoch,
                            numbers[Push.BASE_OFFSET_FIELD_NUMBER],
                            part(0).hasRemaining()
                                    ? new ReceivedBatches(part(0))
                                    : PushedBatches.NONE,
                            numbers[Push.HIGH_WATERMARK_FIELD_NUMBER],
                            numbers[Push.LOG_START_FIELD_NUMBER],
                            numbers[Push.THROTTLED_FIELD_NUMBER] != 0);
            case ToFollower.REJECTED_FIELD_NUMBER -> new ReplicaMessage.Rejected(id, leaderEpoch);
            default -> throw noBody();
        };
    }

    private ByteBuffer part(int index) {
        @Nullable ByteBuffer part = parts[index];
        return part == null ? ByteBuffer.allocate(0) : part;
    }

    private void clear() {
        topicHigh = 0;
        topicLow = 0;
        partition = 0;
        incarnationHigh = 0;
        incarnationLow = 0;
        session = 0;
        leaderEpoch = 0;
        body = 0;
        java.util.Arrays.fill(numbers, 0);
        parts[0] = ByteBuffer.allocate(0);
        parts[1] = parts[0];
    }

    private int enter() throws IOException {
        return in.pushLimit(in.readRawVarint32());
    }

    private static UUID id(long[] fields, int high) {
        return new UUID(fields[high], fields[high + 1]);
    }

    private static ReplicationLane lane(long number) throws IOException {
        for (var lane : ReplicationLane.values()) {
            if (FrameWriter.number(lane) == number) {
                return lane;
            }
        }
        throw new InvalidProtocolBufferException("unknown lane " + number);
    }

    private static IOException noBody() {
        return new InvalidProtocolBufferException("unknown type of replication message");
    }
}
