// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.sequenced;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

/// Tests the leader's handling of idempotent producers: duplicates, sequence gaps, fencing by
/// producer epoch, and expiry.
class IdempotenceTest {

    private static final long PID = 7;

    private final ReplicaHarness replica = leading();

    @Test
    void duplicateReturnsOriginalOffsetWithoutAppending() {
        replica.produce("a", sequenced(PID, 0, 0, 3), Acks.ALL);
        replica.produce("b", sequenced(PID, 0, 3, 1), Acks.ALL);
        replica.flush();

        replica.produce("again", sequenced(PID, 0, 0, 3), Acks.ALL);

        assertThat(replica.receipt("again").baseOffset()).isZero();
        assertThat(replica.receipt("again").duplicate()).isTrue();
        assertThat(replica.receipt("a").duplicate()).isFalse();
        assertThat(replica.appends).hasSize(2);
    }

    @Test
    void duplicateWaitsForHighWatermark() {
        replica.produce("a", sequenced(PID, 0, 0, 3), Acks.ALL);

        replica.produce("again", sequenced(PID, 0, 0, 3), Acks.ALL);

        assertThat(replica.outcomes).isEmpty();
        replica.flush();
        assertThat(replica.receipt("again").durability()).isEqualTo(Durability.FSYNC);
        assertThat(replica.receipt("a").baseOffset()).isZero();
    }

    @Test
    void detectsDuplicateOfUnwrittenBatch() {
        replica.holdAppends = true;
        replica.produce("a", sequenced(PID, 0, 0, 3), Acks.LEADER);

        replica.produce("again", sequenced(PID, 0, 0, 3), Acks.LEADER);
        replica.produce("b", sequenced(PID, 0, 3, 1), Acks.LEADER);

        assertThat(replica.outcomes).isEmpty();
        replica.completeAppends();
        assertThat(replica.receipt("again").baseOffset()).isZero();
        assertThat(replica.receipt("again").duplicate()).isTrue();
        assertThat(replica.receipt("b").baseOffset()).isEqualTo(3);
        assertThat(replica.appends).hasSize(2);
    }

    @Test
    void unverifiableRetryIsRejectedAsOverloadedWhileALaterBatchIsUnwritten() {
        replica.produce("a", sequenced(PID, 0, 0, 3), Acks.LEADER);
        replica.holdAppends = true;
        replica.produce("b", sequenced(PID, 0, 3, 1), Acks.LEADER);
        replica.log.mayHaveDroppedProducers = true;

        replica.produce("again", sequenced(PID, 0, 0, 3), Acks.LEADER);

        assertThat(replica.outcome("again")).containsInstanceOf(ProduceOutcome.Overloaded.class);
        assertThat(replica.appends).hasSize(2);
    }

    @Test
    void duplicateOfRejectedAppendIsRejected() {
        replica.holdAppends = true;
        replica.produce("a", sequenced(PID, 0, 0, 3), Acks.ALL);
        replica.produce("again", sequenced(PID, 0, 0, 3), Acks.ALL);

        replica.step(new ReplicaEvent.AppendRejected("no room"));

        assertThat(replica.outcome("again")).contains(new ProduceOutcome.LogDirFull("no room"));
        replica.holdAppends = false;
        replica.appends.clear();
        replica.produce("retry", sequenced(PID, 0, 0, 3), Acks.LEADER);
        assertThat(replica.receipt("retry").duplicate()).isFalse();
    }

    @Test
    void rejectsSequenceGaps() {
        replica.produce("first", sequenced(PID, 0, 1, 1), Acks.ALL);
        assertThat(replica.outcome("first")).contains(new ProduceOutcome.UnknownProducerId(PID));

        replica.holdAppends = true;
        replica.produce("a", sequenced(PID, 0, 0, 1), Acks.ALL);
        replica.produce("gap", sequenced(PID, 0, 2, 1), Acks.ALL);

        assertThat(replica.outcome("gap"))
                .contains(new ProduceOutcome.OutOfOrderSequence(PID, 1, 2));
        replica.completeAppends();
        replica.produce("gap2", sequenced(PID, 0, 5, 1), Acks.ALL);
        assertThat(replica.outcome("gap2"))
                .contains(new ProduceOutcome.OutOfOrderSequence(PID, 1, 5));
    }

    @Test
    void fencesOlderEpochAndStartsNewerAtZero() {
        replica.produce("a", sequenced(PID, 3, 0, 1), Acks.LEADER);

        replica.produce("old", sequenced(PID, 2, 1, 1), Acks.LEADER);
        replica.produce("gap", sequenced(PID, 4, 1, 1), Acks.LEADER);
        replica.produce("new", sequenced(PID, 4, 0, 1), Acks.LEADER);
        replica.produce("fenced", sequenced(PID, 3, 1, 1), Acks.LEADER);

        assertThat(replica.outcome("old")).contains(new ProduceOutcome.ProducerFenced(PID, 3, 2));
        assertThat(replica.outcome("gap"))
                .contains(new ProduceOutcome.OutOfOrderSequence(PID, 0, 1));
        assertThat(replica.receipt("new").baseOffset()).isEqualTo(1);
        assertThat(replica.outcome("fenced"))
                .contains(new ProduceOutcome.ProducerFenced(PID, 4, 3));
    }

    @Test
    void newerEpochFencesOlderBeforeAppendCompletes() {
        replica.holdAppends = true;
        replica.produce("new", sequenced(PID, 4, 0, 1), Acks.LEADER);

        replica.produce("old", sequenced(PID, 3, 0, 1), Acks.LEADER);
        replica.produce("gap", sequenced(PID, 5, 1, 1), Acks.LEADER);

        assertThat(replica.outcome("old")).contains(new ProduceOutcome.ProducerFenced(PID, 4, 3));
        assertThat(replica.outcome("gap"))
                .contains(new ProduceOutcome.OutOfOrderSequence(PID, 0, 1));
    }

    @Test
    void idleProducerExpiresAfterOneDay() {
        replica.produce("a", sequenced(PID, 0, 0, 1), Acks.LEADER);
        replica.wallMs += TimeUnit.HOURS.toMillis(24);

        replica.produce("late", sequenced(PID, 0, 1, 1), Acks.LEADER);
        replica.produce("new", sequenced(PID, 1, 0, 1), Acks.LEADER);

        assertThat(replica.outcome("late")).contains(new ProduceOutcome.UnknownProducerId(PID));
        assertThat(replica.receipt("new").baseOffset()).isEqualTo(1);
    }

    @Test
    void sequencesWrapToZero() {
        var last = Integer.MAX_VALUE;
        replica.produce("a", sequenced(PID, 0, 0, last), Acks.LEADER);
        replica.produce("b", sequenced(PID, 0, last, 2), Acks.LEADER);

        replica.holdAppends = true;
        replica.produce("c", sequenced(PID, 0, 1, 1), Acks.LEADER);
        replica.produce("d", sequenced(PID, 0, 2, 1), Acks.LEADER);
        replica.completeAppends();

        assertThat(replica.receipt("d").baseOffset()).isEqualTo(last + 3L);
    }

    @Test
    void limitsPendingBatchesPerProducer() {
        for (var i = 0; i < 5; i++) {
            replica.produce("b" + i, sequenced(PID, 0, i, 1), Acks.ALL);
        }

        replica.produce("sixth", sequenced(PID, 0, 5, 1), Acks.ALL);
        replica.produce("retry", sequenced(PID, 0, 0, 1), Acks.ALL);
        replica.produce("other", sequenced(PID + 1, 0, 0, 1), Acks.ALL);

        assertThat(replica.outcome("sixth"))
                .contains(new ProduceOutcome.Overloaded("pending batches per producer"));
        replica.flush();
        assertThat(replica.receipt("retry").duplicate()).isTrue();
        assertThat(replica.receipt("other").baseOffset()).isEqualTo(5);
        replica.produce("sixth again", sequenced(PID, 0, 5, 1), Acks.LEADER);
        assertThat(replica.receipt("sixth again").baseOffset()).isEqualTo(6);
    }

    @Test
    void detectsDuplicateOfWrittenBatchBehindUnwrittenOne() {
        replica.produce("a", sequenced(PID, 0, 0, 1), Acks.LEADER);
        replica.holdAppends = true;
        replica.produce("b", sequenced(PID, 0, 1, 1), Acks.LEADER);

        replica.produce("again", sequenced(PID, 0, 0, 1), Acks.LEADER);

        assertThat(replica.receipt("again").duplicate()).isTrue();
        assertThat(replica.receipt("again").baseOffset()).isZero();
    }

    @Test
    void duplicatesDoNotCountAgainstPendingLimit() {
        replica.produce("a", sequenced(PID, 0, 0, 1), Acks.ALL);
        for (var i = 0; i < 5; i++) {
            replica.produce("again" + i, sequenced(PID, 0, 0, 1), Acks.ALL);
        }

        replica.produce("b", sequenced(PID, 0, 1, 1), Acks.ALL);
        replica.flush();

        assertThat(replica.receipt("b").baseOffset()).isEqualTo(1);
        assertThat(replica.receipt("again4").duplicate()).isTrue();
    }

    @Test
    void checksSequencesOfNewerEpochBeforeAppendCompletes() {
        replica.holdAppends = true;
        replica.produce("old", sequenced(PID, 1, 0, 5), Acks.LEADER);
        replica.produce("new", sequenced(PID, 2, 0, 1), Acks.LEADER);
        replica.produce("longer", sequenced(PID, 2, 0, 5), Acks.LEADER);
        replica.produce("next", sequenced(PID, 2, 1, 1), Acks.LEADER);
        replica.completeAppends();

        assertThat(replica.receipt("new").baseOffset()).isEqualTo(5);
        assertThat(replica.outcome("longer"))
                .contains(new ProduceOutcome.OutOfOrderSequence(PID, 1, 0));
        assertThat(replica.receipt("next").baseOffset()).isEqualTo(6);
    }
}
