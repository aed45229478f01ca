// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/// Tests which records a group skips, delivers and marks under its filter.
class GroupDecisionTest {

    /// `id` is a string, as in the JSON form of Protobuf's `int64`.
    private static final String ORDER =
            """
            {"id":"200","total":50,"status":"paid","coupon":null,"gift":"true",
             "items":[{"price":"5"},{"sku":"LAMP"}],"tags":["a","b"]}
            """;

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    value.total == 50.0; DELIVER
                    value.total > 100; SKIP
                    int(value.id) > 100; DELIVER
                    int(value.id) == 7; SKIP
                    value.id > 100; WRONG_TYPE
                    value["id"] > 100; WRONG_TYPE
                    value.id == 200; WRONG_TYPE
                    value.id != 200; WRONG_TYPE
                    200 == value.id; WRONG_TYPE
                    value.id in [200, 300]; WRONG_TYPE
                    value.id in [7, "7"]; SKIP
                    "c" in value.tags; SKIP
                    "c" in value.status; WRONG_TYPE
                    value.total.startsWith("5"); WRONG_TYPE
                    int(value.status) > 1; WRONG_TYPE
                    value.gift; WRONG_TYPE
                    !value.gift; WRONG_TYPE
                    value.gift && value.total == 50; WRONG_TYPE
                    value.status.exists(s, s == "paid"); WRONG_TYPE
                    value.items.exists(i, i.price > 1); WRONG_TYPE
                    value.items.exists(i, i.sku == "DESK"); SKIP
                    value.items.all(i, i.none == 1); SKIP
                    value.items.exists_one(i, i.none == 1); SKIP
                    value.none > 100; SKIP
                    100 < value.none; SKIP
                    !(value.none.deeper == 1); SKIP
                    value["none"] == 1; SKIP
                    value.items[2].price > 1; SKIP
                    value.coupon > 5; SKIP
                    5 < value.coupon; SKIP
                    value.coupon == "x"; SKIP
                    value.status == null; SKIP
                    header.none == "x"; SKIP
                    header.region == "us"; SKIP
                    type(value.id) == int; SKIP
                    value.id > 100 || value.none == 1; WRONG_TYPE
                    value.none == 1 || value.id > 100; WRONG_TYPE
                    value.id == 200 || value.status == "paid"; DELIVER
                    value.id == 200 && value.status == "open"; SKIP
                    """)
    void skipsOnlyRecordsThatDoNotMatchOrLackTheField(String filter, GroupDecision expected) {
        assertThat(decide(filter, ORDER)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    value.total > 100; DELIVER
                    has(value.total); DELIVER
                    value == 7; DELIVER
                    value_text == "paid"; DELIVER
                    value_text in ["paid"]; DELIVER
                    value_text.contains("paid"); DELIVER
                    header.none == "x"; DELIVER
                    value_text == null || value.total > 100; DELIVER
                    key == "eu-7" && value.total > 100; DELIVER
                    key == "us-7" && value.total > 100; SKIP
                    header.region == "us"; SKIP
                    value_text != null && value.total > 100; SKIP
                    """)
    void deliversTombstonesThatTheFilterDoesNotRuleOut(String filter, GroupDecision expected) {
        assertThat(decide(filter, null)).isEqualTo(expected);
    }

    private static GroupDecision decide(String filter, String value) {
        var record =
                new Record(
                        0,
                        0,
                        UTF_8.encode("eu-7"),
                        value == null ? null : UTF_8.encode(value),
                        List.of(new RecordHeader("region", UTF_8.encode("eu"))));
        return RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.EXPRESSION, filter))
                .evaluateForGroup(record, DecodedParts.NONE)
                .decision();
    }
}
