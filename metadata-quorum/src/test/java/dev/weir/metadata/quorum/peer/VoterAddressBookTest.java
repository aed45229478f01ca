// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.UUID;

class VoterAddressBookTest {

    @Test
    void onlyTheVoterThatIsCalledAtAnAddressIsExpectedThere() {
        var book = new VoterAddressBook(VoterConnections.PLAINTEXT);
        book.onPeer("12-" + new UUID(1, 2), "Weir_a:9401", false);
        book.onPeer("3-" + new UUID(0, 3), "[::1]:9401", false);

        assertThat(book.isCalledAt(12, "weir_a", 9401)).isTrue();
        assertThat(book.isCalledAt(3, "::1", 9401)).isTrue();
        assertThat(book.isCalledAt(3, "[::1]", 9401)).isTrue();
        assertThat(book.isCalledAt(1, "weir_a", 9401)).isFalse();
        assertThat(book.isCalledAt(3, "weir_a", 9401)).isFalse();
        assertThat(book.isCalledAt(12, "weir_a", 9411)).isFalse();
    }
}
