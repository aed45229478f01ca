// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.POJONode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// One field in which the normalized responses differ. An absent value is a missing node.
///
/// @param path the field names from the root, without list positions: `topics.partitions.offset`
/// @param location the path with the keys of list elements
/// @param kafkaParent the object in Kafka's response that contains the field
record ResponseDifference(
        GeneratedRequest request,
        String path,
        String location,
        JsonNode kafka,
        JsonNode weir,
        JsonNode kafkaParent,
        JsonNode weirParent) {

    private static final Pattern CONFIG_ENTRY = Pattern.compile("configs\\[(.*?)]");

    boolean isErrorCode() {
        return path.endsWith("error_code");
    }

    boolean is(ApiKeys... apis) {
        return List.of(apis).contains(request.api());
    }

    boolean kafkaFails(Errors error) {
        return isErrorCode() && kafka.asInt() == error.code();
    }

    boolean weirFails(Errors error) {
        return isErrorCode() && weir.asInt() == error.code();
    }

    boolean isError(Errors kafkaError, Errors weirError) {
        return kafkaFails(kafkaError) && weirFails(weirError);
    }

    /// Returns whether a field of this name, anywhere in the request, satisfies the condition.
    boolean has(String field, Predicate<JsonNode> condition) {
        return request.body().findValues(field).stream().anyMatch(condition);
    }

    boolean has(String field, long value) {
        return has(field, node -> node.isNumber() && node.asLong() == value);
    }

    /// Returns whether the request sets a configuration whose key and value match the patterns.
    boolean setsConfig(String namePattern, String valuePattern) {
        return request.body().findParents("value").stream()
                .anyMatch(
                        config ->
                                config.path("name").asText().matches(namePattern)
                                        && config.path("value").asText().matches(valuePattern));
    }

    /// Returns a key that is equal for differences with probably the same cause.
    String signature() {
        var subject = path.contains("configs") ? " " + configName() : "";
        return request.api().name
                + " "
                + path
                + subject
                + batch().map(batch -> " " + batch.defect()).orElse("")
                + (isErrorCode() ? " " + values() : "");
    }

    /// Returns the name of the configuration entry that contains the field, or an empty string.
    String configName() {
        var entry = CONFIG_ENTRY.matcher(location);
        return entry.find() ? entry.group(1) : "";
    }

    /// Returns the batch of a Produce request.
    Optional<GeneratedBatch> batch() {
        return request.body().findPath("records") instanceof POJONode node
                ? Optional.of((GeneratedBatch) node.getPojo())
                : Optional.empty();
    }

    private String values() {
        return "Kafka: " + describe(kafka) + ", Weir: " + describe(weir);
    }

    private String describe(JsonNode value) {
        if (value.isMissingNode()) {
            return "absent";
        }
        return isErrorCode()
                ? Errors.forCode((short) value.asInt()).name()
                : JsonTreeUtils.printable(value).toString();
    }

    @Override
    public String toString() {
        return "field " + location + ": " + values() + "\n  request: " + request;
    }
}
