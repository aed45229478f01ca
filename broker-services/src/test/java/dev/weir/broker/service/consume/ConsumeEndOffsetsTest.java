// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.P0;
import static dev.weir.broker.service.consume.ConsumeFixture.P1;
import static dev.weir.broker.service.consume.ConsumeFixture.options;
import static dev.weir.broker.service.consume.ConsumeFixture.subscription;
import static dev.weir.broker.service.consume.InMemoryConsumeBackend.rejection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.util.Map;

/// Tests the `until_end` option of the `Consume` RPC, which ends a stream once its consumer group
/// has consumed all records that existed when the stream started.
class ConsumeEndOffsetsTest {

    @AutoClose private final ConsumeFixture fixture = new ConsumeFixture();
    private final InMemoryConsumeBackend backend = fixture.backend;

    @Test
    void endsWithoutJoiningIfAllRecordsAreCommittedOrDeleted() {
        backend.append(P0, 2);
        backend.committed.put(P0, 2L);
        backend.append(P1, 3);
        backend.startOffsets.put(P1, 3L);

        fixture.start(options().untilEnd(true));

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.hasJoined).isFalse();
    }

    @Test
    void joinsIfRecordsAfterTheCommittedOffsetAreDeleted() {
        backend.append(P0, 3);
        backend.committed.put(P0, 1L);
        backend.startOffsets.put(P0, 3L);

        fixture.start(options().untilEnd(true));
        fixture.awaitIdle();

        assertThat(backend.hasJoined).isTrue();
        assertThat(fixture.ends).isEmpty();
    }

    @Test
    void endsOnceRecordsThatExistedAtStartAreProcessed() {
        backend.append(P0, 2);
        var stream = fixture.start(options().untilEnd(true));
        backend.append(P0, 1);
        backend.append(P1, 1);
        backend.assign(P0);
        backend.assign(P1);
        advanceToNextCheck();
        assertThat(fixture.ends).isEmpty();

        stream.onProcessed(1);
        advanceToNextCheck();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0, 1]");
        assertThat(backend.committed).isEqualTo(Map.of(P0, 2L));
    }

    @Test
    void waitsForOtherMembersOnTopicsThatMatchPattern() {
        backend.append(P0, 2);
        backend.append(new TopicPartition("other", 0), 1);
        fixture.start(ConsumeOptions.builder("g", subscription("t.*")).untilEnd(true));
        advanceToNextCheck();
        assertThat(fixture.ends).isEmpty();

        backend.committed.put(P0, 2L);
        advanceToNextCheck();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
    }

    @Test
    void waitsWhileTransactionMayChangeCommittedOffsets() {
        backend.append(P0, 2);
        backend.committed.put(P0, 2L);
        backend.groupFailure = rejection(ErrorReason.UNSTABLE_OFFSET_COMMIT);
        fixture.start(options().untilEnd(true));
        assertThat(fixture.ends).isEmpty();

        backend.groupFailure = null;
        advanceToNextCheck();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
    }

    @Test
    void failsIfCommittedOffsetsCannotBeRead() {
        backend.append(P0, 1);
        backend.groupFailure = rejection(ErrorReason.ACL_DENIED);

        fixture.start(options().untilEnd(true));

        assertThat(fixture.awaitEnd()).startsWith("ACL_DENIED");
    }

    @Test
    void endsAtNewEndOfTruncatedLog() {
        backend.append(P0, 2);
        backend.append(P0, 1);
        backend.committed.put(P0, 2L);
        fixture.start(options().untilEnd(true));

        backend.removeLastBatch(P0);
        advanceToNextCheck();
        advanceToNextCheck();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
    }

    @Test
    void commitsLatestPositionAlthoughNothingWasDelivered() {
        backend.append(P0, 2);
        backend.assignAt(P0, 2);
        fixture.start(options().start(StartPosition.LATEST).untilEnd(true));

        advanceToNextCheck();
        advanceToNextCheck();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(fixture.deliveries).isEmpty();
        assertThat(backend.commits).containsExactly(Map.of(P0, 2L));
    }

    private void advanceToNextCheck() {
        fixture.awaitIdle();
        backend.advance(ConsumeEndOffsets.CHECK_INTERVAL);
        fixture.awaitIdle();
    }
}
