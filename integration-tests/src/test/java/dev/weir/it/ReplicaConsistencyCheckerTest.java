// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.ReplicaConsistencyChecker.Batch;
import dev.weir.it.ReplicaConsistencyChecker.Replica;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests [ReplicaConsistencyChecker] with handwritten lists of batches.
class ReplicaConsistencyCheckerTest {

    private static final Batch FIRST = new Batch(0, 3, 1, 11);
    private static final Batch SECOND = new Batch(4, 5, 2, 22);
    private static final Replica COMPLETE = replica(FIRST, SECOND);

    @Test
    void acceptsEqualReplicas() {
        assertThat(check(COMPLETE)).isEmpty();
    }

    @Test
    void acceptsAnUncommittedBatchAfterTheEnd() {
        assertThat(check(replica(FIRST, SECOND, new Batch(6, 6, 2, 33)))).isEmpty();
    }

    @Test
    void detectsBatchWithDifferentBytes() {
        assertThat(check(replica(FIRST, new Batch(4, 5, 2, 23))))
                .singleElement()
                .asString()
                .contains("node 2 has", "crc=23");
    }

    @Test
    void detectsBatchWithDifferentLeaderEpoch() {
        assertThat(check(replica(FIRST, new Batch(4, 5, 1, 22)))).hasSize(1);
    }

    @Test
    void detectsMissingFirstBatch() {
        assertThat(check(replica(SECOND))).hasSize(1);
    }

    @Test
    void detectsReplicaThatEndsEarly() {
        assertThat(check(replica(FIRST))).containsExactly("node 2 ends at 4, not 6");
    }

    @Test
    void detectsThatAllReplicasAreEmpty() {
        assertThat(ReplicaConsistencyChecker.check(Map.of(1, replica(), 2, replica()), 6))
                .hasSize(2);
    }

    @Test
    void detectsCorruptFile() {
        assertThat(check(new Replica(COMPLETE.batches(), List.of("wrong CRC"))))
                .containsExactly("node 2: wrong CRC");
    }

    private static List<String> check(Replica second) {
        return ReplicaConsistencyChecker.check(Map.of(1, COMPLETE, 2, second, 3, COMPLETE), 6);
    }

    private static Replica replica(Batch... batches) {
        return new Replica(List.of(batches), List.of());
    }
}
