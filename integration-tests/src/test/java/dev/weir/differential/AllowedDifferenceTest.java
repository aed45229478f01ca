// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Pattern;

/// Checks that the rules of the differential test are documented, and that they do not hide other
/// differences.
class AllowedDifferenceTest {

    private static final GeneratedRequest LIST_OFFSETS =
            new GeneratedRequest(ApiKeys.LIST_OFFSETS, 1, object("topics", list()));

    @Test
    void everyRuleHasAComment() throws IOException {
        var source = Path.of("src/test/java/dev/weir/differential/AllowedDifference.java");
        var commented =
                Pattern.compile("^ {4}/// .+\\n {4}([A-Z_]+)\\(", Pattern.MULTILINE)
                        .matcher(Files.readString(source))
                        .results()
                        .map(rule -> rule.group(1));

        assertThat(commented)
                .containsExactlyInAnyOrderElementsOf(
                        Arrays.stream(AllowedDifference.values())
                                .map(AllowedDifference::name)
                                .toList());
    }

    @Test
    void comparisonIgnoresTheOrderOfListElements() {
        assertThat(
                        ResponseComparison.of(
                                LIST_OFFSETS,
                                response(partition(0, 5), partition(1, 6)),
                                response(partition(1, 6), partition(0, 5))))
                .isEmpty();
    }

    @Test
    void comparisonReportsChangedAndMissingElementsThatNoRuleAllows() {
        var differences =
                ResponseComparison.of(
                        LIST_OFFSETS,
                        response(partition(0, 5), partition(1, 6)),
                        response(partition(0, 4)));

        assertThat(differences)
                .extracting(ResponseDifference::location)
                .containsExactly("topics[t].partitions[0].offset", "topics[t].partitions[1]");
        assertThat(differences).allMatch(each -> AllowedDifference.find(each).isEmpty());
    }

    @Test
    void comparisonReportsAClosedConnection() {
        var differences =
                ResponseComparison.of(
                        LIST_OFFSETS,
                        response(),
                        object(BrokerClient.CONNECTION, BrokerClient.CLOSED));

        assertThat(differences)
                .extracting(ResponseDifference::path)
                .containsExactly(BrokerClient.CONNECTION);
        assertThat(AllowedDifference.find(differences.getFirst())).isEmpty();
    }

    private static JsonNode response(Object... partitions) {
        return object("topics", list(object("name", "t", "partitions", list(partitions))));
    }

    private static JsonNode partition(int index, long offset) {
        return object("partition_index", index, "error_code", 0, "offset", offset);
    }
}
