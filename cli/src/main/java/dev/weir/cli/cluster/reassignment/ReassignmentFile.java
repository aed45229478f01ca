// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Reads target replicas from a file in the format of `kafka-reassign-partitions.sh`:
/// `{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[4,2,3]}]}`.
///
/// It reads the JSON as a stream, because the tree of a large file does not fit into the heap.
final class ReassignmentFile {
    private static final int MAX_BYTES = 16 * 1024 * 1024;
    private static final int MAX_REPLICAS = Short.MAX_VALUE;

    /// Stands for a number that is missing or invalid.
    private static final int INVALID = -1;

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
        var targets = new LinkedHashMap<TopicPartition, List<Integer>>();
        try (var json = new JsonReader(new StringReader(text))) {
            json.setStrictness(Strictness.LENIENT);
            if (json.peek() == JsonToken.BEGIN_OBJECT) {
                readPlan(json, targets);
            } else {
                json.skipValue();
            }
            if (json.peek() != JsonToken.END_DOCUMENT) {
                throw new MalformedJsonException("text after the end of the plan");
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("it is not valid JSON", e);
        }
        if (targets.isEmpty()) {
            throw new IllegalArgumentException("it has no entries in \"partitions\"");
        }
        return targets;
    }

    private static void readPlan(JsonReader json, Map<TopicPartition, List<Integer>> targets)
            throws IOException {
        json.beginObject();
        while (json.hasNext()) {
            var name = json.nextName();
            if (name.equals("version")) {
                if (integer(json) != 1) {
                    throw new IllegalArgumentException("\"version\" must be 1");
                }
            } else if (name.equals("partitions") && json.peek() == JsonToken.BEGIN_ARRAY) {
                json.beginArray();
                while (json.hasNext()) {
                    readEntry(json, targets);
                }
                json.endArray();
            } else {
                json.skipValue();
            }
        }
        json.endObject();
    }

    private static void readEntry(JsonReader json, Map<TopicPartition, List<Integer>> targets)
            throws IOException {
        var where = "entry " + (targets.size() + 1);
        String topic = null;
        int number = INVALID;
        List<Integer> replicas = List.of();
        if (json.peek() == JsonToken.BEGIN_OBJECT) {
            json.beginObject();
            while (json.hasNext()) {
                switch (json.nextName()) {
                    case "topic" -> topic = text(json);
                    case "partition" -> number = integer(json);
                    case "replicas" -> replicas = replicas(json, where);
                    case "log_dirs" -> requireAnyDirectory(json, where);
                    default -> json.skipValue();
                }
            }
            json.endObject();
        }
        if (topic == null) {
            throw new IllegalArgumentException(where + " has no \"topic\"");
        }
        var partition = new TopicPartition(topic, valid(number, "\"partition\" of " + where));
        if (replicas.isEmpty()) {
            throw new IllegalArgumentException(where + " has no \"replicas\"");
        }
        if (targets.put(partition, replicas) != null) {
            throw new IllegalArgumentException(partition + " is listed twice");
        }
    }

    private static List<Integer> replicas(JsonReader json, String where) throws IOException {
        if (json.peek() != JsonToken.BEGIN_ARRAY) {
            json.skipValue();
            return List.of();
        }
        var replicas = new ArrayList<Integer>();
        json.beginArray();
        while (json.hasNext()) {
            if (replicas.size() == MAX_REPLICAS) {
                throw new IllegalArgumentException(
                        where + " has more than " + MAX_REPLICAS + " replicas");
            }
            replicas.add(valid(integer(json), "a replica of " + where));
        }
        json.endArray();
        return List.copyOf(replicas);
    }

    private static void requireAnyDirectory(JsonReader json, String where) throws IOException {
        if (json.peek() != JsonToken.BEGIN_ARRAY) {
            json.skipValue();
            return;
        }
        json.beginArray();
        while (json.hasNext()) {
            if (!"any".equals(text(json))) {
                throw new IllegalArgumentException(
                        "\"log_dirs\" of "
                                + where
                                + " must be \"any\", because Weir chooses the directories");
            }
        }
        json.endArray();
    }

    /// Reads the next value, and returns null unless it is a string or a number.
    private static @Nullable String text(JsonReader json) throws IOException {
        if (json.peek() == JsonToken.STRING || json.peek() == JsonToken.NUMBER) {
            return json.nextString();
        }
        json.skipValue();
        return null;
    }

    /// Reads the next value, and returns [#INVALID] unless it is a whole number of 0 or more.
    private static int integer(JsonReader json) throws IOException {
        if (json.peek() != JsonToken.NUMBER) {
            json.skipValue();
            return INVALID;
        }
        double value = json.nextDouble();
        return value >= 0 && value == (int) value ? (int) value : INVALID;
    }

    private static int valid(int number, String subject) {
        if (number == INVALID) {
            throw new IllegalArgumentException(subject + " must be a whole number of 0 or more");
        }
        return number;
    }
}
