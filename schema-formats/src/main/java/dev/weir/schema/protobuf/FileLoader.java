// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// Builds the descriptors of a schema and its references. An import resolves to a reference or a
/// built-in file, and never to a URL or the file system. Not thread-safe.
///
/// A reference takes precedence over a built-in file with the same name. Unlike in Confluent's
/// registry, every import must resolve, even if it is unused.
final class FileLoader {
    // Every declaration in .proto text has a character outside this set.
    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/=\\r\\n]++");

    private final Map<String, FileDescriptor> files = new HashMap<>();
    private final WorkBudget budget;

    FileLoader(WorkBudget budget) {
        this.budget = budget;
    }

    void addReference(String path, String text) throws InvalidSchemaException {
        try {
            files.put(path, load(path, text));
        } catch (InvalidSchemaException e) {
            throw new InvalidSchemaException(
                    "the reference " + path + " is invalid: " + e.getMessage());
        }
    }

    /// Loads text or a descriptor in Base64. A descriptor is first converted to text, so that the
    /// schema behaves the same when it is later loaded from the text that the registry stores.
    FileDescriptor load(String path, String source) throws InvalidSchemaException {
        String text = source;
        if (BASE64.matcher(source.strip()).matches()) {
            var file = build(path, decode(source));
            var options = new OptionDecoder(new TypeIndex(file, budget), budget);
            text =
                    SchemaPrinter.print(
                            file,
                            SchemaPrinter.Style.FROM_DESCRIPTOR,
                            (_, values) ->
                                    options.decode(
                                            values.getDescriptorForType(), values.toByteArray()),
                            budget);
        }
        return build(path, ElementConverter.convert(TextParser.parse(text, budget), budget));
    }

    private FileDescriptorProto decode(String base64) throws InvalidSchemaException {
        budget.spend(base64.length() / 4);
        try {
            byte[] bytes = Base64.getMimeDecoder().decode(base64);
            chargeParsing(
                    FileDescriptorProto.getDescriptor(),
                    new WireReader(ByteBuffer.wrap(bytes)),
                    bytes.length,
                    0);
            return FileDescriptorProto.parseFrom(bytes);
        } catch (InvalidDataException
                | InvalidProtocolBufferException
                | IllegalArgumentException e) {
            throw new InvalidSchemaException(
                    "the schema is neither .proto text nor a FileDescriptorProto in Base64");
        }
    }

    /// Charges for the objects that the library will create. Two bytes can take hundreds.
    private void chargeParsing(Descriptor type, WireReader in, int end, int depth)
            throws InvalidDataException {
        WireReader.checkDepth(depth);
        while (in.position() < end) {
            int tag = in.tag(end);
            var field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean known =
                    field != null && WireReader.wireType(field) == WireFormat.getTagWireType(tag);
            if (known && field.getType() == FieldDescriptor.Type.MESSAGE) {
                budget.spend(24);
                chargeParsing(field.getMessageType(), in, in.delimitedEnd(end), depth + 1);
            } else {
                long stepsBefore = budget.spentSteps();
                in.skip(tag, end, depth, budget);
                long values = budget.spentSteps() - stepsBefore;
                budget.spend(values * (known ? 2 : 50));
            }
        }
    }

    private FileDescriptor build(String path, FileDescriptorProto file)
            throws InvalidSchemaException {
        var imports = new LinkedHashMap<String, FileDescriptor>();
        for (String name : file.getDependencyList()) {
            budget.spend(20L + files.size());
            var imported = files.computeIfAbsent(name, BuiltInFiles::find);
            if (imported == null) {
                throw new InvalidSchemaException(
                        "the import \""
                                + name
                                + "\" is not defined; register that file and add a reference with"
                                + " this name");
            }
            if (imports.put(name, imported) != null) {
                throw new InvalidSchemaException("\"" + name + "\" is imported twice");
            }
        }
        DescriptorChecker.check(file, files.size(), budget);
        try {
            return FileDescriptor.buildFrom(
                    file.toBuilder().setName(path).build(),
                    imports.values().toArray(FileDescriptor[]::new));
        } catch (DescriptorValidationException | RuntimeException e) {
            throw new InvalidSchemaException(String.valueOf(e.getMessage()));
        }
    }
}
