// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

class DirectoryObjectStoreTest extends ObjectStoreContractTest {

    @TempDir Path directory;
    private Path root;

    @Override
    ObjectStore newStore() {
        root = directory.resolve("stores/" + UUID.randomUUID());
        return new StoreLocation.Directory(root).create();
    }

    @Test
    void failsEveryRequestWhileTheRootIsMissing() throws IOException {
        Files.delete(root);
        for (var request :
                List.<Runnable>of(
                        () -> store.put("a/b", bytes(1)),
                        () -> store.get("a/b", 1),
                        () -> store.delete("a/b"),
                        () -> keys("a/"),
                        () -> store.listDirectories(""))) {
            assertThatThrownBy(request::run)
                    .isInstanceOf(ObjectStoreException.Unavailable.class)
                    .hasMessageContaining("mounted");
        }
        assertThat(root).doesNotExist();
    }

    @Test
    void createsPrivateFiles() throws IOException {
        store.put("a", bytes(1));
        assertThat(Files.getPosixFilePermissions(root.resolve("a")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void hidesIncompleteFilesAndDeletesAbandonedOnes() throws IOException {
        var recent = Files.createFile(root.resolve(".incomplete-1"));
        var abandoned =
                Files.setLastModifiedTime(
                        Files.createFile(root.resolve(".incomplete-2")), FileTime.fromMillis(0));
        assertThat(keys("")).isEmpty();
        assertThat(recent).exists();
        assertThat(abandoned).doesNotExist();
    }

    @Test
    void writesWhileDeletionsRemoveEmptyDirectories() {
        IntStream.range(0, 60)
                .parallel()
                .forEach(
                        i -> {
                            store.put("a/b/" + i, bytes(1));
                            assertThat(keys("")).contains("a/b/" + i);
                            store.delete("a/b/" + i);
                        });
        assertThat(root).isEmptyDirectory();
    }
}
