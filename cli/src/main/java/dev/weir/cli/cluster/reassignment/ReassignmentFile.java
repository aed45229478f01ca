// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Reads target replicas from a file in the format of `kafka-reassign-partitions.sh`:
/// `{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[4,2,3]}]}`.
final class ReassignmentFile {
    private static final int MAX_BYTES = 16 * 1024 * 1024;

    private ReassignmentFile() {}

    /// Returns the targets in the order of the file.
    ///
    /// @throws CommandFailedException if the file cannot be read or is invalid
    static Map<TopicPartition, List<Integer>> read(Path file) {
        try (var in = Files.newInputStream(file)) {
            var bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IllegalArgumentException("it is larger than 16 MiB; split it");
            }
            return parse(new String(bytes, StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new CommandFailedException(
                    "cannot read --file "
                            + file
                            + ": "
                            + e.getClass().getSimpleName().replace("Exception", "")
                            + ": check the path and the permissions",
                    e);
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(
                    "--file "
                            + file
                            + ": "
                            + e.getMessage()
                            + ": 'weir cluster reassign --help' shows the format",
                    e);
        }
    }

    /// @throws IllegalArgumentException if the text is invalid
    static Map<TopicPartition, List<Integer>> parse(String text) {
        JsonElement root;
        try {
            root = JsonParser.parseString(text);
        } catch (JsonParseException e) {
            throw new IllegalArgumentException("it is not valid JSON", e);
        }
        if (!(root instanceof JsonObject plan)
                || !(plan.get("partitions") instanceof JsonArray partitions)
                || partitions.isEmpty()) {
            throw new IllegalArgumentException("it has no entries in \"partitions\"");
        }
        if (plan.has("version") && integer(plan.get("version"), "\"version\"") != 1) {
            throw new IllegalArgumentException("\"version\" must be 1");
        }
        var targets = new LinkedHashMap<TopicPartition, List<Integer>>();
        for (var element : partitions) {
            var where = "entry " + (targets.size() + 1);
            if (!(element instanceof JsonObject entry)
                    || !(entry.get("topic") instanceof JsonPrimitive topic)) {
                throw new IllegalArgumentException(where + " has no \"topic\"");
            }
            var partition =
                    new TopicPartition(
                            topic.getAsString(),
                            integer(entry.get("partition"), "\"partition\" of " + where));
            if (targets.put(partition, replicas(entry, where)) != null) {
                throw new IllegalArgumentException(partition + " is listed twice");
            }
        }
        return targets;
    }

    private static List<Integer> replicas(JsonObject entry, String where) {
        if (!(entry.get("replicas") instanceof JsonArray replicas) || replicas.isEmpty()) {
            throw new IllegalArgumentException(where + " has no \"replicas\"");
        }
        if (entry.get("log_dirs") instanceof JsonArray directories
                && !directories.asList().stream().allMatch(new JsonPrimitive("any")::equals)) {
            throw new IllegalArgumentException(
                    "\"log_dirs\" of "
                            + where
                            + " must be \"any\", because Weir chooses the directories");
        }
        return replicas.asList().stream().map(id -> integer(id, "a replica of " + where)).toList();
    }

    private static int integer(@Nullable JsonElement element, String subject) {
        if (element instanceof JsonPrimitive number && number.isNumber()) {
            double value = number.getAsDouble();
            if (value >= 0 && value == (int) value) {
                return (int) value;
            }
        }
        throw new IllegalArgumentException(subject + " must be a whole number of 0 or more");
    }
}
