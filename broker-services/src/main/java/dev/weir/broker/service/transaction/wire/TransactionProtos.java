// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import dev.weir.api.internal.v1.TransactionIdentity;
import dev.weir.api.internal.v1.TransactionOutcomeRun;
import dev.weir.api.internal.v1.TransactionPartition;
import dev.weir.api.internal.v1.TransactionRegistration;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.ProducerIdentity;

/// Protobuf conversions for values that the transaction coordinator uses in both its log records
/// and its RPCs, such as a producer id and epoch. The schema is
/// `weir/internal/v1/transactions.proto`.
public final class TransactionProtos {

    private TransactionProtos() {}

    public static TransactionIdentity encode(ProducerIdentity identity) {
        return TransactionIdentity.newBuilder()
                .setProducerId(identity.producerId())
                .setEpoch(identity.epoch())
                .build();
    }

    static TransactionPartition encode(TopicIdPartition id) {
        return TransactionPartition.newBuilder()
                .setTopicId(TopicRefs.bytes(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    static TransactionRegistration encode(ParticipantRegistration registration) {
        return TransactionRegistration.newBuilder()
                .setLeaderEpoch(registration.leaderEpoch())
                .setNumber(registration.number())
                .build();
    }

    static TransactionOutcomeRun encode(OutcomeRun run) {
        return TransactionOutcomeRun.newBuilder()
                .setProducerId(run.producerId())
                .setFirstEpoch(run.firstEpoch())
                .setLastEpoch(run.lastEpoch())
                .setCommitted(run.isCommitted())
                .setSequence(run.sequence())
                .setKeepsEpoch(run.keepsEpoch())
                .build();
    }

    public static ProducerIdentity decode(TransactionIdentity identity) {
        return new ProducerIdentity(identity.getProducerId(), (short) identity.getEpoch());
    }

    static TopicIdPartition decode(TransactionPartition id) {
        return new TopicIdPartition(TopicRefs.id(id.getTopicId()), id.getPartition());
    }

    static ParticipantRegistration decode(TransactionRegistration registration) {
        return new ParticipantRegistration(registration.getLeaderEpoch(), registration.getNumber());
    }

    static OutcomeRun decode(TransactionOutcomeRun run) {
        return new OutcomeRun(
                run.getProducerId(),
                (short) run.getFirstEpoch(),
                (short) run.getLastEpoch(),
                run.getCommitted(),
                run.getSequence(),
                run.getKeepsEpoch());
    }
}
