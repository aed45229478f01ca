// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.Test;

import java.lang.management.ManagementFactory;
import java.time.Duration;

/// Tests transactions that write to very many partitions. A commit must take CPU time that is
/// linear in the number of partitions, and the coordinator must resend the outcome until every
/// partition has acknowledged it.
class WideTransactionTest {

    private final TransactionProtocolFixture cluster = new TransactionProtocolFixture(1L << 30);

    @Test
    void commitTakesLinearCpuTimeAndEndsWithTheLastAcknowledgement() {
        var identity = writeTo(TransactionSettings.MAX_PARTICIPANTS);
        var threads = ManagementFactory.getThreadMXBean();
        long startNs = threads.getCurrentThreadCpuTime();

        cluster.end(identity, true);

        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - startNs))
                .isLessThan(Duration.ofSeconds(1));
        assertThat(cluster.snapshot().state().outcomes()).isEmpty();
    }

    @Test
    void outcomeIsKeptAndRepeatedAlthoughDuplicatesCompleteTheCount() {
        var identity = writeTo(100);
        cluster.first.isReachable = false;
        cluster.end(identity, true);
        cluster.replayAllMessages();
        cluster.advance(1_000);
        assertThat(cluster.snapshot().unacknowledged()).containsExactly(cluster.first.partition);

        cluster.first.isReachable = true;
        cluster.advance(400);

        assertThat(cluster.first.entries).containsExactly("a", "commit");
        assertThat(cluster.snapshot().state().outcomes()).isEmpty();
    }

    private ProducerIdentity writeTo(int partitions) {
        var identity = cluster.init();
        cluster.expandTopicTo(partitions).forEach(leader -> leader.produce(identity, "a"));
        return identity;
    }
}
