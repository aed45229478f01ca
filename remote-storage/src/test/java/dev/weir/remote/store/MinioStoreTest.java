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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

@Tag("tiered-storage")
@Isolated("changes the credentials in the system properties")
class MinioStoreTest extends S3ServerContractTest {
    private static final Path GUIDE = Path.of("../docs/guides/tiered-storage.md");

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

    @Test
    void policyOfTheGuideAllowsAllRequestsOfANode() throws IOException {
        withPolicy(
                policyOfTheGuide(),
                limited -> {
                    StoreProbe.run(limited);
                    limited.put("a", bytes(1_100_000));
                    assertThat(limited.get("a", 1_100_000)).isEqualTo(bytes(1_100_000));
                    limited.delete("a");
                    assertThatThrownBy(() -> limited.get("a", 1))
                            .isInstanceOf(ObjectStoreException.NotFound.class);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket"})
    void probeNamesAPermissionThatIsRemovedFromThePolicy(String permission) throws IOException {
        // Replacing the action keeps the JSON valid.
        withPolicy(
                policyOfTheGuide().replace(permission, "s3:ListBucketMultipartUploads"),
                limited ->
                        assertThatThrownBy(() -> StoreProbe.run(limited))
                                .isInstanceOf(ObjectStoreException.AccessDenied.class)
                                .hasMessageContaining(permission));
    }

    private static String policyOfTheGuide() throws IOException {
        var guide = Files.readString(GUIDE);
        int start = guide.indexOf('{', guide.indexOf("This IAM policy"));
        return guide.substring(start, guide.indexOf("```", start))
                .replace("acme-weir", S3Server.BUCKET);
    }

    /// Opens the policy's prefix with temporary credentials that have only its permissions.
    private static void withPolicy(String policy, Consumer<ObjectStore> action) {
        try (var sts =
                StsClient.builder()
                        .endpointOverride(URI.create(server.endpoint()))
                        .region(Region.of(S3Server.REGION))
                        .build()) {
            var session = sts.assumeRole(request -> request.policy(policy)).credentials();
            System.setProperty("aws.accessKeyId", session.accessKeyId());
            System.setProperty("aws.secretAccessKey", session.secretAccessKey());
            System.setProperty("aws.sessionToken", session.sessionToken());
            try (var limited = server.location("tiered").open()) {
                action.accept(limited);
            }
        } finally {
            System.clearProperty("aws.sessionToken");
            S3Server.setCredentials();
        }
    }
}
