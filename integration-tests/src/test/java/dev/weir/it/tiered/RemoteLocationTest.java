// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.cli.CliRunResult;
import dev.weir.client.Admin;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Credentials;
import dev.weir.client.WeirClient;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreOperation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests the checks that a node makes before it accepts a location for tiered storage.
@Tag("tiered-storage")
class RemoteLocationTest {

    private static final ConfigResource CLUSTER = new ConfigResource.Cluster();
    private static final String URL = "remote.storage.url";

    @TempDir private Path directory;

    @Test
    void namesTheMissingPermissionAndStoresOnlyAWorkingLocation() {
        S3Server.setCredentials();
        try (var proxy = new S3FaultProxy(S3Server.shared());
                var node = TestCluster.singleNode(directory);
                var client = WeirClient.connect(node.address())) {
            var admin = client.admin();
            var url = S3Server.shared().newLocation().url();
            var location =
                    Map.of(
                            URL,
                            url,
                            "remote.storage.endpoint",
                            proxy.endpoint(),
                            "remote.storage.region",
                            S3Server.REGION);
            proxy.setRule(StoreOperation.DELETE, S3FaultProxy.Action.DENY);

            assertThatThrownBy(() -> set(admin, location)).hasMessageContaining("s3:DeleteObject");
            assertThatThrownBy(() -> set(admin, Map.of(URL, "s3://id:hunter2@bucket")))
                    .hasMessageContaining("without credentials")
                    .hasMessageNotContaining("hunter2");
            assertThatThrownBy(() -> set(admin, Map.of(URL, bucket().toUri().toString())))
                    .hasMessageContaining("remote.storage.file.enable");
            assertThat(bucket()).doesNotExist();
            assertThat(url(admin)).isEmpty();

            proxy.heal();
            set(admin, location);
            assertThat(url(admin)).isEqualTo(url);
        }
    }

    @Test
    void userWhoMayConfigureTheClusterCannotSetTheLocation() throws Exception {
        var certificates = new TestCertificates();
        try (var cluster = TestCluster.builder(directory).nodes(1).tls(certificates).start();
                var root =
                        WeirClient.connect(
                                ConnectionConfig.of(cluster.bootstrap())
                                        .withTls(cluster.adminProfile()))) {
            root.admin().security().createUser("alice", "password-of-alice");
            CliRunResult.of(
                            "acl grant alice --cluster --operation alter-configs --bootstrap "
                                    + cluster.bootstrap()
                                    + " --profile "
                                    + cluster.adminProfile())
                    .succeeded();
            var connection =
                    ConnectionConfig.of(cluster.bootstrap())
                            .withTls(certificates.trustOnly(directory.resolve("anonymous")))
                            .withCredentials(Credentials.password("alice", "password-of-alice"));
            try (var alice = WeirClient.connect(connection)) {
                set(alice.admin(), Map.of("remote.log.upload.interval.ms", "60000"));

                for (var key :
                        List.of(
                                URL,
                                "remote.storage.endpoint",
                                "remote.storage.region",
                                "remote.storage.addressing.style",
                                "remote.storage.sse",
                                "remote.storage.sse.kms.key.id",
                                "remote.log.delete.delay.ms")) {
                    assertThatThrownBy(
                                    () ->
                                            alice.admin()
                                                    .alterConfigs(CLUSTER, Map.of(), List.of(key)))
                            .hasMessageContaining("needs a super user");
                }
            }
        }
    }

    private Path bucket() {
        return directory.resolve("bucket");
    }

    private static void set(Admin admin, Map<String, String> values) {
        admin.alterConfigs(CLUSTER, values, List.of());
    }

    private static String url(Admin admin) {
        return admin.describeConfigs(CLUSTER).getConfigsList().stream()
                .filter(entry -> entry.getName().equals(URL))
                .findFirst()
                .orElseThrow()
                .getValue();
    }
}
