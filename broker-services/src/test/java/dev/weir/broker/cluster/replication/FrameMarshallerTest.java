// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static dev.weir.broker.cluster.replication.TestReplicaMessages.PARTITION;
import static dev.weir.broker.cluster.replication.TestReplicaMessages.SESSION;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.FollowerHello;
import dev.weir.api.internal.v1.ReplicateRequest;
import dev.weir.api.internal.v1.ReplicateResponse;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/// Tests the hand-written encoding of replication frames against the generated protobuf classes,
/// and with malformed input.
class FrameMarshallerTest {

    private static final UUID CLUSTER = new UUID(-1, 2);
    private static final FrameMarshaller FROM_FOLLOWER =
            new FrameMarshaller(FrameReader.Origin.FOLLOWER, 1 << 20);
    private static final FrameMarshaller FROM_LEADER =
            new FrameMarshaller(FrameReader.Origin.LEADER, 1 << 20);

    @Test
    void followerMessagesMatchProtoEncoding() throws IOException {
        var bytes =
                written(
                        FROM_FOLLOWER,
                        List.of(
                                TestReplicaMessages.open(ReplicationLane.CATCHING_UP),
                                TestReplicaMessages.ack(99)));

        var request = ReplicateRequest.parseFrom(bytes);

        assertThat(request.getMessagesCount()).isEqualTo(2);
        var first = request.getMessages(0);
        assertThat(new UUID(first.getTopicIdHigh(), first.getTopicIdLow()))
                .isEqualTo(PARTITION.topicId());
        assertThat(first.getPartition()).isEqualTo(5);
        assertThat(new UUID(first.getIncarnationHigh(), first.getIncarnationLow()))
                .isEqualTo(SESSION.incarnation());
        assertThat(first.getSession()).isEqualTo(9);
        assertThat(first.getLeaderEpoch()).isEqualTo(2);
        var open = first.getOpenSession();
        assertThat(new UUID(open.getDirectoryIdHigh(), open.getDirectoryIdLow()))
                .isEqualTo(new UUID(10, -11));
        assertThat(open.getFetchOffset()).isEqualTo(12);
        assertThat(open.getLastEpochPlusOne()).isZero();
        assertThat(open.getLane()).isEqualTo(dev.weir.api.internal.v1.Lane.LANE_CATCHING_UP);
        assertThat(request.getMessages(1).getAck().getAppendedEnd()).isEqualTo(99);
        assertThat(request.getMessages(1).getAck().getDurableEnd()).isEqualTo(98);
        assertThat(request.getMessages(1).getAck().getHighWatermark()).isEqualTo(97);
        assertThat(request.getMessages(1).getAck().getReadersWaiting()).isTrue();
        assertThat(request.toByteArray().length).isLessThanOrEqualTo(bytes.length);
    }

    @Test
    void throttleFieldsAreOptionalAndSurviveEncoding() throws IOException {
        var ack = TestReplicaMessages.ack(99);
        var acks = List.<ReplicaMessage>of(ack, ack.withCredit(0), ack.withCredit(7));
        var pushes =
                List.<ReplicaMessage>of(
                        TestReplicaMessages.push(12, PushedBatches.NONE),
                        new ReplicaMessage.Push(SESSION, 2, 12, PushedBatches.NONE, 14, 15, true));

        // The generated classes omit zero values, as a node without the throttle omits the fields.
        var request = ReplicateRequest.parseFrom(written(FROM_FOLLOWER, acks));
        var response = ReplicateResponse.parseFrom(written(FROM_LEADER, pushes));

        assertThat(request.getMessagesList())
                .extracting(message -> message.getAck().getCreditBytesPlusOne())
                .containsExactly(0L, 1L, 8L);
        assertThat(
                        new FrameReader(request.toByteArray(), FrameReader.Origin.FOLLOWER)
                                .read()
                                .messages())
                .extracting(PartitionMessage::message)
                .isEqualTo(acks);
        assertThat(
                        new FrameReader(response.toByteArray(), FrameReader.Origin.LEADER)
                                .read()
                                .messages())
                .extracting(PartitionMessage::message)
                .isEqualTo(pushes);
    }

    @Test
    void ignoresTheRemoteVersionThatEarlierLeadersSend() throws IOException {
        var empty = ByteBuffer.allocate(0);
        var messages =
                List.<ReplicaMessage>of(
                        TestReplicaMessages.push(12, PushedBatches.NONE),
                        new ReplicaMessage.Reset(SESSION, 2, 6, empty, empty));
        var response = ReplicateResponse.parseFrom(written(FROM_LEADER, messages)).toBuilder();
        response.getMessagesBuilder(0).getPushBuilder().setRemoteVersion(7);
        response.getMessagesBuilder(1).getResetBuilder().setRemoteVersion(7);

        var frame =
                new FrameReader(response.build().toByteArray(), FrameReader.Origin.LEADER).read();

        assertThat(frame.messages()).extracting(PartitionMessage::message).isEqualTo(messages);
    }

    @Test
    void leaderMessagesMatchProtoEncoding() throws IOException {
        var batches = new TestReplicaMessages.Bytes(40_000, 1);
        var history = ByteBuffer.wrap(new byte[] {1, 2});
        var states = ByteBuffer.wrap(new byte[] {3, 4, 5});

        var response =
                ReplicateResponse.parseFrom(
                        written(
                                FROM_LEADER,
                                List.of(
                                        new ReplicaMessage.Diverged(SESSION, 2, 7, 8, true),
                                        new ReplicaMessage.Reset(SESSION, 2, 6, history, states),
                                        TestReplicaMessages.push(11, batches),
                                        TestReplicaMessages.push(12, PushedBatches.NONE),
                                        new ReplicaMessage.Rejected(SESSION, 2))));

        assertThat(response.getMessages(0).getDiverged().getEpochPlusOne()).isEqualTo(8);
        assertThat(response.getMessages(0).getDiverged().getEndOffset()).isEqualTo(8);
        assertThat(response.getMessages(1).getReset().getLogStart()).isEqualTo(6);
        assertThat(response.getMessages(1).getReset().getEpochHistory())
                .isEqualTo(ByteString.copyFrom(new byte[] {1, 2}));
        assertThat(response.getMessages(1).getReset().getProducerStates())
                .isEqualTo(ByteString.copyFrom(new byte[] {3, 4, 5}));
        var push = response.getMessages(2).getPush();
        assertThat(push.getBaseOffset()).isEqualTo(11);
        assertThat(push.getHighWatermark()).isEqualTo(14);
        assertThat(push.getLogStart()).isEqualTo(15);
        assertThat(push.getBatches()).isEqualTo(ByteString.copyFrom(batches.buffer()));
        assertThat(response.getMessages(3).getPush().getBatches().isEmpty()).isTrue();
        assertThat(response.getMessages(4).hasRejected()).isTrue();
    }

    @Test
    void messagesRoundTrip() throws IOException {
        List<ReplicaMessage> toLeader =
                List.of(
                        TestReplicaMessages.open(ReplicationLane.IN_SYNC),
                        TestReplicaMessages.ack(Long.MAX_VALUE));
        List<ReplicaMessage> toFollower =
                List.of(
                        new ReplicaMessage.Diverged(SESSION, 2, -1, 0, true),
                        new ReplicaMessage.Reset(
                                SESSION,
                                2,
                                6,
                                ByteBuffer.allocate(3),
                                ByteBuffer.allocate(0),
                                8,
                                true),
                        TestReplicaMessages.push(0, PushedBatches.NONE),
                        new ReplicaMessage.Rejected(SESSION, 2));

        assertThat(messages(read(FROM_FOLLOWER, written(FROM_FOLLOWER, toLeader))))
                .isEqualTo(toLeader);
        assertThat(messages(read(FROM_LEADER, written(FROM_LEADER, toFollower))))
                .isEqualTo(toFollower);
    }

    @Test
    void readsBatchesOfSeveralPushesInPlace() throws IOException {
        var first = new TestReplicaMessages.Bytes(70_000, 3);
        var second = new TestReplicaMessages.Bytes(1, 4);
        var bytes =
                written(
                        FROM_LEADER,
                        List.of(
                                TestReplicaMessages.push(1, first),
                                TestReplicaMessages.push(2, second)));

        var frame = read(FROM_LEADER, bytes);

        assertThat(frame.heldBytes()).isEqualTo(bytes.length);
        assertThat(batches(frame, 0).buffer()).isEqualTo(first.buffer());
        assertThat(batches(frame, 1).buffer()).isEqualTo(second.buffer());
        assertThat(batches(frame, 1).sizeBytes()).isEqualTo(1);
    }

    @Test
    void readsHellosAndEmptyFrame() throws IOException {
        var follower =
                new ReplicationHandshake.OfFollower(
                        1, CLUSTER, 2, SESSION.incarnation(), ReplicationLane.IN_SYNC, 3);
        var leader = new ReplicationHandshake.OfLeader(3, SESSION.incarnation());

        var request = bytes(FROM_FOLLOWER, ReplicationFrame.of(follower));

        assertThat(read(FROM_FOLLOWER, request).hello()).isEqualTo(follower);
        assertThat(ReplicateRequest.parseFrom(request).getHello())
                .isEqualTo(
                        FollowerHello.newBuilder()
                                .setProtocolVersion(1)
                                .setClusterIdHigh(-1)
                                .setClusterIdLow(2)
                                .setNodeId(2)
                                .setIncarnationHigh(-7)
                                .setIncarnationLow(8)
                                .setLane(dev.weir.api.internal.v1.Lane.LANE_IN_SYNC)
                                .setToNodeId(3)
                                .build());
        assertThat(read(FROM_LEADER, bytes(FROM_LEADER, ReplicationFrame.of(leader))).hello())
                .isEqualTo(leader);
        assertThat(read(FROM_LEADER, new byte[0]).messages()).isEmpty();
    }

    @Test
    void skipsUnknownFields() throws IOException {
        var known = written(FROM_FOLLOWER, List.of(TestReplicaMessages.ack(5)));
        var unknown = new byte[] {(byte) (15 << 3), 1, (byte) (14 << 3 | 2), 1, 0};
        var bytes = new ByteArrayOutputStream();
        bytes.write(unknown);
        bytes.write(known);

        assertThat(messages(read(FROM_FOLLOWER, bytes.toByteArray())))
                .isEqualTo(List.of(TestReplicaMessages.ack(5)));
    }

    @Test
    void rejectsMalformedFrames() throws IOException {
        var whole =
                written(
                        FROM_LEADER,
                        List.of(TestReplicaMessages.push(1, new TestReplicaMessages.Bytes(50, 3))));
        var random = new Random(20_26);
        for (var length = 1; length < whole.length; length++) {
            var truncated = java.util.Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> read(FROM_LEADER, truncated))
                    .as("truncated to %d bytes", length)
                    .isInstanceOf(StatusRuntimeException.class);
        }
        for (var round = 0; round < 20_000; round++) {
            var changed = whole.clone();
            changed[random.nextInt(60)] = (byte) random.nextInt();
            try {
                read(FROM_LEADER, changed);
            } catch (StatusRuntimeException rejection) {
                assertThat(rejection.getStatus().getDescription()).contains("frame");
            }
        }
    }

    private static PushedBatches batches(ReplicationFrame frame, int index) {
        return ((ReplicaMessage.Push) frame.messages().get(index).message()).batches();
    }

    private static List<ReplicaMessage> messages(ReplicationFrame frame) {
        return frame.messages().stream().map(PartitionMessage::message).toList();
    }

    private static byte[] written(FrameMarshaller marshaller, List<? extends ReplicaMessage> all)
            throws IOException {
        return bytes(
                marshaller,
                ReplicationFrame.of(
                        all.stream()
                                .map(message -> new PartitionMessage(PARTITION, message))
                                .toList()));
    }

    private static byte[] bytes(FrameMarshaller marshaller, ReplicationFrame frame)
            throws IOException {
        var drained = new ByteArrayOutputStream();
        var stream = marshaller.stream(frame);
        int known = stream.available();
        assertThat(((Drainable) stream).drainTo(drained)).isEqualTo(known);
        assertThat(drained.size()).isEqualTo(known);
        // Reading the stream must yield the same bytes as draining it.
        assertThat(marshaller.stream(frame).readAllBytes()).isEqualTo(drained.toByteArray());
        return drained.toByteArray();
    }

    private static ReplicationFrame read(FrameMarshaller marshaller, byte[] bytes) {
        return marshaller.parse(new KnownLengthStream(bytes));
    }

    private static final class KnownLengthStream extends ByteArrayInputStream
            implements KnownLength {

        KnownLengthStream(byte[] bytes) {
            super(bytes);
        }
    }

    @Test
    void fingerprintSurvivesEncodingAndIsUnknownFromAnEarlierVersion() throws IOException {
        var plain =
                new ReplicaMessage.OpenSession(
                        SESSION, 2, new UUID(1, 1), ReplicationLane.IN_SYNC, 3, 1, 3, false);
        var opens =
                List.<ReplicaMessage>of(plain.withFingerprint(new LogFingerprint(-5, 7)), plain);

        // The generated classes omit zero values, as an earlier version omits the fields.
        var request = ReplicateRequest.parseFrom(written(FROM_FOLLOWER, opens));

        assertThat(request.getMessages(0).getOpenSession().getFirstBatchChecksums()).isEqualTo(-5);
        assertThat(messages(read(FROM_FOLLOWER, request.toByteArray()))).isEqualTo(opens);
    }

    @ParameterizedTest
    @ValueSource(longs = {ReplicaMessage.OpenSession.RECONCILED, 0, 12})
    void copiedHighWatermarkSurvivesEncoding(long offset) throws IOException {
        var opens =
                List.<ReplicaMessage>of(
                        new ReplicaMessage.OpenSession(
                                SESSION,
                                2,
                                new UUID(1, 1),
                                ReplicationLane.IN_SYNC,
                                3,
                                1,
                                3,
                                false,
                                9,
                                offset,
                                LogFingerprint.NONE));

        var request = ReplicateRequest.parseFrom(written(FROM_FOLLOWER, opens));

        assertThat(request.getMessages(0).getOpenSession().getCopiedHighWatermarkPlusOne())
                .isEqualTo(offset + 1);
        assertThat(messages(read(FROM_FOLLOWER, request.toByteArray()))).isEqualTo(opens);
    }

    @Test
    void purgeOffsetsSurviveEncoding() throws IOException {
        var lane = ReplicationLane.IN_SYNC;
        var opens =
                List.<ReplicaMessage>of(
                        new ReplicaMessage.OpenSession(
                                SESSION, 2, new UUID(1, 1), lane, 3, 1, 3, false, 9),
                        new ReplicaMessage.OpenSession(
                                SESSION, 2, new UUID(1, 1), lane, 3, 1, 3, false, 0));
        var resets =
                List.<ReplicaMessage>of(
                        new ReplicaMessage.Reset(
                                SESSION,
                                2,
                                6,
                                ByteBuffer.allocate(3),
                                ByteBuffer.allocate(2),
                                9,
                                true));

        var request = ReplicateRequest.parseFrom(written(FROM_FOLLOWER, opens));

        assertThat(request.getMessagesList())
                .extracting(message -> message.getOpenSession().getPurgeOffsetPlusOne())
                .containsExactly(10L, 1L);
        assertThat(messages(read(FROM_FOLLOWER, request.toByteArray()))).isEqualTo(opens);
        assertThat(messages(read(FROM_LEADER, written(FROM_LEADER, resets)))).isEqualTo(resets);
    }
}
