// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.Principal;

import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

/// Tests how the web console's limit on concurrent calls and streams is divided among users.
class SharedSlotsTest {
    private static final Principal ALICE = new Principal.User("alice");

    private final SharedSlots slots = new SharedSlots(16);

    @Test
    void eachUserLeavesSlotsForTheNext() {
        assertThat(takeAll(ALICE)).isEqualTo(8);
        assertThat(takeAll(new Principal.User("bob"))).isEqualTo(4);
        assertThat(takeAll(new Principal.SuperUser("admin"))).isEqualTo(2);
    }

    @Test
    void releasedSlotsCanBeTakenAgain() {
        IntStream.range(0, takeAll(ALICE)).forEach(_ -> slots.release(ALICE));

        assertThat(takeAll(ALICE)).isEqualTo(8);
    }

    @Test
    void anonymousCallersMayTakeAll() {
        assertThat(takeAll(Principal.ANONYMOUS)).isEqualTo(16);
    }

    private int takeAll(Principal user) {
        int count = 0;
        while (slots.tryAcquire(user)) {
            count++;
        }
        return count;
    }
}
