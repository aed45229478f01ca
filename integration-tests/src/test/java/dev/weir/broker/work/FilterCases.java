// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;

import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.RecordFilter;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;

import java.util.List;

/// Generates requests with hostile record filters for [RequestWorkTest]. The schema describes a
/// filter only as a string, so [GrpcCases] cannot derive them.
final class FilterCases {

    /// The number of repetitions in the largest filters. All of them stay within the length limit,
    /// so that they reach the parser.
    static final int ELEMENTS = 160;

    /// The values of the records that the filters are applied to.
    static final List<String> VALUES =
            List.of(
                    "[" + "0,".repeat(2_000) + "0]",
                    "{\"a\":".repeat(250) + "0" + "}".repeat(250),
                    '"' + "a".repeat(100_000) + '"');

    static final String TOPIC = "filtered";

    private static final String FIELD = "record_filter";

    /// A filter in which `before` and `after` are repeated around `middle`.
    private record Template(String mode, String before, String middle, String after) {
        String text(int count) {
            return before.repeat(count) + middle + after.repeat(count);
        }
    }

    private static final List<Template> TEMPLATES =
            List.of(
                    new Template("words", "a".repeat(20), "b", ""),
                    new Template("regex", "(", "a", "){9}"),
                    new Template("regex", "a{20}", "b", ""),
                    new Template("expression", "!((((", "true", "))))"),
                    new Template("expression", "[{(?", "", ""),
                    new Template("expression", "", "value", ".a[0]"),
                    new Template("expression", "", "[key]", ".map(x, x + x)"),
                    new Template("expression", "[{x: x}].all(x, ", "true", ")"),
                    new Template("expression", "[1, 2].all(x, ", "true", ")"),
                    new Template("expression", "value == value && ", "true", ""),
                    new Template("expression", "int(value_text) > 0 || ", "false", ""),
                    new Template("expression", "value.all(x, x.a) || ", "false", ""),
                    new Template(
                            "expression",
                            "",
                            "value.all(x, value.all(y, value == value))",
                            " && true"),
                    new Template("expression", "value.matches('a{999}')&&", "true", ""));

    private FilterCases() {}

    /// Returns no cases for a method whose request has no filter.
    static List<GeneratedCase> of(Descriptors.MethodDescriptor method) {
        if (method.getInputType().equals(AlterConfigsRequest.getDescriptor())) {
            return TEMPLATES.stream()
                    .filter(template -> template.mode.equals("expression"))
                    .map(template -> groupSetting(method, template))
                    .toList();
        }
        if (method.getInputType().findFieldByName(FIELD) == null) {
            return List.of();
        }
        return TEMPLATES.stream()
                .map(
                        template ->
                                new GeneratedCase(
                                        method.getFullName(),
                                        List.of(FIELD, template.toString()),
                                        RequestShape.EQUAL,
                                        count -> request(method.getInputType(), template, count)))
                .toList();
    }

    private static GeneratedCase groupSetting(
            Descriptors.MethodDescriptor method, Template template) {
        var request = AlterConfigsRequest.newBuilder();
        request.getScopeBuilder().setGroup("filtered");
        return new GeneratedCase(
                method.getFullName(),
                List.of("set", template.toString()),
                RequestShape.EQUAL,
                count -> request.putSet("filter", template.text(count)).build().toByteArray());
    }

    private static byte[] request(Descriptors.Descriptor type, Template template, int count) {
        var text = template.text(count);
        var mode = RecordFilter.getDescriptor().findFieldByName(template.mode);
        var request =
                DynamicMessage.newBuilder(type)
                        .setField(
                                type.findFieldByName("topic"),
                                TopicRef.newBuilder().setName(TOPIC).build())
                        .setField(
                                type.findFieldByName(FIELD),
                                RecordFilter.newBuilder().setField(mode, text).build());
        var start = type.findFieldByName("start");
        if (start != null) {
            request.setField(start, StartPosition.newBuilder().setOffset(0).build());
        }
        return request.build().toByteArray();
    }
}
