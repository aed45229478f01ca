// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import dev.weir.cli.apply.core.Scope;
import dev.weir.cli.apply.files.ClusterFileWriter;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.WeirClient;
import dev.weir.common.text.TextEscaper;

import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/// The `weir export` command, which writes the files that `weir apply` reads.
@Command(
        name = "export",
        description = {
            "Writes a cluster's topics, settings, ACLs, quotas and schemas as YAML files for 'weir"
                    + " apply', with a JSON Schema for editors.",
            "The files contain no records, offsets or passwords."
        },
        footer = {
            "",
            "Examples:",
            "  weir export everything",
            "  weir export orders --scope 'orders*'"
        })
public final class ExportCommand extends ClientCommand {

    @Parameters(paramLabel = "DIR", description = "A new or empty directory.")
    private Path directory = Path.of("");

    @Option(
            names = "--scope",
            paramLabel = "PATTERN",
            converter = PatternConverter.class,
            description =
                    "Export only the topics, groups, transactional ids and subjects with this name"
                            + " or prefix, such as 'orders*', and their ACLs. A super user's"
                            + " files declare it as their scope for --prune. May be repeated.")
    private List<String> patterns = List.of();

    /// Checks a value of `--scope`.
    static final class PatternConverter implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            var error = Scope.validatePattern(text);
            if (error.isPresent()) {
                throw new TypeConversionException(error.get());
            }
            return text;
        }
    }

    @Override
    protected void run(WeirClient client) throws IOException {
        ClusterFileWriter.requireEmpty(directory);
        var scope =
                patterns.isEmpty() ? Scope.EVERYTHING : Scope.of(patterns, /* hasCluster= */ false);
        Consumer<String> warnings =
                message -> err().println("warning: " + TextEscaper.controls(message));
        var reader = new ClusterReader(client, warnings);
        var caller = reader.caller();
        var files =
                ClusterFileWriter.write(reader.readAll(scope, caller), scope, directory, warnings);
        if (caller.needsAcls()) {
            warnings.accept(
                    "user "
                            + caller.name()
                            + " is not a super user, so the files have only what it may describe");
        }
        if (isJsonOutput()) {
            out().println(JsonBuilder.object().put("files", files));
        } else {
            files.forEach(out()::println);
        }
    }
}
