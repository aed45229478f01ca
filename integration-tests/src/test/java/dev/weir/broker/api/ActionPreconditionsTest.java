// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CommitOffsetsResponse;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.ExpectedQuota;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.OffsetChange;
import dev.weir.api.v1.ResetShareOffsetsRequest;
import dev.weir.api.v1.ResetShareOffsetsResponse;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.SharePosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import io.grpc.StatusRuntimeException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;

/// Tests that an action is refused if what it has shown is no longer true, and reports what it did.
/// The requests go through every node, so some are forwarded.
class ActionPreconditionsTest {

    private static final int CALLERS = 6;

    @SharedCluster private static TestCluster cluster;

    @AutoClose private final WeirClient client = WeirClient.connect(cluster.bootstrap());

    @Test
    void oneOfSeveralResetsFromTheSameOffsetSucceeds() {
        var name = "pre-reset";
        var topic = create(name, 0);
        assertThat(reset(1, name, topic, null, 100).getChangesList())
                .singleElement()
                .matches(each -> !each.hasPreviousOffset() && each.getOffset() == 100);

        int winner = onlyWinner(caller -> reset(caller, name, topic, 100L, caller));

        for (int node = 0; node < 3; node++) {
            int via = node;
            assertRefused(() -> reset(via, name, topic, null, 50));
            assertThat(reset(via, name, topic, 100L, winner).getChanges(0).getPreviousOffset())
                    .as("a repetition")
                    .isEqualTo(winner);
        }
        assertThat(reset(2, name, topic, (long) winner, 70).getChangesList())
                .containsExactly(
                        OffsetChange.newBuilder()
                                .setTopic(name)
                                .setPreviousOffset(winner)
                                .setOffset(70)
                                .build());
    }

    @Test
    @Tag("long")
    void oneOfSeveralShareResetsFromTheSamePositionSucceeds() {
        var name = "pre-share";
        var topic = create(name, 10);
        assertThat(
                        resetShare(0, name, topic, SharePosition.newBuilder(), 9)
                                .getChanges(0)
                                .hasPreviousOffset())
                .isFalse();

        int winner =
                onlyWinner(
                        caller ->
                                resetShare(
                                        caller,
                                        name,
                                        topic,
                                        SharePosition.newBuilder().setStartOffset(9),
                                        caller));

        client.admin().deleteRecords(Map.of(new TopicPartition(name, 0), StartPosition.at(8)));
        var response =
                resetShare(1, name, topic, SharePosition.newBuilder().setStartOffset(winner), 7);
        assertThat(response.getChanges(0).getOffset()).as("raised to the log start").isEqualTo(8);
    }

    @Test
    @Tag("long")
    void shareResetIsRefusedAfterAJobAboveTheStartOffsetWasFinished() {
        var name = "pre-finished";
        var topic = create(name, 2);
        resetShare(0, name, topic, SharePosition.newBuilder(), 0);
        var groups = client.admin().shareGroups();
        try (var _ =
                client.worker(
                        WorkerConfig.of(name, name),
                        delivery -> {
                            if (delivery.record().offset() == 0) {
                                delivery.release(Duration.ofHours(1)).join();
                            }
                        })) {
            await("the second job")
                    .until(() -> groups.describe(name).getPartitions(0).getTotalAccepted() == 1);
        }
        await("an empty group").until(() -> groups.describe(name).getMembersCount() == 0);
        var shown = SharePosition.newBuilder().setStartOffset(0);

        for (int node = 0; node < 3; node++) {
            int via = node;
            assertRefused(() -> resetShare(via, name, topic, shown, 0));
        }
        assertThat(resetShare(0, name, topic, shown.setTotalFinished(1), 0).getChangesCount())
                .isOne();
    }

    @Test
    @Tag("long")
    void oneOfSeveralEditsOfTheSameSettingSucceeds() {
        var name = "pre-config";
        create(name, 0);
        client.admin().alterTopic(name, retention("9d"), AlterMode.ALLOW_DELETION);
        var shown = client.admin().describeTopic(name).getTopic();

        int winner =
                onlyWinner(
                        caller ->
                                client.admin()
                                        .alterTopic(
                                                shown,
                                                retention(10 + caller + "d"),
                                                AlterMode.KEEP_RECORDS));

        assertThat(client.admin().describeTopic(name).getTopic().getConfigsList())
                .filteredOn(each -> each.getName().equals("retention.ms"))
                .extracting(ConfigEntry::getValue)
                .containsExactly(String.valueOf(Duration.ofDays(10 + winner).toMillis()));
        var otherKey =
                new TopicChange(
                        0, Map.of("max.message.bytes", "5000"), List.of(), List.of(), false);
        client.admin().alterTopic(shown, otherKey, AlterMode.KEEP_RECORDS);
    }

    @Test
    @Tag("long")
    void oneOfSeveralFirstOverridesOfAGroupSucceeds() {
        var scope = new ConfigResource.Group("pre-group");
        var shown = client.admin().describeConfigs(scope).getConfigsList();

        onlyWinner(
                caller ->
                        client.admin()
                                .alterConfigs(
                                        scope,
                                        Map.of("share.retry.backoff.ms", "10" + caller),
                                        List.of(),
                                        AlterMode.KEEP_RECORDS,
                                        shown));
    }

    @Test
    @Tag("long")
    void preconditionCannotReadAKeyThatIsNotChanged() {
        var request =
                AlterTopicRequest.newBuilder().setTopic(create("pre-probe", 0)).setPartitions(2);
        request.addExpectedConfigsBuilder().setName("retention.ms").setValue("1");

        assertThat(rejection(() -> api(0).admin().alterTopic(request.build())).reason())
                .isEqualTo(ErrorReason.INVALID_CONFIG);
    }

    @Test
    @Tag("long")
    void oneOfSeveralEditsOfTheSameQuotaSucceeds() {
        int first =
                onlyWinner(caller -> setQuota(caller, ExpectedQuota.newBuilder(), 1_000 + caller));
        onlyWinner(
                caller ->
                        setQuota(
                                caller,
                                ExpectedQuota.newBuilder().setValue(1_000 + first),
                                2_000 + caller));
    }

    @Test
    @Tag("long")
    void concurrentDeletionsCountEachRecordOnce() {
        var topic = create("pre-records", 100);
        var request = DeleteRecordsRequest.newBuilder();
        request.addPartitionsBuilder().setTopic(topic).getBeforeBuilder().setOffset(60);
        assertThat(
                        api(0).admin()
                                .deleteRecords(request.build())
                                .getPartitions(0)
                                .getDeletedRecords())
                .isEqualTo(60);

        var counts =
                ConcurrentCalls.run(
                        CALLERS,
                        caller -> {
                            var each = DeleteRecordsRequest.newBuilder();
                            each.addPartitionsBuilder()
                                    .setTopic(topic)
                                    .getBeforeBuilder()
                                    .setOffset(70 + caller / 2);
                            return api(caller)
                                    .admin()
                                    .deleteRecords(each.build())
                                    .getPartitions(0)
                                    .getDeletedRecords();
                        });

        assertThat(counts.stream().mapToLong(each -> each).sum()).isEqualTo(12);
    }

    @Test
    @Tag("long")
    void actionsSpareATopicThatWasCreatedAgain() {
        var name = "pre-recreated";
        var old = create(name, 1);
        var shown = client.admin().describeTopic(name).getTopic();
        assertThat(client.admin().deleteTopic(shown).getPartitions()).isOne();
        create(name, 1);

        assertThat(
                        List.<Runnable>of(
                                () -> client.admin().deleteTopic(shown),
                                () ->
                                        client.admin()
                                                .deleteRecords(
                                                        shown, Map.of(0, StartPosition.LATEST)),
                                () ->
                                        client.admin()
                                                .alterTopic(
                                                        shown,
                                                        retention("1d"),
                                                        AlterMode.ALLOW_DELETION),
                                () -> reset(0, name, old, null, 0),
                                () -> resetShare(0, name, old, SharePosition.newBuilder(), 0)))
                .map(ActionPreconditionsTest::outcome)
                .containsOnly("UNKNOWN_TOPIC_ID");
    }

    /// Runs the action for several callers at once, and returns the only one that is not refused.
    private static int onlyWinner(IntConsumer action) {
        var outcomes = ConcurrentCalls.run(CALLERS, caller -> outcome(() -> action.accept(caller)));
        assertThat(outcomes).containsOnly("", "PRECONDITION_FAILED").containsOnlyOnce("");
        return outcomes.indexOf("");
    }

    private static void assertRefused(Runnable action) {
        assertThat(outcome(action)).isEqualTo("PRECONDITION_FAILED");
    }

    /// Returns the error reason, or an empty string for a success.
    private static String outcome(Runnable action) {
        try {
            action.run();
            return "";
        } catch (StatusRuntimeException e) {
            return rejection(e).reason().name();
        } catch (ClientException.Rejected e) {
            return e.reason();
        }
    }

    private static TestApiClient api(int caller) {
        return new TestApiClient(cluster.channel(1 + caller % 3));
    }

    private static TopicRef create(String name, int records) {
        cluster.createTopic(name, 1);
        cluster.awaitMetadataSync();
        var byName = TestApiClient.topic(name);
        if (records > 0) {
            api(0).append(
                            byName,
                            TestApiClient.batch(
                                    Collections.nCopies(records, "job").toArray(String[]::new)));
        }
        var topic =
                api(0).metadata()
                        .describeTopic(DescribeTopicRequest.newBuilder().setTopic(byName).build())
                        .getTopic();
        return TopicRef.newBuilder().setId(topic.getId()).build();
    }

    private static TopicChange retention(String value) {
        return new TopicChange(0, Map.of("retention.ms", value), List.of(), List.of(), false);
    }

    private static CommitOffsetsResponse reset(
            int caller, String group, TopicRef topic, @Nullable Long shown, long offset) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group).setIsReset(true);
        request.addOffsetsBuilder().setTopic(topic).setOffset(offset);
        var expected = request.addExpectedBuilder().setTopic(topic);
        if (shown != null) {
            expected.setOffset(shown);
        }
        return GroupServiceGrpc.newBlockingStub(api(caller).channel())
                .commitOffsets(request.build());
    }

    private static ResetShareOffsetsResponse resetShare(
            int caller, String name, TopicRef topic, SharePosition.Builder shown, long offset) {
        var request = ResetShareOffsetsRequest.newBuilder().setGroup(name);
        request.addOffsetsBuilder()
                .setTopic(name)
                .setTopicId(topic.getId())
                .setOffset(offset)
                .setExpected(shown);
        return ShareGroupServiceGrpc.newBlockingStub(api(caller).channel())
                .resetShareOffsets(request.build());
    }

    private static void setQuota(int caller, ExpectedQuota.Builder shown, double limit) {
        var request = AlterQuotasRequest.newBuilder();
        request.addChangesBuilder()
                .putSet("producer_byte_rate", limit)
                .addExpected(shown.setName("producer_byte_rate"))
                .getEntityBuilder()
                .setClientId("pre-quota");
        SecurityServiceGrpc.newBlockingStub(api(caller).channel()).alterQuotas(request.build());
    }
}
