// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.state.SchemaRecord.Content;

import java.util.function.ToLongFunction;

/// Measures schemas for the registry's limits. The heap estimates include the indexes.
public final class SchemaSizes {
    private static final int CONTENT_BYTES = 800;
    private static final int REFERENCE_BYTES = 320;
    private static final int SUBJECT_RECORD_BYTES = 500;

    /// Covers a reference's numbers and field tags in a record.
    private static final int ENCODED_REFERENCE_BYTES = 24;

    /// The heap size of a string in a collection, without its characters.
    private static final int STRING_BYTES = 100;

    /// Nodes load and cache the aliases of a subject with each of its schemas. An alias counts this
    /// many times, so that one user's aliases cannot make another's schema too large for the cache.
    private static final int ALIAS_WEIGHT = 16;

    private SchemaSizes() {}

    /// Returns about the size of a definition in a record or message.
    public static long encodedBytes(SchemaDefinition definition) {
        return sum(definition, SchemaSizes::utf8Bytes, ENCODED_REFERENCE_BYTES);
    }

    /// Returns the length of the texts in settings, in UTF-8.
    public static long encodedBytes(SchemaSettings settings) {
        return utf8Bytes(settings.extraJson())
                + settings.options().values().stream().mapToLong(SchemaSizes::utf8Bytes).sum();
    }

    /// Returns the length of a text in UTF-8, without encoding it.
    public static long utf8Bytes(String text) {
        long bytes = 0;
        for (int i = 0; i < text.length(); i++) {
            bytes += utf8Bytes(text.charAt(i));
        }
        return bytes;
    }

    /// Returns the length of a character in UTF-8. Each half of a surrogate pair counts as 2 bytes.
    public static int utf8Bytes(char unit) {
        if (unit < 0x80) {
            return 1;
        }
        return unit < 0x800 || Character.isSurrogate(unit) ? 2 : 3;
    }

    /// Returns the heap size of a text's characters. The JVM stores ASCII in one byte each.
    public static long heapBytes(String text) {
        return utf8Bytes(text) == text.length() ? text.length() : 2L * text.length();
    }

    /// Returns the heap size of a definition.
    public static long heapBytes(SchemaDefinition definition) {
        return sum(definition, SchemaSizes::heapBytes, REFERENCE_BYTES);
    }

    /// Returns the heap size of the texts in settings.
    public static long heapBytes(SchemaSettings settings) {
        return heapBytes(settings.extraJson())
                + settings.options().values().stream()
                        .mapToLong(each -> STRING_BYTES + heapBytes(each))
                        .sum();
    }

    /// An id keeps its fingerprints after a permanent deletion, and so still counts towards the
    /// registry's size limit. Deleting schemas therefore never frees all of their space.
    static long storedBytes(Content content) {
        return CONTENT_BYTES + content.definition().map(each -> heapBytes(each)).orElse(0L);
    }

    static long storedBytes(SchemaRecord.Version version) {
        return SUBJECT_RECORD_BYTES + heapBytes(version.key().subject());
    }

    static long storedBytes(SchemaRecord.Settings settings) {
        return settings.isEmpty()
                ? 0
                : SUBJECT_RECORD_BYTES
                        + heapBytes(settings.subject())
                        + heapBytes(settings.values())
                        + (settings.alias().isEmpty()
                                ? 0
                                : ALIAS_WEIGHT * (STRING_BYTES + heapBytes(settings.subject())));
    }

    private static long sum(
            SchemaDefinition definition, ToLongFunction<String> size, int referenceBytes) {
        long bytes =
                size.applyAsLong(definition.text())
                        + size.applyAsLong(definition.metadataJson())
                        + size.applyAsLong(definition.ruleSetJson());
        for (var each : definition.references()) {
            bytes +=
                    referenceBytes
                            + size.applyAsLong(each.name())
                            + size.applyAsLong(each.subject());
        }
        return bytes;
    }
}
