// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/// Describes the machine on which a benchmark runs: CPU, memory, kernel, file system and JVM.
final class MachineInfo {

    private MachineInfo() {}

    /// Returns the description for the JSON result.
    ///
    /// @param directory the data directory, whose file system is reported
    static Map<String, Object> describe(Path directory) {
        try {
            var info = new LinkedHashMap<String, Object>();
            info.put("cpus", Runtime.getRuntime().availableProcessors());
            info.put("cpuModel", value(Path.of("/proc/cpuinfo"), "model name"));
            info.put("memory", value(Path.of("/proc/meminfo"), "MemTotal"));
            info.put("kernel", Files.readString(Path.of("/proc/sys/kernel/osrelease")).strip());
            info.put("fileSystem", Files.getFileStore(directory).type());
            info.put(
                    "jvm",
                    System.getProperty("java.vendor") + " " + System.getProperty("java.version"));
            return info;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String value(Path file, String key) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> line.startsWith(key))
                .findFirst()
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .orElse("unknown");
    }
}
