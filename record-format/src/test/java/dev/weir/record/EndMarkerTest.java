// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;

/// Compares transaction markers with those of Kafka's client library.
class EndMarkerTest {

    private static ByteBuffer kafkaMarker(boolean isCommit, int coordinatorEpoch) {
        var type = isCommit ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
        return MemoryRecords.withEndTransactionMarker(
                        0,
                        1_234,
                        -1,
                        77,
                        (short) 5,
                        new EndTransactionMarker(type, coordinatorEpoch))
                .buffer();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void encodesKafkasBytesAndDecodesThem(boolean isCommit) {
        var encoded = EndMarker.encode(77, (short) 5, isCommit, 1_234);

        assertThat(encoded).isEqualTo(kafkaMarker(isCommit, 0));
        assertThat(encoded.remaining()).isEqualTo(EndMarker.SIZE_BYTES);
        assertThat(EndMarker.decode(RecordBatch.at(kafkaMarker(isCommit, 9), 0)))
                .contains(new EndMarker(77, (short) 5, isCommit));
    }

    @Test
    void markerIsAcceptedFromALeaderButNotFromAClient() {
        var marker = EndMarker.encode(77, (short) 5, true, 1_234);

        assertThat(BatchValidator.checkStored(marker, 0, 1_000))
                .isInstanceOf(BatchValidationResult.Valid.class);
        assertThat(BatchValidator.checkForAppend(marker, 0, marker.limit(), 1_000))
                .isInstanceOf(BatchValidationResult.Malformed.class);
        assertThat(BatchValidator.checkForCopy(marker, 0, marker.limit(), 1_000))
                .isInstanceOf(BatchValidationResult.Malformed.class);
    }

    @Test
    void controlBatchOfAnotherTypeOrWithoutARecordIsNotAMarker() {
        var marker = EndMarker.encode(77, (short) 5, true, 1_234);
        assertThat(EndMarker.decode(RecordBatchFilter.withoutRecords(RecordBatch.at(marker, 0))))
                .isEmpty();

        marker.put(EndMarker.SIZE_BYTES - 9, (byte) 2);

        assertThat(EndMarker.decode(RecordBatch.at(marker, 0))).isEmpty();
    }
}
