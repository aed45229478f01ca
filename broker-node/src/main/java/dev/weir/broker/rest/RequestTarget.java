// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaVersion;

import io.netty.handler.codec.http.QueryStringDecoder;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// The decoded path and query of a request. Its methods throw a [RestException] for a malformed
/// value.
record RequestTarget(List<String> segments, Map<String, List<String>> query) {

    private static final int MAX_PARAMETERS = 64;

    /// Exceeds the segments of every path of the API.
    private static final int MAX_SEGMENTS = 16;

    /// Splits the path before decoding it, because a subject can contain an encoded slash.
    static RequestTarget parse(String uri) {
        try {
            var decoder =
                    new QueryStringDecoder(uri, StandardCharsets.UTF_8, true, MAX_PARAMETERS, true);
            var segments = new ArrayList<String>();
            for (var segment : decoder.rawPath().split("/", MAX_SEGMENTS)) {
                if (!segment.isEmpty() || !segments.isEmpty()) {
                    segments.add(QueryStringDecoder.decodeComponent(segment.replace("+", "%2B")));
                }
            }
            if (!segments.isEmpty() && segments.getLast().isEmpty()) {
                segments.removeLast();
            }
            return new RequestTarget(segments, decoder.parameters());
        } catch (IllegalArgumentException _) {
            throw new RestException(400, "The URL has an invalid escape sequence");
        }
    }

    /// Returns the subject at an index of the path, or an empty string if the path is shorter.
    String subject(int index) {
        if (index >= segments.size()) {
            return "";
        }
        return withoutDefaultContext(segments.get(index));
    }

    /// Returns the parameter `subjectPrefix`. The wildcard `:*:` stands for all contexts.
    String subjectPrefix() {
        var prefix = parameter("subjectPrefix");
        return prefix.startsWith(":*:") ? prefix.substring(3) : withoutDefaultContext(prefix);
    }

    /// Removes the name of Confluent's default context, which is the only one that Weir has.
    static String withoutDefaultContext(String subject) {
        return subject.startsWith(":.:") ? subject.substring(3) : subject;
    }

    /// Returns the version at an index of the path: a positive number or [SchemaVersion#LATEST].
    int version(int index) {
        var text = segments.get(index).strip();
        int version =
                text.equalsIgnoreCase("latest") ? SchemaVersion.LATEST : parseInt(text).orElse(0);
        if (version < 1 && version != SchemaVersion.LATEST) {
            throw new RestException(
                    RestException.INVALID_VERSION,
                    "The specified version "
                            + MessageSanitizer.quote(text)
                            + " is not a valid version id: use a positive number or \"latest\"");
        }
        return version;
    }

    /// Returns the schema of a path that starts with `/schemas/ids/ID` or `/schemas/guids/GUID`.
    SchemaKey schemaKey() {
        try {
            return segments.get(1).equals("ids")
                    ? new SchemaKey.Id(Integer.parseInt(segments.get(2)))
                    : new SchemaKey.Guid(UUID.fromString(segments.get(2)));
        } catch (IllegalArgumentException _) {
            throw RestException.unknownPath();
        }
    }

    List<String> parameters(String name) {
        return query.getOrDefault(name, List.of());
    }

    /// Returns the first value of a parameter, or an empty string.
    String parameter(String name) {
        var values = parameters(name);
        return values.isEmpty() ? "" : values.getFirst();
    }

    boolean flag(String name) {
        return Boolean.parseBoolean(parameter(name));
    }

    /// Returns an integer parameter, or 0 if it is absent.
    int number(String name) {
        var text = parameter(name);
        return text.isEmpty()
                ? 0
                : parseInt(text)
                        .orElseThrow(
                                () ->
                                        new RestException(
                                                400,
                                                "The parameter " + name + " must be an integer"));
    }

    private static Optional<Integer> parseInt(String text) {
        try {
            return Optional.of(Integer.parseInt(text));
        } catch (NumberFormatException _) {
            return Optional.empty();
        }
    }
}
