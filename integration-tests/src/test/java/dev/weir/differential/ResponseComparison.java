// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Compares two normalized responses field by field.
///
/// List elements are matched by their key fields, because Kafka returns most lists in hash order.
/// If the error codes of two objects differ, their other fields are not reported.
final class ResponseComparison {

    private static final List<String> KEYS =
            List.of(
                    "api_key",
                    "resource_type",
                    "resource_name",
                    "pattern_type",
                    "principal",
                    "operation",
                    "permission_type",
                    "user",
                    "mechanism",
                    "name",
                    "topic",
                    "topic_name",
                    "group_id",
                    "member_id",
                    "key",
                    "transactional_id",
                    "index",
                    "partition",
                    "partition_index",
                    "partition_id",
                    "producer_id",
                    "batch_index",
                    "last_offset");

    private final GeneratedRequest request;
    private final List<ResponseDifference> differences = new ArrayList<>();

    private ResponseComparison(GeneratedRequest request) {
        this.request = request;
    }

    static List<ResponseDifference> of(GeneratedRequest request, JsonNode kafka, JsonNode weir) {
        var comparison = new ResponseComparison(request);
        comparison.compareObjects("", "", kafka, weir);
        return comparison.differences;
    }

    private void compareObjects(String path, String location, JsonNode kafka, JsonNode weir) {
        var fields = new LinkedHashSet<String>();
        kafka.fieldNames().forEachRemaining(fields::add);
        weir.fieldNames().forEachRemaining(fields::add);
        for (var decisive : List.of(BrokerClient.CONNECTION, "error_code")) {
            if (!kafka.path(decisive).equals(weir.path(decisive))) {
                fields.retainAll(Set.of(decisive));
                break;
            }
        }
        for (var field : fields) {
            compare(
                    path + field,
                    location + field,
                    kafka.path(field),
                    weir.path(field),
                    kafka,
                    weir);
        }
    }

    private void compare(
            String path,
            String location,
            JsonNode kafka,
            JsonNode weir,
            JsonNode kafkaParent,
            JsonNode weirParent) {
        if (kafka.equals(weir)) {
            return;
        }
        if (kafka.isObject() && weir.isObject()) {
            compareObjects(path + ".", location + ".", kafka, weir);
        } else if (kafka.isArray() && weir.isArray()) {
            var kafkaElements = byKey(kafka);
            var weirElements = byKey(weir);
            var keys = new LinkedHashSet<>(kafkaElements.keySet());
            keys.addAll(weirElements.keySet());
            for (var key : keys) {
                compare(
                        path,
                        location + "[" + key + "]",
                        kafkaElements.getOrDefault(key, MissingNode.getInstance()),
                        weirElements.getOrDefault(key, MissingNode.getInstance()),
                        kafkaParent,
                        weirParent);
            }
        } else {
            differences.add(
                    new ResponseDifference(
                            request, path, location, kafka, weir, kafkaParent, weirParent));
        }
    }

    /// Elements with the same key, or without key fields, are matched by their order.
    private static Map<String, JsonNode> byKey(JsonNode list) {
        var elements = new LinkedHashMap<String, JsonNode>();
        for (var element : list) {
            var key =
                    element.isObject()
                            ? KEYS.stream()
                                    .filter(element::has)
                                    .map(
                                            field ->
                                                    JsonTreeUtils.printable(element.get(field))
                                                            .asText())
                                    .collect(Collectors.joining(","))
                            : element.asText();
            if (element.has("principal")) {
                key += element.path("host").asText();
            }
            if (key.isEmpty() || key.equals("null")) {
                key += element.path("topic_id").asText();
            }
            var unique = key;
            for (int occurrence = 2; elements.containsKey(unique); occurrence++) {
                unique = key + "#" + occurrence;
            }
            elements.put(unique, element);
        }
        return elements;
    }
}
