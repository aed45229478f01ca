// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests `weir user`, `weir acl` and `weir quota`, and the backup of what these commands configure.
/// It follows the procedures of `docs/guides/security.md`, against a node with `tls.dir`. Each test
/// uses its own users.
@Tag("commands")
@Timeout(120)
class SecurityCommandsTest {
    private static final TestCertificates AUTHORITY = new TestCertificates();

    @TempDir private static Path shared;
    private static TestNode node;
    private static Path adminProfile;

    @TempDir private Path directory;

    @BeforeAll
    static void start() throws IOException {
        node =
                TestCluster.singleNode(
                        shared,
                        Map.of("tls.dir", AUTHORITY.node(shared.resolve("tls"), 1).toString()));
        adminProfile = AUTHORITY.superUser(shared.resolve("admin"));
        Files.writeString(shared.resolve("input"), "a\n");
        admin("topic create payments").succeeded();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static CliRunResult run(TestNode target, String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + target.node().port());
    }

    private static CliRunResult as(Path profile, String line) {
        return run(node, line + " --profile " + profile);
    }

    private static CliRunResult admin(String line) {
        return as(adminProfile, line);
    }

    private static List<String> rows(CliRunResult result) {
        return result.succeeded()
                .lines()
                .skip(1)
                .map(line -> line.strip().replaceAll(" +", " "))
                .toList();
    }

    private static void assertFails(CliRunResult result, int exitCode, String... texts) {
        assertThat(result.err()).contains(texts);
        assertThat(result.exitCode()).isEqualTo(exitCode);
    }

    @Test
    void userLogsInWithCurrentPasswordAndHasGrantedPermissions() throws IOException {
        var alice = AUTHORITY.trustOnly(directory.resolve("alice"));
        Files.writeString(
                alice.resolve("client.properties"), "user=alice\npassword.file=password\n");
        var password = Files.writeString(alice.resolve("password"), "pä,ss=1\n");
        var produce = "produce payments " + shared.resolve("input");

        assertThat(admin("user create alice --password-file " + password))
                .isEqualTo(new CliRunResult(0, "created user alice\n", ""));
        assertThat(as(alice, "user whoami").succeeded()).isEqualTo("alice\n");
        assertThat(admin("user whoami").succeeded()).endsWith("(super user)\n");
        assertFails(as(alice, produce), 1, "not authorized");
        assertThat(rows(admin("acl grant alice --read orders* --write payments --group app*")))
                .containsExactly(
                        "User:alice allow read topic orders* *",
                        "User:alice allow write topic payments *",
                        "User:alice allow read group app* *");
        as(alice, produce).succeeded();
        for (var command :
                List.of(
                        "acl grant alice --read *",
                        "acl list",
                        "user list",
                        "user delete alice",
                        "quota list")) {
            assertFails(as(alice, command), 1, "not authorized");
        }

        var next = Files.writeString(directory.resolve("next"), "pä,ss=2\r\n");
        admin("user set-password User:alice --password-file " + next).succeeded();
        assertThat(as(alice, "user whoami").exitCode()).isOne();
        Files.writeString(password, "pä,ss=2");
        as(alice, "user whoami").succeeded();

        assertThat(rows(admin("user list"))).containsExactly("alice SCRAM-SHA-256, SCRAM-SHA-512");
        assertFails(
                admin("user delete alice"), 0, "ACLs (3) remain", "weir acl revoke alice --all");
        assertThat(as(alice, "user whoami").exitCode()).isOne();
        assertThat(admin("acl revoke alice --all").succeeded()).endsWith("deleted ACLs: 3\n");
        assertThat(admin("cluster history alice").succeeded())
                .contains("admin created user alice", "admin deleted user alice");
    }

    /// Deleting one user's ACL also deletes the same ACL for all users
    /// (redhat-developer/app-services-cli 1250). Reported in apache/kafka 1468.
    @Test
    void revokeReportsWhatWasNotDeletedAndKeepsAclsOfAllUsers() {
        admin("acl grant bob --read news --read new* --host 10.0.0.7").succeeded();
        admin("acl grant * --read news").succeeded();
        admin("acl deny bob --read news").succeeded();

        assertFails(
                admin("acl revoke bob --read newsletter"),
                1,
                "nothing was revoked",
                "read on topic new* from 10.0.0.7' still allows");
        admin("acl revoke bob --read newsletter --if-exists").succeeded();
        assertFails(
                admin("acl revoke bob --read news --write news"),
                0,
                "there was no ACL 'allow User:bob write on topic news'",
                "'allow User:* read on topic news' still allows");

        assertThat(rows(admin("acl list bob --topic news")))
                .containsExactly(
                        "User:bob allow read topic new* 10.0.0.7",
                        "User:bob deny read topic news *",
                        "User:* allow read topic news *");
        assertThat(admin("acl revoke bob --deny --read news --output json").succeeded())
                .contains("\"deletedCount\":1,", "\"permission\":\"deny\"");
    }

    /// A grant for the name `*` becomes a prefix that matches nothing (confluentinc/kafka 1617).
    @Test
    void asteriskAloneIsLiteralWildcard() {
        admin("acl grant carol --operation describe,DescribeConfigs --topic * --cluster")
                .succeeded();

        assertThat(admin("acl list User:carol --topic any --output json").succeeded())
                .contains("\"patternType\":\"literal\",\"resourceName\":\"*\"");
        assertThat(rows(admin("acl list carol --cluster")))
                .containsExactly(
                        "User:carol allow describe cluster *",
                        "User:carol allow describe-configs cluster *");
    }

    @Test
    void rejectsInvalidArguments() throws IOException {
        assertFails(admin("acl grant dave"), 2, "specify --read");
        assertFails(admin("acl revoke dave --read="), 2, "empty");
        assertFails(admin("acl revoke dave --all --read t"), 2, "--all cannot");
        assertFails(admin("acl grant dave --topic t"), 2, "need --operation");
        assertFails(
                admin("acl grant dave --operation write --group g"),
                2,
                "write does not apply to --group");
        assertFails(admin("acl grant dave --read a*b"), 1, "not a wildcard");
        assertFails(admin("quota set --user dave"), 2, "specify --producer-byte-rate");
        assertFails(admin("quota set --producer-byte-rate 1MiB"), 2, "specify --user");
        assertFails(admin("quota set --user * --producer-byte-rate 1MiB"), 2, "use --default-user");
        assertFails(
                admin("user create dave --password-file " + directory.resolve("none")),
                1,
                "no such file");
        assertFails(
                admin(
                        "user create dave --password-file "
                                + Files.writeString(directory.resolve("empty"), "\n")),
                1,
                "has no password");
    }

    @Test
    void setsListsAndDeletesQuotas() {
        admin(
                        "quota set --user User:erin --default-client-id --producer-byte-rate 10GiB"
                                + " --consumer-byte-rate 1MiB")
                .succeeded();
        admin("quota delete --user erin --default-client-id --consumer-byte-rate").succeeded();

        assertThat(rows(admin("quota list")))
                .filteredOn(row -> row.startsWith("erin"))
                .containsExactly("erin <default> producer_byte_rate 10GiB/s");
        assertFails(admin("quota delete --user erin"), 1, "no such quota");
    }

    @Test
    void importLogsInAndBackupDoesNotTreatHiddenSchemasAsDeleted() throws IOException {
        var schema = Files.writeString(directory.resolve("id.avsc"), "\"long\"");
        var password = Files.writeString(directory.resolve("password"), "a:secret");
        var credentials = Files.writeString(directory.resolve("credentials"), "sam:a:secret\n");
        var sam = AUTHORITY.user(directory.resolve("sam"), "sam");
        var backup = directory.resolve("backup");
        var create = "backup create " + backup + " --skip-security --exclude *";
        admin("schema register sams-value " + schema).succeeded();
        admin("user create sam --password-file " + password).succeeded();
        admin("acl grant sam --read sams").succeeded();

        var dryRun =
                "schema import --dry-run --from https://" + node.address() + " --registry-tls-dir ";
        var trustOnly = AUTHORITY.trustOnly(directory.resolve("ca"));
        assertFails(admin(dryRun + trustOnly), 1, "status 401", "--registry-credentials");
        assertThat(admin(dryRun + sam).succeeded()).contains("schema versions: 1,");
        assertThat(admin(dryRun + trustOnly + " --registry-credentials " + credentials).succeeded())
                .contains("schema versions: 1,");
        admin("user delete sam").succeeded();

        assertThat(as(sam, create).succeeded()).contains("schema versions: 1");
        admin("acl revoke sam --read sams").succeeded();
        assertFails(as(sam, create), 1, "the schemas could not be read", "ACL_DENIED");
        assertFails(admin("backup restore " + backup), 1, "--allow-incomplete");
        assertThat(as(sam, create + " --skip-schemas").succeeded()).contains("schema versions: 1");
    }

    @Test
    void backupCarriesAclsAndQuotasOrSaysWhyNot() {
        var backup = directory.resolve("backup");
        var frank = AUTHORITY.user(directory.resolve("frank"), "frank");
        admin("acl grant frank --operation describe --cluster").succeeded();
        admin("acl grant frank --operation read,describe-configs --topic payments").succeeded();
        admin("acl deny frank --write pay* --host ::1").succeeded();
        assertFails(
                admin("acl grant CN=app,OU=prod --role owner --topic app-*"),
                0,
                "'CN=app,OU=prod' is a distinguished name");
        admin("quota set --default-user --client-id reports --consumer-byte-rate 5MiB").succeeded();
        admin("quota set --ip ::2 --connection-creation-rate 5").succeeded();
        admin("user block mallory").succeeded();

        assertFails(
                as(frank, "backup create " + backup),
                1,
                "cannot read the ACLs and quotas",
                "--skip-security");
        var restricted = "backup create " + backup + " --skip-security";
        assertFails(
                as(frank, restricted), 1, "frank may not describe every topic", "is incomplete");
        var partial = as(frank, restricted + " --topic payments");
        assertThat(partial.succeeded()).contains("ACLs and quotas: not included");
        assertThat(partial.err()).contains("only the topics and groups that it may describe");
        admin("backup create " + backup).succeeded();
        admin("backup create " + backup + " --skip-security").succeeded();
        assertThat(CliRunResult.of("backup verify " + backup).succeeded())
                .containsPattern("ACLs: \\d+, quotas: \\d+");

        try (var target = TestCluster.singleNode(directory.resolve("target"))) {
            assertFails(
                    run(target, "backup restore " + backup + " --topic payments --dry-run"),
                    0,
                    "restored only without --topic");
            run(target, "backup restore " + backup + " --dry-run").succeeded();
            assertThat(rows(run(target, "acl list"))).isEmpty();
            assertThat(rows(run(target, "quota list"))).isEmpty();

            assertFails(
                    run(target, "backup restore " + backup),
                    0,
                    "no passwords",
                    "an ACL may have no effect: the node has no tls.dir");

            assertThat(rows(run(target, "acl list"))).isEqualTo(rows(admin("acl list")));
            assertThat(rows(run(target, "quota list"))).isEqualTo(rows(admin("quota list")));
            assertThat(rows(run(target, "user blocked"))).containsExactly("mallory");

            run(target, "acl deny * --operation all --topic payments").succeeded();
            assertFails(
                    run(target, "backup create " + directory.resolve("open")),
                    1,
                    "an ACL hides the topic 'payments' from this client");
        }
    }
}
