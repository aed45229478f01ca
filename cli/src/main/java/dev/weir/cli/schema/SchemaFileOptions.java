// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaReference;
import dev.weir.api.v1.SchemaType;
import dev.weir.cli.argument.SubjectArgument;
import dev.weir.cli.command.CommandFailedException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The arguments that name a subject, and a file with a schema for it.
final class SchemaFileOptions {
    /// Bounds the input. The registry has a lower limit.
    private static final int MAX_FILE_BYTES = 1 << 20;

    /// The values of `--type`.
    enum Type {
        AVRO,
        PROTOBUF,
        JSON
    }

    /// Parses a value of `--reference`. Unlike a map option, this passes a repeated name on to the
    /// registry, which reports the conflict.
    static final class ReferenceConverter implements ITypeConverter<SchemaReference> {
        @Override
        public SchemaReference convert(String text) {
            int separator = text.indexOf('=');
            if (separator < 0) {
                throw new TypeConversionException(
                        "'%s' names no subject: use NAME=SUBJECT[:VERSION]".formatted(text));
            }
            var target = SubjectArgument.parse(text.substring(separator + 1));
            return SchemaReference.newBuilder()
                    .setName(text.substring(0, separator))
                    .setSubject(target.subject())
                    .setVersion(target.version() == 0 ? VersionOption.LATEST : target.version())
                    .build();
        }
    }

    @Parameters(
            index = "0",
            paramLabel = "SUBJECT",
            description = "The subject, such as orders-value.")
    private String subject = "";

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "The file with the schema; - means standard input.")
    private Path file = Path.of("");

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description =
                    "avro, protobuf or json. Default: by the file's ending, which is .avsc, .proto"
                            + " or .schema.json.")
    private @Nullable Type type;

    @Option(
            names = "--reference",
            converter = ReferenceConverter.class,
            paramLabel = "NAME=SUBJECT[:VERSION]",
            description =
                    "A registered schema that the file uses. NAME is the Avro type name, Protobuf"
                            + " import path or JSON Schema $ref. May be repeated.")
    private List<SchemaReference> references = new ArrayList<>();

    String subject() {
        return subject;
    }

    SchemaDefinition read() throws IOException {
        var definition =
                SchemaDefinition.newBuilder()
                        .setType(
                                type == null
                                        ? typeOfFile()
                                        : SchemaType.valueOf("SCHEMA_TYPE_" + type))
                        .setText(text());
        definition.addAllReferences(references);
        return definition.build();
    }

    private SchemaType typeOfFile() {
        return SchemaText.typeOfFile(file.toString())
                .orElseThrow(
                        () ->
                                new CommandFailedException(
                                        "the name "
                                                + file
                                                + " does not show the schema's type: add --type"
                                                + " avro, protobuf or json"));
    }

    private String text() throws IOException {
        try (var in =
                file.toString().equals("-")
                        ? new FileInputStream(FileDescriptor.in)
                        : Files.newInputStream(file)) {
            var bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new CommandFailedException(
                        file + " is too large for a schema: split it into schemas with references");
            }
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (NoSuchFileException e) {
            throw new CommandFailedException(
                    "there is no file "
                            + file
                            + ": specify an existing file, or - for standard input",
                    e);
        } catch (CharacterCodingException e) {
            throw new CommandFailedException(file + " is not text in UTF-8: convert it", e);
        }
    }
}
