// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

/// A version of the JSON Schema specification, from the oldest to the newest.
enum Draft {
    V4("draft-04"),
    V6("draft-06"),
    V7("draft-07"),
    V2019("draft/2019-09"),
    V2020("draft/2020-12");

    private final String uriPart;

    Draft(String directory) {
        this.uriPart = "://json-schema.org/" + directory + "/";
    }

    /// Returns the draft that `$schema` names, or `fallback` if it is absent or unknown.
    static Draft of(JsonNode schema, Draft fallback) {
        String uri = schema.path("$schema").asText();
        for (Draft draft : values()) {
            if (uri.contains(draft.uriPart)) {
                return draft;
            }
        }
        return fallback;
    }

    boolean isAtLeast(Draft other) {
        return compareTo(other) >= 0;
    }

    /// Returns whether the schema has a `$ref` that makes this draft ignore its other keywords.
    boolean isOnlyReference(JsonNode schema) {
        return !isAtLeast(V2019) && schema.has("$ref");
    }
}
