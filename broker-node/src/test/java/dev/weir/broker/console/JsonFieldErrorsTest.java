// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.CreateTopicRequest;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Optional;

/// Tests the messages for JSON requests with a value of the wrong type.
class JsonFieldErrorsTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'partitions': '1,000'} | partitions must be a whole number",
                "{'partitions': 3000000000} | partitions must be a whole number of at most"
                        + " 2147483647",
                "{'partitions': '1e999999999'} | partitions must be a whole number",
                "{'validate_only': 'yes'} | validate_only must be true or false",
                "{'replicaAssignment': [{'nodeIds': [1, 2.5]}]} | nodeIds must be a whole number"
            })
    void namesTheFieldAndWhatItAccepts(String json, String expected) {
        assertThat(find(json)).get().asString().startsWith(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'partitions': '12', 'unknown': 1}", "{'partitions': ", "[]"})
    void leavesOtherErrorsToTheParser(String json) {
        assertThat(find(json)).isEmpty();
    }

    private static Optional<String> find(String json) {
        return JsonFieldErrors.find(json.replace('\'', '"'), CreateTopicRequest.getDescriptor());
    }
}
