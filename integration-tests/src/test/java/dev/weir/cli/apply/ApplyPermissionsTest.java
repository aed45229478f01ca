// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests `weir apply`, `weir diff` and `weir export` for users that have only some permissions.
/// Each test has its own user and names.
@Tag("long")
@Timeout(120)
class ApplyPermissionsTest {
    private static final TestCertificates AUTHORITY = new TestCertificates();

    @TempDir private static Path directory;
    private static TestNode node;
    private static FilesOperator admin;

    @BeforeAll
    static void start() {
        var tls = AUTHORITY.node(directory.resolve("tls"), 1);
        node = TestCluster.singleNode(directory, Map.of("tls.dir", tls.toString()));
        admin = as(AUTHORITY.superUser(directory.resolve("admin")));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static FilesOperator as(Path profile) {
        return new FilesOperator(
                profile.resolve("files"),
                "--profile " + profile + " --bootstrap " + node.address());
    }

    private static FilesOperator user(String name) {
        return as(AUTHORITY.user(directory.resolve(name), name));
    }

    /// JulieOps deleted the ACLs that it needed itself:
    /// https://github.com/kafka-ops/julie/issues/238
    @Test
    void planThatLocksOutItsUserSaysSoFirstAndStillCompletes() {
        admin.weir("acl grant ci --role owner --topic ci-*", "acl grant zed --read ci-old");
        var ci = user("ci").declare("scope: {topics: ci-*}\ntopics: {ci-orders: }");

        assertThat(ci.failing("apply --prune"))
                .contains("user ci, who runs this command, loses ALTER on topic ci-*", "add --yes");
        assertThat(admin.weir("acl list ci")).contains("grant");

        ci.onFiles("apply --prune --yes").succeeded();
        assertThat(admin.weir("topic list")).contains("ci-orders");
        assertThat(admin.weir("acl list")).doesNotContain("ci-");
    }

    @Test
    void denialForEveryUserIsALockoutAndIsCreatedLast() {
        admin.weir("acl grant lead --role owner --topic lead-*");
        var lead =
                user("lead")
                        .declare(
                                "topics: {lead-a: }\n"
                                        + "acls: [{user: '*', deny: create, topics: lead-*}]");

        assertThat(lead.failing("apply")).contains("loses CREATE on topic lead-*");

        lead.apply("--yes");
    }

    @Test
    void ownerOfPrefixAppliesManyAclsAndIsNamedInTheHistory() {
        admin.weir("acl grant shop --role owner --topic shop-*");
        var names = IntStream.range(0, 300).mapToObj(i -> "shop-" + i).toList();
        var shop = user("shop");
        shop.write("order.avsc", "'long'");
        shop.declare(
                """
                topics: {shop-0: {config: {retention.ms: 30d}}}
                acls: [{user: reader, allow: read, topics: %s}]
                subjects: {shop-0-value: {versions: [{file: order.avsc, id: 77}]}}
                """
                        .formatted(names));

        assertThat(shop.apply())
                .contains("applied 302 change(s)", "that needs ALTER_CONFIGS on the cluster");

        assertThat(admin.weir("cluster history")).containsPattern("shop.* created topic shop-0");
        shop.declare("topics: {shop-0: }");
        assertThat(shop.apply()).contains("changes from 30d to the cluster's default");
    }

    @Test
    void readerSeesThePlanButApplyChangesNothingWithoutAllPermissions() {
        admin.weir(
                "acl grant review --operation describe,describe-configs --cluster --topic review-*",
                "acl grant review --operation create --topic review-a");
        var review = user("review");
        review.write("a.avsc", "'long'");
        review.declare(
                """
                topics: {review-a: , review-b: }
                acls: [{user: review, allow: read, topics: review-a}]
                quotas: [{user: review, producer_byte_rate: 1MB}]
                subjects: {review-a-value: {versions: [a.avsc]}}
                """);

        var diff = review.onFiles("diff --output json");

        assertThat(diff.exitCode()).as(diff.err()).isEqualTo(3);
        var plan = JsonParser.parseString(diff.out()).getAsJsonObject();
        assertThat(plan.getAsJsonArray("changes")).hasSize(5);
        assertThat(plan.get("warnings").toString()).contains("may not make 4 of the changes");
        assertThat(review.failing("apply"))
                .contains("cluster.yaml:1: topics.review-b: ", "4 problem(s); nothing was changed");
        assertThat(admin.weir("topic list")).doesNotContain("review-a");
    }

    @Test
    void hiddenSettingsAreNotTakenForAbsent() {
        admin.weir(
                "topic create hidden-a --config retention.ms=1d",
                "acl grant partial --read hidden-a",
                "topic create hidden-b",
                "acl grant partial --operation create --topic hidden-b");
        var partial = user("partial");

        assertThat(partial.failing("export --scope hidden-*")).contains("DESCRIBE_CONFIGS topic");
        assertThat(partial.declare("topics: {hidden-a: }").failing("diff"))
                .contains("DESCRIBE_CONFIGS topic");
        assertThat(partial.declare("cluster:").failing("diff"))
                .contains("DESCRIBE_CONFIGS the cluster");
        assertThat(partial.declare("topics: {hidden-b: }").failing("diff"))
                .contains("has DESCRIBE on it");
    }

    @Test
    void whatAUserCannotSeeIsNeitherOfferedForPruningNorReportedAsPruned() {
        admin.weir(
                "topic create blind-a",
                "acl grant blind --operation describe,describe-configs --topic blind-*",
                "acl grant other --read blind-a");
        var blind = user("blind");

        blind.onFiles("export --scope blind-*").succeeded();

        assertThat(blind.directory().resolve("topics.yaml")).exists();
        assertThat(blind.directory().resolve("scope.yaml")).doesNotExist();
        blind.declare("scope: {topics: blind-*}");
        assertThat(blind.failing("apply --prune")).doesNotContain(FilesOperator.NO_DIFFERENCE);
    }

    @Test
    void aclOutsideTheOwnersPrefixIsRefusedBeforeAnyChange() {
        admin.weir("acl grant team --role owner --topic team-*");
        var team =
                user("team")
                        .declare(
                                """
                                acls:
                                  - {user: app, allow: read, topics: team-a}
                                  - {user: app, allow: read, topics: foreign}
                                """);

        assertThat(team.failing("apply"))
                .contains("cluster.yaml:3", "lacks GRANT", "nothing was changed");
        team.declare("acls: [{user: '*', deny: write, topics: team-archive}]");
        assertThat(team.failing("apply")).contains("loses WRITE on topic team-archive");
    }
}
