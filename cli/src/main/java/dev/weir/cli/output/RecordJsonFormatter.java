// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;

import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Base64;

/// Formats a record as one line of JSON. A key or value that is valid UTF-8 is written as a string;
/// otherwise it is Base64-encoded and the field name gets the suffix `Base64`. A null key or value
/// is written as null.
public final class RecordJsonFormatter {

    private RecordJsonFormatter() {}

    public static void write(OutputStream out, int partition, Record record) throws IOException {
        out.write(line(partition, record));
    }

    /// Returns the record as a line of UTF-8 JSON, including the newline.
    static byte[] line(int partition, Record record) {
        var json = JsonBuilder.object().put("partition", partition);
        put(json, record);
        return (json + "\n").getBytes(UTF_8);
    }

    /// Returns the record as JSON without its partition.
    public static JsonBuilder of(Record record) {
        var json = JsonBuilder.object();
        put(json, record);
        return json;
    }

    private static void put(JsonBuilder json, Record record) {
        json.put("offset", record.offset()).put("timestampMs", record.timestampMs());
        put(json, "key", record.key());
        put(json, "value", record.value());
        json.put(
                "headers",
                record.headers().stream()
                        .map(
                                header -> {
                                    var headerJson = JsonBuilder.object().put("key", header.key());
                                    put(headerJson, "value", header.value());
                                    return headerJson;
                                })
                        .toList());
    }

    private static void put(JsonBuilder json, String name, @Nullable ByteBuffer bytes) {
        if (bytes == null) {
            json.put(name, null);
            return;
        }
        var copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        if (Utf8.isWellFormed(copy)) {
            json.put(name, new String(copy, UTF_8));
        } else {
            json.put(name + "Base64", Base64.getEncoder().encodeToString(copy));
        }
    }
}
