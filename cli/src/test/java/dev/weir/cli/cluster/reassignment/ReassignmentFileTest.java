// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Tests parsing the JSON format of `kafka-reassign-partitions.sh`.
class ReassignmentFileTest {
    @Test
    void readsTheOutputOfKafkasTool() {
        var targets =
                ReassignmentFile.parse(
                        """
                        {"version":1,"partitions":[
                          {"topic":"b","partition":1,"replicas":[4,2],"log_dirs":["any","any"]},
                          {"topic":"a","partition":0,"replicas":[3]}]}
                        """);

        assertThat(targets)
                .containsExactly(
                        entry(new TopicPartition("b", 1), List.of(4, 2)),
                        entry(new TopicPartition("a", 0), List.of(3)));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {"partitions":[                                                | not valid JSON
                    []                                                             | no entries
                    {"partitions":[]}                                              | no entries
                    {"version":2,"partitions":[1]}                                 | must be 1
                    {"partitions":[null]}                                          | entry 1 has no "topic"
                    {"partitions":[{"topic":"a","replicas":[1]}]}                  | "partition" of entry 1
                    {"partitions":[{"topic":"a","partition":0,"replicas":[]}]}     | no "replicas"
                    {"partitions":[{"topic":"a","partition":0,"replicas":[1.5]}]}  | whole number
                    {"partitions":[{"topic":"a","partition":4294967296}]}          | whole number
                    """)
    void rejectsInvalidFiles(String text, String cause) {
        assertThatThrownBy(() -> ReassignmentFile.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(cause);
    }

    @Test
    void rejectsRepeatedPartitionsAndNamedDirectories() {
        var entry = "{\"topic\":\"a\",\"partition\":0,\"replicas\":[1]";

        assertThatThrownBy(
                        () ->
                                ReassignmentFile.parse(
                                        "{\"partitions\":[" + entry + "}," + entry + "}]}"))
                .hasMessageContaining("listed twice");
        assertThatThrownBy(
                        () ->
                                ReassignmentFile.parse(
                                        "{\"partitions\":[" + entry + ",\"log_dirs\":[\"/d\"]}]}"))
                .hasMessageContaining("log_dirs");
    }
}
