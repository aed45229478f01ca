// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// A build tool that copies the server's jars and JVM options into the resources of the test
/// library: `BundleServer BROKER_NODE_TARGET DIRECTORY`. The file `index` has a line with the name,
/// size in bytes and SHA-256 hash of each copied file.
final class BundleServer {

    private BundleServer() {}

    public static void main(String[] args) throws Exception {
        var built = Path.of(args[0]);
        var target = Files.createDirectories(Path.of(args[1]));
        for (var old : list(target)) {
            Files.delete(old);
        }
        var files = new ArrayList<Path>();
        files.add(built.resolve("classes/dev/weir/cli/every.jvm"));
        files.add(built.resolve("classes/dev/weir/cli/server.jvm"));
        files.add(built.resolve("weir.jar"));
        files.addAll(list(built.resolve("lib")));
        var index = new StringBuilder();
        for (var file : files) {
            var bytes = Files.readAllBytes(file);
            Files.write(target.resolve(file.getFileName()), bytes);
            var hash = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
            index.append(file.getFileName() + " " + bytes.length + " " + hash + "\n");
        }
        Files.writeString(target.resolve("index"), index);
    }

    private static List<Path> list(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
