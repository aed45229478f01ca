// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;

class BoundedJsonTest {

    private final WorkBudget budget = new WorkBudget(Long.MAX_VALUE);

    @Test
    void keepsNumbersExactAndSortsProperties() throws Exception {
        var tree =
                BoundedJson.read(
                        "{\"b\": [1.10, -0.0, 99999999999999999999], \"a\": null}", 2, budget);
        assertThat(BoundedJson.printSorted(tree))
                .isEqualTo("{\"a\":null,\"b\":[1.10,-0.0,99999999999999999999]}");
    }

    @Test
    void rejectsMalformedOrExcessiveText() {
        for (String text :
                List.of(
                        "",
                        "[",
                        "{\"a\"",
                        "{\"a\":",
                        "[1,]",
                        "1 2",
                        "NaN",
                        "/**/1",
                        "{\"a\":1,\"a\":1}",
                        "[[[1]]]",
                        "1e999999999",
                        "1e99999999999",
                        "9".repeat(1001))) {
            assertThatThrownBy(() -> BoundedJson.read(text, 2, budget), "%s", text)
                    .isInstanceOf(InvalidDataException.class)
                    .hasMessageNotContaining("`");
        }
    }

    @Test
    void rejectsMalformedUtf8() {
        var bytes = ByteBuffer.wrap(new byte[] {'"', (byte) 0xc0, (byte) 0x80, '"'});
        assertThatThrownBy(() -> BoundedJson.read(bytes, 1, budget)).hasMessageContaining("UTF-8");
    }

    @Test
    void limitsMemoryOfTree() {
        String text = "[" + "[],".repeat(500_000) + "0]";
        assertThatThrownBy(() -> BoundedJson.read(text, 2, budget)).hasMessageContaining("MiB");
        assertThatThrownBy(() -> BoundedJson.read(text, 2, new WorkBudget(200_000)))
                .isInstanceOf(WorkBudget.ExceededException.class);
    }
}
