// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.storage.CompactionStatus;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

class CompactionProblemTest {

    @Test
    void namesTheLargestBacklogThatGrows() {
        var shrinking = status(0, 9 << 20, false);
        var due = List.of(shrinking, status(1, 1 << 20, true), status(2, 2 << 20, true));

        var problem = CompactionProblem.of(due, ClusterImage.EMPTY).orElseThrow();

        assertThat(problem.message()).endsWith("-2 (backlog: 2MiB) and 1 more");
        assertThat(problem.mayNameTopics()).isTrue();
        assertThat(CompactionProblem.of(List.of(shrinking), ClusterImage.EMPTY)).isEmpty();
    }

    @Test
    void blockingBatchIsReportedBesideABacklog() {
        var blocked =
                new CompactionStatus(
                        new TopicIdPartition(new UUID(1, 2), 7), 0, false, OptionalLong.of(42));

        var problem =
                CompactionProblem.of(List.of(blocked, status(1, 1, true)), ClusterImage.EMPTY)
                        .orElseThrow();

        assertThat(problem.message()).contains("does not keep up", "-7 (", "batch at offset 42");
        assertThat(problem.remedy()).contains("WEIR_HEAP", "every key of the batch");
    }

    private static CompactionStatus status(int partition, long bytes, boolean isBehind) {
        return new CompactionStatus(
                new TopicIdPartition(new UUID(1, 2), partition),
                bytes,
                isBehind,
                OptionalLong.empty());
    }
}
