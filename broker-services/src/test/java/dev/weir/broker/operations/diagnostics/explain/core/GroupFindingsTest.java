// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupFixture;
import dev.weir.broker.service.group.core.TransactionFixture;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.replica.core.fetch.LogBounds;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tests the findings of `weir explain group`, using group snapshots from a real coordinator state
/// machine.
class GroupFindingsTest {

    private static final EffectiveSetting RETENTION =
            new EffectiveSetting("offsets.retention.ms", "1000000", Source.FILE);

    private final GroupFixture groups = new GroupFixture();
    private final Map<TopicIdPartition, LogBounds> bounds = new HashMap<>();
    private Visibility visibility = Visibility.ALL;

    @BeforeEach
    void createTopic() {
        groups.createTopic("t", 2);
        setBounds("t", 0, 0, 0);
        setBounds("t", 1, 0, 0);
    }

    private void setBounds(String topic, int number, long logStart, long highWatermark) {
        bounds.put(partition(topic, number), new LogBounds(logStart, highWatermark, highWatermark));
    }

    private List<Finding> findings() {
        return GroupFindings.of(
                new GroupFacts(
                        groups.snapshot(),
                        groups.image,
                        bounds,
                        Set.of(),
                        RETENTION,
                        groups.time(),
                        visibility));
    }

    private List<HealthCode> codes() {
        return findings().stream().map(Finding::code).toList();
    }

    private Finding onlyFinding() {
        assertThat(findings()).hasSize(1);
        return findings().getFirst();
    }

    private void commit(long stream, int number, long offset) {
        groups.commit(stream, groups.assignment(stream).epoch(), partition("t", number), offset);
    }

    @Test
    void groupWithoutLagIsHealthy() {
        long member = groups.join("t");
        setBounds("t", 0, 0, 7);
        commit(member, 0, 7);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_HEALTHY);
        assertThat(onlyFinding().cause()).startsWith("1 member owns 2 partitions");
    }

    @Test
    void unknownGroupNamesOffsetsRetention() {
        var finding = GroupFindings.unknown("gone", RETENTION).getFirst();

        assertThat(finding.code()).isEqualTo(HealthCode.GROUP_UNKNOWN);
        assertThat(finding.cause()).contains("\"gone\"", "offsets.retention.ms=1000000 (file)");
        assertThat(finding.settings()).containsExactly(RETENTION);
    }

    @Test
    void unresponsiveCoordinatorPointsToOffsetsPartition() {
        var finding =
                GroupFindings.coordinatorUnresponsive("__consumer_offsets", 7, "it does not answer")
                        .getFirst();

        assertThat(finding.code()).isEqualTo(HealthCode.GROUP_COORDINATOR_UNRESPONSIVE);
        assertThat(finding.command()).isEqualTo("weir explain partition __consumer_offsets 7");
    }

    @Test
    void emptyGroupReportsTimeUntilOffsetsExpire() {
        long member = groups.join("t");
        commit(member, 0, 0);
        groups.handle(new GroupEvent.Left(member));
        groups.nowMs += 400_000;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_EMPTY);
        assertThat(onlyFinding().cause()).contains("6 min ago", "expire in 10 min", "(file)");
        assertThat(onlyFinding().measures()).containsEntry(Measure.DURATION_MS, 600_000L);
    }

    @Test
    void disconnectedMemberReportsTimeUntilRemoval() {
        long member = groups.joinStatic("till-3", "t");
        groups.handle(new GroupEvent.Disconnected(member));
        groups.nowMs += 4_000;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_MEMBERS_DISCONNECTED);
        assertThat(onlyFinding().cause()).contains("till-3", "2 partitions are reserved for 6.0 s");
        assertThat(onlyFinding().measures()).containsEntry(Measure.DURATION_MS, 6_000L);
    }

    @Test
    void pendingRevocationNamesPartitionAndMember() {
        groups.join("t");
        groups.join("t");
        groups.nowMs += 1_000;

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_PARTITIONS_REVOKING);
        assertThat(onlyFinding().cause())
                .startsWith("t-1 is being reassigned")
                .contains("until member test (m1) acknowledges", "within 4.0 s is removed");
        assertThat(onlyFinding().measures()).containsEntry(Measure.DURATION_MS, 4_000L);
    }

    @Test
    void reportsSubscribedTopicThatDoesNotExist() {
        groups.join("t", "later");

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_TOPICS_MISSING);
        assertThat(onlyFinding().cause())
                .contains("no topic matches \"later\"", "test (m1) subscribes");
    }

    @Test
    void recordsBehindOpenTransactionAreNotLag() {
        long member = groups.join("t");
        bounds.put(partition("t", 0), new LogBounds(0, 20, 7));
        commit(member, 0, 7);

        assertThat(codes())
                .containsExactly(HealthCode.GROUP_HEALTHY, HealthCode.GROUP_WAITS_FOR_TRANSACTION);
        assertThat(findings().getLast().cause()).contains("13 records in t-0");
        assertThat(findings().getLast().command()).isEqualTo("weir explain partition t 0");
    }

    @Test
    void reportsStandbyMembers() {
        for (int i = 0; i < 3; i++) {
            groups.join("t");
            groups.acknowledgeUntilStable();
        }

        assertThat(codes())
                .containsExactly(HealthCode.GROUP_HEALTHY, HealthCode.GROUP_MEMBERS_STANDBY);
        assertThat(findings().getLast().cause()).contains("3 members share 2 partitions");
    }

    @Test
    void partitionWithUnknownBoundsPointsToExplainPartition() {
        groups.join("t");
        bounds.remove(partition("t", 1));

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_PARTITIONS_UNAVAILABLE);
        assertThat(onlyFinding().command()).isEqualTo("weir explain partition t 1");
    }

    @Test
    void countsRecordsDeletedBeforeBeingRead() {
        long member = groups.join("t");
        commit(member, 1, 40);
        setBounds("t", 1, 100, 100);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_RECORDS_REMOVED);
        assertThat(onlyFinding().measures()).containsEntry(Measure.RECORDS, 60L);
        assertThat(onlyFinding().command()).isEqualTo("weir explain record t 1 40");
    }

    @Test
    void reportsLagWithoutConsumerSeparately() {
        long member = groups.join("t");
        commit(member, 0, 0);
        groups.handle(new GroupEvent.Left(member));
        setBounds("t", 0, 0, 12);

        assertThat(codes())
                .containsExactly(HealthCode.GROUP_EMPTY, HealthCode.GROUP_LAG_WITHOUT_CONSUMER);
        assertThat(findings().getLast().cause()).contains("a lag of 12 records in t-0 (12)");
    }

    @Test
    void reportsLagInUnsubscribedTopic() {
        long member = groups.join("t");
        commit(member, 0, 0);
        groups.handle(new GroupEvent.Left(member));
        groups.createTopic("u", 1);
        setBounds("u", 0, 0, 0);
        groups.join("u");
        setBounds("t", 0, 0, 12);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_LAG_WITHOUT_CONSUMER);
        assertThat(onlyFinding().advice()).startsWith("no member subscribes");
    }

    @Test
    void distinguishesLaggingFromStalledConsumers() {
        long member = groups.join("t");
        commit(member, 0, 10);
        commit(member, 1, 10);
        setBounds("t", 0, 0, 15);
        setBounds("t", 1, 0, 40);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_LAG);
        assertThat(onlyFinding().cause())
                .startsWith("the group has a lag of 35 records in t-1 (30) and t-0 (5)");
        assertThat(onlyFinding().measures()).containsEntry(Measure.RECORDS, 35L);
        assertThat(onlyFinding().advice()).contains("more consumers");

        groups.nowMs += 20 * 60_000;

        assertThat(onlyFinding().cause()).endsWith("the last commit was up to 20 min ago");
        assertThat(onlyFinding().command()).isEqualTo("weir group describe g");
    }

    @Test
    void quotesNamesForTheShell() {
        assertThat(DisplayText.shellQuote("billing-2")).isEqualTo("billing-2");
        assertThat(DisplayText.shellQuote("a; rm 'b'")).isEqualTo("'a; rm '\\''b'\\'''");
    }

    @Test
    void partitionWithoutCommitCausesNoLagFinding() {
        groups.join("t");
        setBounds("t", 0, 0, 800);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_HEALTHY);
        assertThat(onlyFinding().cause())
                .endsWith("the lag is unknown in 2 partitions without a committed offset");
    }

    @Test
    void patternDoesNotRevealWhetherItMatchesAHiddenTopic() {
        visibility = new Visibility(name -> !name.startsWith("secret"), _ -> true);
        groups.mayDescribe = visibility.topics();
        groups.joinMatching("[s]ecret.*");
        var withoutTopic = findings();

        groups.createTopic("secret", 1);

        assertThat(findings()).isEqualTo(withoutTopic);
        assertThat(codes()).containsExactly(HealthCode.GROUP_TOPICS_MISSING);
    }

    @Test
    void patternOfMemberThatOwnsHiddenPartitionsIsNotQuoted() {
        visibility = new Visibility(name -> !name.startsWith("secret"), _ -> true);
        groups.createTopic("secret", 1);
        groups.joinMatching("(secret)");

        assertThat(codes()).containsExactly(HealthCode.GROUP_HEALTHY);
    }

    @Test
    void namesAllMembersThatSubscribeToAMissingTopic() {
        groups.join("later");
        groups.join("later");

        assertThat(onlyFinding().cause()).contains("(m1)", "(m2)");
    }

    @Test
    void hiddenTopicsAreNotDiagnosedWhetherOrNotTheyExist() {
        long member = groups.join("t");
        groups.join("missing");
        setBounds("t", 0, 0, 7);
        commit(member, 0, 2);
        assertThat(codes()).contains(HealthCode.GROUP_LAG, HealthCode.GROUP_TOPICS_MISSING);

        visibility = new Visibility(_ -> false, _ -> true);

        assertThat(onlyFinding().cause()).endsWith("no lag (hidden topics were not checked)");
    }

    @Test
    void namesTheTransactionWhoseOffsetsStayPending() {
        groups.join("t");
        var producer = new TransactionFixture(groups, 1);
        producer.send(TransactionFixture.NO_MEMBER, partition("t", 1), 7);
        assertThat(codes()).containsExactly(HealthCode.GROUP_HEALTHY);

        groups.advanceTime(3_000);

        assertThat(onlyFinding().code()).isEqualTo(HealthCode.GROUP_OFFSETS_PENDING);
        assertThat(onlyFinding().cause())
                .contains("producer " + producer.producerId(), "t-1 for 3.0 s");
        visibility = new Visibility(_ -> false, _ -> true);
        assertThat(codes()).containsExactly(HealthCode.GROUP_HEALTHY);
    }
}
