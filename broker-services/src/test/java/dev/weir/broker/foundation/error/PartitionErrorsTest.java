// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.util.OptionalInt;

/// Tests how [PartitionErrors] maps the outcomes of partition requests to API errors.
class PartitionErrorsTest {

    private final PartitionErrors errors = new PartitionErrors("orders", 0, OptionalInt.empty());

    @Test
    void closedMapsToUnknownOutcomeOnlyIfRecordsMayBeStored() {
        assertThat(errors.of(new ProduceOutcome.Closed(true)).reason())
                .isEqualTo(ErrorReason.OUTCOME_UNKNOWN);

        assertThat(errors.of(new ProduceOutcome.Closed(false)).reason())
                .isEqualTo(ErrorReason.NO_LEADER);
        assertThat(errors.of(new FetchOutcome.Closed()).reason()).isEqualTo(ErrorReason.NO_LEADER);
        assertThat(errors.of(new ListOffsetsOutcome.Closed()).reason())
                .isEqualTo(ErrorReason.NO_LEADER);
    }
}
