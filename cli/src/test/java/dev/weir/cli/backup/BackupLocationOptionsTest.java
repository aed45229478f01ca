// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.TieredSource;
import dev.weir.remote.store.S3Options;
import dev.weir.remote.store.StoreLocation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;

class BackupLocationOptionsTest {
    private static final ClusterRetrier RETRIER =
            new ClusterRetrier(
                    Duration.ZERO, new BackupProgressPrinter(new PrintWriter(new StringWriter())));

    private static BackupLocationOptions options(String... arguments) {
        return CommandLine.populateCommand(new BackupLocationOptions(), arguments);
    }

    @ParameterizedTest
    @CsvSource({"'',file://", "file://,''"})
    void pathAndFileUrlShareLockAndLayout(String first, String second, @TempDir Path root) {
        var manifest = BackupManifest.empty("cluster");
        try (var backup = options(first + root).openForWriting(RETRIER)) {
            backup.begin(manifest, manifest);
            backup.commit(manifest);
            assertThatThrownBy(() -> options(second + root).openForWriting(RETRIER).close())
                    .hasMessageContaining("is in use");
        }
        try (var backup = options(second + root).openForReading(RETRIER)) {
            assertThat(backup.manifest()).contains(manifest);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "s3://acme/tiered,http://minio,r1",
        "s3://acme/tiered/id,http://minio,r1",
        "s3://acme/tiered2,'',''"
    })
    void locationInTieredStorageInheritsItsEndpoint(String url, String endpoint, String region) {
        var options = options(url);
        options.inheritFrom(
                new TieredSource("s3://acme/tiered/", "http://minio", "r1", null, null));
        assertThat(options.bucket())
                .contains(StoreLocation.parse(url, endpoint, region, S3Options.DEFAULT));
    }

    @ParameterizedTest
    @CsvSource({"'',http://option", "http://cluster,http://cluster"})
    void optionAppliesOnlyToClusterWithoutEndpoint(String configured, String expected) {
        var service = options("/backup", "--s3-endpoint", "http://option").service();
        assertThat(service.locationOf(new TieredSource("s3://acme/t", configured, "", null, null)))
                .isEqualTo(StoreLocation.parse("s3://acme/t", expected, "", S3Options.DEFAULT));
    }

    @Test
    void objectsOfClusterGetItsEncryptionAndNotThatOfTheBackup() {
        var service =
                options(
                                "s3://acme/b",
                                "--s3-sse-kms-key-id",
                                "backup",
                                "--s3-addressing-style",
                                "path")
                        .service();
        var access = new TieredSource.Access("", "AES256", "");

        assertThat(service.locationOf(new TieredSource("s3://acme/t", "", "", access, null)))
                .isEqualTo(
                        StoreLocation.parse(
                                "s3://acme/t", "", "", new S3Options("path", "AES256", "")));
        assertThat(service.locationOf(new TieredSource("s3://acme/t", "", "", null, null)))
                .isEqualTo(
                        StoreLocation.parse("s3://acme/t", "", "", new S3Options("path", "", "")));
    }

    @Test
    void refusesEncryptionOfDirectory(@TempDir Path root) {
        var options = options(root.toString(), "--s3-sse", "AES256");

        assertThatThrownBy(() -> options.openForWriting(RETRIER).close())
                .hasMessageContaining("no server-side encryption");
    }
}
