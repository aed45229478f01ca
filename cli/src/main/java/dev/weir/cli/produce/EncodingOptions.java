// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.SchemaSelector;
import dev.weir.cli.argument.SubjectArgument;
import dev.weir.cli.command.CommandFailedException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

/// The options of `weir produce` that select the schemas with which JSON input is encoded.
final class EncodingOptions {
    @Option(
            names = "--schema",
            paramLabel = "SUBJECT[:VERSION]",
            description =
                    "Read each value as JSON, and encode it with this registered schema. Default"
                            + " version: the latest.")
    private @Nullable String valueSchema;

    @Option(
            names = "--key-schema",
            paramLabel = "SUBJECT[:VERSION]",
            description =
                    "Like --schema, for the keys. VERSION is required if the subject has several,"
                            + " because another version moves a key to another partition.")
    private @Nullable String keySchema;

    @Option(
            names = "--message",
            paramLabel = "NAME",
            description =
                    "The full name of the values' Protobuf message. Default: the first one of"
                            + " --schema.")
    private String valueMessage = "";

    @Option(
            names = "--key-message",
            paramLabel = "NAME",
            description = "Like --message, for the keys.")
    private String keyMessage = "";

    /// Returns a request with the selected schemas, if any, and without records.
    EncodeRequest toRequest() {
        if ((valueSchema == null && !valueMessage.isEmpty())
                || (keySchema == null && !keyMessage.isEmpty())) {
            throw new CommandFailedException(
                    "--message needs --schema, and --key-message needs --key-schema");
        }
        var request = EncodeRequest.newBuilder();
        if (valueSchema != null) {
            request.setValueSchema(selector(valueSchema, valueMessage));
        }
        if (keySchema != null) {
            request.setKeySchema(selector(keySchema, keyMessage));
        }
        return request.build();
    }

    private static SchemaSelector selector(String schema, String message) {
        var parsed = SubjectArgument.parse(schema);
        return SchemaSelector.newBuilder()
                .setSubject(parsed.subject())
                .setVersion(parsed.version())
                .setMessageName(message)
                .build();
    }
}
