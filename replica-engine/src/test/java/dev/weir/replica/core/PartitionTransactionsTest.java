// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.OpenTransaction;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how a leader ends transactions when its log rejects appends.
class PartitionTransactionsTest {

    private final ReplicaHarness replica = new ReplicaHarness();

    @Test
    void rejectedMarkerIsRepeatedAfterABackoff() {
        replica.log.openTransactions =
                List.of(new OpenTransaction(TransactionalProducerIds.of(0, 0), (short) 3, 0));
        replica.image(ReplicaHarness.alone(1), PartitionConfig.DEFAULT);
        respondWithCommit();
        var rejected = replica.take(ReplicaEffect.AppendMarker.class);
        assertThat(rejected).hasSize(1);

        replica.step(new ReplicaEvent.AppendRejected("the disk is full"));
        respondWithCommit();
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).isEmpty();

        replica.tick(100);
        respondWithCommit();
        assertThat(replica.take(ReplicaEffect.AppendMarker.class)).isEqualTo(rejected);
    }

    private void respondWithCommit() {
        var sent = replica.take(ReplicaEffect.SendToCoordinator.class);
        var query = (TransactionMessage.Query) sent.getLast().message();
        var committed = new TransactionMessage.Denial(TransactionRejection.EPOCH_ENDED, true);
        replica.step(
                new ReplicaEvent.FromCoordinator(
                        new TransactionMessage.QueryResponse(query, committed)));
    }
}
