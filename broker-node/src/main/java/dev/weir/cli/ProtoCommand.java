// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;

/// `weir proto`: what a program in another language is generated from.
@Command(
        name = "proto",
        mixinStandardHelpOptions = true,
        description = {
            "Writes the .proto files of this version into a directory, with all that they import"
                    + " but google/protobuf, which every protoc has. Prints their names."
        },
        footer = {
            "",
            "Examples:",
            "  weir proto protos",
            "  protoc -I protos --python_out=. $(weir proto protos)"
        })
final class ProtoCommand implements Callable<Integer> {

    /// Each is a resource of this name.
    static final List<String> FILES =
            List.of(
                    "google/rpc/error_details.proto",
                    "google/rpc/status.proto",
                    "weir/v1/admin.proto",
                    "weir/v1/common.proto",
                    "weir/v1/explain.proto",
                    "weir/v1/fetch.proto",
                    "weir/v1/group.proto",
                    "weir/v1/metadata.proto",
                    "weir/v1/produce.proto",
                    "weir/v1/cluster_status.proto");

    @Parameters(
            paramLabel = "DIR",
            description = "Made if it is not there. Files of these names in it are replaced.")
    private Path directory = Path.of("");

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        for (var name : FILES) {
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
