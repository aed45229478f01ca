// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.Generation;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.broker.service.group.core.MemberState;
import dev.weir.broker.service.group.core.OwnershipEpochs;
import dev.weir.broker.service.group.core.PendingOffset;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Checks that group records survive a round trip through [GroupStateRecordCodec].
class GroupStateRecordCodecTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 2), 3);

    static Stream<GroupStateRecord> records() {
        var member =
                new MemberState(
                        "m",
                        "instance",
                        new MemberClientInfo(
                                "client", "host", true, Optional.of(new UUID(3, 4)), true),
                        new GroupSubscription(
                                new TreeSet<>(List.of("t")), "x.*", AssignmentStrategy.RACK, "r"),
                        7,
                        8,
                        new TreeMap<>(Map.of(PARTITION, new OwnershipEpochs(4, 5))));
        var classic =
                new ClassicMember(
                        "m",
                        "instance",
                        "client",
                        "host",
                        1,
                        2,
                        List.of(new ClassicProtocol("range", OpaqueBytes.of(new byte[] {1, 2}))),
                        3,
                        OpaqueBytes.of(new byte[] {4}));
        var pending =
                new PendingOffset(
                        new ProducerIdentity(1L << 52, (short) 9),
                        new CommittedOffset(8, "next", 7),
                        "m",
                        true,
                        false);
        return Stream.of(
                new GroupStateRecord.PendingOffsetSaved(
                        "g", PARTITION, Optional.empty(), List.of(pending)),
                new GroupStateRecord.PendingOffsetSaved(
                        "g",
                        PARTITION,
                        Optional.of(new CommittedOffset(0, "", 0)),
                        List.of(superseded(1), superseded(2), pending)),
                new GroupStateRecord.MemberSaved("g", member),
                new GroupStateRecord.MemberRemoved("g", "m"),
                new GroupStateRecord.ClassicMemberSaved("g", classic),
                new GroupStateRecord.ClassicMemberRemoved("g", "m"),
                new GroupStateRecord.GenerationSaved(
                        "g", new Generation(3, "consumer", "range", "m", 9)),
                new GroupStateRecord.GenerationRemoved("g"),
                new GroupStateRecord.OffsetSaved(
                        "g", PARTITION, new CommittedOffset(5, "words", 6)),
                new GroupStateRecord.OffsetSaved(
                        "g", PARTITION, new CommittedOffset(5, OptionalInt.of(0), "", 6)),
                new GroupStateRecord.OffsetRemoved("g", PARTITION),
                new GroupStateRecord.GroupEmptied("g", 11),
                new GroupStateRecord.Owned(
                        ResourceOwner.user("anna"), new GroupStateRecord.MemberSaved("g", member)),
                new GroupStateRecord.Owned(
                        ResourceOwner.address("::1", "a/b"),
                        new GroupStateRecord.GroupEmptied("g", 11)),
                new GroupStateRecord.GroupRemoved("g"));
    }

    private static PendingOffset superseded(int number) {
        return new PendingOffset(
                new ProducerIdentity(number, (short) 0),
                new CommittedOffset(number, "", 0),
                "",
                false,
                true);
    }

    @ParameterizedTest
    @MethodSource("records")
    void recordsRoundTrip(GroupStateRecord record) throws InvalidProtocolBufferException {
        var codec = new GroupStateRecordCodec();
        var value = codec.value(record, 99);

        var stored =
                codec.decode(
                        ByteBuffer.wrap(codec.key(record)),
                        value == null ? null : ByteBuffer.wrap(value));

        assertThat(stored.record()).isEqualTo(record);
        assertThat(stored.metadataOffset()).isEqualTo(value == null ? 0 : 99);
    }
}
