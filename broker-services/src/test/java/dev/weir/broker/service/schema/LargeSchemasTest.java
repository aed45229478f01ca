// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.TestWorkMemory;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.ByteBuffer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests that typical schemas of the largest size are usable, and that no node is too small for an
/// accepted schema.
class LargeSchemasTest {

    /// With `-Xmx256m`, the JVM reports at least this usable heap.
    private static final long HEAP_BYTES = 227L << 20;

    @Tag("long")
    @ParameterizedTest
    @EnumSource
    void largestSchemaIsAcceptedAndUsableWithAHeapOf256Megabytes(SchemaType type) throws Exception {
        var capacity = ParseCapacity.ofHeap("node 1", HEAP_BYTES);
        assertThat(capacity)
                .isEqualTo(ParseCapacity.ofHeap("node 1", 8L << 30))
                .isEqualTo(ParseCapacity.ofNode(1, 5_000));

        var older = parse(largest(type, 1), capacity);
        var schema = parse(largest(type, 0), capacity);

        assertThat(schema.canonicalText().length())
                .isBetween(900_000, SchemaService.MAX_SCHEMA_BYTES);
        assertThat(schema.checkCanRead(older, new WorkBudget(capacity.steps()))).isEmpty();
        var payload = schema.fromJson("{}", "", 1 << 20, WorkBudget.forEncoding(2, schema));
        schema.validate(ByteBuffer.wrap(payload), WorkBudget.forData(payload.length));
        assertThat(
                        schema.toJson(
                                ByteBuffer.wrap(payload),
                                1 << 20,
                                WorkBudget.forData(payload.length)))
                .startsWith("{");
    }

    @Test
    void smallNodeCausesAMemoryErrorInsteadOfAVerdict() {
        var capacity = ParseCapacity.ofNode(2, 1_000);

        assertThatThrownBy(() -> parse(largest(SchemaType.AVRO, 0), capacity))
                .hasMessageContainingAll("node 2", "WEIR_HEAP")
                .hasMessageNotContaining("Invalid");
    }

    private static ParsedSchema parse(SchemaSource source, ParseCapacity capacity) {
        try (var permit = TestWorkMemory.ofHeap(HEAP_BYTES).open(TestCallers.ANONYMOUS)) {
            return SchemaAnalyzer.parse(source, capacity, permit);
        }
    }

    private static SchemaSource largest(SchemaType type, int omitted) {
        var text =
                switch (type) {
                    case AVRO ->
                            "{'type':'record','name':'com.example.shop.Row','fields':["
                                    + repeat(
                                            12_900 - omitted,
                                            ",",
                                            "{'name':'customer_field_#','type':['null','string'],'default':null}")
                                    + "]}";
                    case PROTOBUF ->
                            "syntax = 'proto3'; package com.example.shop;"
                                    + repeat(
                                            1_370 - omitted,
                                            "",
                                            "message G# {"
                                                    + repeat(20, "", "string customer_field_# = #;")
                                                    + "}");
                    case JSON ->
                            "{'type':'object','additionalProperties':false,'properties':{"
                                    + repeat(
                                            10_300 - omitted,
                                            ",",
                                            "'customer_field_#':{'connect.index':#,"
                                                + "'oneOf':[{'type':'null'},{'type':'string'}]}")
                                    + "}}";
                };
        return new SchemaSource(type, text.replace('\'', '"'));
    }

    private static String repeat(int count, String separator, String template) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> template.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(separator));
    }
}
