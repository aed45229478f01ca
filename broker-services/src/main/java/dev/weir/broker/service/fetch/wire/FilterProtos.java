// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.RecordFilter;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.model.FilterCounts;

/// Converts record filters and their counts to and from protobuf.
public final class FilterProtos {

    private FilterProtos() {}

    /// Returns the filter without validating it, or [FilterSpec#NONE] if it has no mode.
    public static FilterSpec fromProto(RecordFilter filter) {
        return switch (filter.getModeCase()) {
            case WORDS -> new FilterSpec(FilterSpec.Mode.WORDS, filter.getWords());
            case REGEX -> new FilterSpec(FilterSpec.Mode.REGEX, filter.getRegex());
            case EXPRESSION -> new FilterSpec(FilterSpec.Mode.EXPRESSION, filter.getExpression());
            case MODE_NOT_SET -> FilterSpec.NONE;
        };
    }

    public static FilterCounts fromProto(dev.weir.api.v1.FilterCounts counts) {
        return new FilterCounts(
                counts.getInapplicableRecords(),
                counts.getUndecodableRecords(),
                counts.getTooExpensiveRecords());
    }

    public static RecordFilter toProto(FilterSpec spec) {
        var filter = RecordFilter.newBuilder();
        return switch (spec.mode()) {
            case WORDS -> filter.setWords(spec.text()).build();
            case REGEX -> filter.setRegex(spec.text()).build();
            case EXPRESSION -> filter.setExpression(spec.text()).build();
        };
    }

    public static dev.weir.api.v1.FilterCounts toProto(FilterCounts counts) {
        return dev.weir.api.v1.FilterCounts.newBuilder()
                .setInapplicableRecords(counts.inapplicableRecords())
                .setUndecodableRecords(counts.undecodableRecords())
                .setTooExpensiveRecords(counts.tooExpensiveRecords())
                .build();
    }
}
