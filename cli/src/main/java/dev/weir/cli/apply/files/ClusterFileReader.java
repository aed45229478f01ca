// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import dev.weir.cli.apply.core.DesiredState;
import dev.weir.cli.apply.core.Location;
import dev.weir.cli.apply.core.Problem;
import dev.weir.cli.command.CliErrorHandler;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// Finds and parses cluster files. Stateless.
public final class ClusterFileReader {

    private ClusterFileReader() {}

    /// Reads the given files, and all YAML files below the given directories, except for hidden
    /// ones. How the declarations are divided among files and documents makes no difference.
    ///
    /// @throws InvalidFilesException with all problems of syntax, or else all other problems
    /// @throws IOException if a directory cannot be listed
    public static DesiredState read(List<Path> paths) throws IOException {
        var problems = new ArrayList<Problem>();
        var documents = new ArrayList<Value>();
        var seen = new HashSet<Path>();
        for (var path : paths) {
            for (var file : find(path, problems)) {
                if (seen.add(file.toAbsolutePath().normalize())) {
                    documents.addAll(parse(file, problems));
                }
            }
        }
        InvalidFilesException.throwIfAny(problems);
        var state = new DesiredStateBuilder(problems);
        documents.forEach(state::add);
        InvalidFilesException.throwIfAny(problems);
        return state.build();
    }

    private static List<Path> find(Path path, List<Problem> problems) throws IOException {
        if (!Files.isDirectory(path)) {
            return List.of(path);
        }
        var files = new ArrayList<Path>();
        collect(path, files, new HashSet<>());
        if (files.isEmpty()) {
            problems.add(
                    new Problem(
                            new Location(path.toString(), 0, ""),
                            "the directory has no .yaml or .yml file: check the path"));
        }
        return files;
    }

    private static void collect(Path directory, List<Path> files, Set<Path> visited)
            throws IOException {
        if (!visited.add(directory.toRealPath())) {
            return;
        }
        for (var entry : visibleEntries(directory)) {
            var name = entry.getFileName().toString().toLowerCase(Locale.ROOT);
            if (Files.isDirectory(entry)) {
                collect(entry, files, visited);
            } else if (name.endsWith(".yaml") || name.endsWith(".yml")) {
                files.add(entry);
            }
        }
    }

    /// Returns the sorted entries of a directory, without those such as `.git` and `.github`.
    static List<Path> visibleEntries(Path directory) throws IOException {
        try (var entries = Files.list(directory)) {
            return entries.filter(entry -> !entry.getFileName().toString().startsWith("."))
                    .sorted()
                    .toList();
        }
    }

    private static List<Value> parse(Path file, List<Problem> problems) {
        var name = file.toString();
        int earlierProblems = problems.size();
        List<YamlNode.Entry> documents = List.of();
        try (var in = Files.newInputStream(file)) {
            documents = YamlReader.read(in, name, problems);
        } catch (IOException e) {
            problems.add(new Problem(new Location(name, 0, ""), describe(e)));
        }
        if (problems.size() > earlierProblems) {
            return List.of();
        }
        return documents.stream()
                .map(
                        document ->
                                FileFormat.DOCUMENT.read(
                                        document.node(),
                                        new Location(name, document.line(), ""),
                                        problems))
                .toList();
    }

    static String describe(IOException e) {
        return switch (e) {
            case NoSuchFileException _ -> "there is no such file: check the path";
            case CharacterCodingException _ -> "it is not text in UTF-8: convert it";
            default -> "cannot read it: " + CliErrorHandler.describe(e);
        };
    }
}
