// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.encoding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.produce.ManualSchemaResolver;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;

class JsonRecordEncoderTest {

    private static final RecordSchemas.Selector LATEST =
            new RecordSchemas.Selector(OptionalInt.empty(), "", 0, "");
    private static final String LARGE_DEFAULT =
            """
            {"type": "record", "name": "R", "fields": [
              {"name": "text", "type": "string", "default": "%s"}]}
            """
                    .formatted("x".repeat(5_000));

    private final ManualSchemaResolver resolver = new ManualSchemaResolver();
    private final RequestResources resources = TestResources.create();
    private final MemoryBudget memory = resources.memory(TestCallers.ANONYMOUS).produce();

    @Test
    void mismatchWithCachedVersionEncodesAllRecordsWithTheLatest() {
        resolver.register(1, "\"int\"", "orders-value");
        resolver.cacheAll();
        resolver.register(2, "\"long\"", "orders-value");

        var records = encode(LATEST, List.of("1", "10000000000")).records();

        assertThat(records)
                .hasSize(2)
                .startsWith(new KeyAndValue(null, ByteBuffer.wrap(new byte[] {0, 0, 0, 0, 2, 2})));
        assertThatThrownBy(() -> encode(LATEST, List.of("1", "true")))
                .hasMessageContaining("record 1 is invalid: the value does not match schema 2");
    }

    @Test
    void hiddenSchemaLooksLikeAnUnknownOne() {
        var byId = new RecordSchemas.Selector(OptionalInt.of(1), "", 0, "");
        assertThatThrownBy(() -> encode(byId, List.of("1")))
                .hasMessageEndingWith("schema 1 does not exist");

        resolver.register(1, "\"int\"", "hidden-value");
        resolver.cacheAll();

        assertThatThrownBy(() -> encode(byId, List.of("1")))
                .hasMessageEndingWith("schema 1 does not exist");
    }

    @Test
    void growthIsLimitedAndCharged() {
        resolver.register(1, LARGE_DEFAULT, "orders-value");

        assertThatThrownBy(() -> encode(LATEST, Collections.nCopies(1_000, "{}")))
                .hasMessageContaining("send fewer at once");
        assertThat(memory.usedBytes()).isZero();
        assertThat(encode(LATEST, List.of("{}")).chargedBytes())
                .isGreaterThan(5_000)
                .isEqualTo(memory.usedBytes());
        memory.forOwner(TestCallers.ANONYMOUS.owner()).charge(memory.limitBytes());
        assertThatThrownBy(() -> encode(LATEST, List.of("{}")))
                .hasMessageContaining("memory limit");
    }

    private EncodedRecords encode(RecordSchemas.Selector selector, List<String> values) {
        var records =
                values.stream()
                        .map(json -> new KeyAndValue(null, StandardCharsets.UTF_8.encode(json)))
                        .toList();
        var result =
                new JsonRecordEncoder(resolver, resources)
                        .encode(
                                TestCallers.ANONYMOUS,
                                "orders",
                                new RecordSchemas(null, selector),
                                records);
        resolver.runTasks();
        assertThat(result).isDone();
        return result.join();
    }
}
