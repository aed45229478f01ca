// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Map;

/// Tests the serialization and the maximum size of a [ResourceOwner], which identifies the user or
/// client to which resource usage is charged.
class ResourceOwnerTest {

    @Test
    void storedFormIsStable() {
        Map.of(
                        "user:a/b:c", ResourceOwner.user("a/b:c"),
                        "user:system", ResourceOwner.user("system"),
                        "address:::1/", ResourceOwner.address("::1", ""),
                        "address:10.0.0.1/a/b", ResourceOwner.address("10.0.0.1", "a/b"),
                        "system", ResourceOwner.SYSTEM,
                        "", ResourceOwner.UNKNOWN)
                .forEach(
                        (text, owner) -> {
                            assertThat(owner.encode()).isEqualTo(text);
                            assertThat(ResourceOwner.decode(text)).isEqualTo(owner);
                        });
    }

    @Test
    void decodesOtherTextAsUnknown() {
        assertThat(ResourceOwner.decode("tenant:a")).isEqualTo(ResourceOwner.UNKNOWN);
        assertThat(ResourceOwner.decode("address:10.0.0.1")).isEqualTo(ResourceOwner.UNKNOWN);
    }

    @Test
    void cutsALongClientIdBetweenCharacters() {
        var start = "x".repeat(ResourceOwner.MAX_CLIENT_ID_LENGTH - 1);

        assertThat(ResourceOwner.address("h", start + "yz").clientId()).isEqualTo(start + "y");
        assertThat(ResourceOwner.address("h", start + Character.toString(0x1F600)).clientId())
                .isEqualTo(start);
    }

    @Test
    void ordersOwnersWhoseHashCodesCollide() {
        var first = ResourceOwner.address("h", "Aa");
        var second = ResourceOwner.address("h", "BB");

        assertThat(first).hasSameHashCodeAs(second).isLessThan(second);
        assertThat(first).isEqualByComparingTo(ResourceOwner.address("h", "Aa"));
    }
}
