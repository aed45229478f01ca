// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.RecordSet;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.Collections;

/// Tests how the parts of a request are counted.
class ParsedRequestLimiterTest {

    /// The request has 101 parts: the record set and its records.
    @ParameterizedTest
    @CsvSource({"1000, 101", "101, 101", "100, 101", "10, 11", "0, 1"})
    void countingStopsAtTheFirstPartAboveTheLimit(long maxParts, long counted) throws IOException {
        var records = Collections.nCopies(100, NewRecord.getDefaultInstance());
        var request =
                AppendRequest.newBuilder()
                        .setRecords(RecordSet.newBuilder().addAllRecords(records))
                        .build();
        var in = request.toByteString().newCodedInput();

        assertThat(ParsedRequestLimiter.countParts(in, AppendRequest.getDescriptor(), maxParts))
                .isEqualTo(counted);
    }
}
