// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.cli.Weir;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests CLI commands against a node that requires TLS. The commands connect with `--profile`,
/// which names a directory of connection settings and credentials. Also tests the error messages
/// for a missing or misconfigured profile.
@Tag("commands")
@Timeout(25)
class ProfileCommandsTest {
    private static final TestCertificates AUTHORITY = new TestCertificates();

    @TempDir static Path shared;
    private static TestNode node;
    private static String address;
    private static Path admin;

    @TempDir Path directory;
    private StringWriter err = new StringWriter();

    @BeforeAll
    static void start() throws IOException {
        node =
                TestCluster.singleNode(
                        shared,
                        Map.of("tls.dir", AUTHORITY.node(shared.resolve("tls"), 1).toString()));
        address = "127.0.0.1:" + node.node().port();
        admin = AUTHORITY.superUser(shared.resolve("admin"));
        Files.writeString(shared.resolve("input"), "a\n");
        for (var topic : List.of("t", "u")) {
            assertThat(new ProfileCommandsTest().run(admin, "topic create " + topic)).isZero();
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /// A plaintext client at a TLS port times out without a cause (librdkafka 4831, bitnami/charts
    /// 25129).
    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic describe t",
                "produce t SHARED/input",
                "consume t --from-beginning --max-records 1",
                "consume t --group g --from-beginning --max-records 1",
                "topic resend t u",
                "cluster health",
                "backup create SHARED/backup --topic t",
                "bench produce --topic u --records 10"
            })
    void commandWorksWithProfileAndOtherwiseNamesRemedy(String command) {
        assertThat(run(admin, "produce t SHARED/input")).isZero();
        assertThat(run(admin, command)).as(err::toString).isZero();

        assertThat(error("", command)).isEqualTo(address + " requires TLS: set WEIR_PROFILE");
        assertThat(error(AUTHORITY.trustOnly(directory), command))
                .contains("requires a client certificate, a password or a token")
                .endsWith(
                        "set user and password.file in " + directory.resolve("client.properties"));
        if (!command.startsWith("backup")) {
            assertThat(error(AUTHORITY.user(directory, "ann"), command))
                    .contains("is not authorized")
                    .endsWith("an administrator can allow it with 'weir acl grant'");
        }
    }

    @Test
    void reportsTlsAtPlaintextPort() {
        try (var open = TestCluster.singleNode(directory)) {
            var plaintext = "127.0.0.1:" + open.node().port();

            assertThat(error(admin, "topic list --bootstrap " + plaintext))
                    .isEqualTo(
                            plaintext
                                    + " does not use TLS: omit --profile, or set tls.dir on the"
                                    + " node");
        }
    }

    @Test
    void reportsInvalidCertificates() {
        var certificate = directory.resolve("tls.crt");

        assertThat(error(new TestCertificates().user(directory, "ann"), "topic list"))
                .isEqualTo(
                        "the certificate of %s is not signed by an authority in %s: use the ca.crt"
                                + " of that cluster",
                        address, directory.resolve("ca.crt"));
        assertThat(error(AUTHORITY.trustOnly(directory), "topic list"))
                .startsWith(
                        address
                                + " rejected the certificate "
                                + certificate
                                + ", issued by CN=Test CA")
                .contains("check that this is a client port");
        assertThat(error(expiringIn(Duration.ofHours(-1)), "topic list"))
                .startsWith(
                        address + " rejected the certificate " + certificate + ", which expired at")
                .endsWith("renew it with 'weir cert renew'");
    }

    @Test
    void reportsWrongPassword() throws IOException {
        Files.writeString(directory.resolve("password"), "hunter2");
        var settings =
                Files.writeString(
                        directory.resolve("client.properties"), "user=ann\npassword.file=password");

        assertThat(error(AUTHORITY.trustOnly(directory), "cluster health --wait"))
                .isEqualTo(
                        "authentication failed: the user name or password is wrong"
                                + " (UNAUTHENTICATED): check the credentials that %s names",
                        settings);
    }

    @Test
    void reportsUnusableProfile() throws IOException {
        assertThat(error(directory.resolve("missing"), "topic list"))
                .startsWith("--profile: " + directory.resolve("missing") + " is not a directory")
                .contains("'weir cert user'");
        assertThat(error(directory, "topic list")).contains("is not a profile");

        Files.delete(AUTHORITY.user(directory, "ann").resolve("tls.key"));
        assertThat(error(directory, "topic list"))
                .startsWith("--profile: " + directory.resolve("tls.key") + " is missing");
    }

    @Test
    void warnsSixtyDaysBeforeCertificateExpires() {
        assertThat(run(expiringIn(Duration.ofDays(61)), "topic list")).isZero();
        assertThat(err.toString()).doesNotContain("warning");

        assertThat(run(expiringIn(Duration.ofDays(59)), "topic list")).isZero();
        assertThat(err.toString())
                .startsWith(
                        "warning: the certificate " + directory.resolve("tls.crt") + " expires at");
    }

    @Test
    void optionsTakePrecedenceOverVariablesAndAddressesOverProfiles() throws IOException {
        Files.writeString(directory.resolve("client.properties"), "bootstrap.servers=profile:1");
        var profile = directory.toString();
        var both = Map.of("WEIR_PROFILE", profile, "WEIR_BOOTSTRAP", "variable:1");

        assertThat(connection(Map.of("WEIR_PROFILE", profile))).isEqualTo("profile:1 TLS");
        assertThat(connection(both)).isEqualTo("variable:1 TLS");
        assertThat(connection(both, "--profile", profile)).isEqualTo("profile:1 TLS");
        assertThat(connection(both, "--profile", admin.toString())).isEqualTo("variable:1 TLS");
        assertThat(connection(both, "--profile", profile, "--bootstrap", "option:1"))
                .isEqualTo("option:1 TLS");
        assertThat(connection(both, "--profile", "")).isEqualTo("variable:1");
        assertThat(connection(Map.of("WEIR_PROFILE", " "))).isEqualTo("127.0.0.1:9400");
    }

    private static String connection(Map<String, String> environment, String... arguments) {
        var config =
                CommandLine.populateCommand(new ConnectionOptions(environment), arguments)
                        .toConfig();
        return config.bootstrapServers().getFirst() + (config.tls().isPresent() ? " TLS" : "");
    }

    private Path expiringIn(Duration remaining) {
        return AUTHORITY.issue(
                directory,
                new Principal.SuperUser("admin"),
                it -> it.notAfter(Instant.now().plus(remaining)));
    }

    /// Runs a command that must fail, and returns its message.
    private String error(Object profile, String command) {
        assertThat(run(profile, command)).as(err::toString).isEqualTo(1);
        var last = err.toString().lines().toList().getLast();
        assertThat(last).startsWith("error: ");
        return last.substring("error: ".length());
    }

    private int run(Object profile, String command) {
        var arguments = new ArrayList<String>();
        for (var word : command.split(" ", -1)) {
            arguments.add(word.replace("SHARED", shared.toString()));
        }
        arguments.addAll(List.of("--profile", profile.toString()));
        if (!arguments.contains("--bootstrap")) {
            arguments.addAll(List.of("--bootstrap", address));
        }
        err = new StringWriter();
        return Weir.run(
                new PrintWriter(new StringWriter()),
                new PrintWriter(err, true),
                arguments.toArray(String[]::new));
    }
}
