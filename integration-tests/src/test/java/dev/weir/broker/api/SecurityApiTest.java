// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.ListAclsRequest;
import dev.weir.api.v1.ListAclsResponse;
import dev.weir.api.v1.MetadataChange;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.ScramCredentialInfo;
import dev.weir.api.v1.SecurityChange;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WhoAmIResponse;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.ClientException;
import dev.weir.client.SecurityAdmin;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the management of users, ACLs and quotas (`weir.v1.SecurityService`) through the Java
/// client. The tests share one node without TLS or authentication, and each uses its own
/// principals.
@Timeout(60)
class SecurityApiTest {
    private static final String PASSWORD = "pä,ss=wörd-canary";

    private static TestNode node;
    private static WeirClient client;
    private static SecurityAdmin security;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        client = WeirClient.connect("127.0.0.1:" + node.node().port());
        security = client.admin().security();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    private static AclBinding acl(String user, String topic, String host) {
        return AclBinding.newBuilder()
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                .setPatternType(AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .setResourceName(topic)
                .setPrincipal("User:" + user)
                .setHost(host)
                .setOperation(AclOperation.ACL_OPERATION_READ)
                .setPermission(AclPermission.ACL_PERMISSION_ALLOW)
                .build();
    }

    private static AclBindingFilter of(String user) {
        return AclBindingFilter.newBuilder().setPrincipal("User:" + user).build();
    }

    private static List<String> history(String text) {
        return client.admin().listChanges(text, 100).getChangesList().stream()
                .map(change -> change.getText())
                .toList()
                .reversed();
    }

    private static void assertRejected(Runnable call, String reason, String text) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo(reason))
                .hasMessageContaining(text)
                .hasMessageNotContaining(PASSWORD);
    }

    /// A user is created while the cluster does not ask for passwords (redpanda-data/redpanda
    /// 2419).
    @Test
    void createsUserWithWarningWhileNoCredentialsAreRequired() throws IOException {
        assertThat(security.whoAmI())
                .isEqualTo(WhoAmIResponse.newBuilder().setName("anonymous").build());

        assertThat(security.createUser("zoë", PASSWORD).getWarningsList())
                .singleElement()
                .asString()
                .contains("without credentials");
        assertThat(security.listUsers())
                .singleElement()
                .satisfies(
                        user ->
                                assertThat(user.getCredentialsList())
                                        .extracting(ScramCredentialInfo::getMechanism)
                                        .containsExactly("SCRAM-SHA-256", "SCRAM-SHA-512"));
        assertRejected(() -> security.createUser("zoë", PASSWORD), "USER_EXISTS", "zoë");
        assertRejected(
                () -> security.setPassword("zoë", PASSWORD + "\n"),
                "INVALID_REQUEST",
                "line break");
        assertRejected(
                () -> security.createUser("anonymous", PASSWORD), "INVALID_REQUEST", "reserved");
        security.setPassword("zoë", PASSWORD);
        security.createAcls(List.of(acl("zoë", "orders", "")));
        assertThat(security.deleteUser("zoë").getRemainingAcls()).isOne();
        assertRejected(() -> security.deleteUser("zoë"), "UNKNOWN_USER", "zoë");
        assertRejected(() -> security.setPassword("zoë", PASSWORD), "UNKNOWN_USER", "zoë");

        assertThat(history("zoë"))
                .map(text -> text.replace("An anonymous client at 127.0.0.1 ", ""))
                .containsExactly(
                        "created user zoë",
                        "changed the password of user zoë",
                        "created the ACL 'allow User:zoë read on topic orders'",
                        "deleted user zoë");
        try (var files = Files.walk(node.config().metadataDir())) {
            for (var file :
                    files.filter(Files::isRegularFile)
                            .filter(file -> !file.toString().endsWith("lock"))
                            .toList()) {
                assertThat(
                                Files.readString(file, StandardCharsets.ISO_8859_1)
                                        .contains("rd-canary"))
                        .as("%s has the password", file)
                        .isFalse();
            }
        }
    }

    @Test
    void invalidAclChangesNothing() {
        var valid = acl("invalid", "orders", "");
        var invalid =
                Map.of(
                        valid.toBuilder().setResourceName("company.*.dev"), "prefixed name",
                        valid.toBuilder().setPatternType(AclPatternType.ACL_PATTERN_TYPE_MATCH),
                                "LITERAL or PREFIXED",
                        valid.toBuilder().clearPermission(), "permission must be set",
                        valid.toBuilder().setOperationValue(99), "does not know");

        invalid.forEach(
                (acl, text) ->
                        assertRejected(
                                () -> security.createAcls(List.of(valid, acl.build())),
                                "INVALID_REQUEST",
                                text));
        for (var host : List.of("localhost", "10.0.0.0/8", "10.1", "010.0.0.1", "fe80::1%1")) {
            assertRejected(
                    () -> security.createAcls(List.of(valid, acl("invalid", "orders", host))),
                    "INVALID_REQUEST",
                    "one IP address");
        }
        assertRejected(
                () ->
                        security.deleteAcls(
                                List.of(
                                        AclBindingFilter.newBuilder()
                                                .setOperationValue(99)
                                                .build())),
                "INVALID_REQUEST",
                "does not know");

        assertThat(security.listAcls(of("invalid"))).isEmpty();
    }

    @Test
    void storesAndFindsHostsInCanonicalForm() {
        security.createAcls(
                Stream.of("::1", "0::0:1", "::ffff:10.0.0.1")
                        .map(host -> acl("hosts", "orders", host))
                        .toList());

        assertThat(security.listAcls(of("hosts")))
                .extracting(AclBinding::getHost)
                .containsExactly("0:0:0:0:0:0:0:1", "10.0.0.1");
        assertThat(
                        security.deleteAcls(
                                        List.of(of("hosts").toBuilder().setHost("::0001").build()))
                                .getDeletedCount())
                .isOne();
    }

    /// A filter matches more ACLs than one metadata batch holds, and the deletion fails with an
    /// unknown error (apache/kafka 19974).
    @Test
    void createsListsAndDeletesMoreAclsThanFitIntoOneBatch() {
        var acls =
                new ArrayList<>(
                        IntStream.range(0, 7_000)
                                .mapToObj(
                                        i ->
                                                acl(
                                                        "many",
                                                        "topic-%04d-%s"
                                                                .formatted(i, "x".repeat(60)),
                                                        "*"))
                                .toList());
        acls.add(
                acl("many", "z", "*").toBuilder()
                        .setPermission(AclPermission.ACL_PERMISSION_DENY)
                        .build());

        security.createAcls(acls);

        assertThat(security.listAcls(of("many"))).isEqualTo(acls);
        assertThat(history("User:many").getFirst())
                .endsWith(
                        "created the ACL 'deny User:many read on topic z' and made 3999 more"
                                + " changes");
        var deletion = security.deleteAcls(List.of(of("many")));
        assertThat(deletion.getDeletedCount()).isEqualTo(7_001);
        assertThat(deletion.getAclsCount()).isEqualTo(1_000);
        assertThat(security.listAcls(of("many"))).isEmpty();
    }

    @Test
    void listsTheAclsThatApplyToOneUser() {
        var own = acl("al", "applying", "*");
        var common = acl("*", "applying", "*");
        security.createAcls(List.of(own, common, acl("alice", "applying", "*")));
        var request = ListAclsRequest.newBuilder().setUser("al");
        request.getFilterBuilder().setResourceName("applying");

        var response =
                SecurityServiceGrpc.newBlockingStub(node.channel()).listAcls(request.build());

        assertThat(response.getAclsList()).containsExactlyInAnyOrder(own, common);
    }

    @Test
    void refusesToChangeAQuotaThatIsNotTheExpectedOne() {
        var request = AlterQuotasRequest.newBuilder();
        var change = request.addChangesBuilder().putSet("producer_byte_rate", 2_000);
        change.getEntityBuilder().setUserName("stale");
        change.addExpectedBuilder().setName("producer_byte_rate").setValue(1_000);
        var stub = SecurityServiceGrpc.newBlockingStub(node.channel());

        assertThat(TestApiClient.rejection(() -> stub.alterQuotas(request.build())).reason())
                .isEqualTo(ErrorReason.PRECONDITION_FAILED);
        assertThat(history("user stale")).isEmpty();
    }

    @Test
    void pagesContinueAfterDeletedAclAndRejectInvalidTokens() {
        var stub = SecurityServiceGrpc.newBlockingStub(node.channel());
        security.createAcls(List.of(acl("pages", "a", "*"), acl("pages", "b", "*")));
        var request = ListAclsRequest.newBuilder().setFilter(of("pages")).setPageSize(1);
        var first = stub.listAcls(request.build());
        security.deleteAcls(List.of(of("pages").toBuilder().setResourceName("a").build()));

        var second = stub.listAcls(request.setPageToken(first.getNextPageToken()).build());

        assertThat(second)
                .isEqualTo(ListAclsResponse.newBuilder().addAcls(acl("pages", "b", "*")).build());
        assertThatThrownBy(() -> stub.listAcls(request.setPageToken("?").build()))
                .hasMessageContaining("page_token");
    }

    @Test
    void quotaChangesReachListHistoryAndWatch() {
        var entity =
                QuotaEntity.newBuilder().setUserName("limited").setDefaultClientId(true).build();
        var change =
                QuotaAlteration.newBuilder()
                        .setEntity(entity)
                        .putSet("producer_byte_rate", 1e6)
                        .build();
        assertRejected(
                () ->
                        security.alterQuotas(
                                List.of(change, change.toBuilder().putSet("rate", 1).build())),
                "INVALID_REQUEST",
                "unknown quota");
        assertRejected(
                () ->
                        security.alterQuotas(
                                List.of(change, change.toBuilder().clearEntity().build())),
                "INVALID_REQUEST",
                "needs a user");
        assertThat(security.listQuotas()).isEmpty();
        var channel = node.connect();
        try {
            var watch =
                    MetadataServiceGrpc.newBlockingStub(channel)
                            .watchMetadata(WatchMetadataRequest.getDefaultInstance());
            assertThat(watch.next().hasSnapshot()).isTrue();

            security.alterQuotas(List.of(change));

            assertThat(
                            Stream.generate(watch::next)
                                    .flatMap(update -> update.getDelta().getChangesList().stream())
                                    .filter(MetadataChange::hasSecurityChanged)
                                    .findFirst()
                                    .orElseThrow()
                                    .getSecurityChanged())
                    .isEqualTo(SecurityChange.newBuilder().setQuotas(true).build());
        } finally {
            channel.shutdownNow();
        }
        assertThat(security.listQuotas())
                .containsExactly(
                        EntityQuotas.newBuilder()
                                .setEntity(entity)
                                .putLimits("producer_byte_rate", 1e6)
                                .build());
        assertThat(history("limited"))
                .singleElement()
                .asString()
                .endsWith("set producer_byte_rate of user limited, default client id to 1000000");
    }
}
