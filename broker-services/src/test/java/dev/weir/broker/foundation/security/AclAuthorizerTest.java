// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static dev.weir.broker.foundation.security.Authorizer.Operation.ALTER;
import static dev.weir.broker.foundation.security.Authorizer.Operation.ALTER_CONFIGS;
import static dev.weir.broker.foundation.security.Authorizer.Operation.DESCRIBE;
import static dev.weir.broker.foundation.security.Authorizer.Operation.DESCRIBE_CONFIGS;
import static dev.weir.broker.foundation.security.Authorizer.Operation.READ;
import static dev.weir.broker.foundation.security.Authorizer.Operation.WRITE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.security.Authorizer.Action;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.common.security.Acl;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the decisions of [AclAuthorizer], and what [AccessControl] records about them.
/// `AclOracleTest` compares the decisions with Kafka's.
class AclAuthorizerTest {
    private static final RequestContext ALICE = caller(new Principal.User("alice"), "10.0.0.1");

    private TreeSet<Acl> acls = new TreeSet<>();
    private final AclAuthorizer authorizer =
            new AclAuthorizer(() -> acls, _ -> false, Runnable::run);
    private final List<AuditEvent> events = new ArrayList<>();
    private final AccessControl access = new AccessControl(authorizer, events::add);

    private static RequestContext caller(Principal principal, String host) {
        var address = new InetSocketAddress(InetAddress.ofLiteral(host), 1);
        return RequestContext.ofConnection(
                principal, "grpc", address, RequestContext.Source.CLIENT);
    }

    private Set<Operation> onTopic(String name) {
        return access.authorizedOperations(ALICE, new Resource.Topic(name));
    }

    private boolean mayWriteAnyTopic(String... texts) {
        acls = TestAcls.acls(texts);
        return authorizer.allowsAnyTopic(ALICE, WRITE, Stream.empty());
    }

    /// ACLs are switched on before any exists, and lock out the nodes themselves
    /// (bitnami/containers 23237).
    @Test
    void nodeWithoutMetadataAllowsOnlyNodesAndSuperUsers() {
        var empty =
                new AclAuthorizer(
                        () -> ClusterImage.EMPTY.security().acls(), _ -> false, Runnable::run);
        var control = new AccessControl(empty);

        assertThat(control.authorizedOperations(ALICE, new Resource.Cluster())).isEmpty();
        assertThat(control.authorizedOperations(ALICE, new Resource.Topic("t"))).isEmpty();
        assertThat(List.of(new Principal.Node(1), new Principal.SuperUser("alice")))
                .allMatch(
                        each ->
                                control.allows(
                                        caller(each, "10.0.0.1"), ALTER, new Resource.Cluster()));
    }

    @Test
    void anonymousMayDoWhatIsNotDeniedOnOpenListenerAndOtherwiseNothing() {
        var anonymous = caller(Principal.ANONYMOUS, "10.0.0.1");
        var read = new Action(READ, new Resource.Topic("t"));
        var open = new AclAuthorizer(() -> acls, Principal.ANONYMOUS::equals, Runnable::run);

        acls = TestAcls.acls("* ALLOW ALL TOPIC *", "anonymous ALLOW ALL TOPIC *");
        assertThat(authorizer.allows(anonymous, read)).isFalse();
        assertThat(authorizer.allowsAnyTopic(anonymous, WRITE, Stream.empty())).isFalse();

        acls = TestAcls.acls("* DENY ALL TOPIC secret", "* DENY ALL CLUSTER");
        assertThat(open.allows(anonymous, read)).isTrue();
        assertThat(open.allows(anonymous, new Action(READ, new Resource.Topic("secret"))))
                .isFalse();
        assertThat(
                        open.allows(
                                anonymous,
                                new Action(Authorizer.Operation.ALTER, new Resource.Cluster())))
                .isTrue();
        assertThat(open.allowsAnyTopic(anonymous, WRITE, Stream.empty())).isTrue();
        assertThat(open.allows(ALICE, read)).isFalse();
    }

    @Test
    void allowImpliesDescribeButDenyDoesNot() {
        acls =
                TestAcls.acls(
                        "alice ALLOW WRITE TOPIC a",
                        "alice ALLOW ALTER_CONFIGS TOPIC b",
                        "alice ALLOW DESCRIBE TOPIC c",
                        "alice DENY READ TOPIC c");

        assertThat(onTopic("a")).containsExactly(WRITE, DESCRIBE);
        assertThat(onTopic("b")).containsExactly(DESCRIBE_CONFIGS, ALTER_CONFIGS);
        assertThat(onTopic("c")).containsExactly(DESCRIBE);
    }

    @Test
    void denyWinsOverMoreSpecificAllow() {
        acls = TestAcls.acls("alice ALLOW READ TOPIC pay-1 10.0.0.1", "* DENY ALL TOPIC pay*");

        assertThat(onTopic("pay-1")).isEmpty();
    }

    /// A prefixed ACL is ignored, because another prefix sorts between it and the topic's name
    /// (apache/kafka 12695).
    @Test
    void prefixIsNotShadowedByOtherPrefixesThatSortBetweenItAndTheName() {
        acls =
                TestAcls.acls(
                        "alice ALLOW READ TOPIC foobar*",
                        "alice ALLOW READ TOPIC fooa*",
                        "alice ALLOW WRITE TOPIC foo",
                        "alice DENY READ TOPIC f*");

        assertThat(onTopic("foobar")).containsExactly(DESCRIBE);
    }

    @Test
    void nameThatSortsBeforeTheWildcardIsMatched() {
        acls = TestAcls.acls("alice ALLOW READ GROUP *", "alice DENY READ GROUP !!*");

        assertThat(access.allows(ALICE, READ, new Resource.Group("!!a"))).isFalse();
        assertThat(access.allows(ALICE, READ, new Resource.Group("!a"))).isTrue();
    }

    @Test
    void aclAppliesOnlyToItsUserAndHost() {
        acls =
                TestAcls.acls(
                        "alic ALLOW ALL TOPIC *",
                        "alice2 ALLOW ALL TOPIC *",
                        "alice ALLOW ALL TOPIC elsewhere 10.0.0.2",
                        "alice ALLOW DESCRIBE TOPIC here 10.0.0.1",
                        "alice DENY DESCRIBE TOPIC here 10.0.0.2");

        assertThat(onTopic("elsewhere")).isEmpty();
        assertThat(onTopic("here")).containsExactly(DESCRIBE);
    }

    @Test
    void aclForOneOperationAllowsNoOtherExceptDescribing() {
        for (var operation : Operation.values()) {
            acls = TestAcls.acls("alice ALLOW " + operation + " TOPIC t");

            assertThat(Operation.values())
                    .filteredOn(each -> access.allows(ALICE, each, new Resource.Topic("t")))
                    .contains(operation)
                    .isSubsetOf(
                            operation, operation == ALTER_CONFIGS ? DESCRIBE_CONFIGS : DESCRIBE);
        }
    }

    @Test
    void listenersRunAfterEverySnapshot() {
        var runs = new AtomicLong();
        var _ = authorizer.addListener(runs::incrementAndGet);

        authorizer.onSnapshot(ClusterImage.EMPTY);
        authorizer.onSnapshot(ClusterImage.EMPTY);

        assertThat(runs).hasValue(2);
    }

    @Test
    void onlyNodesMayChangeTheRecordsOfTheAuditTopic() {
        var id = new UUID(1, 2);
        var image = ClusterImage.EMPTY.with(List.of(new TopicCreated(id, "__weir_audit")));
        var key = new RequestedTopic.ById(id);
        var admin = caller(new Principal.SuperUser("admin"), "10.0.0.1");

        for (var operation : List.of(WRITE, Operation.DELETE)) {
            assertThatThrownBy(() -> access.resolveTopic(image, key, admin, operation))
                    .hasMessageContaining("internal");
            assertThat(access.findTopic(image, key, admin, operation)).isEmpty();
        }
        assertThat(access.findTopic(image, key, RequestContext.ofNode(1), WRITE)).isPresent();
    }

    @Test
    void aclForTopicsDoesNotCoverGroupsOfTheSameName() {
        acls = TestAcls.acls("alice ALLOW READ TOPIC pay*");

        assertThat(access.authorizedOperations(ALICE, new Resource.Group("pay-1"))).isEmpty();
    }

    @Test
    void writeOnAnyTopicCountsTopicsThatDoNotExistUnlessAllAreDenied() {
        assertThat(mayWriteAnyTopic("alice ALLOW WRITE TOPIC new*", "alice DENY WRITE TOPIC new"))
                .isTrue();
        assertThat(mayWriteAnyTopic("* ALLOW ALL TOPIC *", "alice DENY WRITE TOPIC n*")).isTrue();
        assertThat(mayWriteAnyTopic("alice ALLOW WRITE TOPIC new*", "* DENY ALL TOPIC n*"))
                .isFalse();
        assertThat(mayWriteAnyTopic("alice ALLOW WRITE TOPIC new 10.0.0.2")).isFalse();
        assertThat(mayWriteAnyTopic("alice ALLOW READ TOPIC *")).isFalse();
        assertThat(mayWriteAnyTopic("alice ALLOW ALL GROUP *")).isFalse();
    }

    @Test
    void permissionsVersionChangesOnlyWithTheCallersAcls() {
        acls = TestAcls.acls("alice ALLOW READ TOPIC a");
        var version = access.permissionsVersion(ALICE);

        acls = TestAcls.acls("alice ALLOW READ TOPIC a", "alice2 ALLOW READ TOPIC a");
        assertThat(access.permissionsVersion(ALICE)).isEqualTo(version);
        acls = TestAcls.acls("alice ALLOW READ TOPIC a", "* DENY READ GROUP a");
        assertThat(access.permissionsVersion(ALICE)).isNotEqualTo(version);
    }

    /// Scanning would take 7,000 comparisons for each topic. Reported in apache/kafka 22826.
    @Test
    void workForATopicDoesNotGrowWithTheAclsOfOtherUsersResourcesOrHosts() {
        for (var format :
                List.of(
                        "user-%d ALLOW READ TOPIC topic*", "alice ALLOW READ TOPIC topic-%dx*",
                        "* ALLOW READ TOPIC topic-%dx", "alice ALLOW READ TOPIC * 10.0.0.0%d")) {
            var comparisons = new AtomicLong();
            acls =
                    new TreeSet<>(
                            (a, b) -> {
                                comparisons.incrementAndGet();
                                return a.compareTo(b);
                            });
            IntStream.range(0, 7_000).forEach(i -> acls.add(TestAcls.acl(format.formatted(i))));
            acls.add(TestAcls.acl("alice ALLOW READ TOPIC t*"));
            comparisons.set(0);

            assertThat(IntStream.range(0, 500))
                    .allMatch(i -> access.mayDescribeTopic(ALICE, "topic-" + i));
            assertThat(comparisons.get() / 500).as(format).isLessThan(200);
        }
    }

    @Test
    void onlyDenialsOfRequestedActionsAreRecorded() {
        acls = TestAcls.acls("alice ALLOW CREATE TOPIC mine", "alice ALLOW WRITE TOPIC mine");
        var image = ClusterImage.EMPTY.with(List.of(new TopicCreated(new UUID(1, 2), "other")));

        access.requireCreateTopic(ALICE, "mine");
        access.requireAnyWrite(ALICE, image);
        assertThat(access.mayDescribeTopic(ALICE, "other")).isFalse();
        assertThat(access.findTopic(image, new RequestedTopic.ByName("other"), ALICE, READ))
                .isEmpty();
        assertThat(events).isEmpty();

        assertThatThrownBy(() -> access.requireGroup(ALICE, READ, "g"))
                .hasMessageContaining("principal \"alice\" is not authorized to READ group \"g\"");
        assertThat(events)
                .containsExactly(
                        new AuditEvent(
                                AuditEvent.Type.DENIED,
                                "alice",
                                "10.0.0.1",
                                "grpc",
                                "READ group \"g\"",
                                ""));
    }

    @Test
    void idOfVisibleTopicIsDeniedInsteadOfUnknown() {
        acls = TestAcls.acls("alice ALLOW WRITE TOPIC t");
        var id = new UUID(1, 2);
        var image = ClusterImage.EMPTY.with(List.of(new TopicCreated(id, "t")));

        assertThatThrownBy(
                        () -> access.resolveTopic(image, new RequestedTopic.ById(id), ALICE, READ))
                .hasMessageContaining("not authorized to READ topic \"t\"");
    }
}
