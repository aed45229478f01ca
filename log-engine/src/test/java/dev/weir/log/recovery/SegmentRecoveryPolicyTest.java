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
            if (facts.durable() && facts.content() != ContentState.WHOLE) {
                assertThat(SegmentRecoveryPolicy.decide(facts).action())
                        .as("%s", facts)
                        .isEqualTo(Action.REFUSE);
            }
        }
    }

    @Test
    void keepsNothingAfterUnexplainedGap() {
        for (var facts : allFacts()) {
            if (facts.gap() == Gap.UNEXPLAINED) {
                assertThat(SegmentRecoveryPolicy.decide(facts).action())
                        .as("%s", facts)
                        .isIn(Action.DROP, Action.REFUSE);
            }
        }
    }

    @Test
    void keepsNoSegmentWithoutBatches() {
        for (var facts : allFacts()) {
            if (facts.empty()) {
                assertThat(SegmentRecoveryPolicy.decide(facts).action())
                        .as("%s", facts)
                        .isIn(Action.DROP, Action.REFUSE);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        // gap, sidecar, content, durable, empty, row, action
        "NONE, ENDED, WHOLE, false, false, WHOLE_ENDED, KEEP",
        "NONE, OPEN, WHOLE, false, false, WHOLE_HEAD, SEAL",
        "NONE, MISSING, WHOLE, true, false, WHOLE_SIDECAR_REBUILT, SEAL",
        "NONE, UNREADABLE, WHOLE, true, false, WHOLE_SIDECAR_REBUILT, SEAL",
        "NONE, STALE, WHOLE, false, false, WHOLE_SIDECAR_REBUILT, SEAL",
        "NONE, FOREIGN, WHOLE, false, false, FOREIGN_SIDECAR, REFUSE",
        "NONE, FOREIGN, TORN, false, true, FOREIGN_SIDECAR, REFUSE",
        "UNEXPLAINED, ENDED, WHOLE, true, false, DURABLE_SEGMENT_MISSING, REFUSE",
        "UNEXPLAINED, OPEN, WHOLE, false, false, LOST_TAIL_BELOW, DROP",
        "NONE, OPEN, WHOLE, false, true, NEVER_WRITTEN, DROP",
        "NONE, OPEN, BAD_CRC, true, false, DURABLE_BYTES_DAMAGED, REFUSE",
        "NONE, ENDED, ENDS_EARLY, true, false, DURABLE_BYTES_DAMAGED, REFUSE",
        "NONE, OPEN, TORN, false, true, NOTHING_VALID, DROP",
        "NONE, ENDED, ENDS_EARLY, false, false, CUT_LOST_TAIL, CUT",
        "NONE, OPEN, TORN, false, false, CUT_TORN_TAIL, CUT",
        "NONE, OPEN, BAD_CRC, false, false, CUT_BAD_CRC, CUT",
        "NONE, MISSING, OFFSET_FALLS, false, false, CUT_OFFSET_FALLS, CUT",
        "NONE, OPEN, EPOCH_UNCERTAIN, false, false, EPOCH_UNCERTAIN, REFUSE",
        "NONE, OPEN, EPOCH_UNCERTAIN, false, true, EPOCH_UNCERTAIN, REFUSE",
        "NONE, OPEN, EPOCH_UNCERTAIN, true, false, DURABLE_BYTES_DAMAGED, REFUSE",
        "NONE, OPEN, NOT_AS_WRITTEN, false, false, CUT_NOT_AS_WRITTEN, CUT",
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
