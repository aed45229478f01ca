// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;

import dev.weir.broker.foundation.security.AuditEvent;

import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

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
        return json.toString().getBytes(UTF_8);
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
                            text(json, "cause"));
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

    private static String text(JsonObject json, String name) {
        var value = json.get(name);
        return value == null || !value.isJsonPrimitive() ? "" : value.getAsString();
    }
}
