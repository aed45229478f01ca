// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.DescribeSchemaRegistryResponse;
import dev.weir.api.v1.ListSubjectsResponse;
import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.schema.copy.RegistryExport;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// Encodes the schema file of a backup, as `docs/internals/formats.md` describes it. Thread-safe.
final class SchemaFileCodec {
    private SchemaFileCodec() {}

    static byte[] encode(RegistryExport export) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            DescribeSchemaRegistryResponse.newBuilder()
                    .setHighestId(export.highestId())
                    .build()
                    .writeDelimitedTo(out);
            var settings = ListSubjectsResponse.newBuilder();
            export.settings()
                    .forEach(
                            (subject, own) ->
                                    settings.addSubjectsBuilder()
                                            .setSubject(subject)
                                            .setSettings(own));
            settings.build().writeDelimitedTo(out);
            var writtenIds = new HashSet<Integer>();
            for (var version : export.versions()) {
                var entry =
                        writtenIds.add(version.getId())
                                ? version
                                : version.toBuilder().clearDefinition().build();
                entry.writeDelimitedTo(out);
            }
        }
        return bytes.toByteArray();
    }

    /// Decodes a file whose hash has been checked.
    static RegistryExport decode(byte[] bytes) throws IOException {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            int highestId = DescribeSchemaRegistryResponse.parseDelimitedFrom(in).getHighestId();
            var settings = new HashMap<String, SchemaSettings>();
            for (var each : ListSubjectsResponse.parseDelimitedFrom(in).getSubjectsList()) {
                settings.put(each.getSubject(), each.getSettings());
            }
            var definitions = new HashMap<Integer, SchemaDefinition>();
            var versions = new ArrayList<SchemaVersion>();
            for (var entry = SchemaVersion.parseDelimitedFrom(in);
                    entry != null;
                    entry = SchemaVersion.parseDelimitedFrom(in)) {
                var earlier = definitions.putIfAbsent(entry.getId(), entry.getDefinition());
                versions.add(
                        earlier == null ? entry : entry.toBuilder().setDefinition(earlier).build());
            }
            return new RegistryExport(versions, settings, highestId);
        }
    }

    static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JDK lacks SHA-256", e);
        }
    }
}
