// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.tree;

import com.fasterxml.jackson.databind.JsonNode;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Maps symbols such as `<producer@3>` to the values that one broker chose for them. Requests use
/// symbols, and responses are translated back, so that ids are compared by identity although their
/// values differ. Not thread-safe.
final class SymbolTable {

    private final Map<String, JsonNode> values = new HashMap<>();
    private final Map<List<Object>, String> names = new HashMap<>();

    /// Names an id after the step at which it first appeared. Does nothing if it has a name.
    void learn(String kind, String origin, JsonNode id) {
        var symbol = "<" + kind + "@" + origin + ">";
        if (names.putIfAbsent(List.of(kind, id), symbol) == null) {
            values.put(symbol, id);
        }
    }

    /// Sets a symbol that is only used in requests and whose value changes.
    void set(String symbol, JsonNode value) {
        values.put(symbol, value);
    }

    /// Returns the value of a symbol, or the node itself if it is not a symbol.
    JsonNode resolve(JsonNode node) {
        return node.isTextual() ? values.getOrDefault(node.asText(), node) : node;
    }

    /// Returns the symbol of an id, or the id itself if it has none.
    JsonNode symbol(String kind, JsonNode id) {
        var symbol = names.get(List.of(kind, id));
        return symbol == null ? id : tree(symbol);
    }
}
