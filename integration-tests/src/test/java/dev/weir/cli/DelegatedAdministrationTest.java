// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.KafkaTlsSettings;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Tests the permissions that let a user do some administrative tasks without having `ALTER` on the
/// cluster. Also tests the protection of internal topics. The node has TLS enabled, and each test
/// uses its own users.
@Tag("long")
@Timeout(180)
class DelegatedAdministrationTest {
    private static final TestCertificates AUTHORITY = new TestCertificates();

    @TempDir private static Path directory;
    private static TestNode node;
    private static Path adminProfile;

    @BeforeAll
    static void start() {
        var tls = AUTHORITY.node(directory.resolve("tls"), 1);
        // Users' certificates have the subject CN=NAME, so the first rule keeps their names.
        var rules = "RULE:^CN=([^,]*)$/$1/,DEFAULT";
        node =
                TestCluster.singleNode(
                        directory,
                        Map.of("tls.dir", tls.toString(), "ssl.principal.mapping.rules", rules));
        adminProfile = AUTHORITY.superUser(directory.resolve("admin"));
        admin("topic create payments");
        CliRunResult.await(() -> as(adminProfile, "cluster audit"), out -> out.contains("login"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String address() {
        return "127.0.0.1:" + node.node().port();
    }

    private static Path user(String name) {
        return AUTHORITY.user(directory.resolve(name), name);
    }

    private static CliRunResult as(Path profile, String line) {
        return CliRunResult.of(line + " --profile " + profile + " --bootstrap " + address());
    }

    private static String admin(String line) {
        return as(adminProfile, line).succeeded();
    }

    private static void assertRefused(Path profile, String cause, String... lines) {
        for (var line : lines) {
            var result = as(profile, line);
            assertThat(result.err()).as(line).contains(cause);
            assertThat(result.exitCode()).as(line).isOne();
        }
    }

    @Test
    void operatorOperatesButCannotReachRecordsUsersOrAcls() throws IOException {
        var ops = user("ops");
        var password = Files.writeString(directory.resolve("ops-password"), "secret");
        admin("acl grant ops --role operator");

        as(ops, "cluster balance").succeeded();
        as(ops, "cluster config --config replica.catchup.bytes.per.second=5000000").succeeded();
        as(ops, "user block intruder").succeeded();
        assertRefused(
                ops,
                "not authorized",
                "acl grant ops --read payments",
                "acl revoke ops --all",
                "user create helper --password-file " + password,
                "user unblock intruder",
                "cluster config --config retention.ms=1 --yes",
                "cluster config --config replica.catchup.bytes.per.second=9000 --config"
                        + " max.message.bytes=0",
                "topic alter __weir_audit --replication-factor 1",
                "cluster audit");
    }

    @Test
    void operatorAbortsTheTransactionOfABlockedUserButCannotUseItsId() {
        var oncall = user("oncall");
        var teller = user("teller");
        admin("topic create ledger");
        admin("acl grant oncall --role operator");
        admin("acl grant teller --write ledger --transactional-id teller-1");
        var config = new HashMap<>(KafkaTlsSettings.of(address(), teller));
        config.put("transactional.id", "teller-1");
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            var _ = producer.send(new ProducerRecord<>("ledger", "open"));
            producer.flush();
            as(oncall, "user block teller").succeeded();
        } finally {
            producer.close(Duration.ZERO);
        }
        assertRefused(teller, "'weir user unblock'", "user whoami");

        CliRunResult.await(
                () -> as(oncall, "transaction list --open-for 0"), out -> out.contains("teller-1"));
        assertRefused(user("bystander"), "not authorized", "transaction abort teller-1");
        assertThat(as(oncall, "transaction abort teller-1").succeeded()).contains("aborted");

        try (var client =
                WeirClient.connect(
                        ConnectionConfig.ofProfile(oncall).withBootstrapServers(address()))) {
            assertThatThrownBy(() -> client.transactions("teller-1").close())
                    .hasMessageContaining("not authorized");
        }
    }

    @Test
    void ownerManagesOnlyTheAclsOfItsPrefix() throws Exception {
        var lead = user("lead");
        admin("acl grant lead --role owner --topic team-* --group team-*");
        admin("acl deny lead --read team-a-private");
        admin("acl grant dev --read payments");

        as(lead, "acl grant dev --read team-b* --group team-b").succeeded();
        assertThat(as(lead, "acl list dev").succeeded())
                .contains("team-b*")
                .doesNotContain("payments");
        assertRefused(
                lead,
                "not authorized",
                "acl grant lead --read payments",
                "acl grant dev --read team-a*",
                "acl grant lead --operation alter --cluster",
                "acl revoke lead --deny --all",
                "user delete dev");
        try (var kafka = Admin.create(KafkaTlsSettings.of(address(), lead))) {
            var inside = TestAcls.binding("dev ALLOW WRITE TOPIC team-c");
            var outside = TestAcls.binding("dev ALLOW WRITE TOPIC *");
            kafka.createAcls(List.of(inside)).all().get();
            assertThatThrownBy(() -> kafka.createAcls(List.of(outside)).all().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
            assertThat(kafka.describeAcls(AclBindingFilter.ANY).values().get())
                    .contains(inside, TestAcls.binding("lead ALLOW ALL TOPIC team-*"))
                    .noneMatch(acl -> acl.isUnknown() || acl.pattern().name().equals("payments"));
            assertThat(kafka.deleteAcls(List.of(inside.toFilter())).all().get())
                    .containsExactly(inside);
        }
        assertThat(as(lead, "acl revoke dev --all").succeeded()).endsWith("deleted ACLs: 2\n");
        assertThat(admin("acl list dev")).contains("payments");
        assertThat(admin("cluster history User:dev")).contains("Super user admin");
    }

    @Test
    void onlyASuperUserCanStopTheAuditLog() {
        var root = user("root");
        admin("acl grant root --operation all --cluster --topic __*");

        assertRefused(root, "super user", "topic alter __weir_audit --config max.message.bytes=0");
        as(root, "cluster config --config message.timestamp.before.max.ms=0").succeeded();
        try {
            assertThat(admin("topic describe __weir_audit --output json"))
                    .doesNotContainPattern("timestamp.before.max.ms\"[^}]*\"0\"");
            assertRefused(user("nobody"), "not authorized", "topic delete still-audited");
            CliRunResult.await(
                    () -> as(adminProfile, "cluster audit"), out -> out.contains("still-audited"));
        } finally {
            admin("cluster config --remove-config message.timestamp.before.max.ms");
        }
        admin("topic alter __weir_audit --config retention.bytes=1000000000");
    }

    @Test
    void userChangesOnlyItsOwnPasswordAndOnlyWithTheCurrentOne() throws IOException {
        var pat = AUTHORITY.trustOnly(directory.resolve("pat"));
        Files.writeString(pat.resolve("client.properties"), "user=pat\npassword.file=password\n");
        var current = Files.writeString(pat.resolve("password"), "one");
        var next = Files.writeString(directory.resolve("next"), "two");
        admin("user create pat --password-file " + current);
        admin("user create sam --password-file " + current);
        var change = " --password-file " + next + " --current-password-file ";

        assertRefused(pat, "not its own", "user set-password sam" + change + current);
        assertRefused(user("sam"), "is wrong", "user set-password sam" + change + next);
        as(pat, "user set-password pat" + change + current).succeeded();

        assertThat(as(pat, "user whoami").exitCode()).isOne();
        Files.writeString(current, "two");
        as(pat, "user whoami").succeeded();
        assertRefused(adminProfile, "reserved", "user create node-1 --password-file " + next);
    }

    @Test
    void aclForADistinguishedNameAppliesOrItsAuthorIsTold() throws Exception {
        var app =
                AUTHORITY.issue(
                        directory.resolve("app"),
                        TestCertificates.builder()
                                .subject("CN=app,OU=prod")
                                .addExtendedKeyUsageClientAuth());

        assertThat(as(app, "user whoami").succeeded()).isEqualTo("CN=app,OU=prod\n");
        admin("acl grant CN=app,OU=prod --operation describe --topic payments");
        assertThat(as(app, "topic list").succeeded()).contains("payments");

        try (var kafka = Admin.create(KafkaTlsSettings.of(address(), adminProfile))) {
            var acl = List.of(TestAcls.binding("CN=app DENY READ TOPIC payments"));
            assertThatThrownBy(() -> kafka.createAcls(acl).all().get())
                    .hasCauseInstanceOf(InvalidRequestException.class);

            var warned = as(adminProfile, "acl deny CN=app --read payments");
            assertThat(warned.succeeded()).contains("CN=app");
            assertThat(warned.err()).contains("may have no effect", "to the user 'app'");
            kafka.createAcls(acl).all().get();
        }
    }

    @Test
    void existingUserWithTheNameOfANodeIsAnOrdinaryUser() throws Exception {
        var existing = user("node-1");
        try (var kafka = Admin.create(KafkaTlsSettings.of(address(), adminProfile))) {
            var acl = TestAcls.binding("node-1 ALLOW CREATE TOPIC of-node-1");
            kafka.createAcls(List.of(acl)).all().get();
        }

        assertThat(as(existing, "user whoami").succeeded()).isEqualTo("node-1\n");
        assertRefused(existing, "not authorized", "topic delete payments");
        var log =
                CliRunResult.await(
                        () -> as(adminProfile, "cluster audit login"),
                        out -> out.contains("node-1 from"));
        assertThat(log)
                .containsPattern("admin from .*certificate \\(super user\\)")
                .doesNotContainPattern("node-1 from .*super user");
        admin("user block node-1");
        assertRefused(existing, "blocked", "user whoami");
    }

    /// Earlier versions created the topic without this value.
    @Test
    void auditTopicDoesNotKeepInheritingMinInsyncReplicas() throws Exception {
        admin("topic alter __weir_audit --remove-config min.insync.replicas");
        assertRefused(user("anybody"), "not authorized", "topic delete an-event");

        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "__weir_audit");
        try (var kafka = Admin.create(KafkaTlsSettings.of(address(), adminProfile))) {
            Await.await("the topic's own value")
                    .until(
                            () ->
                                    kafka.describeConfigs(List.of(topic))
                                            .all()
                                            .get()
                                            .values()
                                            .iterator()
                                            .next()
                                            .get("min.insync.replicas")
                                            .source(),
                            ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG::equals);
        }
    }

    @Test
    void userThatIsBlockedInABackupCanRestoreIt() {
        var restorer = user("restorer");
        var backup = directory.resolve("backup");
        try (var source = TestCluster.singleNode(directory.resolve("source"))) {
            var at = " --bootstrap " + source.address();
            for (var line :
                    List.of(
                            "topic create restored",
                            "user block restorer",
                            "user block former",
                            "backup create " + backup)) {
                CliRunResult.of(line + at).succeeded();
            }
        }
        admin("acl grant restorer --operation all --cluster --topic * --group *");

        var restored = as(restorer, "backup restore " + backup);

        restored.succeeded();
        assertThat(restored.err()).contains("user 'restorer' is blocked in the backup");
        assertThat(admin("user blocked")).contains("former").doesNotContain("restorer");
    }
}
