// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.recovery.SegmentRecoveryPolicy.Action;
import dev.weir.log.recovery.SegmentRecoveryPolicy.ContentState;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Gap;
import dev.weir.log.recovery.SegmentRecoveryPolicy.Rule;
import dev.weir.log.recovery.SegmentRecoveryPolicy.ScanFacts;
import dev.weir.log.recovery.SegmentRecoveryPolicy.SidecarState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;

/// Checks the decision table of [SegmentRecoveryPolicy] against every combination of scan results.
class SegmentRecoveryPolicyTest {

    @Test
    void exactlyOneRuleMatchesAnyFacts() {
        for (var facts : allFacts()) {
            assertThat(Arrays.stream(Rule.values()).filter(rule -> rule.matches(facts)))
                    .as("%s", facts)
                    .hasSize(1);
        }
    }

    @Test
    void everyRuleIsReachable() {
        var reached = EnumSet.noneOf(Rule.class);
        allFacts().forEach(facts -> reached.add(SegmentRecoveryPolicy.decide(facts)));

        assertThat(reached).containsExactlyInAnyOrder(Rule.values());
    }

    @Test
    void neverDiscardsDurableData() {
        for (var facts : allFacts()) {
            if (facts.durable() && facts.content() != ContentState.INTACT) {
                assertThat(SegmentRecoveryPolicy.decide(facts).action())
                        .as("%s", facts)
                        .isEqualTo(Action.FAIL);
            }
        }
    }

    @Test
    void keepsNothingAfterUnexplainedGap() {
        for (var facts : allFacts()) {
            if (facts.gap() == Gap.UNEXPLAINED) {
                assertThat(SegmentRecoveryPolicy.decide(facts).action())
                        .as("%s", facts)
                        .isIn(Action.DROP, Action.FAIL);
            }
        }
    }

    @Test
    void keepsNoSegmentWithoutBatches() {
        for (var facts : allFacts()) {
            if (facts.empty()) {
                assertThat(SegmentRecoveryPolicy.decide(facts).action())
                        .as("%s", facts)
                        .isIn(Action.DROP, Action.FAIL);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        // gap, sidecar, content, durable, empty, rule, action
        "NONE, ENDED, INTACT, false, false, INTACT_SEALED, KEEP",
        "NONE, OPEN, INTACT, false, false, INTACT_ACTIVE, SEAL",
        "NONE, MISSING, INTACT, true, false, INTACT_SIDECAR_REBUILT, SEAL",
        "NONE, UNREADABLE, INTACT, true, false, INTACT_SIDECAR_REBUILT, SEAL",
        "NONE, STALE, INTACT, false, false, INTACT_SIDECAR_REBUILT, SEAL",
        "NONE, FOREIGN, INTACT, false, false, FOREIGN_SIDECAR, FAIL",
        "NONE, FOREIGN, TORN, false, true, FOREIGN_SIDECAR, FAIL",
        "UNEXPLAINED, ENDED, INTACT, true, false, DURABLE_SEGMENT_MISSING, FAIL",
        "UNEXPLAINED, OPEN, INTACT, false, false, LOST_TAIL_BELOW, DROP",
        "NONE, OPEN, INTACT, false, true, NEVER_WRITTEN, DROP",
        "NONE, OPEN, BAD_CRC, true, false, DURABLE_BYTES_CORRUPT, FAIL",
        "NONE, ENDED, ENDS_EARLY, true, false, DURABLE_BYTES_CORRUPT, FAIL",
        "NONE, OPEN, TORN, false, true, NOTHING_VALID, DROP",
        "NONE, ENDED, ENDS_EARLY, false, false, TRUNCATE_LOST_TAIL, TRUNCATE",
        "NONE, OPEN, TORN, false, false, TRUNCATE_TORN_TAIL, TRUNCATE",
        "NONE, OPEN, BAD_CRC, false, false, TRUNCATE_BAD_CRC, TRUNCATE",
        "NONE, MISSING, OFFSET_DECREASED, false, false, TRUNCATE_OFFSET_DECREASED, TRUNCATE",
        "NONE, OPEN, EPOCH_UNCERTAIN, false, false, EPOCH_UNCERTAIN, FAIL",
        "NONE, OPEN, EPOCH_UNCERTAIN, false, true, EPOCH_UNCERTAIN, FAIL",
        "NONE, OPEN, EPOCH_UNCERTAIN, true, false, DURABLE_BYTES_CORRUPT, FAIL",
        "NONE, OPEN, NOT_AS_WRITTEN, false, false, CHECKSUM_MISMATCH, FAIL",
    })
    void selectsExpectedRuleAndAction(
            Gap gap,
            SidecarState sidecar,
            ContentState content,
            boolean durable,
            boolean empty,
            Rule rule,
            Action action) {
        var decided =
                SegmentRecoveryPolicy.decide(new ScanFacts(gap, sidecar, content, durable, empty));

        assertThat(decided).isEqualTo(rule);
        assertThat(decided.action()).isEqualTo(action);
    }

    private static List<ScanFacts> allFacts() {
        var all = new ArrayList<ScanFacts>();
        for (var gap : Gap.values()) {
            for (var sidecar : SidecarState.values()) {
                for (var content : ContentState.values()) {
                    for (var durable : new boolean[] {false, true}) {
                        for (var empty : new boolean[] {false, true}) {
                            all.add(new ScanFacts(gap, sidecar, content, durable, empty));
                        }
                    }
                }
            }
        }
        return all;
    }
}
