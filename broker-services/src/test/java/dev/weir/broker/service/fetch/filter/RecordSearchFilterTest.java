// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Tests the syntax and matching of [RecordSearchFilter], and its limits on expensive filters and
/// records.
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RecordSearchFilterTest {

    private static final String ORDER =
            "{\"status\":\"refused\",\"total\":812.40,\"id\":9007199254740993,"
                    + "\"items\":[{\"sku\":\"LAMP\"}],\"note\":\"a\\\"b\"}";

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    private static boolean matches(String filter, String value) {
        var result = test(filter, value);
        assertThat(result).isNotEqualTo(RecordSearchFilter.Result.SKIPPED);
        return result == RecordSearchFilter.Result.MATCH;
    }

    private static RecordSearchFilter.Result test(String filter, String value) {
        var record =
                new Record(
                        7,
                        1,
                        bytes("Cust-7"),
                        bytes(value),
                        List.of(
                                new RecordHeader("trace", bytes("7be1")),
                                new RecordHeader("trace", bytes("second"))));
        return RecordSearchFilter.of(filter).test(record);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "`` | true",
                "refused | true",
                "REFUSED | true",
                "cust-7 | true",
                "second | true",
                "paid | false",
                "status refused | true",
                "refused cust-7 second | true",
                "refused paid | false",
                "`\"status refused\"` | false",
                "/ref.+d/ | true",
                "/^refused$/ | false",
                "value.status == \"refused\" | true",
                "value.status == refused | true",
                "value.status != \"refused\" | false",
                "value.total > 812 | true",
                "value.total > 812.4 | false",
                "value.total >= 812.4 | true",
                "value.id == 9007199254740993 | true",
                "value.id == 9007199254740992 | false",
                "value.items.0.sku == LAMP | true",
                "value.items.1.sku == LAMP | false",
                "value.none != 1 | false",
                "key == \"Cust-7\" | true",
                "header.trace == 7be1 | true"
            })
    void filterMatchesAsExpected(String filter, boolean isFound) {
        assertThat(matches(filter.strip(), ORDER)).isEqualTo(isFound);
    }

    @Test
    void fieldComparisonDoesNotMatchNonJsonValue() {
        assertThat(matches("value.a == 1", "no json")).isFalse();
        assertThat(matches("value.a == 1", "[".repeat(100_000))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/(/", "/a{1000000}/", "value.total >", "key ==", "header.x !="})
    void rejectsInvalidOrIncompleteFilter(String filter) {
        assertThatThrownBy(() -> RecordSearchFilter.of(filter)).isInstanceOf(ApiException.class);
    }

    /// A backtracking matcher would never finish, and exceed the timeout of the class.
    @Test
    void patternMatchesInLinearTime() {
        long startNs = System.nanoTime();

        assertThat(matches("/(a+)+$/", "a".repeat(50_000) + "!")).isFalse();

        Latency.reportSince("match of a pattern that makes backtracking exponential", startNs);
    }

    @Test
    void rejectsOversizedFiltersAsInvalidRequests() {
        var filters =
                List.of(
                        "word ".repeat(20_000),
                        "w ".repeat(101),
                        "/" + "(".repeat(20_000) + ")".repeat(20_000) + "/",
                        "/" + "(".repeat(2_000) + ")".repeat(2_000) + "/",
                        "/(((a{100}){100}){100}){100}/",
                        "value.n > " + "7".repeat(900_000));

        for (var filter : filters) {
            assertThatThrownBy(() -> RecordSearchFilter.of(filter))
                    .isInstanceOfSatisfying(
                            ApiException.class,
                            e ->
                                    assertThat(e.error().reason())
                                            .isEqualTo(ErrorReason.INVALID_REQUEST));
        }
    }

    @Test
    void comparesHugeNumbersAndExponentsAsNumbers() {
        assertThat(matches("value.n > 5", "{\"n\":1" + "7".repeat(900_000) + "}")).isTrue();
        assertThat(matches("value.n < 5", "{\"n\":0." + "7".repeat(900_000) + "}")).isTrue();
        assertThat(matches("value.n > 5", "{\"n\":1e" + "9".repeat(900_000) + "}")).isTrue();
        assertThat(matches("value.n < 1e999999999", "{\"n\":5}")).isTrue();
        assertThat(matches("value.n > 1e-99999999999", "{\"n\":0.001}")).isTrue();
        assertThat(matches("value > 5", "1e" + "0".repeat(900_000) + "x")).isFalse();
    }

    @Test
    void ordersNumbersAsBigDecimalDoes() {
        var numbers =
                "0 -0 0.0 1 +1 1. 01.00 .1 0.10 1e-1 10 1E+1 9.99 -1 -10 -9.5 -.5e1 100 101 0e5"
                        .split(" ");

        for (var left : numbers) {
            for (var right : numbers) {
                int order =
                        ComparableDecimal.parse(left)
                                .orElseThrow()
                                .compareTo(ComparableDecimal.parse(right).orElseThrow());
                assertThat(Integer.signum(order))
                        .as("%s and %s", left, right)
                        .isEqualTo(new BigDecimal(left).compareTo(new BigDecimal(right)));
            }
        }
    }

    @Test
    void comparesNestedValuesAsCompactJsonAndUsesTheLastDuplicate() {
        assertThat(
                        matches(
                                "value.a == {\"b\":[1.50,null,true,\"c\"]}",
                                "{\"a\": {\"b\": [1.50, null, true, \"c\"]}}"))
                .isTrue();
        assertThat(matches("value.a == null", "{\"a\":null}")).isTrue();
        assertThat(matches("value.a == 2", "{\"a\":1,\"a\":2}")).isTrue();
        assertThat(matches("value.a == 1", "{\"a\":1,")).isFalse();
        assertThat(matches("value.a == 1", "")).isFalse();
    }

    @Test
    void skipsRecordsThatAreTooLargeForThePattern() {
        var value = "a".repeat(900_000);

        assertThat(test("/a{0,1000}b/", value)).isEqualTo(RecordSearchFilter.Result.SKIPPED);
        assertThat(matches("/a{0,1000}b/", "aab")).isTrue();
        assertThat(matches("/[0-9a-f]{32}-/", value + "-")).isTrue();
    }

    @Test
    void ignoresCaseInLinearTime() {
        assertThat(matches("needle", "İ".repeat(450_000) + "NEEDLE")).isTrue();
        assertThat(matches("οδός", "Σ".repeat(450_000) + " ΟΔΌΣ")).isTrue();
    }
}
