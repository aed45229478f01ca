// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.service.schema.model.SchemaDefinition;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/// The SHA-256 hashes, in hexadecimal, by which the registry recognizes a schema without parsing
/// it. They are stored, so their computation must never change.
///
/// @param exact the hash of the definition with its canonical text
/// @param normalized the hash of the definition with its normalized text and sorted references; for
///   Protobuf, it also covers the map entries that the stored text declares
public record SchemaFingerprints(String exact, String normalized) {

    /// Hashes all components of a definition.
    ///
    /// @param referenced returns the exact fingerprint of a referenced schema. The name alone is
    ///   not enough, because a version number can be used again after a permanent deletion
    static String hash(
            SchemaDefinition definition, Function<SchemaDefinition.Reference, String> referenced) {
        var parts =
                new ArrayList<>(
                        List.of(
                                definition.type().name(),
                                definition.text(),
                                definition.metadataJson(),
                                definition.ruleSetJson()));
        for (var each : definition.references()) {
            parts.addAll(
                    List.of(
                            each.name(),
                            each.subject(),
                            Integer.toString(each.version()),
                            referenced.apply(each)));
        }
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            for (var part : parts) {
                var bytes = part.getBytes(UTF_8);
                digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
                digest.update(bytes);
            }
            return HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JDK lacks SHA-256", e);
        }
    }
}
