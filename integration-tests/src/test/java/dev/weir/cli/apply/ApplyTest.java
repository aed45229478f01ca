// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.TopicListing;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests `weir apply`, `weir diff` and `weir export` for topics and settings. Each test has a node
/// of its own, because some change the cluster's settings.
@Tag("long")
@Timeout(120)
class ApplyTest {
    @TempDir private Path directory;
    private TestNode node;
    private WeirClient client;
    private FilesOperator files;

    @BeforeEach
    void start() {
        node = TestCluster.singleNode(directory.resolve("node"), Map.of("segment.ms", "7200000"));
        client = WeirClient.connect(node.address());
        files = new FilesOperator(directory.resolve("files"), "--bootstrap " + node.address());
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    @Test
    void exportAppliedToEmptyClusterGivesTheSameExport() throws IOException {
        var inputs = new FilesOperator(directory.resolve("inputs"), files.connection());
        var money =
                inputs.write(
                        "money.proto", "syntax = 'proto3'; message Money { int64 cents = 1; }");
        var price =
                inputs.write(
                        "price.proto",
                        "syntax = 'proto3'; import 'money.proto'; message P { Money net = 1; }");
        var pair =
                inputs.write(
                        "pair.schema.json", "{'type':'array','prefixItems':[{'minimum':1.50}]}");
        files.weir(
                "cluster config --config retention.ms=30d --config"
                        + " replica.catchup.bytes.per.second=10MB",
                "topic create no --partitions 3 --config retention.bytes=1500000 --config"
                        + " cleanup.policy=delete,compact",
                "topic create 010 --config cleanup.policy= --config retention.ms=010",
                "topic create 1e3 --config errors.deadletterqueue.group.enable=true",
                "topic create null",
                "group config a:#b --config errors.deadletterqueue.topic.name=1e3 --config"
                        + " filter=!(offset>1)",
                "acl grant alice --read orders* --write no --group * --transactional-id tx --host"
                        + " ::1",
                "acl grant ops --role operator",
                "acl deny * --read secret",
                "quota set --user 007 --default-client-id --producer-byte-rate 10MiB"
                        + " --request-percentage 0.5",
                "quota set --default-ip --connection-creation-rate 1000",
                "schema config --compatibility none",
                "schema register z/money " + money,
                "schema register price-value " + price + " --reference money.proto=z/money:1",
                "schema register pair " + pair,
                "schema register orders-value " + inputs.write("1.avsc", "'int'"),
                "schema register orders-value " + inputs.write("2.avsc", "'long'"),
                "schema register orders-value " + inputs.write("3.avsc", "'string'"),
                "schema register shared " + inputs.directory().resolve("3.avsc"),
                "schema delete orders-value --version 2",
                "schema config orders-value --compatibility full_transitive",
                "schema config returns-value --alias orders-value");

        files.onFiles("export").succeeded();

        assertThat(files.onFiles("diff").succeeded()).isEqualTo(FilesOperator.NO_DIFFERENCE + "\n");
        var exported = files.contents();
        assertThat(exported.get("cluster.yaml"))
                .contains("retention.ms: 30d", "second: 10MB", "segment.ms: 2h");
        assertThat(exported.get("topics.yaml"))
                .contains("\"no\":", "\"010\":", "\"1e3\":")
                .doesNotContain("__");
        assertThat(exported.get("subjects.yaml"))
                .contains("version: 3", "z/money:1", "FULL_TRANSITIVE");
        try (var empty = TestCluster.singleNode(directory.resolve("empty"))) {
            var connection = "--bootstrap " + empty.address();
            new FilesOperator(files.directory(), connection).apply();
            var again = new FilesOperator(directory.resolve("again"), connection);
            again.onFiles("export").succeeded();
            assertThat(again.contents()).isEqualTo(exported);
            assertThat(again.weir("acl list")).isEqualTo(files.weir("acl list"));
            assertThat(again.weir("quota list")).isEqualTo(files.weir("quota list"));
        }
        assertThat(files.failing("export")).contains("is not empty");
    }

    /// Terraform's provider took inherited values for a topic's own, and always showed a
    /// difference: https://github.com/Mongey/terraform-provider-kafka/issues/407
    @Test
    void inheritedValuesAndUnitsAreNoDifference() {
        files.weir(
                "cluster config --config max.compaction.lag.ms=259200000 --config"
                        + " max.message.bytes=8000096",
                "topic create orders --config cleanup.policy=delete,compact --config"
                        + " retention.ms=168h");
        files.declare(
                "topics: {orders: {config: {cleanup.policy: 'compact,delete', retention.ms: 7d}}}");

        assertThat(files.onFiles("diff").succeeded()).isEqualTo(FilesOperator.NO_DIFFERENCE + "\n");
    }

    /// JulieOps deleted all topics that its files lacked, including internal ones:
    /// https://github.com/kafka-ops/julie/issues/39
    ///
    /// Jikkou took every name with `__` for internal, and could not delete such topics:
    /// https://github.com/streamthoughts/jikkou/issues/640
    @Test
    void pruneDeletesOnlyWithinTheScopeAndAfterConfirmation() {
        Stream.of("a-kept", "a-old", "a-app-changelog", "b-other", "__foo")
                .forEach(name -> files.weir("topic create " + name));
        produceOldRecord("a-old");
        client.admin().alterGroupOffsets("reader", Map.of(new TopicPartition("a-kept", 0), 0L));
        var before = topics();
        assertThat(before).contains("__consumer_offsets");

        files.declare("topics: {a-kept: }");
        assertThat(files.failing("apply --prune --yes")).contains("--prune needs a scope");
        files.declare("scope: {topics: [a-*, __*], except: a-app-*}\ntopics: {a-kept: , a-new: }");
        assertThat(files.failing("apply --prune"))
                .contains("topic a-old is deleted with up to 1 record(s)", "add --yes");
        assertThat(topics()).isEqualTo(before);
        assertThat(files.apply("--yes")).contains("2 item(s) in the scope are not in the files");
        assertThat(topics()).containsAll(before);

        files.apply("--prune", "--yes");

        assertThat(topics())
                .containsExactlyInAnyOrder(
                        "a-kept", "a-new", "a-app-changelog", "b-other", "__consumer_offsets");
    }

    @Test
    void pruneKeepsTheAclsAndSettingsOfOtherTeams() {
        files.weir(
                "acl grant shared --read a-1 --read b-1 --read * --read a* --group a-old",
                "acl grant shared --operation describe --cluster",
                "group config a-old --config share.ordering=key",
                "group config b-old --config share.ordering=key",
                "quota set --user shared --producer-byte-rate 1MiB");
        files.declare("scope: {topics: a-*, groups: a-*}");

        assertThat(files.apply("--prune").lines().filter(line -> line.startsWith("-")))
                .containsExactly(
                        "- group settings a-old: share.ordering key -> (default)",
                        "- acl allow User:shared read on topic a-1",
                        "- acl allow User:shared read on group a-old");

        files.declare("scope: {cluster: true}");
        assertThat(files.apply("--prune"))
                .contains("- quota user shared", "describe on cluster", "2 to delete");
    }

    @Test
    void oneInvalidChangePreventsAllOthers() {
        files.weir("topic create wide --partitions 3");
        files.declare(
                """
                topics:
                  fine:
                  replicated: {replication-factor: 5}
                  wide: {partitions: 2}
                groups:
                  broken: {filter: 'offset >'}
                acls: [{user: alice, allow: read, topics: fine}]
                """);

        for (var command : List.of("diff", "apply --yes")) {
            assertThat(files.failing(command))
                    .contains(
                            "cluster.yaml:3: topics.replicated: cannot create topic replicated:"
                                    + " replication factor 5",
                            "cluster.yaml:4: topics.wide: the topic has 3 partitions",
                            "cluster.yaml:6: groups.broken: ",
                            "3 problem(s)");
        }
        assertThat(topics()).containsExactly("wide");
        assertThat(client.admin().security().listAcls()).isEmpty();
    }

    @Test
    void settingsThatADenialHidesOnAnOpenClusterAreNotTakenForAbsent() {
        files.weir(
                "topic create a --config retention.ms=1d",
                "acl deny * --operation describe-configs --topic a");

        assertThat(files.declare("topics: {a: }").failing("diff")).contains("DESCRIBE_CONFIGS");
    }

    @Test
    void settingsThatDeleteRecordsOrOffsetsNeedConfirmation() {
        files.weir("topic create orders --partitions 1 --config retention.ms=-1");
        produceOldRecord("orders");

        files.declare("topics: {orders: {config: {retention.ms: 1d}}}");
        assertThat(files.failing("apply"))
                .contains(
                        "retention.ms changes from no limit to 1d",
                        "delete up to 1 record(s)",
                        "add --yes");
        assertThat(files.weir("topic describe orders")).contains("retention.ms=-1");
        files.apply("--yes");

        files.declare("cluster: {offsets.retention.ms: 1d}");
        assertThat(files.failing("apply")).contains("deletes the offsets", "add --yes");
        files.apply("--yes");
    }

    /// Without `--yes`, nodes refuse each step that would delete the record, even for a moment.
    @Test
    void retentionMovesBetweenTopicAndClusterWithoutDeletingRecords() {
        files.weir("topic create orders --partitions 1 --config retention.ms=30d");
        produceOldRecord("orders");

        assertThat(files.declare("cluster: {retention.ms: 30d}\ntopics: {orders: }").apply())
                .doesNotContain("warning");
        files.declare(
                        "cluster: {retention.ms: 1d}\n"
                                + "topics: {orders: {config: {retention.ms: 30d}}}")
                .apply();

        assertThat(files.weir("topic describe orders"))
                .contains("retention.ms=2592000000 = 30d (topic)");
    }

    @Test
    void partitionsOfCompactedTopicWithRecordsNeedTheirOwnOption() {
        files.weir("topic create prices --partitions 1 --config cleanup.policy=compact");
        produceOldRecord("prices");
        files.declare("topics: {prices: {partitions: 2, config: {cleanup.policy: compact}}}");

        assertThat(files.failing("apply --yes"))
                .contains("--allow-key-remapping", "nothing was changed");
        files.apply("--allow-key-remapping");
    }

    @Test
    void bucketAndTieredTopicAreAppliedTogether() {
        try (var other =
                TestCluster.singleNode(
                        directory.resolve("tiered"),
                        Map.of("remote.storage.file.enable", "true"))) {
            var tiered =
                    new FilesOperator(
                            directory.resolve("bucket"), "--bootstrap " + other.address());
            tiered.declare(
                    """
                    cluster: {remote.storage.url: '%s', retention.ms: 90d}
                    topics: {events: {config: {remote.storage.enable: true, local.retention.ms: 10d}}}
                    """
                            .formatted(tiered.directory().toUri()));

            assertThat(tiered.apply()).contains("applied 2 change(s)");
        }
    }

    @Test
    void createTopicsReportsEachTopicAndLimitsTheRequest() {
        var response =
                client.admin()
                        .createTopics(
                                List.of(
                                        NewTopic.of("a", 1),
                                        NewTopic.of("a", 1),
                                        NewTopic.of("a b", 1),
                                        NewTopic.of("b", 2)),
                                false);

        assertThat(response.getTopicsList())
                .extracting(
                        each ->
                                each.hasError()
                                        ? ClientException.Rejected.of(each.getError()).reason()
                                        : "")
                .containsExactly("", "TOPIC_EXISTS", "INVALID_TOPIC_NAME", "");
        assertThat(topics()).containsExactly("a", "b");
        assertThatThrownBy(
                        () ->
                                client.admin()
                                        .createTopics(
                                                Collections.nCopies(1_001, NewTopic.of("c", 1)),
                                                true))
                .hasMessageContaining("at most 1000");
    }

    /// Omits the audit topic, which the node creates in the background.
    private List<String> topics() {
        return client.admin().listTopics(true).getTopicsList().stream()
                .map(TopicListing::getName)
                .filter(name -> !name.equals("__weir_audit"))
                .toList();
    }

    /// Writes a record that is ten days old.
    private void produceOldRecord(String topic) {
        long timeMs = System.currentTimeMillis() - Duration.ofDays(10).toMillis();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(new ProducerRecord(topic, 0, new byte[1], new byte[1], List.of(), timeMs))
                    .join();
        }
    }

    @Test
    void denialForEveryoneIsALockoutOnAnOpenClusterToo() {
        files.declare("topics: {a: }\nacls: [{user: '*', deny: all, topics: a}]");

        assertThat(files.failing("apply")).contains("loses ALTER on topic a", "add --yes");
    }

    @Test
    void pruningRefusesToDeleteADeclaredGroupsDeadLetterTopic() {
        files.weir("topic create q-dead --config errors.deadletterqueue.group.enable=true");
        files.declare(
                "scope: {topics: q-*}\ngroups: {q: {errors.deadletterqueue.topic.name: q-dead}}");

        assertThat(files.failing("apply --prune --yes")).contains("dead-letter topic q-dead");
        assertThat(files.weir("topic list")).contains("q-dead");
    }

    @Test
    void nodeWithoutQuorumDoesNotReportThatTheClusterMatches() {
        try (var cluster = TestCluster.ofThree(directory.resolve("three"))) {
            var alone =
                    new FilesOperator(
                            files.directory(),
                            "--via-bootstrap --bootstrap " + cluster.member(1).address());
            alone.declare("topics: {a: }").apply();

            cluster.stop(2, 3);

            await().untilAsserted(
                            () -> assertThat(alone.failing("diff")).contains("may be outdated"));
        }
    }

    @Test
    void oneWarningCoversAllPrunedTopicsWithoutRecords() {
        files.declare("topics: {e-1: , e-2: }").apply();

        assertThat(files.declare("scope: {topics: e-*}").failing("apply --prune"))
                .contains("2 topic(s) without records are deleted", "add --yes")
                .doesNotContain("up to 0");
    }
}
