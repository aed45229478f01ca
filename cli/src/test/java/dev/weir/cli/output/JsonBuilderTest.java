// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the JSON text that [JsonBuilder] produces.
class JsonBuilderTest {

    /// NaN is written as invalid JSON (google/gson 1203).
    @Test
    void writesOneLineInFieldOrder() {
        var json =
                JsonBuilder.object()
                        .put("z", true)
                        .put("a", 1.5)
                        .put("n", null)
                        .put("l", List.of(1, "x", JsonBuilder.object()))
                        .put("big", Long.MAX_VALUE)
                        .put("none", Double.NaN)
                        .put("large", 123456789.0);

        assertThat(json)
                .hasToString(
                        "{\"z\":true,\"a\":1.5,\"n\":null,\"l\":[1,\"x\",{}],\"big\":9223372036854775807,"
                            + "\"none\":null,\"large\":123456789}");
    }

    /// An unpaired surrogate becomes `?` in JSON output (google/gson 3121).
    @Test
    void escapesUnsafeCharactersInNamesAndValues() {
        var text = "\b\f\\b\u009b\u202e\u2028\ud800<é";
        var escaped = "\"\\u0008\\u000c\\\\b\\u009b\\u202e\\u2028\\ud800<é\"";

        assertThat(JsonBuilder.object().put(text, text))
                .hasToString("{" + escaped + ":" + escaped + "}");
    }

    @Test
    void escapesSpecialCharacters() {
        assertThat(JsonBuilder.object().put("a\"", "\n\u0001\\"))
                .hasToString("{\"a\\\"\":\"\\n\\u0001\\\\\"}");
    }
}
