// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonObject;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.model.FilterCounts;

/// Converts the filter parameters and counts of the console's endpoints `/events` and `/resend`.
final class FilterParameters {

    private FilterParameters() {}

    /// Returns the filter that the parameters `mode` and `filter` describe. Absent parameters are
    /// empty.
    ///
    /// @throws ApiException `INVALID_REQUEST` if there is a filter without a known mode
    static FilterSpec parse(String mode, String text) {
        if (text.isEmpty()) {
            return FilterSpec.NONE;
        }
        return switch (mode) {
            case "words" -> new FilterSpec(FilterSpec.Mode.WORDS, text);
            case "regex" -> new FilterSpec(FilterSpec.Mode.REGEX, text);
            case "expression" -> new FilterSpec(FilterSpec.Mode.EXPRESSION, text);
            default ->
                    throw new ApiException(
                            ApiError.badField(
                                    "mode",
                                    "must be words, regex or expression, not '" + mode + "'"));
        };
    }

    /// Returns the counts with the field names and types that they have in a `SearchResponse`.
    static JsonObject json(FilterCounts counts) {
        var json = new JsonObject();
        json.addProperty("inapplicableRecords", String.valueOf(counts.inapplicableRecords()));
        json.addProperty("undecodableRecords", String.valueOf(counts.undecodableRecords()));
        json.addProperty("tooExpensiveRecords", String.valueOf(counts.tooExpensiveRecords()));
        return json;
    }
}
