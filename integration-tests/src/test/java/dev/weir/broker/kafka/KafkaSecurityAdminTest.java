// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.foundation.security.TestAcls.binding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.DuplicateResourceException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests managing ACLs and SCRAM credentials with Kafka's admin client. The test node has
/// `tls.dir`, but also accepts plaintext, so the client needs no permissions.
class KafkaSecurityAdminTest {
    private static final ScramCredentialInfo SHA_256 =
            new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096);
    private static final ScramCredentialInfo SHA_512 =
            new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4_097);

    private static TestNode node;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) {
        var tls = new TestCertificates().node(directory.resolve("tls"), 1);
        node =
                TestCluster.singleNode(
                        directory,
                        Map.of("tls.dir", tls.toString(), "insecure.listeners", "client"));
        admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + node.node().port()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    @Test
    void aclsAreCreatedListedAndDeletedByFilter() throws Exception {
        var prefixed = binding("alice ALLOW READ TOPIC pay*");
        var wildcard = binding("bob DENY ALL TOPIC * 10.0.0.1");
        var literal = binding("alice ALLOW WRITE TOPIC pay");
        var samePattern = binding("bob ALLOW WRITE TOPIC pay");
        admin.createAcls(List.of(prefixed, wildcard, literal, samePattern)).all().get();

        assertThat(admin.describeAcls(filter("pay", PatternType.ANY)).values().get())
                .containsExactlyInAnyOrder(prefixed, literal, samePattern);
        assertThat(admin.deleteAcls(List.of(filter("pay-1", PatternType.MATCH))).all().get())
                .containsExactlyInAnyOrder(prefixed, wildcard);
        assertThat(admin.describeAcls(filter("pay", PatternType.MATCH)).values().get())
                .containsExactlyInAnyOrder(literal, samePattern);
    }

    @Test
    void withoutTlsOnlyAclsThatHaveAnEffectAreCreated(@TempDir Path directory) throws Exception {
        var effective = binding("* DENY WRITE TOPIC pay");
        var ineffective =
                List.of(
                        binding("alice DENY READ TOPIC pay"),
                        binding("alice ALLOW READ TOPIC pay"),
                        binding("* ALLOW READ TOPIC pay"),
                        binding("* DENY ALTER CLUSTER"));
        try (var plain = TestCluster.singleNode(directory);
                var kafka = Admin.create(Map.of("bootstrap.servers", plain.address()))) {
            kafka.createAcls(List.of(effective)).all().get();

            assertThat(kafka.createAcls(ineffective).values().values())
                    .allSatisfy(
                            result ->
                                    assertThatThrownBy(result::get)
                                            .hasMessageContaining("no tls.dir"));
            assertThat(kafka.describeAcls(AclBindingFilter.ANY).values().get())
                    .containsExactly(effective);
        }
    }

    private static AclBindingFilter filter(String topic, PatternType type) {
        return new AclBindingFilter(
                new ResourcePatternFilter(ResourceType.TOPIC, topic, type),
                AccessControlEntryFilter.ANY);
    }

    /// A rule for an IPv6 host matches only one spelling of the address (apple/cups 1822).
    @Test
    void ipv6HostIsStoredInTheFormOfAClientsAddress() throws Exception {
        var compressed = binding("carol DENY READ GROUP g fec0::1:0:0:1:1");
        admin.createAcls(List.of(compressed)).all().get();

        assertThat(admin.describeAcls(compressed.toFilter()).values().get())
                .containsExactly(binding("carol DENY READ GROUP g fec0:0:0:1:0:0:1:1"));
    }

    /// Kafka's admin API accepts an ACL with the prefix `*` or the name `company.*.dev`, which
    /// matches nothing (confluentinc/terraform-provider-confluent 127).
    @Test
    void aclThatCouldNeverMatchFailsAlone() {
        var request =
                new CreateAclsRequestData()
                        .setCreations(
                                List.of(
                                        creation("t", PatternType.MATCH),
                                                creation("*", PatternType.PREFIXED),
                                        creation("valid", PatternType.LITERAL),
                                                creation("company.*.dev", PatternType.LITERAL)));

        try (var kafka = new RawKafkaClient(node.node().port())) {
            var results =
                    kafka.call(KafkaApi.CREATE_ACLS, 3, request, new CreateAclsResponseData())
                            .results();

            assertThat(results)
                    .extracting(result -> Errors.forCode(result.errorCode()))
                    .containsExactly(
                            Errors.INVALID_REQUEST,
                            Errors.INVALID_REQUEST,
                            Errors.NONE,
                            Errors.INVALID_REQUEST);
            assertThat(results.getFirst().errorMessage())
                    .isEqualTo("the pattern type must be one of [LITERAL, PREFIXED], not MATCH");
            assertThat(results.get(1).errorMessage()).contains("use the literal name '*' for all");
        }
    }

    private static AclCreation creation(String topic, PatternType type) {
        return new AclCreation()
                .setResourceType(ResourceType.TOPIC.code())
                .setResourceName(topic)
                .setResourcePatternType(type.code())
                .setPrincipal("User:dave")
                .setHost("*")
                .setOperation((byte) 3)
                .setPermissionType((byte) 3);
    }

    @Test
    void credentialsAreSetDescribedAndDeletedByMechanism() throws Exception {
        alter(
                new UserScramCredentialUpsertion("a,b=ü", SHA_256, "one"),
                new UserScramCredentialUpsertion("a,b=ü", SHA_512, "one"));
        assertThat(credentials("a,b=ü")).containsExactlyInAnyOrder(SHA_256, SHA_512);
        assertThat(admin.describeUserScramCredentials().users().get()).containsExactly("a,b=ü");

        var deletion = new UserScramCredentialDeletion("a,b=ü", ScramMechanism.SCRAM_SHA_256);
        alter(deletion);
        assertThat(credentials("a,b=ü")).containsExactly(SHA_512);
        assertThatThrownBy(() -> alter(deletion))
                .hasCauseInstanceOf(ResourceNotFoundException.class);
    }

    @Test
    void invalidChangeLeavesTheUserUnchanged() {
        var valid = new UserScramCredentialUpsertion("erin", SHA_256, "one");
        var weak =
                new UserScramCredentialUpsertion(
                        "erin", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 100), "one");

        assertThatThrownBy(() -> alter(valid, weak))
                .hasCauseInstanceOf(UnacceptableCredentialException.class);
        assertThatThrownBy(() -> alter(valid, valid))
                .hasCauseInstanceOf(DuplicateResourceException.class);
        assertThatThrownBy(() -> credentials("erin"))
                .hasCauseInstanceOf(ResourceNotFoundException.class);
    }

    private static void alter(UserScramCredentialAlteration... changes) throws Exception {
        admin.alterUserScramCredentials(List.of(changes)).all().get();
    }

    private static List<ScramCredentialInfo> credentials(String user) throws Exception {
        return admin.describeUserScramCredentials(List.of(user))
                .description(user)
                .get()
                .credentialInfos();
    }
}
