// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;

@Tag("tiered-storage")
@Isolated("changes the credentials in the system properties")
class SeaweedFsStoreTest extends S3ServerContractTest {
    private static S3Server server;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = S3Server.seaweedFs(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    S3Server server() {
        return server;
    }
}
