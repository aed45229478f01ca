// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.schema.SchemaType;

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
/// Protobuf needs an addition to the normalized text. A record identifies its message type by the
/// type's index in the schema. A map field implies a nested *entry* message, which a schema may
/// also declare explicitly. Such a declaration shifts the indexes of the nested messages after it.
/// Normalization removes the declaration, so two schemas with different indexes would get the same
/// fingerprint, and a record could be read as the wrong type. The full names of the entry messages
/// that shift an index are therefore appended to the normalized text before it is hashed.
///
/// @param exact the hash of the definition with its canonical text
/// @param normalized the hash of the definition with its normalized text and sorted references; for
///   Protobuf, it also covers the map entries that the stored text declares
public record SchemaFingerprints(String exact, String normalized) {

    /// Hashes one text and its references together with any metadata and rules, at a cost that is
    /// independent of the text's length. Immutable and thread-safe.
    public static final class Hasher {
        private final MessageDigest afterText;
        private final List<String> referenceParts = new ArrayList<>();

        /// @param referenced returns the exact fingerprint of a referenced schema. The name alone
        ///   is not enough, because a version number can be used again after a permanent deletion
        Hasher(
                SchemaDefinition definition,
                Function<SchemaDefinition.Reference, String> referenced) {
            try {
                afterText = MessageDigest.getInstance("SHA-256");
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("the JDK lacks SHA-256", e);
            }
            update(afterText, List.of(definition.type().name(), definition.text()));
            for (var each : definition.references()) {
                referenceParts.addAll(
                        List.of(
                                each.name(),
                                each.subject(),
                                Integer.toString(each.version()),
                                referenced.apply(each)));
            }
        }

        String hash(String metadataJson, String ruleSetJson) {
            try {
                var digest = (MessageDigest) afterText.clone();
                update(digest, List.of(metadataJson, ruleSetJson));
                update(digest, referenceParts);
                return HexFormat.of().formatHex(digest.digest());
            } catch (CloneNotSupportedException e) {
                throw new IllegalStateException("the JDK cannot copy a SHA-256 digest", e);
            }
        }

        private static void update(MessageDigest digest, List<String> parts) {
            for (var part : parts) {
                var bytes = part.getBytes(UTF_8);
                digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
                digest.update(bytes);
            }
        }
    }

    /// Returns the normalized fingerprint of a text without references, metadata and rules.
    public static String ofText(
            SchemaType type, String normalizedText, List<String> countedMapEntries) {
        var text = equivalenceText(normalizedText, countedMapEntries);
        return new Hasher(new SchemaDefinition(type, text), _ -> "").hash("", "");
    }

    static String equivalenceText(String normalizedText, List<String> countedMapEntries) {
        return normalizedText + String.join(",", countedMapEntries);
    }
}
