// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.options;
import static dev.weir.broker.service.consume.ConsumeFixture.subscription;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.client.Assignor;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.TreeSet;

/// Tests the defaults and the validation of [ConsumeOptions].
class ConsumeOptionsTest {

    @Test
    void zeroSelectsDefaultLimits() {
        var options = options().maxRecords(0).maxDeliveries(0).build();

        assertThat(options.maxRecords()).isEqualTo(500);
        assertThat(options.maxDeliveries()).isEqualTo(4);
    }

    @Test
    void configuresMemberWithManualCommitsAndLimitedReadAhead() {
        var subscription =
                new GroupSubscription(
                        new TreeSet<>(List.of("t")), "u.*", AssignmentStrategy.RACK, "east");

        var options =
                ConsumeOptions.builder("g", subscription)
                        .start(StartPosition.LATEST)
                        .instanceId("instance")
                        .clientId("app")
                        .isolation(IsolationLevel.READ_UNCOMMITTED)
                        .skipCorrupt(true)
                        .build();

        assertThat(options.config())
                .isEqualTo(
                        ConsumerConfig.builder("g")
                                .topics("t")
                                .topicPattern("u.*")
                                .assignor(Assignor.RACK)
                                .rack("east")
                                .startPosition(StartPosition.LATEST)
                                .groupInstanceId("instance")
                                .clientId("app")
                                .isolationLevel(dev.weir.client.IsolationLevel.READ_UNCOMMITTED)
                                .skipCorrupt()
                                .manualCommit()
                                .reader(new ReaderConfig(128 * 1024, 128 * 1024))
                                .build());
    }

    @Test
    void rejectsInvalidValueAndNamesItsField() {
        assertRejected("group", () -> ConsumeOptions.builder("", subscription("", "t")));
        assertRejected("start.offset", () -> options().start(StartPosition.at(0)));
        assertRejected("max_records", () -> options().maxRecords(-1));
        assertRejected("max_records", () -> options().maxRecords(10_001));
        assertRejected("max_deliveries", () -> options().maxDeliveries(1_001));
        assertRejected("processing_timeout_ms", () -> options().processingTimeoutMs(999));
        assertRejected("processing_timeout_ms", () -> options().processingTimeoutMs(86_400_001));
    }

    private static void assertRejected(String field, Runnable setter) {
        assertThatThrownBy(setter::run)
                .isInstanceOf(ApiException.class)
                .hasMessageContaining(field);
    }
}
