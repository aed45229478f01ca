// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.admin.voters.core.VoterStepPlanner.Plan;
import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.CommittedVoters;
import dev.weir.metadata.record.QuorumVoter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests how a change to the metadata quorum's voter set is split into steps. In the test cases,
/// node 1 is the leader, and `3'` stands for node 3 with a new metadata directory, as after a disk
/// replacement.
class VoterStepPlannerTest {

    @ParameterizedTest(name = "{0} with {1} down to {2}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    1 2 3     | 0 | 1 2 3      | ""
                    1         | 0 | 1 2 3      | 1 2, 1 2 3
                    1         | 0 | 1 2 3 4 5  | 1 2, 1 2 3, 1 2 3 4 5
                    1 2 3     | 0 | 1 2 3 4 5  | 1 2 3 4 5
                    1 2 3 4 5 | 0 | 3 4 5      | 3 4 5
                    1 2 3     | 0 | 2          | 2
                    1         | 0 | 2          | 1 2, 2
                    1 2 3     | 0 | 2 3 4      | 2 3 4
                    1 2 3     | 3 | 1 2 4      | 1 2 4
                    1 2 3     | 3 | 1 2 3'     | 1 2 3'
                    1 2 3     | 0 | 4 5 6      | 1 3 4, 1 4 5, 4 5 6
                    1 2 3     | 3 | 4 5 6      | 1 2 4, 1 4 5, 4 5 6
                    1 2 3     | 3 | 3' 4 5     | 1 2 3', 1 3' 4, 3' 4 5
                    """)
    void plansSteps(String current, int down, String target, String expected) {
        var plan =
                (Plan.Steps)
                        VoterStepPlanner.plan(
                                committed(voters(current), Set.of(down)), voters(target), 1);

        assertThat(plan.steps())
                .isEqualTo(
                        Stream.of(expected.split(", "))
                                .filter(step -> !step.isEmpty())
                                .map(VoterStepPlannerTest::voters)
                                .toList());
    }

    @Test
    void refusesStepWithoutLiveMajority() {
        assertThat(VoterStepPlanner.plan(committed(voters("1 2 3"), Set.of(3)), voters("1 3"), 1))
                .isEqualTo(new Plan.NoMajority(List.of(1, 3), List.of(3)));
    }

    @Test
    void recordsNewAddressOfSoleVoterInFirstStep() {
        var sole = voters("1").getFirst();
        var moved = new QuorumVoter(1, sole.directoryId(), new Endpoint("elsewhere", 1));
        var target = Stream.concat(Stream.of(moved), voters("2 3").stream()).toList();

        var plan =
                (Plan.Steps) VoterStepPlanner.plan(committed(List.of(sole), Set.of()), target, 1);

        assertThat(plan.steps()).hasSize(2).allMatch(step -> step.contains(moved));
    }

    @Test
    void everyChangeAmongSevenNodesEndsAndObeysTheLimitOfRatis() {
        for (int size = 1; size <= 7; size++) {
            for (int mask = 1; mask < 1 << 7; mask++) {
                var before = subset((1 << size) - 1);
                var target = subset(mask);
                var plan =
                        (Plan.Steps) VoterStepPlanner.plan(committed(before, Set.of()), target, 1);
                for (var after : plan.steps()) {
                    long kept = after.stream().filter(before::contains).count();
                    assertThat(
                                    after.size() - kept < kept
                                            || (before.size() == 1 && after.size() == 2))
                            .isTrue();
                    assertThat(after.size()).isGreaterThanOrEqualTo(Math.min(size, target.size()));
                    before = after;
                }
                assertThat(before).isEqualTo(target);
            }
        }
    }

    private static List<QuorumVoter> subset(int mask) {
        return IntStream.range(0, 7)
                .filter(bit -> (mask >> bit & 1) == 1)
                .mapToObj(bit -> voter(String.valueOf(bit + 1)))
                .toList();
    }

    private static CommittedVoters committed(List<QuorumVoter> voters, Set<Integer> down) {
        var live = new HashSet<>(VoterStepPlanner.nodeIds(voters));
        live.removeAll(down);
        return new CommittedVoters(0, voters, live);
    }

    private static List<QuorumVoter> voters(String names) {
        return Stream.of(names.split(" ")).map(VoterStepPlannerTest::voter).toList();
    }

    private static QuorumVoter voter(String name) {
        int nodeId = name.charAt(0) - '0';
        return new QuorumVoter(
                nodeId, new UUID(name.length(), nodeId), new Endpoint("host", nodeId));
    }
}
