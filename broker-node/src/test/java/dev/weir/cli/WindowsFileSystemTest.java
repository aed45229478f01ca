// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;

import dev.weir.file.PrivateDirectories;
import dev.weir.log.disk.RealDisk;
import dev.weir.metadata.identity.AtomicFile;

import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests the fallback code for Windows by using a file system that has no POSIX permissions and
/// cannot open directories.
class WindowsFileSystemTest {

    /// The embedded broker fails on Windows with `AccessDeniedException` for its directory
    /// (spring-projects/spring-kafka 2073).
    @Test
    void createsAndFlushesDirectoriesWithoutPosix() throws IOException {
        try (var windows = Jimfs.newFileSystem(Configuration.windows())) {
            var data = windows.getPath("C:\\weir\\data");
            var file = data.resolve("weir.properties");
            var disk = new RealDisk();

            disk.createDirectories(data);
            disk.syncDirectory(data);
            AtomicFile.write(
                    file, "node.id=1".getBytes(UTF_8), PrivateDirectories.fileAttributes(file));
            PrivateDirectories.create(data.resolve("metadata"));

            assertThat(file).hasContent("node.id=1");
            assertThat(data.resolve("metadata")).isDirectory();
        }
    }
}
