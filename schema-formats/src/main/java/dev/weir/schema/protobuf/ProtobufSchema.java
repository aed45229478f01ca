// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// A Protobuf file in proto2 or proto3, with the files that it imports. Immutable and thread-safe.
public final class ProtobufSchema implements ParsedSchema {
    // Records do not depend on the file's name. Confluent's registry uses this one.
    private static final String FILE_NAME = "default";

    private final FileDescriptor file;
    private final TypeIndex types;
    private final MessageIndexes indexes;
    private final String canonicalText;
    private final String normalizedText;
    private final byte[] descriptor;
    private final long memoryBytes;

    private ProtobufSchema(SchemaSource source, boolean isNew, WorkBudget budget)
            throws InvalidSchemaException {
        if (source.text().isBlank()) {
            throw new InvalidSchemaException("the Protobuf schema is empty");
        }
        long stepsBefore = budget.spentSteps();
        var loader = new FileLoader(budget);
        var imports = new ImportVersions(source, budget);
        imports.addTo(loader);
        file = loader.load(FILE_NAME, source.text());
        if (isNew) {
            imports.requireDistinctTypes(file);
        }
        types = new TypeIndex(file, budget);
        indexes = new MessageIndexes(file, types);
        long loadSteps = budget.spentSteps() - stepsBefore;

        var encoder = new OptionEncoder(types, budget);
        var decoder = new OptionDecoder(types, budget);
        canonicalText =
                SchemaPrinter.print(
                        file,
                        SchemaPrinter.Style.CANONICAL,
                        (_, options) -> OptionText.stored(options),
                        budget);
        normalizedText =
                SchemaPrinter.print(
                        file,
                        SchemaPrinter.Style.NORMALIZED,
                        (scope, options) -> {
                            var encoded = encoder.encode(scope, options);
                            var texts =
                                    new ArrayList<>(
                                            decoder.decode(
                                                    options.getDescriptorForType(),
                                                    encoded.bytes().toByteArray()));
                            texts.addAll(encoded.unresolved());
                            return texts;
                        },
                        budget);
        descriptor = new DescriptorExporter(encoder, budget).export(file).toByteArray();
        // Loading spends at least one step for each 8 bytes that it retains.
        memoryBytes =
                4096
                        + 8 * loadSteps
                        + 2L * (canonicalText.length() + normalizedText.length())
                        + descriptor.length;
    }

    /// Parses `.proto` text or a `FileDescriptorProto` in Base64.
    ///
    /// @throws InvalidSchemaException if the schema or one of its references is invalid
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parse(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        return new ProtobufSchema(source, /* isNew= */ false, budget);
    }

    /// Like [#parse], but also refuses a schema whose imports define one type differently.
    public static ParsedSchema parseNew(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        return new ProtobufSchema(source, /* isNew= */ true, budget);
    }

    @Override
    public SchemaType type() {
        return SchemaType.PROTOBUF;
    }

    @Override
    public String canonicalText() {
        return canonicalText;
    }

    @Override
    public String normalizedText() {
        return normalizedText;
    }

    @Override
    public List<String> countedMapEntries() {
        return indexes.countedMapEntries();
    }

    @Override
    public String serializedText() {
        return Base64.getEncoder().encodeToString(descriptor);
    }

    @Override
    public long memoryBytes() {
        return memoryBytes;
    }

    @Override
    public List<Incompatibility> checkCanRead(ParsedSchema writer, WorkBudget budget) {
        var other = (ProtobufSchema) writer;
        return new CompatibilityChecker(types, other.types, budget).check(file, other.file);
    }

    @Override
    public List<String> recordNames(ByteBuffer payload) throws InvalidDataException {
        // Choosing a type takes at most three passes over the payload, so it needs no limit.
        return indexes.read(payload, new WorkBudget(Long.MAX_VALUE)).stream()
                .map(Descriptor::getFullName)
                .toList();
    }

    @Override
    public void validate(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        PayloadValidator.validate(indexes.read(payload, budget).getFirst(), payload, types, budget);
    }

    @Override
    public String toJson(ByteBuffer payload, int maxChars, WorkBudget budget)
            throws InvalidDataException {
        var candidates = indexes.read(payload, budget);
        var type = candidates.getFirst();
        PayloadValidator.validate(type, payload, types, budget);
        if (candidates.size() > 1) {
            throw new InvalidDataException(
                    "the data can be a "
                            + type.getFullName()
                            + " or a "
                            + candidates.getLast().getFullName()
                            + ", because clients number the nested messages after a map field"
                            + " differently; decode it with the producer's client library");
        }
        return JsonPrinter.print(type, payload, maxChars, types, budget);
    }

    @Override
    public byte[] fromJson(String json, String messageType, int maxBytes, WorkBudget budget)
            throws InvalidDataException {
        var type = indexes.find(messageType);
        var out = new WireWriter(maxBytes, budget);
        indexes.write(type, out);
        int indexBytes = out.toByteArray().length;
        JsonEncoder.encode(type, json, out, types, budget);
        byte[] payload = out.toByteArray();
        PayloadValidator.validate(
                type, ByteBuffer.wrap(payload).position(indexBytes), types, budget);
        return payload;
    }
}
