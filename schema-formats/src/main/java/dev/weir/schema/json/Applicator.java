// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

/// A keyword of draft 2020-12 whose value consists of subschemas, in the order of evaluation.
enum Applicator {
    PROPERTIES("properties", Form.MAP, Draft.V4),
    PATTERN_PROPERTIES("patternProperties", Form.MAP, Draft.V4),
    ADDITIONAL_PROPERTIES("additionalProperties", Form.SINGLE, Draft.V4),
    PROPERTY_NAMES("propertyNames", Form.SINGLE, Draft.V6),
    DEPENDENT_SCHEMAS("dependentSchemas", Form.MAP, Draft.V2019),
    PREFIX_ITEMS("prefixItems", Form.LIST, Draft.V2020),
    ITEMS("items", Form.SINGLE, Draft.V4),
    CONTAINS("contains", Form.SINGLE, Draft.V6),
    ALL_OF("allOf", Form.LIST, Draft.V4),
    ANY_OF("anyOf", Form.LIST, Draft.V4),
    ONE_OF("oneOf", Form.LIST, Draft.V4),
    NOT("not", Form.SINGLE, Draft.V4),
    IF("if", Form.SINGLE, Draft.V7),
    THEN("then", Form.SINGLE, Draft.V7),
    ELSE("else", Form.SINGLE, Draft.V7),
    UNEVALUATED_PROPERTIES("unevaluatedProperties", Form.SINGLE, Draft.V2019),
    UNEVALUATED_ITEMS("unevaluatedItems", Form.SINGLE, Draft.V2019);

    /// The form of the keyword's value: a schema, an array of schemas, or an object of schemas.
    enum Form {
        SINGLE,
        LIST,
        MAP
    }

    final String keyword;
    final Form form;
    final Draft since;

    Applicator(String keyword, Form form, Draft since) {
        this.keyword = keyword;
        this.form = form;
        this.since = since;
    }
}
