// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.remote.core.LostOffsets;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.core.RemoteLogVerification;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests how the health findings report that local retention is suspended.
class RemoteLogProblemsTest {

    @Test
    void searchThatDoesNotFinishIsReported() {
        var recent =
                report("orders-0", Optional.empty(), OptionalLong.of(UploadProgress.WINDOW_MS - 1));
        var lasting =
                report("orders-0", Optional.empty(), OptionalLong.of(UploadProgress.WINDOW_MS));

        assertThat(recent.hasProblem()).isFalse();
        assertThat(lasting.hasProblem()).isTrue();
        assertThat(message(lasting))
                .endsWith(
                        "has not finished its search for missing objects; local retention is"
                                + " suspended for orders-0");
    }

    @Test
    void partitionWithTheSameFindingDoesNotHideASuspension() {
        var lost = Optional.of(LostOffsets.of(0, 5, "an object is missing", true));

        assertThat(
                        message(
                                report("audit-0", lost, OptionalLong.empty()),
                                report("orders-3", lost, OptionalLong.of(0))))
                .startsWith("the object store lacks records of audit-0 (and 1 more)")
                .endsWith("local retention is suspended for orders-3; the disk is full within 2 h");
    }

    private static PartitionReport report(
            String name, Optional<LostOffsets> lost, OptionalLong suspendedMs) {
        var status =
                new RemoteLogStatus(
                        RemoteLogVerification.VERIFIED,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        lost,
                        suspendedMs.isEmpty());
        return PartitionReport.of(name, status, Optional.empty(), suspendedMs, 0);
    }

    private static String message(PartitionReport... reports) {
        var problems =
                RemoteLogProblems.of(
                        List.of(reports), 0, "the disk is full within 2 h", Optional.empty());
        assertThat(problems).hasSize(1);
        return problems.getFirst().message();
    }
}
