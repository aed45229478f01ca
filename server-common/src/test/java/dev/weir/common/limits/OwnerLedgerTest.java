// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Random;

/// Compares [OwnerLedger] with an array of amounts, in random sequences of changes.
class OwnerLedgerTest {

    private static final int STEPS = 500;

    private static final List<ResourceOwner> OWNERS =
            List.of(
                    ResourceOwner.SYSTEM,
                    ResourceOwner.user("alice"),
                    ResourceOwner.address("10.0.0.1", ""),
                    ResourceOwner.address("10.0.0.1", "reports"));

    private final OwnerLedger ledger = new OwnerLedger();
    private final long[] model = new long[OWNERS.size()];

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void agreesWithTheModelAndRejectsReleasesAboveTheAmount(long seed) {
        var random = new Random(seed);
        for (int step = 0; step < STEPS; step++) {
            int index = random.nextInt(model.length);
            var owner = OWNERS.get(index);
            long change = random.nextLong(-4, 4);
            if (random.nextInt(50) == 0) {
                ledger.clear();
                Arrays.fill(model, 0);
            } else if (model[index] + change < 0) {
                assertThatIllegalStateException()
                        .isThrownBy(() -> ledger.add(owner, change))
                        .withMessage(
                                "%s released %d but holds only %d", owner, -change, model[index]);
            } else {
                ledger.add(owner, change);
                model[index] += change;
            }
            assertAgreesWithModel();
        }
    }

    private void assertAgreesWithModel() {
        var expected = new HashMap<ResourceOwner, Long>();
        for (int i = 0; i < model.length; i++) {
            assertThat(ledger.heldBy(OWNERS.get(i))).isEqualTo(model[i]);
            if (model[i] > 0) {
                expected.put(OWNERS.get(i), model[i]);
            }
        }
        var listed = new HashMap<ResourceOwner, Long>();
        ledger.forEach(listed::put);
        assertThat(listed).isEqualTo(expected);
        assertThat(ledger.ownerCount()).isEqualTo(expected.size());
        assertThat(ledger.total()).isEqualTo(Arrays.stream(model).sum());
    }
}
