// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// Detects a schema that was written for draft 2020-12 but lacks `$schema`, as those of pydantic
/// do. Draft 7 would ignore some of its constraints. Not thread-safe.
///
/// A schema that means the same in both drafts is not reported, because its text then needs no
/// change, and consumers that know only draft 7 can still use it.
final class DraftInference {

    /// The value of `$schema` for draft 2020-12.
    static final String URI = "https://json-schema.org/draft/2020-12/schema";

    /// The constraints that draft 2020-12 has and draft 7 lacks.
    private static final List<String> NEWER_KEYWORDS =
            List.of(
                    "prefixItems",
                    "unevaluatedItems",
                    "unevaluatedProperties",
                    "dependentRequired",
                    "dependentSchemas",
                    "minContains",
                    "maxContains",
                    "$dynamicRef");

    /// The constraints that draft 7 ignores beside a `$ref`.
    private static final List<String> CONSTRAINTS =
            Stream.of(
                            Arrays.stream(Applicator.values()).map(each -> each.keyword),
                            Arrays.stream(Bound.values()).map(each -> each.keyword),
                            Stream.of(
                                    "type",
                                    "enum",
                                    "const",
                                    "multipleOf",
                                    "pattern",
                                    "uniqueItems",
                                    "required"))
                    .flatMap(keywords -> keywords)
                    .toList();

    private boolean needsNewerDraft;
    private boolean needsOlderDraft;

    /// Inspects the keywords of a subschema that is in use.
    ///
    /// @param resource the document, or part with its own `$id`, that contains the subschema
    /// @param draft the draft by which the subschema is read
    void inspect(JsonNode schema, JsonNode resource, Draft draft) {
        if (draft != Draft.V7 || resource.has("$schema")) {
            return;
        }
        needsNewerDraft |=
                NEWER_KEYWORDS.stream().anyMatch(schema::has)
                        || (schema.has("$ref")
                                && resource.has("$defs")
                                && CONSTRAINTS.stream().anyMatch(schema::has));
        needsOlderDraft |= schema.has("dependencies") || schema.path("items").isArray();
    }

    /// Returns whether a subschema needs draft 2020-12, and none has a form that it has removed.
    boolean selectsNewerDraft() {
        return needsNewerDraft && !needsOlderDraft;
    }
}
