// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Tests how a client reads addresses, passwords and tokens from a profile, which is a directory
/// with the settings and credentials for connecting to a cluster.
class ClientProfileTest {
    @TempDir Path directory;

    @Test
    void readsAddressesAndPasswordInUtf8() throws IOException {
        write("password", "123£\r\n");
        write("client.properties", "bootstrap.servers=a:1, b:2\nuser=test\npassword.file=password");

        var config = ConnectionConfig.ofProfile(directory);

        assertThat(config.bootstrapServers()).containsExactly("a:1", "b:2");
        assertThat(config.tls()).hasValue(new TlsConfig(Optional.of(directory)));
        // The example of RFC 7617, section 2.1.
        assertThat(config.credentials().orElseThrow().header()).isEqualTo("Basic dGVzdDoxMjPCow==");
        assertThat(config.toString()).doesNotContain("123£", "dGVzd");
    }

    /// The line break at the end of a token file is sent as part of the token (boardswarm PR 17).
    @Test
    void rereadsTokenFileAndIgnoresItsLineBreak() throws IOException {
        var credentials = Credentials.tokenFile(write("token", "a.b.c\n"));
        assertThat(credentials.header()).isEqualTo("Bearer a.b.c");

        write("token", "");
        assertThat(credentials.header()).as("while it is replaced").isEqualTo("Bearer a.b.c");

        write("token", "d.e.f\n");
        assertThat(credentials.header()).isEqualTo("Bearer d.e.f");
        assertThat(credentials.toString()).doesNotContain("d.e.f");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    password=hunter2 | unknown key
                    hunter2 | unknown key
                    user=ann | set both user and password.file
                    user=ann;password.file=secret;token.file=secret | not both
                    user=ann:hunter2;password.file=secret | must not be empty or contain ':'
                    user=ann;password.file=missing | missing: it does not exist
                    user=ann;password.file=empty | empty: it is empty
                    user=ann;password.file=latin1 | latin1: it is not UTF-8 text
                    token.file=secret | secret is malformed
                    bootstrap.servers=a | 'a' is not HOST:PORT
                    """)
    void rejectsInvalidSettingsWithoutQuotingSecrets(String settings, String message)
            throws IOException {
        write("secret", "Bearer hunter2");
        write("empty", "\n");
        Files.writeString(directory.resolve("latin1"), "hunter2£", ISO_8859_1);
        var file = write("client.properties", settings.replace(';', '\n'));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClientProfile.read(directory))
                .withMessageStartingWith(file + ": ")
                .withMessageContaining(message)
                .withMessageNotContaining("hunter2");
    }

    @Test
    void rejectsDirectoryThatIsNoProfile() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClientProfile.read(directory))
                .withMessageContaining("is not a profile");
    }

    @Test
    void credentialsRequireTls() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () ->
                                ConnectionConfig.of("a:1")
                                        .withCredentials(Credentials.password("ann", "secret")))
                .withMessageContaining("only over TLS");
    }

    @Test
    void credentialsAreNotSentOverPlaintextChannelOfApplication() throws IOException {
        var server =
                Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create()).build().start();
        var config =
                ConnectionConfig.of("127.0.0.1:" + server.getPort())
                        .withTls()
                        .withCredentials(Credentials.password("ann", "secret"));

        try (var client =
                WeirClient.withChannelFactory(
                        config,
                        address ->
                                Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
                                        .build())) {
            assertThatThrownBy(() -> client.admin().serverInfo())
                    .hasMessageStartingWith("credentials are sent only over TLS");
        } finally {
            server.shutdownNow();
        }
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }
}
