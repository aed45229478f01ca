// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestRegistrations;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.core.RemoteLogVerification;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

class VerifiedRemoteLogsTest {

    private static final UUID TOPIC = new UUID(1, 1);
    private static final TopicIdPartition ID = new TopicIdPartition(TOPIC, 0);
    private static final BrokerRegistered EARLIER_PROCESS = TestRegistrations.of(1, 1);
    private static final BrokerRegistered THIS_PROCESS = TestRegistrations.of(1, 2);

    private final VerifiedRemoteLogs verified =
            new VerifiedRemoteLogs(1, THIS_PROCESS.registration().incarnation());
    private ClusterImage image = ClusterImage.EMPTY;

    @BeforeEach
    void createPartition() {
        var state = PartitionState.builder(List.of(1), List.of(TOPIC)).isr(List.of(1)).build();
        apply(
                EARLIER_PROCESS,
                new TopicCreated(TOPIC, "orders"),
                new PartitionCreated(TOPIC, 0, state));
    }

    @Test
    void onlyCommitsAfterTheRegistrationOfThisProcessCount() {
        apply(commit(1));
        apply(THIS_PROCESS);
        assertThat(verified.contains(image, ID)).isFalse();

        apply(commit(2));
        assertThat(verified.contains(image, ID)).isTrue();
    }

    @Test
    void commitThatArrivesInASnapshotDoesNotCount() {
        apply(THIS_PROCESS);
        apply(commit(1));

        assertThat(verified.contains(image.with(List.of(commit(2))), ID)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"CONFLICT, false", "VERIFIED, true"})
    void ownVerificationCountsUntilAConflictOrARepair(
            RemoteLogVerification later, boolean isRepairing) {
        apply(commit(1));
        verified.onStatus(ID, 1, status(RemoteLogVerification.VERIFIED, false));
        verified.onStatus(ID, 1, status(RemoteLogVerification.PENDING, false));
        assertThat(verified.contains(image, ID)).isTrue();

        verified.onStatus(ID, 1, status(later, isRepairing));
        assertThat(verified.contains(image, ID)).isFalse();
    }

    @Test
    void forgetsOnlyPartitionsThatTheNodeNoLongerHas() {
        apply(THIS_PROCESS);
        apply(commit(1));
        verified.retainReplicas(image);
        assertThat(verified.contains(image, ID)).isTrue();

        verified.retainReplicas(ClusterImage.EMPTY);
        assertThat(verified.contains(image, ID)).isFalse();
    }

    private static RemoteLogStatus status(RemoteLogVerification verification, boolean isRepairing) {
        return new RemoteLogStatus(
                verification,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                isRepairing);
    }

    private static RemoteLogChanged commit(long version) {
        return new RemoteLogChanged(TOPIC, 0, new RemoteLogState(version, 0, 0, 0, 1, 0, 1, 0));
    }

    private void apply(MetadataRecord... records) {
        image = image.with(List.of(records));
        verified.onBatch(image, List.of(records));
    }
}
