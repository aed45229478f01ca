// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;

@Tag("tiered-storage")
@Isolated("changes the credentials in the system properties")
class MinioStoreTest extends S3ServerContractTest {
    private static S3Server server;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = S3Server.minio(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    S3Server server() {
        return server;
    }

    @Test
    void keepsObjectsWhenTheServerIsKilled() {
        store.put("a", bytes(100_000));
        server.stop();
        assertThatThrownBy(() -> store.get("a", 100_000))
                .isInstanceOf(ObjectStoreException.Unavailable.class);
        server.start();
        assertThat(store.get("a", 100_000)).isEqualTo(bytes(100_000));
    }
}
