// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.proto;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;

/// The `weir proto` command, which exports the `.proto` files of the gRPC API for generating
/// clients in other languages.
///
/// The files' option `go_package` names no module, because the generated stubs become part of the
/// user's own module.
@Command(
        name = "proto",
        mixinStandardHelpOptions = true,
        description = {
            "Writes this version's .proto files and their imports to a directory, and prints their"
                    + " paths. The google/protobuf files are omitted because protoc includes them."
        },
        footer = {
            "",
            "Examples:",
            "  weir proto protos",
            "  protoc -I protos --python_out=. $(weir proto protos)"
        })
public final class ProtoCommand implements Callable<Integer> {

    /// The files to export, as classpath resource names.
    static final List<String> FILES =
            List.of(
                    "google/rpc/error_details.proto",
                    "google/rpc/status.proto",
                    "weir/v1/admin.proto",
                    "weir/v1/audit.proto",
                    "weir/v1/cluster_status.proto",
                    "weir/v1/common.proto",
                    "weir/v1/explain.proto",
                    "weir/v1/fetch.proto",
                    "weir/v1/group.proto",
                    "weir/v1/metadata.proto",
                    "weir/v1/produce.proto",
                    "weir/v1/reassignment.proto",
                    "weir/v1/schema.proto",
                    "weir/v1/security.proto",
                    "weir/v1/share.proto",
                    "weir/v1/transaction.proto");

    @Parameters(
            paramLabel = "DIR",
            description =
                    "The output directory, created if necessary. Existing files with the same names"
                            + " are overwritten.")
    private Path directory = Path.of("");

    @Option(
            names = "--no-imports",
            description =
                    "Omit the google/rpc files, for projects in which a library provides them, such"
                            + " as grpc-protobuf in Java.")
    private boolean noImports;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        for (var name : FILES) {
            if (noImports && name.startsWith("google/")) {
                continue;
            }
            var file = directory.resolve(name);
            Files.createDirectories(file.getParent());
            try (var in = ProtoCommand.class.getResourceAsStream("/" + name)) {
                Files.copy(
                        Objects.requireNonNull(in, name),
                        file,
                        StandardCopyOption.REPLACE_EXISTING);
            }
            spec.commandLine().getOut().println(file);
        }
        return 0;
    }
}
