// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;

import dev.weir.broker.foundation.security.AuditEvent;

import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/// Converts between an [AuditEntry] and the value of its record, a JSON object that log collectors
/// can consume directly. See `docs/guides/security.md`, "Audit log".
final class AuditEntryCodec {
    /// An upper bound on the size of an encoded entry, in bytes.
    static final int MAX_BYTES = 10_000;

    private AuditEntryCodec() {}

    static byte[] encode(AuditEntry entry) {
        var event = entry.event();
        var json = new JsonObject();
        json.addProperty("time", Instant.ofEpochMilli(entry.timeMs()).toString());
        json.addProperty("node", entry.nodeId());
        json.addProperty("type", event.type().name().toLowerCase(Locale.ROOT));
        json.addProperty("principal", event.principal());
        json.addProperty("host", event.host());
        json.addProperty("protocol", event.protocol());
        json.addProperty("action", event.action());
        json.addProperty("cause", event.cause());
        json.addProperty("count", entry.count());
        event.change().ifPresent(change -> addChange(json, change));
        return json.toString().getBytes(UTF_8);
    }

    private static void addChange(JsonObject json, AuditEvent.GroupChange change) {
        var offsets = new JsonArray();
        for (var each : change.offsets()) {
            var offset = new JsonObject();
            offset.addProperty("partition", each.partition());
            each.oldOffset().ifPresent(value -> offset.addProperty("old", value));
            each.newOffset().ifPresent(value -> offset.addProperty("new", value));
            offsets.add(offset);
        }
        json.addProperty("group", change.group());
        json.addProperty("topic", change.topic());
        json.add("offsets", offsets);
    }

    /// Returns empty for a value that this version cannot read, such as a newer type of event.
    static Optional<AuditEntry> decode(ByteBuffer value) {
        try {
            var json =
                    JsonParser.parseString(UTF_8.decode(value.duplicate()).toString())
                            .getAsJsonObject();
            var event =
                    new AuditEvent(
                            AuditEvent.Type.valueOf(text(json, "type").toUpperCase(Locale.ROOT)),
                            text(json, "principal"),
                            text(json, "host"),
                            text(json, "protocol"),
                            text(json, "action"),
                            text(json, "cause"),
                            readChange(json));
            return Optional.of(
                    new AuditEntry(
                            Instant.parse(text(json, "time")).toEpochMilli(),
                            Integer.parseInt(text(json, "node")),
                            event,
                            Long.parseLong(text(json, "count"))));
        } catch (JsonParseException
                | IllegalStateException
                | IllegalArgumentException
                | DateTimeException _) {
            return Optional.empty();
        }
    }

    private static Optional<AuditEvent.GroupChange> readChange(JsonObject json) {
        if (!(json.get("offsets") instanceof JsonArray array)) {
            return Optional.empty();
        }
        var offsets = new ArrayList<AuditEvent.OffsetChange>();
        for (var element : array) {
            var each = element.getAsJsonObject();
            offsets.add(
                    new AuditEvent.OffsetChange(
                            Integer.parseInt(text(each, "partition")),
                            offset(each, "old"),
                            offset(each, "new")));
        }
        return Optional.of(
                new AuditEvent.GroupChange(text(json, "group"), text(json, "topic"), offsets));
    }

    private static OptionalLong offset(JsonObject json, String name) {
        return json.has(name)
                ? OptionalLong.of(Long.parseLong(text(json, name)))
                : OptionalLong.empty();
    }

    private static String text(JsonObject json, String name) {
        var value = json.get(name);
        return value == null || !value.isJsonPrimitive() ? "" : value.getAsString();
    }
}
